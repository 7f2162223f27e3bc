// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dss

import (
	"context"
	"errors"
	"os"
	"syscall"

	"github.com/gausskit/gausskit/internal/clib/dsscall"
)

// SetRawGaps controls whether unwritten ranges of the file are left uninitialized. Reading such a
// range returns old volume content, such as another file's data. Enabling raw gaps speeds up
// [File.WriteAt] past the end, [File.Truncate] and [File.Allocate], and is meant for callers that
// go on to write the whole file, in any order. By default such ranges are filled with zeros,
// provided that no other program extends the file.
//
// Within a [Client], writes that extend the file run one at a time. Separate programs are not
// coordinated, so they must set the final length with Truncate before any of them writes.
func (f *File) SetRawGaps(on bool) { f.o.raw.Store(on) }

// put writes data that fits in one request.
func (f *File) put(ctx context.Context, p []byte, offset int64) error {
	if done, err := f.putShared(ctx, p, offset); done || err != nil {
		return err
	}
	leave, err := f.o.locks.acquire(ctx)
	if err != nil {
		return wrap("write", f.Name(), err)
	}
	defer leave()
	return f.putExclusive(ctx, p, offset)
}

// putShared writes under a shared lock. It does nothing if the write needs exclusive access,
// because it starts past the end of the file or extends a file that has SetRawGaps enabled. In the
// second case the server zeroes the rest of the new page, which could erase a concurrent write.
func (f *File) putShared(ctx context.Context, p []byte, offset int64) (done bool, err error) {
	const op = "write"
	leave, err := f.o.locks.share(ctx)
	if err != nil {
		return false, wrap(op, f.Name(), err)
	}
	defer leave()
	if f.o.raw.Load() {
		length, err := f.length(ctx, op)
		if errors.Is(err, errors.ErrUnsupported) {
			return false, nil
		}
		if err != nil || offset+int64(len(p)) > length {
			return false, err
		}
	}
	r, err := f.do(ctx, op, dsscall.Call{Op: dsscall.OpWrite, X: offset, Y: int64(len(p)), Buf: p})
	return r.N > 0, err
}

// putExclusive is like put, for a caller that has exclusive access.
func (f *File) putExclusive(ctx context.Context, p []byte, offset int64) error {
	const op = "write"
	return f.extend(ctx, op, offset, func() error {
		_, err := f.do(ctx, op, dsscall.Call{Op: dsscall.OpWrite, Flags: dsscall.WriteGap, X: offset, Y: int64(len(p)), Buf: p})
		return err
	})
}

// extend fills the file with zeros up to the given length and then calls rest() to complete the
// operation. The filling is skipped if SetRawGaps is enabled. If the operation is known to have
// failed, extend restores the old length, which frees the allocated space. The caller must have
// exclusive access.
func (f *File) extend(ctx context.Context, op string, to int64, rest func() error) error {
	before, err := f.length(ctx, op)
	if errors.Is(err, errors.ErrUnsupported) { // the library's structure layout is unknown
		return rest()
	}
	if err != nil {
		return err
	}
	filled := before
	if !f.o.raw.Load() {
		filled, err = f.fill(ctx, op, before, to)
	}
	if err == nil {
		err = rest()
	}
	tookSpace := filled > before || errors.Is(err, syscall.ENOSPC)
	if err == nil || !tookSpace || errors.Is(err, ErrUncertain) {
		return err
	}
	ctx = context.WithoutCancel(ctx)
	if now, lerr := f.length(ctx, op); lerr != nil || now != filled {
		return errors.Join(err, lerr) // another program changed the length; keep its data
	}
	return errors.Join(err, f.cut(ctx, before))
}

// fill writes zeros from the end of the file up to the given length, and returns the offset that it
// reached.
func (f *File) fill(ctx context.Context, op string, end, to int64) (int64, error) {
	if end >= to {
		return end, nil
	}
	zeros := AlignedBuffer(int(min(to-end, slotBytes)))
	for end < to {
		n := min(to-end, int64(len(zeros)))
		if rest := end % dsscall.BlockSize; rest != 0 { // align, so that the remaining writes are whole blocks
			n = min(n, dsscall.BlockSize-rest)
		}
		call := dsscall.Call{Op: dsscall.OpWrite, Flags: dsscall.WriteGap, X: end, Y: n, Buf: zeros[:n]}
		if _, err := f.do(ctx, op, call); err != nil {
			return end, err
		}
		end += n
		if length, err := f.length(ctx, op); err != nil || length != end {
			// Another program has extended the file. Its data must not be overwritten, and the
			// position of that data is unknown.
			return end, err
		}
	}
	return end, nil
}

// length asks the server for the length of the content.
func (f *File) length(ctx context.Context, op string) (int64, error) {
	r, err := f.do(ctx, op, dsscall.Call{Op: dsscall.OpFstat, Flags: dsscall.Fresh})
	if err != nil {
		return 0, err
	}
	info, err := parseInfo(op, f.Name(), r.Data)
	return info.Size(), err
}

// Truncate sets the file's length. Any added range is filled with zeros; see [File.SetRawGaps].
func (f *File) Truncate(ctx context.Context, length int64) error {
	const op = "truncate"
	switch {
	case length < 0 || length > maxFile:
		return reject(op, f.Name(), CodeInvalid, "the length must be between 0 and 8 TiB")
	case f.o.access == os.O_RDONLY: // the library would truncate even a file opened read-only
		return reject(op, f.Name(), CodePermission, "the file is open for reading only")
	}
	return f.grow(ctx, op, length, func() error { return f.cut(ctx, length) })
}

// cut sets the file's length through the library. It does not fill an added range with zeros.
func (f *File) cut(ctx context.Context, length int64) error {
	_, err := f.do(ctx, "truncate", dsscall.Call{Op: dsscall.OpTruncate, X: length})
	return err
}

// Allocate reserves length bytes starting at offset and extends the file to cover them. The added
// range is filled with zeros; see [File.SetRawGaps].
func (f *File) Allocate(ctx context.Context, offset, length int64) error {
	const op = "allocate"
	switch {
	case offset < 0 || length < 0 || offset > maxFile || length > maxFile-offset:
		return reject(op, f.Name(), CodeInvalid, "the range must lie between 0 and 8 TiB")
	case f.o.access == os.O_RDONLY:
		return reject(op, f.Name(), CodePermission, "the file is open for reading only")
	}
	allocate := func(offset, length int64) error {
		_, err := f.do(ctx, op, dsscall.Call{Op: dsscall.OpAllocate, X: offset, Y: length})
		return err
	}
	if err := allocate(0, 0); err != nil { // fail before any change if the library lacks the function
		return err
	}
	return f.grow(ctx, op, offset+length, func() error { return allocate(offset, length) })
}

// grow locks the file exclusively and calls extend. The lock prevents the length from changing
// while a concurrent write relies on it.
func (f *File) grow(ctx context.Context, op string, length int64, rest func() error) error {
	leave, err := f.o.locks.acquire(ctx)
	if err != nil {
		return wrap(op, f.Name(), err)
	}
	defer leave()
	if length == 0 {
		return rest()
	}
	return f.extend(ctx, op, length, rest)
}
