// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dms

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"strconv"
	"strings"
)

// Code is a DMS error number. It implements error, so it works with [errors.Is]:
//
//	errors.Is(err, dms.CodeReformInProcess)
//
// Numbers below 10000 come from the base library that DMS uses and have no name here.
type Code int

// Codes yields all DMS error numbers in ascending order.
func Codes() iter.Seq[Code] {
	return func(yield func(Code) bool) {
		for _, c := range codes {
			if !yield(c.code) {
				return
			}
		}
	}
}

func (c Code) row() (int, bool) {
	return slices.BinarySearchFunc(codes[:], c, func(row codeRow, c Code) int { return cmp.Compare(row.code, c) })
}

// ParseCode parses a decimal number or a name such as "ERRNO_DMS_REFORM_FAIL". The error wraps
// [ErrFormat].
func ParseCode(s string) (Code, error) {
	for _, row := range codes {
		if row.name == s {
			return row.code, nil
		}
	}
	n, err := strconv.ParseInt(s, 10, 32)
	if err != nil {
		return 0, fmt.Errorf("%w: error number %s: want a number, or a name that begins with ERRNO_DMS", ErrFormat, quoteShort(s))
	}
	return Code(n), nil
}

// IsKnown reports whether the number is a DMS error number.
func (c Code) IsKnown() bool {
	_, ok := c.row()
	return ok
}

// Name returns the library's symbolic name for the number, or "" if it has none.
func (c Code) Name() string {
	if i, ok := c.row(); ok {
		return codes[i].name
	}
	return ""
}

// Text returns a short description of the error, or "" if the number is unknown.
func (c Code) Text() string {
	if i, ok := c.row(); ok {
		return codes[i].text
	}
	return ""
}

// Area is the DMS component that an error comes from.
type Area uint8

// The DMS components that an error can come from.
const (
	AreaUnknown   Area = iota // not a DMS error number
	AreaCommon                // messages, memory, parameters
	AreaData                  // pages and transactions between instances
	AreaDirectory             // the directory of page and lock owners
	AreaLock                  // distributed locks
	AreaCallback              // errors returned by the database's callbacks
	AreaReform                // membership and change of the primary
)

var areaWords = words{{"unknown"}, {"common"}, {"data"}, {"directory"}, {"lock"}, {"callback"}, {"reform"}} // read-only

// String returns the name, for example "reform".
func (a Area) String() string { return areaWords.name("Area", int(a)) }

// MarshalText implements [encoding.TextMarshaler]. The text is the name of the area.
func (a Area) MarshalText() ([]byte, error) { return areaWords.marshal("area", int(a)) }

// Area returns the DMS component that the number belongs to, based on its range (dms_error.h).
func (c Code) Area() Area {
	switch {
	case c <= 10000 || c > 18000:
		return AreaUnknown
	case c <= 11000:
		return AreaCommon
	case c <= 13000:
		return AreaData
	case c <= 15000:
		return AreaDirectory
	case c <= 16000:
		return AreaLock
	case c <= 17000:
		return AreaCallback
	default:
		return AreaReform
	}
}

// Error returns the number, description and name.
func (c Code) Error() string {
	if i, ok := c.row(); ok {
		return fmt.Sprintf("dms: error %d: %s (%s)", int(c), codes[i].text, codes[i].name)
	}
	return fmt.Sprintf("dms: error %d", int(c))
}

// Cause is one line of an [Error].
type Cause struct {
	Code Code
	Text string // the library's message
}

// Error is a library error with its messages. The first cause may be followed by others that
// resulted from it. The error matches the [Code] of each cause.
type Error struct {
	Causes []Cause // never empty
}

// ParseError builds an error from the result of dms_get_error, or from what a server logs when it
// cannot start: "failed to initialize dms, errno: 10006, reason: ...". The code argument is the
// error number for the first line of text. Each further line begins with its own number:
// "ERR-10006, ...".
func ParseError(code Code, text string) *Error {
	e := &Error{}
	for i, line := range strings.Split(strings.TrimRight(text, "\n"), "\n") {
		number, rest, ok := strings.Cut(strings.TrimPrefix(line, "ERR-"), ", ")
		n, err := strconv.ParseUint(number, 10, 31)
		switch {
		case i == 0:
			e.Causes = append(e.Causes, Cause{code, line})
		case ok && err == nil && strings.HasPrefix(line, "ERR-"):
			e.Causes = append(e.Causes, Cause{Code(n), rest})
		default: // continuation of a multi-line message
			last := &e.Causes[len(e.Causes)-1]
			last.Text += "\n" + line
		}
	}
	return e
}

// ParseServerError parses the line that a server logs when DMS cannot start. It returns false for
// any other line.
func ParseServerError(line string) (*Error, bool) {
	_, rest, ok := strings.Cut(line, "failed to initialize dms, errno: ")
	number, reason, cut := strings.Cut(rest, ", reason: ")
	n, err := strconv.ParseInt(number, 10, 32)
	if !ok || !cut || err != nil {
		return nil, false
	}
	return ParseError(Code(n), reason), true
}

// Error returns all of the library's messages.
func (e *Error) Error() string {
	var b strings.Builder
	b.WriteString("dms: ")
	for i, c := range e.Causes {
		if i > 0 {
			b.WriteString("; ")
		}
		fmt.Fprintf(&b, "error %d: %s", int(c.Code), strings.ReplaceAll(cmp.Or(c.Text, c.Code.Text()), "\n", " "))
	}
	return b.String()
}

// Unwrap returns the code of each cause.
func (e *Error) Unwrap() []error {
	all := make([]error, len(e.Causes))
	for i, c := range e.Causes {
		all[i] = c.Code
	}
	return all
}
