// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dms

import (
	"errors"
	"slices"

	"github.com/gausskit/gausskit/internal/message/problem"
)

// ErrInvalid indicates an invalid value. Every [Problem] and every non-empty list of [Problems]
// matches it with errors.Is.
var ErrInvalid = errors.New("dms: invalid value")

// ErrFormat means that the output of a server or tool, or the content of a file, cannot be parsed.
// It may be truncated, corrupt, or from a different release.
var ErrFormat = errors.New("dms: unexpected format")

// Problem is one error in a value, a setting or a cluster.
type Problem struct {
	Reason Reason
	Node   string // name of the node whose settings are affected; empty for a standalone value
	Index  int    // zero-based index of the URL entry; -1 if no single entry is affected
	Key    string // name of the URL entry field or of the parameter; empty if the whole value is affected
	Text   string // the offending text
	Offset int    // zero-based byte offset of Text in the URL; -1 if not applicable
	Detail string // the expected or conflicting value; may be empty
}

// Error returns the location, description and reason code of the problem.
func (p Problem) Error() string {
	return problem.Text(p.Reason, p.Reason.text(), p.Detail, problem.Place(p.Node, p.Offset, "entry", p.Index, p.Key, p.Text)...)
}

// Is makes every Problem match [ErrInvalid].
func (p Problem) Is(target error) bool { return target == ErrInvalid }

// quoteShort quotes s, truncated to fit in a log line.
func quoteShort(s string) string { return problem.Quote(s, problem.Short) }

// Problems is a list of problems in a stable order: by entry in text order, and then by rule. As an
// error it matches [ErrInvalid], and [errors.As] finds the first [Problem].
//
// An error variable that holds an empty list is not nil. Use [Problems.Err] to convert the list to
// an error.
type Problems []Problem

// Error lists all problems.
func (ps Problems) Error() string { return problem.Join(ErrInvalid, ps) }

// Is makes a non-empty list match [ErrInvalid].
func (ps Problems) Is(target error) bool { return target == ErrInvalid && len(ps) > 0 }

// Unwrap returns the individual problems.
func (ps Problems) Unwrap() []error { return problem.Errors(ps) }

// Err returns the problems as an error, leaving out those that are only advice. It returns nil if
// none remain.
func (ps Problems) Err() error {
	if hard := ps.filter(false); len(hard) > 0 {
		return hard
	}
	return nil
}

// Advice returns the problems that do not prevent the cluster from working.
func (ps Problems) Advice() Problems { return ps.filter(true) }

func (ps Problems) filter(advice bool) Problems {
	return slices.DeleteFunc(slices.Clone(ps), func(p Problem) bool { return p.Reason.IsAdvice() != advice })
}

// Has reports whether a problem with this reason is among ps.
func (ps Problems) Has(r Reason) bool {
	return slices.ContainsFunc(ps, func(p Problem) bool { return p.Reason == r })
}
