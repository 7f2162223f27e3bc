// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package restore

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/gausskit/gausskit/internal/data/tablespace"
)

// fileChangedBefore returns a file below dir that was last changed before t, or "". It compares the
// inode's change time, because copying tools preserve the modification time.
func fileChangedBefore(dir string, t time.Time) (file string) {
	dir, err := filepath.EvalSymlinks(dir)
	if err != nil {
		return "" // the server reports a missing directory
	}
	earliest := readFileClock(dir).earliestStamp(t)
	_ = filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error { // the callback never fails
		setAside := filepath.Dir(path) == dir && strings.HasPrefix(filepath.Base(path), tablespace.AsidePrefix)
		if setAside && err == nil && entry.IsDir() { // left by an earlier copy; the server does not use it
			return fs.SkipDir
		}
		if err != nil || !entry.Type().IsRegular() {
			return nil
		}
		if changed, err := changeTime(path); err == nil && changed.Before(earliest) {
			file = path
			return fs.SkipAll
		}
		return nil
	})
	return file
}

// fileClock relates a file system's clock to this host's. A network file system uses its server's clock.
type fileClock struct {
	stamp time.Time // the change time of a new file; zero if no file could be created
	host  time.Time // this host's time just afterwards
}

// readFileClock creates and removes an empty file in path, or beside it if it is not a directory.
func readFileClock(path string) (c fileClock) {
	if info, err := os.Stat(path); err == nil && !info.IsDir() {
		path = filepath.Dir(path)
	}
	probe, err := os.CreateTemp(path, "pgsql_tmp.clock") // servers and backup tools skip this prefix
	if err != nil {
		return c
	}
	defer os.Remove(probe.Name())
	defer probe.Close()
	stamp, err := changeTime(probe.Name())
	if err != nil {
		return c
	}
	return fileClock{stamp: stamp, host: time.Now()}
}

// earliestStamp returns the lowest change time that a file can have if it was written after the host's time t.
func (c fileClock) earliestStamp(t time.Time) time.Time {
	const (
		tick      = 20 * time.Millisecond // the kernel stamps files with a coarse clock
		coarse    = 2 * time.Second       // of a file system that stores only seconds
		unknown   = 5 * time.Second
		driftPart = 1000 // two clocks diverge by less than this fraction of the elapsed time
	)
	if c.stamp.IsZero() {
		return t.Add(-unknown)
	}
	elapsed, resolution := c.host.Round(0).Sub(t), tick // on the wall clock, whose steps a local file system shares
	if c.stamp.Nanosecond() == 0 {
		resolution = coarse
	}
	return c.stamp.Add(-elapsed - elapsed.Abs()/driftPart - resolution)
}
