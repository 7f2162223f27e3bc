// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"io/fs"
	"os"
	"sync/atomic"
	"time"
)

// ControlCache keeps a value that was read from the control file until that file changes. It is safe
// for concurrent use.
type ControlCache[T any] struct {
	// Final, if not nil, reports whether a value shows that the server has finished writing the file.
	Final func(T) bool

	last atomic.Pointer[controlReading[T]]
}

type controlReading[T any] struct {
	value   T
	file    fs.FileInfo
	settled bool
}

// Get calls load, unless the file is unchanged. A file that was written very recently is read again, because its
// timestamp may be too coarse to reveal a second write. If stale is true, any earlier value of the same file is enough.
func (c *ControlCache[T]) Get(ctx context.Context, path string, stale bool, load func(context.Context) (T, error)) (none T, err error) {
	info, err := os.Stat(path)
	if err != nil {
		return none, err
	}
	if old := c.last.Load(); old != nil && os.SameFile(old.file, info) {
		if stale || (old.settled && old.file.ModTime().Equal(info.ModTime())) {
			return old.value, nil
		}
	}
	settled := time.Since(info.ModTime()) > 100*time.Millisecond
	value, err := load(ctx)
	if err != nil {
		return none, err
	}
	c.last.Store(&controlReading[T]{value, info, settled || (c.Final != nil && c.Final(value))})
	return value, nil
}
