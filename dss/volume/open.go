// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package volume

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
)

// OpenFiles is like [Open] for devices or image files. It never writes. On Linux, block devices are
// read with direct I/O because other hosts also write to them. The caller must close the group.
func OpenFiles(names ...string) (*Group, error) {
	var sources []Source
	var files []io.Closer
	closeAll := func() {
		for _, f := range files {
			_ = f.Close() // opened read-only
		}
	}
	for _, name := range names {
		s, f, err := openFile(name)
		if err != nil {
			closeAll()
			return nil, fmt.Errorf("dss/volume: cannot open volume: %w", err)
		}
		sources, files = append(sources, s), append(files, f)
	}
	g, err := Open(sources...)
	if err != nil {
		closeAll()
		return nil, err
	}
	g.closers = files
	return g, nil
}

// OpenGroup opens a group from its entry volume and finds the other volumes at the paths that the
// group's servers use, so it must run on a host of the cluster. Use [OpenFiles] for copies of
// volumes.
func OpenGroup(entry string) (*Group, error) {
	g, err := OpenFiles(entry)
	if err != nil {
		return nil, err
	}
	names := []string{entry}
	for _, v := range g.Volumes() {
		if v.ID != 0 && v.State == VolumeInUse {
			names = append(names, v.Path)
		}
	}
	if len(names) == 1 {
		return g, nil
	}
	if err := g.Close(); err != nil {
		return nil, fmt.Errorf("dss/volume: cannot close %s: %w", entry, err)
	}
	return OpenFiles(names...)
}

func openFile(name string) (Source, io.Closer, error) {
	info, err := os.Stat(name)
	if err != nil {
		return Source{}, nil, err
	}
	block := info.Mode()&(fs.ModeDevice|fs.ModeCharDevice) == fs.ModeDevice
	if !info.Mode().IsRegular() && !block {
		return Source{}, nil, &fs.PathError{Op: "open", Path: name, Err: errNotBlocks}
	}
	if block {
		if f, err := openDirect(name); err == nil {
			return f.source(name)
		} else if !errors.Is(err, errors.ErrUnsupported) {
			return Source{}, nil, err
		}
	}
	f, err := os.Open(name)
	if err != nil {
		return Source{}, nil, err
	}
	size, err := f.Seek(0, io.SeekEnd) // also works for block devices
	if err != nil {
		return Source{}, nil, errors.Join(err, f.Close())
	}
	return Source{name, f, size}, f, nil
}

var errNotBlocks = errors.New("neither a block device nor a file")
