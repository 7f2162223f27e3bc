// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dcflog

import "github.com/gausskit/gausskit/internal/clib/libdcf"

// Queue is the queue of entries, with a limit of its own.
type Queue struct{ q *queue }

// NewQueue makes one that keeps so many bytes.
func NewQueue(limit int) Queue { return Queue{newQueue(limit)} }

// Put adds an entry.
func (q Queue) Put(index uint64, data string) {
	q.q.put(libdcf.Event{Stream: 1, Index: index, Data: []byte(data)})
}

// Take takes one out.
func (q Queue) Take() (Entry, bool) { return q.q.take() }

// Close ends it.
func (q Queue) Close() { q.q.close() }

// Writes is the table of what is waited for.
type Writes struct{ ws *writes }

// Write is one in it.
type Write = write

// NewWrites makes one whose next key is 1.
func NewWrites() Writes { return Writes{&writes{byKey: map[uint64]*write{}}} }

// Begin makes a write.
func (w Writes) Begin() *Write { return w.ws.begin(false) }

// Placed says where it is.
func (w Writes) Placed(one *Write, index uint64) { w.ws.placed(one, index) }

// Told tells of an entry.
func (w Writes) Told(index, key uint64) { w.ws.delivered(index, key) }

// Forget gives one up.
func (w Writes) Forget(one *Write) { w.ws.forget(one) }

// Left is how many are waited for.
func (w Writes) Left() int { return len(w.ws.byKey) }

// Key is what the log has.
func (w *write) Key() uint64 { return w.key }

// Outcome is "", "committed" or "lost", and the place.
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

// Params are the library's parameters for a configuration, by name.
func Params(c Config) (map[string]string, error) {
	c, err := c.withDefaults()
	all := map[string]string{}
	for _, p := range c.params() {
		all[p.library] = p.value
	}
	return all, err
}
