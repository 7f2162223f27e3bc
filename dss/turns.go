// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dss

import (
	"context"
	"maps"
	"slices"
)

// turns coordinates the writers of a file. Ordinary writes may run concurrently. An operation that
// depends on the file's length, such as filling a gap or rewriting a block, runs exclusively,
// because an overlapping write would be lost.
type turns struct {
	places chan struct{} // one element per slot in use
	alone  chan struct{} // holds one element while a caller acquires all slots
	births []birth       // the file's keys in shared
	users  int           // number of open files
}

// birth identifies a file regardless of the links that point to it, by its creation time in seconds
// and its name in its directory. Two files with the same birth share their turns.
type birth struct {
	second int64
	name   string
}

// turnsOf returns the turns for a file that is being opened. The caller must hold mu.
func (s *shared) turnsOf(info FileInfo) *turns {
	key := birth{info.created.Unix(), info.name}
	t := s.mu.turns[key]
	if t == nil {
		t = &turns{places: make(chan struct{}, maxThreads), alone: make(chan struct{}, 1), births: []birth{key}}
		s.mu.turns[key] = t
	}
	t.users++
	return t
}

// leaveTurns releases the turns of a file that is being closed. The caller must hold mu.
func (s *shared) leaveTurns(t *turns) {
	if t.users--; t.users > 0 {
		return
	}
	for _, key := range t.births {
		if s.mu.turns[key] == t {
			delete(s.mu.turns, key)
		}
	}
}

// renameTurns makes a file that is opened by its new name share the turns of those already open.
// The caller must hold mu.
func (s *shared) renameTurns(from, to string) {
	for _, t := range slices.Collect(maps.Values(s.mu.turns)) {
		last := t.births[len(t.births)-1]
		if last.name == from {
			last.name = to
			t.births = append(t.births, last)
			s.mu.turns[last] = t
		}
	}
}

// share acquires one slot and returns the function that releases it.
func (t *turns) share(ctx context.Context) (leave func(), err error) {
	select {
	case t.places <- struct{}{}:
		return t.leave, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (t *turns) leave() { <-t.places }

// take acquires all slots, for exclusive access.
func (t *turns) take(ctx context.Context) (leave func(), err error) {
	select {
	case t.alone <- struct{}{}:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	n := 0
	leave = func() {
		for ; n > 0; n-- {
			t.leave()
		}
		<-t.alone
	}
	for ; n < cap(t.places); n++ {
		if _, err := t.share(ctx); err != nil {
			leave()
			return nil, err
		}
	}
	return leave, nil
}
