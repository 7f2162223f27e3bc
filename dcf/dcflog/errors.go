// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dcflog

import (
	"errors"
	"fmt"

	"github.com/gausskit/gausskit/dcf"
	"github.com/gausskit/gausskit/internal/clib/libdcf"
)

// Errors that callers can test for with errors.Is.
var (
	// ErrNotLeader means that the operation requires the leader, and this node is not the leader.
	ErrNotLeader = errors.New("this node is not the leader")
	// ErrNotReady means that the node is the leader but has not yet applied all earlier entries.
	ErrNotReady = errors.New("the leader has not applied all older entries yet")
	// ErrLost means that the entry is not in the log and never will be. It is safe to write it
	// again.
	ErrLost = errors.New("the entry was overwritten by another leader's entry")
	// ErrUncertain means that the operation may have taken effect or may still do so.
	ErrUncertain = errors.New("the outcome is not known")
	// ErrNoEntry means that this node does not have the entry, because it is not written yet or was
	// truncated.
	ErrNoEntry = errors.New("no such entry")
	// ErrClosed means that the node was closed.
	ErrClosed = errors.New("the node is closed")
	// ErrInUse means that the library is already running a node in this process. It can run only
	// one.
	ErrInUse = errors.New("the library is already running a node in this process")
)

// Error describes a failed library call. The library often gives no reason, in which case Err is
// inferred from the node's role. If an old library lacks the function that was called, the error is
// not of this type and instead matches [errors.ErrUnsupported].
type Error struct {
	Op     string // "write"
	Stream int    // 0 if the error concerns the whole node
	Code   int    // the library's error number; 0 if there is none
	Text   string // the library's error message
	Err    error  // one of this package's errors, or nil
}

// Name returns the library's symbolic name for the code, such as "ERR_SOCKET_BIND", or "" if it is
// unknown.
func (e *Error) Name() string { return codeNames[e.Code] }

// Error returns the operation, stream, reason, code and text.
func (e *Error) Error() string {
	s := "dcflog: " + e.Op
	if e.Stream > 0 {
		s = fmt.Sprintf("%s: stream %d", s, e.Stream)
	}
	if e.Err != nil {
		s += ": " + e.Err.Error()
	}
	if e.Text != "" {
		s += ": " + e.Text
	}
	switch name := e.Name(); {
	case name != "":
		s = fmt.Sprintf("%s (%d %s)", s, e.Code, name)
	case e.Code != 0:
		s = fmt.Sprintf("%s (%d)", s, e.Code)
	case e.Err == nil && e.Text == "":
		s += ": the library rejected the call without a reason"
	}
	return s
}

// Unwrap returns Err.
func (e *Error) Unwrap() error { return e.Err }

// problem converts a failed call to an error. Set leaderOnly for calls that require the leader,
// because the library rejects them on other nodes without giving a reason.
func problem(lib *libdcf.Library, op string, stream int, r libdcf.Result, leaderOnly bool) error {
	if r.Missing != "" {
		return fmt.Errorf("dcflog: %s: %w", op, lib.Missing(r.Missing))
	}
	e := &Error{Op: op, Stream: stream, Code: r.Code, Text: r.Text}
	switch {
	case r.Ret == timedOut:
		e.Err = ErrUncertain
	case r.Code != 0 || !leaderOnly:
	case dcf.Role(r.Role) != dcf.RoleLeader:
		e.Err = ErrNotLeader
	case !r.Ready:
		e.Err = ErrNotReady
	}
	return e
}
