// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dss

import (
	"errors"
	"fmt"
	"strings"
)

// ErrReplaced means that the server was restarted and the open file's path now refers to a
// different file.
var ErrReplaced = errors.New("dss: the path now refers to a different file")

// UnfinishedError reports that a request was interrupted because the server or the helper exited,
// or because it timed out. It matches [ErrUncertain] if the request may have changed something;
// otherwise the request had no effect. It matches [ErrConnectionLost] if the server or the helper
// exited.
type UnfinishedError struct {
	Op, Path string
	// Uncertain indicates that the interrupted request may have changed something.
	Uncertain bool
	// Ended is true if the server or the helper process exited, and false if the request timed out.
	Ended bool
	Err   error // the cause
}

// Error returns a message with the operation, its object and the cause.
func (e *UnfinishedError) Error() string {
	text := "dss: " + label(e.Op, e.Path) + ": cut off: " + strings.TrimPrefix(e.Err.Error(), "dss: ")
	if e.Uncertain {
		text += "; the outcome is not known"
	}
	return text
}

// Unwrap returns the reason.
func (e *UnfinishedError) Unwrap() error { return e.Err }

// Is matches ErrUncertain if Uncertain is set, and ErrConnectionLost if Ended is set.
func (e *UnfinishedError) Is(target error) bool {
	return target == ErrUncertain && e.Uncertain || target == ErrConnectionLost && e.Ended
}

// LeakError lists the files that were still open when their client was closed. The files have been
// closed.
type LeakError struct{ Paths []string }

// Error returns a message that lists up to five of the files.
func (e *LeakError) Error() string {
	paths := e.Paths
	more := ""
	if len(paths) > 5 {
		more = fmt.Sprintf(" and %d more", len(paths)-5)
		paths = paths[:5]
	}
	return "dss: close: files left open: " + strings.Join(paths, ", ") + more
}

// label formats an operation and its path, such as "mkdir +data/a".
func label(op, path string) string { return strings.TrimSpace(op + " " + path) }

// wrap adds the operation and path to an error that did not come from the library.
func wrap(op, path string, err error) error {
	return fmt.Errorf("dss: %s: %w", label(op, path), err)
}

// reject returns the error for a request that is rejected before it is sent.
func reject(op, path string, code Code, reason string) error {
	return NewError(op, path, code, reason)
}
