// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gsdata

import (
	"context"
	"io/fs"
	"os"
	"sync"
	"time"
)

// ControlCache keeps a value that was read from the control file until that file changes. It is safe
// for concurrent use.
type ControlCache[T any] struct {
	mu struct {
		sync.Mutex
		data  T
		stamp fs.FileInfo
		read  time.Time
	}
}

// Get calls load, unless the control file of d is unchanged. A file that was written very recently
// is read again, because its timestamp may be too coarse to reveal a second write.
func (cache *ControlCache[T]) Get(ctx context.Context, d *Dir, load func(context.Context) (T, error)) (none T, err error) {
	info, err := os.Stat(d.Path(ControlFile))
	if err != nil {
		return none, err
	}
	const settled = 100 * time.Millisecond
	c := &cache.mu
	c.Lock()
	if old := c.stamp; old != nil && os.SameFile(old, info) && old.ModTime().Equal(info.ModTime()) && c.read.Sub(info.ModTime()) > settled {
		defer c.Unlock()
		return c.data, nil
	}
	c.Unlock()
	read := time.Now()
	data, err := load(ctx)
	if err != nil {
		return none, err
	}
	c.Lock()
	defer c.Unlock()
	c.data, c.stamp, c.read = data, info, read
	return data, nil
}
