// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package replconn

import (
	"fmt"
	"slices"
	"strings"
)

// Code classifies a [Finding]. Its text form, such as "reads-other", is stable and intended for
// programs.
type Code uint8

// The codes of [Lint].
const (
	// CodeProblem means that Parse rejects the value. Finding.Reason holds the cause.
	CodeProblem Code = iota + 1
	// CodeRefuses means that the [Reader] rejects the whole value.
	CodeRefuses
	// CodeRaises means that the [Reader] fails with an error while it copies the value of a host
	// field.
	CodeRaises
	// CodeOverrun means that the [Reader] overruns its buffer because a host is not followed by a
	// space.
	CodeOverrun
	// CodeReadsOther means that the [Reader] and [Parse] get different values for the key.
	CodeReadsOther
	// CodeOnlyFirst means that the [Reader] uses the first channel and drops the others.
	CodeOnlyFirst
	// CodeOnlyLast means that the [Reader] uses the last channel, with the flags of all channels
	// combined.
	CodeOnlyLast
	// CodeIgnored means that the [Reader] does not know the key.
	CodeIgnored
	// CodeSpelling means that an IP address is written differently from the way the server prints
	// it. Code that compares addresses as strings will not match it.
	CodeSpelling
	// CodeHostName means that a host name is used where the reader supports only IP addresses.
	CodeHostName
	// CodeDropsRest means that the [Reader] discards all text after the last field that it parses.
	CodeDropsRest
	// CodeOneSided means that only one of the two heartbeat ports is given.
	CodeOneSided
	// CodeTooLong means that the value or its line exceeds the reader's length limit.
	CodeTooLong
	// CodeQuoting means that the value contains a quote, '\', '#' or a line break.
	CodeQuoting
)

var codes = labels{ // read-only
	CodeProblem:    {"problem", "is not valid"},
	CodeRefuses:    {"refuses", "is refused"},
	CodeRaises:     {"raises", "raises an error because the host is too long"},
	CodeOverrun:    {"overrun", "causes a buffer overrun; add a space after the host"},
	CodeReadsOther: {"reads-other", "is understood differently"},
	CodeOnlyFirst:  {"only-first", "has several channels; only the first is used"},
	CodeOnlyLast:   {"only-last", "has several channels; only the last is used"},
	CodeIgnored:    {"ignored", "is ignored"},
	CodeSpelling:   {"spelling", "is spelled differently from how the server prints this address"},
	CodeHostName:   {"host-name", "is a host name, but only IP addresses work here"},
	CodeDropsRest:  {"drops-rest", "loses what follows the eight fields"},
	CodeOneSided:   {"one-sided", "is the only heartbeat port set, so this channel has no heartbeat"},
	CodeTooLong:    {"too-long", "is too long"},
	CodeQuoting:    {"quoting", "contains a character that is not preserved in the configuration file"},
}

// String returns the code, for example "reads-other".
func (c Code) String() string { return codes.code("Code", uint8(c)) }

// MarshalText implements [encoding.TextMarshaler] by returning the result of [Code.String].
func (c Code) MarshalText() ([]byte, error) { return []byte(c.String()), nil }

// Finding is one result of [Lint]. It is comparable.
type Finding struct {
	Slot   Slot
	Reader Reader
	Code   Code
	Reason Reason // set for CodeProblem
	Key    string // empty if the finding concerns the whole value
	Want   string // the value according to Parse, if relevant
	Got    string // the text that Reader parses, discards or rejects
	Offset int    // position in the text; -1 if there is none
}

// String describes the finding in one line.
func (f Finding) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s: %s: ", f.Slot, f.Reader)
	if f.Code == CodeProblem {
		b.WriteString(Problem{Reason: f.Reason, Key: f.Key, Text: f.Got, Offset: f.Offset}.Error())
		return b.String()
	}
	if f.Offset >= 0 {
		fmt.Fprintf(&b, "offset %d: ", f.Offset)
	}
	subject := f.Key
	if subject == "" {
		subject = "value"
	}
	fmt.Fprintf(&b, "%s %s (%s)", subject, codes.text(uint8(f.Code)), f.Code)
	switch {
	case f.Code == CodeReadsOther:
		fmt.Fprintf(&b, ": %q instead of %q", f.Got, f.Want)
	case f.Want != "":
		fmt.Fprintf(&b, ": %q, better %q", f.Got, f.Want)
	case f.Got != "":
		fmt.Fprintf(&b, ": %q", f.Got)
	}
	return b.String()
}

// Findings is the result of [Lint].
type Findings []Finding

// Of returns the findings for the given readers.
func (f Findings) Of(readers ...Reader) Findings {
	return slices.DeleteFunc(slices.Clone(f), func(x Finding) bool { return !slices.Contains(readers, x.Reader) })
}

// Has reports whether a code is among the findings.
func (f Findings) Has(code Code) bool {
	return slices.ContainsFunc(f, func(x Finding) bool { return x.Code == code })
}

// String returns one line for each finding.
func (f Findings) String() string {
	var b strings.Builder
	for _, x := range f {
		b.WriteString(x.String() + "\n")
	}
	return b.String()
}
