// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dss

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"maps"
	"os"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/gausskit/gausskit/internal/clib/dsscall"
)

// maxFile is the maximum file size in bytes (DSS_MAX_FILE_SIZE).
const maxFile = 8 << 40

// File is an open file. It is safe for concurrent use. Any offset and length is allowed, but
// multiples of 512 are fastest. For reads, the fastest offsets are multiples of 8192.
//
// A file stays open across a server restart: the next call reopens it by its path. If the path then
// refers to a different file, the error is [ErrReplaced]. Each File has its own offset for Read,
// Write and Seek.
type File struct {
	c *Client
	o *openFile
}

var _ interface {
	fs.File
	io.ReadWriteSeeker
	io.ReaderAt
	io.WriterAt
} = (*File)(nil)

// openFile is the state shared by all File values that derive from the same open call.
type openFile struct {
	access  int        // os.O_RDONLY, os.O_WRONLY or os.O_RDWR
	created FileInfo   // file metadata from when the file was first opened; zero if unknown
	locks   *fileLocks // coordinates all writers of the file in this client

	// This lock is held while the file is being reopened, so that concurrent callers do not each
	// reopen it.
	open struct {
		sync.Mutex
		conn   uint64 // the connection that the handle belongs to
		handle int32
		closed bool
	}
	mu struct {
		sync.Mutex
		path string
	}
	aligned atomic.Bool // write only whole blocks
	raw     atomic.Bool // do not fill gaps with zeros
	seek    struct {
		sync.Mutex
		offset int64
	}
}

func (o *openFile) path() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.mu.path
}

// Open opens a file for reading.
func (c *Client) Open(ctx context.Context, path string) (*File, error) {
	return c.OpenFile(ctx, path, os.O_RDONLY)
}

// Create opens a file for reading and writing. It creates the file if it is missing and truncates
// it otherwise.
func (c *Client) Create(ctx context.Context, path string) (*File, error) {
	return c.OpenFile(ctx, path, os.O_RDWR|os.O_CREATE|os.O_TRUNC)
}

// OpenFile opens a file with the flags of package os: one of O_RDONLY, O_WRONLY and O_RDWR, and
// optionally O_CREATE, O_EXCL and O_TRUNC. DSS itself ignores the last three, so they are
// implemented as separate requests, and an interrupted call may have created the file without
// opening it. Other flags are rejected. DSS does not support appending.
func (c *Client) OpenFile(ctx context.Context, path string, flag int) (*File, error) {
	const op = "open"
	const access = os.O_RDONLY | os.O_WRONLY | os.O_RDWR
	if err := checkPaths(op, path); err != nil {
		return nil, err
	}
	switch {
	case flag&^(access|os.O_CREATE|os.O_EXCL|os.O_TRUNC) != 0 || flag&access == access:
		return nil, reject(op, path, CodeInvalid, "DSS does not support these flags")
	case flag&os.O_TRUNC != 0 && flag&access == os.O_RDONLY:
		return nil, reject(op, path, CodePermission, "O_TRUNC requires write access")
	}
	if flag&os.O_CREATE != 0 {
		err := c.Mkfile(ctx, path, false)
		if err != nil && (flag&os.O_EXCL != 0 || !errors.Is(err, fs.ErrExist)) {
			return nil, err
		}
	}
	o := &openFile{access: flag & access}
	o.mu.path = path
	f := &File{c, o}
	if err := f.first(ctx); err != nil {
		return nil, err
	}
	if flag&os.O_TRUNC != 0 {
		if err := f.Truncate(ctx, 0); err != nil {
			f.Close()
			return nil, err
		}
	}
	return f, nil
}

// first opens the file for the first time.
func (f *File) first(ctx context.Context) error {
	path := f.o.mu.path
	for again := false; ; again = true {
		l, err := f.c.currentConnection(ctx)
		if err != nil {
			return wrap("open", path, err)
		}
		err, repeat := f.openIn(ctx, l, path)
		if err == nil {
			break
		}
		if !repeat || again {
			return err
		}
	}
	s := f.c.s
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.mu.files == nil {
		return wrap("open", path, fs.ErrClosed)
	}
	s.mu.files[f.o] = struct{}{}
	f.o.locks = s.locksOf(f.o.created)
	return nil
}

// openIn opens the file on the given connection and saves the handle. The caller must hold the lock
// of f.o.open or have exclusive access to the file.
func (f *File) openIn(ctx context.Context, l *connection, path string) (err error, again bool) {
	r, err := l.Call(ctx, dsscall.Call{Op: dsscall.OpOpen, A: path, Flags: int32(f.o.access)})
	if err != nil || r.Failed {
		return f.c.s.classify(l, "open", path, dsscall.OpOpen, r, err)
	}
	info := FileInfo{}
	if len(r.Data) > 0 {
		if info, err = parseInfo("open", path, r.Data); err != nil {
			return err, false
		}
	}
	switch {
	case f.o.created == FileInfo{}:
		f.o.created = info
	case info != FileInfo{} && !info.created.Equal(f.o.created.created):
		_, err := l.Call(ctx, dsscall.Call{Op: dsscall.OpClose, Handle: int32(r.N)})
		if err != nil {
			return f.c.s.classify(l, "open", path, dsscall.OpClose, r, err)
		}
		return wrap("open again", path, ErrReplaced), false
	}
	f.o.open.conn, f.o.open.handle = l.number, int32(r.N)
	return nil, false
}

// handle returns the file's handle for the given connection. If the file was opened on an earlier
// connection, it is reopened first.
func (f *File) handle(ctx context.Context, l *connection) (handle int32, path string, err error, again bool) {
	o := f.o
	path = o.path()
	o.open.Lock()
	defer o.open.Unlock()
	if o.open.closed {
		return 0, path, wrap("use", path, fs.ErrClosed), false
	}
	if o.open.conn != l.number {
		if err, again := f.openIn(ctx, l, path); err != nil {
			return 0, path, err, again
		}
	}
	return o.open.handle, path, nil, false
}

// do makes a call on the file's handle.
func (f *File) do(ctx context.Context, op string, call dsscall.Call) (dsscall.Result, error) {
	for again := false; ; again = true {
		l, err := f.c.currentConnection(ctx)
		if err != nil {
			return dsscall.Result{}, wrap(op, f.o.path(), err)
		}
		handle, path, err, repeat := f.handle(ctx, l)
		var r dsscall.Result
		if err == nil {
			call.Handle = handle
			r, err = l.Call(ctx, call)
			if err == nil && !r.Failed {
				return r, nil
			}
			err, repeat = f.c.s.classify(l, op, path, call.Op, r, err)
		}
		if !repeat || again {
			return r, err
		}
	}
}

// Name returns the path used to open the file, or the new path if the file has been renamed.
func (f *File) Name() string { return f.o.path() }

// On returns a File that accesses the same open file through a pinned client; see [Client.Pin].
func (f *File) On(c *Client) *File { return &File{c, f.o} }

// Close closes the file. It succeeds even if the server has stopped.
func (f *File) Close() error {
	o, s := f.o, f.c.s
	s.mu.Lock()
	if _, open := s.mu.files[o]; open {
		delete(s.mu.files, o)
		s.releaseLocks(o.locks)
	}
	s.mu.Unlock()
	path := o.path()
	o.open.Lock()
	defer o.open.Unlock()
	if o.open.closed {
		return wrap("close", path, fs.ErrClosed)
	}
	o.open.closed = true
	l := s.current.Load()
	if l == nil || l.isClosed() || l.number != o.open.conn || s.closed.Load() {
		return nil // the process that held the handle has exited, so there is nothing to close
	}
	if f.c.pinned != nil {
		l = f.c.pinned
	}
	r, err := l.Call(context.Background(), dsscall.Call{Op: dsscall.OpClose, Handle: o.open.handle})
	if err == nil && !r.Failed {
		return nil
	}
	err, _ = s.classify(l, "close", path, dsscall.OpClose, r, err)
	if l.isClosed() {
		return nil
	}
	return err
}

// Stat describes the file. An instance that is not the master may report a stale length.
func (f *File) Stat() (fs.FileInfo, error) {
	info, err := f.info(context.Background())
	if err != nil {
		return nil, err
	}
	return info, nil
}

func (f *File) info(ctx context.Context) (FileInfo, error) {
	r, err := f.do(ctx, "stat", dsscall.Call{Op: dsscall.OpFstat})
	if err != nil {
		return FileInfo{}, err
	}
	path := f.o.path()
	info, err := parseInfo("stat", path, r.Data)
	info.name = baseName(path)
	return info, err
}

// Allocated returns the number of bytes that the file occupies on the volumes.
func (f *File) Allocated(ctx context.Context) (int64, error) {
	r, err := f.do(ctx, "allocated", dsscall.Call{Op: dsscall.OpAllocated})
	return r.N, err
}

// AllocationUnit returns the size in bytes of the units in which the volume group allocates space.
func (f *File) AllocationUnit(ctx context.Context) (int64, error) {
	r, err := f.do(ctx, "allocation unit", dsscall.Call{Op: dsscall.OpUnit})
	return r.N, err
}

// renamed updates the paths of open files, so that they are reopened by the new name after a server
// restart.
func (s *shared) renamed(from, to string) {
	s.mu.Lock()
	files := slices.Collect(maps.Keys(s.mu.files))
	s.renameLocks(baseName(from), baseName(to))
	s.mu.Unlock()
	for _, o := range files {
		o.mu.Lock()
		if o.mu.path == from {
			o.mu.path = to
		}
		o.mu.Unlock()
	}
}
