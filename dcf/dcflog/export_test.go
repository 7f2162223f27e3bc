// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dcflog

import "github.com/gausskit/gausskit/internal/clib/libdcf"

// Queue exposes the entry queue with a custom size limit.
type Queue struct{ q *queue }

// NewQueue returns a queue that holds up to limit bytes.
func NewQueue(limit int) Queue { return Queue{newQueue(limit)} }

// Put adds an entry.
func (q Queue) Put(index uint64, data string) {
	q.q.put(libdcf.Event{Stream: 1, Index: index, Data: []byte(data)})
}

// Take removes and returns the next entry.
func (q Queue) Take() (Entry, bool) { return q.q.take() }

// Close closes the queue.
func (q Queue) Close() { q.q.close() }

// Writes exposes the table of pending writes.
type Writes struct{ ws *writes }

// Write is one pending write.
type Write = write

// NewWrites returns a table whose next key is 1.
func NewWrites() Writes { return Writes{&writes{byKey: map[uint64]*write{}}} }

// Begin registers a new write.
func (w Writes) Begin() *Write { return w.ws.begin(false) }

// Placed records the log index of a write.
func (w Writes) Placed(one *Write, index uint64) { w.ws.placed(one, index) }

// Told records the delivery of an entry.
func (w Writes) Told(index, key uint64) { w.ws.delivered(index, key) }

// Forget abandons a write.
func (w Writes) Forget(one *Write) { w.ws.forget(one) }

// Left returns the number of pending writes.
func (w Writes) Left() int { return len(w.ws.byKey) }

// Key returns the key that identifies the write in the log.
func (w *write) Key() uint64 { return w.key }

// Outcome returns "" (pending), "committed" or "lost", and the log index.
func (w *write) Outcome() (string, uint64) {
	select {
	case <-w.done:
		if w.lost {
			return "lost", w.index
		}
		return "committed", w.index
	default:
		return "", 0
	}
}

// Params returns the library parameters for a configuration, by name.
func Params(c Config) (map[string]string, error) {
	c, err := c.withDefaults()
	all := map[string]string{}
	for _, p := range c.params() {
		all[p.library] = p.value
	}
	return all, err
}
