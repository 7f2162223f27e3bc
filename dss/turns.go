// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dss

import (
	"context"
	"maps"
	"slices"
)

// turns orders the writers of a file. Many may write at a time. An operation that depends on
// the file's length, such as filling a gap or rewriting a block, runs alone: a write that
// overlapped it would be lost.
type turns struct {
	places chan struct{} // those that are taken
	alone  chan struct{} // holds one element while somebody collects all places
	births []birth       // what the file goes by in shared
	users  int           // open files
}

// birth tells files apart, whatever links lead to them: the second in which a file was
// made, and its name in its directory. Two files can have the same; then they share
// their turns.
type birth struct {
	second int64
	name   string
}

// turnsOf gives the turns of a file that is opened. The caller has the lock of mu.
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

// leaveTurns is for a file that is closed. The caller has the lock of mu.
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

// renameTurns lets who opens a file by its new name find those who have it open. The
// caller has the lock of mu.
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

// share waits for one of the places, and gives the function that leaves it.
func (t *turns) share(ctx context.Context) (leave func(), err error) {
	select {
	case t.places <- struct{}{}:
		return t.leave, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (t *turns) leave() { <-t.places }

// take waits until nobody else is there.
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
