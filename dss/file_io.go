// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dss

import (
	"context"
	"io"
	"os"

	"github.com/gausskit/gausskit/internal/clib/dsscall"
)

// ReadAt reads len(p) bytes starting at offset. At the end of the file it returns fewer bytes and
// io.EOF.
func (f *File) ReadAt(p []byte, offset int64) (int, error) {
	return f.ReadAtContext(context.Background(), p, offset)
}

// ReadAtContext is [File.ReadAt] with a context.
func (f *File) ReadAtContext(ctx context.Context, p []byte, offset int64) (int, error) {
	const op = "read"
	if offset < 0 { // the library would report success for a negative offset
		return 0, reject(op, f.Name(), CodeInvalid, "negative offset")
	}
	if f.o.access == os.O_WRONLY {
		return 0, reject(op, f.Name(), CodePermission, "the file is open for writing only")
	}
	n := 0
	for n < len(p) {
		if offset+int64(n) >= maxFile {
			return n, io.EOF
		}
		at := offset + int64(n)
		part := p[n:min(len(p), n+slotBytes-int(at%dsscall.BlockSize))]
		r, err := f.do(ctx, op, dsscall.Call{Op: dsscall.OpRead, X: at, Y: int64(len(part)), Buf: part})
		if err != nil {
			return n, err
		}
		n += int(r.N)
		if int(r.N) < len(part) {
			return n, io.EOF
		}
	}
	return n, nil
}

// WriteAt writes p at offset and extends the file if necessary. A gap before offset is filled with
// zeros; see [File.SetRawGaps]. If the write is interrupted, the returned count is the number of
// bytes known to be written, and any part of the rest may have been written too.
func (f *File) WriteAt(p []byte, offset int64) (int, error) {
	return f.WriteAtContext(context.Background(), p, offset)
}

// WriteAtContext is [File.WriteAt] with a context.
func (f *File) WriteAtContext(ctx context.Context, p []byte, offset int64) (int, error) {
	const op = "write"
	switch {
	case offset < 0: // the library would write at the wrong position
		return 0, reject(op, f.Name(), CodeInvalid, "negative offset")
	case offset > maxFile || int64(len(p)) > maxFile-offset:
		return 0, reject(op, f.Name(), CodeInvalid, "a file must not exceed 8 TiB")
	case f.o.access == os.O_RDONLY:
		return 0, reject(op, f.Name(), CodePermission, "the file is open for reading only")
	case len(p) == 0:
		return 0, nil
	}
	if f.o.aligned.Load() && (offset|int64(len(p)))%dsscall.BlockSize != 0 {
		return f.modify(ctx, p, offset)
	}
	return writeParts(ctx, p, offset, f.put)
}

// writeParts writes p in parts that each fit in one request.
func writeParts(ctx context.Context, p []byte, offset int64, put func(context.Context, []byte, int64) error) (int, error) {
	n := 0
	for n < len(p) {
		part := p[n:min(len(p), n+slotBytes)]
		if err := put(ctx, part, offset+int64(n)); err != nil {
			return n, err
		}
		n += len(part)
	}
	return n, nil
}

// SetAlignedWrites converts writes whose offset or length is not a multiple of 512 into whole-block
// writes. The partial blocks at both ends are read first, and the file is truncated afterwards if
// the padding extended it. The library can also do unaligned writes, but not with direct I/O, so
// use this if all writes must be direct. Such a write is not atomic: other programs must not write
// the same blocks or change the length at the same time. Within a [Client], other writes to the
// file wait for it.
func (f *File) SetAlignedWrites(on bool) { f.o.aligned.Store(on) }

// modify performs an unaligned write as a read-modify-write. It reads the first and last block that
// p overlaps, writes whole blocks, and then sets the file's length.
func (f *File) modify(ctx context.Context, p []byte, offset int64) (int, error) {
	if f.o.access != os.O_RDWR {
		return 0, reject("write", f.Name(), CodePermission, "aligned writes require the file to be open for reading and writing")
	}
	leave, err := f.o.locks.acquire(ctx)
	if err != nil {
		return 0, wrap("write", f.Name(), err)
	}
	defer leave()
	length, err := f.length(ctx, "write")
	if err != nil {
		return 0, err
	}
	const block = dsscall.BlockSize
	from, end := offset/block*block, offset+int64(len(p))
	to := (end + block - 1) / block * block
	buf := AlignedBuffer(int(to - from))
	for _, edge := range []int64{from, to - block} {
		if _, err := f.ReadAtContext(ctx, buf[edge-from:edge-from+block], edge); err != nil && err != io.EOF {
			return 0, err
		}
	}
	copy(buf[offset-from:], p)
	if n, err := writeParts(ctx, buf, from, f.putExclusive); err != nil {
		return int(min(max(int64(n)-(offset-from), 0), int64(len(p)))), err
	}
	if length = max(length, end); to > length {
		return len(p), f.cut(ctx, length)
	}
	return len(p), nil
}

// Read reads at the File's offset and advances it.
func (f *File) Read(p []byte) (int, error) {
	f.o.seek.Lock()
	defer f.o.seek.Unlock()
	n, err := f.ReadAt(p, f.o.seek.offset)
	f.o.seek.offset += int64(n)
	if n > 0 && err == io.EOF {
		err = nil
	}
	return n, err
}

// Write writes at the File's offset and advances it.
func (f *File) Write(p []byte) (int, error) {
	f.o.seek.Lock()
	defer f.o.seek.Unlock()
	n, err := f.WriteAt(p, f.o.seek.offset)
	f.o.seek.offset += int64(n)
	return n, err
}

// Seek sets the File's offset. io.SeekEnd is relative to the length of the content.
func (f *File) Seek(offset int64, whence int) (int64, error) {
	f.o.seek.Lock()
	defer f.o.seek.Unlock()
	switch whence {
	case io.SeekStart:
	case io.SeekCurrent:
		offset += f.o.seek.offset
	case io.SeekEnd:
		info, err := f.info(context.Background())
		if err != nil {
			return 0, err
		}
		offset += info.Size()
	default:
		return 0, reject("seek", f.Name(), CodeInvalid, "invalid whence")
	}
	if offset < 0 || offset > maxFile {
		return 0, reject("seek", f.Name(), CodeInvalid, "the offset must be between 0 and 8 TiB")
	}
	f.o.seek.offset = offset
	return offset, nil
}
