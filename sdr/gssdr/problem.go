// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gssdr

import (
	"errors"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/internal/format/plaintext"
	"github.com/gausskit/gausskit/internal/message/problem"
)

// ErrInvalid is matched by the errors of all functions that parse or validate input.
var ErrInvalid = errors.New("gssdr: invalid")

// MaxInput is the maximum size of an input file, in bytes. A typical file has a few thousand.
const MaxInput = 1 << 20

// Problem is one mistake in a description of two clusters.
type Problem struct {
	File         string // the name passed by the caller; may be empty
	Line, Column int    // 1-based, or 0 if there is no position; Column counts characters
	Field        string // the affected field, such as "remoteClusterConf.port" or "localStreamIpmap1"
	Got          string // the value found
	What         string // what is wrong
	Mend         string // how to fix it
}

// Error describes the problem in one line.
func (p Problem) Error() string {
	at := p.File
	if p.Line > 0 {
		at = strings.TrimPrefix(at+":"+strconv.Itoa(p.Line)+":"+strconv.Itoa(p.Column), ":")
	}
	parts := make([]string, 0, 5)
	for _, s := range []string{at, p.Field, problem.If(p.Got != "", problem.Quote(p.Got, problem.Short)), p.What, p.Mend} {
		if s != "" {
			parts = append(parts, s)
		}
	}
	return strings.Join(parts, ": ")
}

// Is makes a Problem match [ErrInvalid].
func (p Problem) Is(target error) bool { return target == ErrInvalid }

// InputError lists all mistakes in a description of two clusters. It matches [ErrInvalid].
type InputError struct {
	Problems []Problem // never empty, in the order of the text
}

// Error lists all problems.
func (e *InputError) Error() string { return problem.Join(ErrInvalid, e.Problems) }

// Is makes the error match [ErrInvalid].
func (e *InputError) Is(target error) bool { return target == ErrInvalid }

// Unwrap returns the individual problems.
func (e *InputError) Unwrap() []error { return problem.Errors(e.Problems) }

// reading holds a text being parsed and the problems found in it.
type reading struct {
	file, text string
	found      []Problem
}

// value is one value from a cluster description, together with its position in the input.
type value struct {
	field, text string
	at          int // offset in the text; negative if the value is not from the text
}

// maxProblems limits how many problems an error lists. A longer list would not help, and locating
// each problem requires a scan of the text.
const maxProblems = 50

func (r *reading) add(v value, what, fix string) {
	if len(r.found) > maxProblems {
		return
	}
	if len(r.found) == maxProblems {
		v = value{at: -1}
		what = "too many problems"
		fix = "fix the ones above first"
	}
	p := Problem{File: r.file, Field: v.field, Got: v.text, What: what, Mend: fix}
	if v.at >= 0 && r.text != "" {
		p.Line, p.Column = plaintext.Position(r.text, v.at)
	}
	r.found = append(r.found, p)
}

func (r *reading) err() error {
	if len(r.found) == 0 {
		return nil
	}
	return &InputError{Problems: r.found}
}

// open decodes a file.
func (r *reading) open(raw []byte) {
	if len(raw) > MaxInput {
		r.add(value{at: -1}, "the file is larger than "+strconv.Itoa(MaxInput)+" bytes", "check that it is a cluster description")
		return
	}
	text, err := plaintext.Decode(raw)
	switch {
	case err != nil:
		r.add(value{at: -1}, err.Error(), "save it as UTF-8")
	case strings.TrimSpace(text) == "":
		r.add(value{at: -1}, "the file is empty", "")
	}
	r.text = strings.ToValidUTF8(text, "\ufffd")
}
