// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dsscall

import (
	"context"
	"time"
	"unsafe"
)

// Op identifies a library function.
type Op uint32

// These constants identify the library functions. Each comment lists the inputs (fields of Call)
// before the arrow and the outputs (fields of Result) after it.
const (
	OpStatus      Op = iota // -> Data: dss_server_status_t
	OpMaintenance           // -> N: 0 or 1
	OpMkdir                 // A
	OpRmdir                 // A
	OpReadDir               // A -> Data: the type, name length and name of each entry
	OpCreate                // A, Flags
	OpRemove                // A
	OpRename                // A, B
	OpOpen                  // A, Flags -> N: handle, Data: dss_stat_t or nothing
	OpClose                 // Handle
	OpRead                  // Handle, X: offset, Y: length -> N: number of bytes read
	OpWrite                 // Handle, X: offset, Y: length, Flags: WriteGap -> N: Y, or 0 if X is past the end and nothing was written
	OpTruncate              // Handle, X: length
	OpAllocate              // Handle, X: offset, Y: length
	OpAllocated             // Handle -> N
	OpUnit                  // Handle -> N
	OpFstat                 // Handle, Flags: Fresh -> Data: dss_stat_t
	OpStat                  // A -> Data: dss_stat_t
	OpLstat                 // A -> Data: dss_stat_t
	OpSymlink               // A: target, B: path of the link
	OpReadlink              // A -> Data
	OpUnlink                // A
	OpGetConfig             // A -> Data
	OpSetConfig             // A, B: value, X: scope (0 none, 1 memory, 2 pfile, 3 both)
	OpSetMain               //
	OpGrabOff               //
	OpGrabOn                //
	OpReopen                // A
	OpTimes                 // -> Data: 11 x dss_time_stat_item_t
	OpLogLevel              // X
	NumOps
)

// These call flags are specific to this package. All other flags are defined by the library.
const (
	// WriteGap allows OpWrite to write past the end of the file. The gap then exposes the previous
	// content of the volume.
	WriteGap = 1
	// Fresh makes OpFstat query the server first.
	Fresh = 1
)

// Changes reports whether the function can modify anything outside the process. If such a call is
// interrupted, its outcome is unknown.
func (op Op) Changes() bool {
	switch op {
	case OpStatus, OpMaintenance, OpReadDir, OpOpen, OpClose, OpRead, OpAllocated, OpUnit, OpFstat, OpStat, OpLstat,
		OpReadlink, OpGetConfig, OpTimes, OpLogLevel, OpReopen:
		return false
	}
	return true
}

// MaxText is the maximum length of the string arguments Call.A and Call.B, in bytes.
const MaxText = 1024

// Call identifies a library function and holds its arguments.
type Call struct {
	Op            Op
	Flags, Handle int32
	X, Y          int64
	A, B          string
	// Buf is the data buffer for OpWrite and OpRead. The Y field gives the number of bytes.
	Buf []byte
}

// Result is the outcome of a call.
type Result struct {
	Failed bool
	Code   int32  // code of the first error; 0 if the library gave no reason
	Text   string // text of all errors, or the name of a missing function
	// Missing means that the library lacks the function, or that the layout of the C structures
	// that the function uses is unknown.
	Missing bool
	N       int64
	Data    []byte
}

// TooLong returns the failure result for a call with a string argument longer than MaxText bytes.
func TooLong() Result { return Result{Failed: true, Code: 2409, Text: "text is too long"} }

// Caller executes calls. Its methods are safe for concurrent use.
type Caller interface {
	// Call executes c. Library errors are reported in the result. The error is a *LostError if the
	// call started but its outcome is unknown, because the executing process exited or the call
	// timed out. Any other error means that the call did not start.
	Call(ctx context.Context, c Call) (Result, error)
	// Pin passes f a Caller that executes all calls on one dedicated thread. If that thread is in
	// this process, f itself runs on the thread, and the calls cannot be interrupted.
	Pin(ctx context.Context, f func(Caller) error) error
	// Lost returns a channel that is closed when the caller can no longer execute calls.
	Lost() <-chan struct{}
	// Close stops the caller and everything that it started.
	Close() error
}

// LostError means that a call started but its outcome is unknown.
type LostError struct{ Err error }

// Error returns the text of the cause.
func (e *LostError) Error() string { return e.Err.Error() }

// Unwrap returns the cause.
func (e *LostError) Unwrap() error { return e.Err }

// Library is a loaded and configured library.
type Library interface {
	// Thread binds the library to the calling OS thread, which must be locked.
	Thread() Thread
	// Release releases the library. All threads must have exited.
	Release()
}

// Thread calls the library on one OS thread.
type Thread interface {
	// Do executes a call. For OpRead, Buf must be aligned; see [Read].
	Do(c Call) Result
	// Free releases the Thread. The library frees its per-thread state when the OS thread exits.
	Free()
}

// Settings holds the library's initial configuration. It is sent to the helper as JSON.
type Settings struct {
	Library        string        // file name or path (default: libdssapi.so)
	Server         string        // "UDS:" and the path of the socket
	ConnectTimeout time.Duration // in whole milliseconds, at least one
	LogHome        string        // directory for the library's log files; empty disables them
	LogLevel       uint32        // bits
	LogFD          int           // the socket for log lines, -1 for none
	Threads        int
	Slot           int // maximum data bytes per request, a multiple of BlockSize
}

// BlockSize is the required alignment of read lengths and read buffers, in bytes.
const BlockSize = 512

// PageSize is the required alignment of read offsets, in bytes. DSS accepts any block-aligned
// offset, but a read that starts in the middle of a page can wrongly return zeros for parts of the
// next page. This happens when DSS keeps a map of the file's written pages, because it steps
// through the map from the read offset (see dss_read_volume_with_fs_aux).
const PageSize = 8192

// pageSize is the alignment of buffers.
const pageSize = 4096

// Shift returns the distance of offset from the start of its page.
func Shift(offset int64) int64 { return offset & (PageSize - 1) }

// Buffer allocates a page-aligned buffer of n bytes.
func Buffer(n int) []byte {
	b := make([]byte, n+pageSize)
	skip := int(-uintptr(unsafe.Pointer(&b[0])) & (pageSize - 1))
	return b[skip : skip+n : skip+n]
}

// IsAligned reports whether b begins at a multiple of BlockSize.
func IsAligned(b []byte) bool {
	return uintptr(unsafe.Pointer(unsafe.SliceData(b)))%BlockSize == 0
}

// Room returns the size of the aligned buffer needed to read n bytes at offset.
func Room(offset, n int64) int64 {
	return (offset+n+BlockSize-1)&^(BlockSize-1) - (offset - Shift(offset))
}

// Read executes the call c, which is an OpRead with any offset and length. The buffer must be
// aligned and hold at least [Room] bytes. The data starts in buf at the index that [Shift] returns
// for the offset, and is Result.N bytes long.
func Read(t Thread, c Call, buf []byte) Result {
	shift := Shift(c.X)
	n := c.Y
	c.X -= shift
	c.Y = Room(c.X+shift, n)
	c.Buf = buf[:c.Y]
	r := t.Do(c)
	r.N = min(max(r.N-shift, 0), n)
	return r
}
