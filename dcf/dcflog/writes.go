// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dcflog

import (
	"container/heap"
	"sync"
)

// writes tracks the pending entries of a stream that this node has passed to the library. Committed
// entries arrive in log order, so a pending entry is known to be lost when an entry with a
// different key is committed at the same or a later index.
type writes struct {
	mu    sync.Mutex
	next  uint64 // the last key assigned
	seen  uint64 // the highest committed index received
	byKey map[uint64]*write
	order places
}

// write is one pending entry. Its fields may be read once done is closed.
type write struct {
	key      uint64
	index    uint64 // 0 until the index is known
	lost     bool
	finished bool
	done     chan struct{}

	forwarded bool // sent with Forward, so the index may come from a late response to another request
}

// begin registers a write with a unique key. It must be called before the entry is passed to the
// library, which may report the commit before the call returns.
func (ws *writes) begin(forwarded bool) *write {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	ws.next++
	w := &write{key: ws.next, forwarded: forwarded, done: make(chan struct{})}
	ws.byKey[w.key] = w
	return w
}

// placed records the index that the library assigned to the entry.
func (ws *writes) placed(w *write, index uint64) {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	if w.finished {
		return
	}
	w.index = index
	if ws.seen >= index {
		ws.end(w, true)
		return
	}
	heap.Push(&ws.order, w)
}

// forget removes a pending write when the caller stops waiting for the result.
func (ws *writes) forget(w *write) {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	if !w.finished {
		w.finished = true
		delete(ws.byKey, w.key)
	}
}

// delivered processes a committed entry.
func (ws *writes) delivered(index, key uint64) {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	ws.seen = max(ws.seen, index)
	if w := ws.byKey[key]; w != nil && (w.index == 0 || w.index == index || w.forwarded) {
		w.index = index
		ws.end(w, false)
	}
	for len(ws.order) > 0 && ws.order[0].index <= index {
		if w := heap.Pop(&ws.order).(*write); !w.finished {
			ws.end(w, true)
		}
	}
}

func (ws *writes) end(w *write, lost bool) {
	w.finished, w.lost = true, lost
	delete(ws.byKey, w.key)
	close(w.done)
}

// places is a heap of writes ordered by index.
type places []*write

func (p places) Len() int           { return len(p) }
func (p places) Less(i, j int) bool { return p[i].index < p[j].index }
func (p places) Swap(i, j int)      { p[i], p[j] = p[j], p[i] }
func (p *places) Push(w any)        { *p = append(*p, w.(*write)) }
func (p *places) Pop() any {
	old := *p
	w := old[len(old)-1]
	old[len(old)-1] = nil
	*p = old[:len(old)-1]
	return w
}
