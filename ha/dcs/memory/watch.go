// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package memory

import (
	"context"

	"github.com/gausskit/gausskit/ha/dcs"
)

// group holds all watches of one prefix.
type group struct {
	prefix  string
	watches map[chan dcs.Update]struct{}
	dirty   bool // listed in Store.mu.dirty
}

// offer sends an update to every watch in the group, replacing any unread update. The send cannot
// block: each channel has a buffer of one, offer drains it first, and all senders hold the store's
// mutex.
func (g *group) offer(u dcs.Update) {
	for ch := range g.watches {
		select {
		case <-ch:
		default:
		}
		ch <- u
	}
}

// Watch implements [dcs.Store]. It needs no goroutine: an update waits in the channel until a
// newer one replaces it.
func (s *Store) Watch(ctx context.Context, prefix string) <-chan dcs.Update {
	ch := make(chan dcs.Update, 1)
	s.mu.Lock()
	defer s.mu.Unlock()
	g, ok := s.mu.groups.Get(prefix)
	if !ok {
		g = &group{prefix: prefix, watches: make(map[chan dcs.Update]struct{})}
		s.mu.groups.Set(prefix, g)
	}
	g.watches[ch] = struct{}{}
	if s.mu.closed {
		ch <- dcs.Update{Err: dcs.ErrClosed}
	} else {
		ch <- dcs.Update{Snapshot: s.mu.tree.Load(prefix)}
	}
	context.AfterFunc(ctx, func() { s.unwatch(g, ch) })
	return ch
}

// unwatch is called once, when a watch's context is done.
func (s *Store) unwatch(g *group, ch chan dcs.Update) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(g.watches, ch)
	if len(g.watches) == 0 {
		s.mu.groups.Delete(g.prefix)
	}
	close(ch)
}

// touchedLocked is called by the tree for each key that changes.
func (s *Store) touchedLocked(key string) {
	s.mu.groups.Match(key, func(_ string, g *group) {
		if !g.dirty {
			g.dirty = true
			s.mu.dirty = append(s.mu.dirty, g)
		}
	})
}

// flushLocked sends the new state to the affected watches.
func (s *Store) flushLocked() {
	for i, g := range s.mu.dirty {
		g.dirty = false
		g.offer(dcs.Update{Snapshot: s.mu.tree.Load(g.prefix)})
		s.mu.dirty[i] = nil
	}
	s.mu.dirty = s.mu.dirty[:0]
}
