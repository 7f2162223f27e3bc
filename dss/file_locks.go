// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dss

import (
	"context"
	"maps"
	"slices"
)

// fileLocks coordinates the writers of a file. Ordinary writes may run concurrently. An operation
// that depends on the file's length, such as filling a gap or rewriting a block, runs exclusively,
// because an overlapping write would be lost.
type fileLocks struct {
	slots     chan struct{} // one element per slot in use
	exclusive chan struct{} // acts as a mutex for callers that acquire all slots
	creations []creation    // the keys of this entry in shared.locks
	users     int           // number of open files
}

// creation identifies a file by its creation time in seconds and its base name, so the identity
// does not depend on which link was used to open the file. Two files with the same creation time
// and name share their locks.
type creation struct {
	second int64
	name   string
}

// locksOf returns the locks for a file that is being opened. The caller must hold mu.
func (s *shared) locksOf(info FileInfo) *fileLocks {
	key := creation{info.created.Unix(), info.name}
	t := s.mu.locks[key]
	if t == nil {
		t = &fileLocks{slots: make(chan struct{}, maxThreads), exclusive: make(chan struct{}, 1), creations: []creation{key}}
		s.mu.locks[key] = t
	}
	t.users++
	return t
}

// releaseLocks releases the locks of a file that is being closed. The caller must hold mu.
func (s *shared) releaseLocks(t *fileLocks) {
	t.users--
	if t.users > 0 {
		return
	}
	for _, key := range t.creations {
		if s.mu.locks[key] == t {
			delete(s.mu.locks, key)
		}
	}
}

// renameLocks registers a renamed file's locks under the new name, so that handles opened before
// and after the rename share them. The caller must hold mu.
func (s *shared) renameLocks(from, to string) {
	for _, t := range slices.Collect(maps.Values(s.mu.locks)) {
		last := t.creations[len(t.creations)-1]
		if last.name == from {
			last.name = to
			t.creations = append(t.creations, last)
			s.mu.locks[last] = t
		}
	}
}

// share acquires one slot and returns the function that releases it.
func (t *fileLocks) share(ctx context.Context) (leave func(), err error) {
	select {
	case t.slots <- struct{}{}:
		return t.release, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (t *fileLocks) release() { <-t.slots }

// acquire acquires all slots, for exclusive access.
func (t *fileLocks) acquire(ctx context.Context) (leave func(), err error) {
	select {
	case t.exclusive <- struct{}{}:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	n := 0
	leave = func() {
		for ; n > 0; n-- {
			t.release()
		}
		<-t.exclusive
	}
	for ; n < cap(t.slots); n++ {
		if _, err := t.share(ctx); err != nil {
			leave()
			return nil, err
		}
	}
	return leave, nil
}
