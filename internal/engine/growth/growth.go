// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package growth distinguishes a slow program that is writing files from a hung one. The time to
// create or copy a database depends on the machine and the data, so no fixed timeout fits. A
// program is making progress as long as its files change.
package growth

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"
	"time"
)

// ErrStalled is the cause with which a context from [Watch] is canceled when nothing has been
// written for too long.
var ErrStalled = errors.New("nothing was written")

// Size summarizes the files under a directory.
type Size struct {
	Files  int
	Bytes  int64
	Newest time.Time // latest modification time
}

// Measure scans all files under dir. It skips unreadable files, because files appear and disappear
// while a program runs.
func Measure(dir string) Size {
	var s Size
	_ = filepath.WalkDir(dir, func(_ string, entry fs.DirEntry, err error) error {
		if err != nil {
			return nil
		}
		info, err := entry.Info()
		if err != nil {
			return nil
		}
		s.Files++
		s.Bytes += info.Size()
		if t := info.ModTime(); t.After(s.Newest) {
			s.Newest = t
		}
		return nil
	})
	return s
}

func measureAll(dirs []string) Size {
	var sum Size
	for _, dir := range dirs {
		s := Measure(dir)
		sum.Files, sum.Bytes = sum.Files+s.Files, sum.Bytes+s.Bytes
		if s.Newest.After(sum.Newest) {
			sum.Newest = s.Newest
		}
	}
	return sum
}

// Watch returns a child context that is canceled when nothing under dir has changed for the given
// quiet period. The cancellation cause wraps [ErrStalled]. The optional report callback is called
// after each scan that finds a change. When the watched program exits, the caller must call stop,
// which also ends the callbacks.
func Watch(ctx context.Context, dir string, quiet time.Duration, report func(Size)) (watched context.Context, stop func()) {
	return WatchAll(ctx, []string{dir}, quiet, report)
}

// WatchAll is like [Watch] for a program that writes to several directories.
func WatchAll(ctx context.Context, dirs []string, quiet time.Duration, report func(Size)) (watched context.Context, stop func()) {
	watched, cancel := context.WithCancelCause(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		last, since := measureAll(dirs), time.Now()
		for {
			began := time.Now()
			now := measureAll(dirs)
			// Scanning millions of files is slow, so limit the share of time spent on it.
			timer := time.NewTimer(max(quiet/40, 50*time.Since(began)))
			switch {
			case now != last:
				last, since = now, began
				if report != nil {
					report(now)
				}
			case began.Sub(since) >= quiet:
				timer.Stop()
				cancel(fmt.Errorf("%w under %s for %v", ErrStalled, strings.Join(dirs, " and "), quiet))
				return
			}
			select {
			case <-timer.C:
			case <-watched.Done():
				timer.Stop()
				return
			}
		}
	}()
	return watched, func() {
		cancel(context.Canceled)
		<-done
	}
}
