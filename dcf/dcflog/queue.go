// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dcflog

import (
	"context"
	"sync"

	"github.com/gausskit/gausskit/internal/clib/libdcf"
)

// maxWaiting is the maximum number of bytes of entry data queued for the program. Further entries
// are queued without their data, which is reread from the log on delivery.
const maxWaiting = 64 << 20

// queue holds the entries that the program has not yet received.
type queue struct {
	mu       sync.Mutex
	nonEmpty sync.Cond // uses mu as its lock
	list     []Entry
	bytes    int
	limit    int
	closed   bool
}

func newQueue(most int) *queue {
	q := &queue{limit: most}
	q.nonEmpty.L = &q.mu
	return q
}

// put copies a library event into the queue. An entry has at least one byte, so nil data means that
// the data must be reread from the log.
func (q *queue) put(e libdcf.Event) {
	q.mu.Lock()
	defer q.mu.Unlock()
	entry := Entry{Stream: e.Stream, Index: e.Index, Key: e.Key, Own: e.Kind == libdcf.EventWritten}
	if q.bytes+len(e.Data) <= q.limit || len(q.list) == 0 {
		entry.Data = append(make([]byte, 0, len(e.Data)), e.Data...)
		q.bytes += len(e.Data)
	}
	q.list = append(q.list, entry)
	if len(q.list) == 1 {
		q.nonEmpty.Signal()
	}
}

// take waits for an entry. It returns false once the queue is closed. The remaining entries are
// delivered to the next node started with this DataDir.
func (q *queue) take() (Entry, bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for len(q.list) == 0 && !q.closed {
		q.nonEmpty.Wait()
	}
	if q.closed {
		return Entry{}, false
	}
	e := q.list[0]
	q.list[0] = Entry{}
	q.list = q.list[1:]
	q.bytes -= len(e.Data)
	return e, true
}

func (q *queue) close() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.closed = true
	q.nonEmpty.Signal()
}

// progress is how far the program has applied a stream's log.
type progress struct {
	mu      sync.Mutex
	at      uint64
	waiting map[chan struct{}]uint64
}

// reach records that all entries up to index are applied.
func (p *progress) reach(index uint64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.at = max(p.at, index)
	for c, want := range p.waiting {
		if want <= p.at {
			delete(p.waiting, c)
			close(c)
		}
	}
}

func (p *progress) now() uint64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.at
}

// await waits until an index is reached. The error is the context's, or ErrClosed.
func (p *progress) await(ctx context.Context, closed <-chan struct{}, index uint64) error {
	p.mu.Lock()
	if index <= p.at {
		p.mu.Unlock()
		return nil
	}
	c := make(chan struct{})
	if p.waiting == nil {
		p.waiting = map[chan struct{}]uint64{}
	}
	p.waiting[c] = index
	p.mu.Unlock()
	defer func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		delete(p.waiting, c)
	}()
	select {
	case <-c:
		return nil
	case <-closed:
		return ErrClosed
	case <-ctx.Done():
		return ctx.Err()
	}
}
