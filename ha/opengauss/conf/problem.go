// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package conf

import (
	"errors"
	"fmt"
	"strings"
)

// Errors that callers can test for with errors.Is.
var (
	// ErrSyntax means that the server would reject a line. Such a line prevents the server from
	// starting, and causes a reload to ignore the whole file.
	ErrSyntax = errors.New("conf: syntax error")
	// ErrChanged means that another program changed the file after it was read. Nothing was
	// written.
	ErrChanged = errors.New("conf: file was modified concurrently")
	// ErrLocked means that another process holds gs_guc's lock.
	ErrLocked = errors.New("conf: file is locked")
	// ErrBuilding means that the data directory, including its configuration files, is being
	// copied.
	ErrBuilding = errors.New("conf: data directory is being built")
	// ErrOverridden means that the change would have no effect, because a file included further
	// down sets the parameter again.
	ErrOverridden = errors.New("conf: overridden by a later line")
	// ErrInvalid means that a name or value is not valid for the parameter or the file.
	ErrInvalid = errors.New("conf: invalid")
)

// SyntaxError is one line that the server would refuse.
type SyntaxError struct {
	File   string
	Line   int // from 1
	Text   string
	Reason string
}

// Error returns the file, line and reason. It omits the line's text, which may contain a secret.
func (e *SyntaxError) Error() string {
	return fmt.Sprintf("conf: %s:%d: %s", e.File, e.Line, e.Reason)
}

// Is reports whether target is [ErrSyntax].
func (e *SyntaxError) Is(target error) bool { return target == ErrSyntax }

// Problem is an error in a setting.
type Problem struct {
	File   string
	Line   int // 1-based line number; 0 if the problem does not concern a specific line
	Name   string
	Reason Reason
	Detail string
}

// Reason is the kind of a problem.
type Reason uint8

// The kinds of problem.
const (
	ReasonSyntax      Reason = iota + 1 // the server cannot parse the line: fatal at startup, and a reload ignores the file
	ReasonUnknown                       // the release does not know the parameter: same effect as ReasonSyntax
	ReasonValue                         // the server rejects the value: fatal at startup, skipped in a reload
	ReasonDuplicate                     // set more than once: the last line wins, but the others must still be valid
	ReasonUnprotected                   // a member-specific setting that configuration sync would overwrite
	ReasonLong                          // a line so long that configuration sync or gs_guc fails on it
	ReasonQuote                         // a value that gs_guc or ALTER SYSTEM would damage when it edits the file
	ReasonDebug                         // supported only by servers built with assertions
	ReasonShadowed                      // a pg_hba.conf rule that an earlier rule shadows
	ReasonTrust                         // a pg_hba.conf rule that uses trust for remote addresses
	ReasonUnlisted                      // this package does not know the parameter or value, but the server is newer and may accept it
	numReasons
)

var reasonNames = [numReasons]string{
	"", "syntax", "unknown", "value", "duplicate", "unprotected", "long", "quote", "debug", "shadowed", "trust", "unlisted",
}

// String returns the kind's name, "unknown" for instance.
func (r Reason) String() string {
	if r > 0 && r < numReasons {
		return reasonNames[r]
	}
	return fmt.Sprintf("Reason(%d)", uint8(r))
}

// IsFatal reports whether the problem prevents a server from starting.
func (r Reason) IsFatal() bool { return r == ReasonSyntax || r == ReasonUnknown || r == ReasonValue }

// String returns the location, the name and the problem.
func (p Problem) String() string {
	var b strings.Builder
	b.WriteString(p.File)
	if p.Line > 0 {
		fmt.Fprintf(&b, ":%d", p.Line)
	}
	if p.Name != "" {
		b.WriteString(": " + p.Name)
	}
	return b.String() + ": " + p.Reason.String() + ": " + p.Detail
}
