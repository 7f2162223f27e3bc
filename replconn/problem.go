// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package replconn

import (
	"errors"
	"fmt"
	"strings"

	"github.com/gausskit/gausskit/internal/message/problem"
)

// ErrInvalid is matched by every error of [Parse] and of the functions that call it.
var ErrInvalid = errors.New("replconn: invalid value")

// Reason identifies what is wrong with a value. Its text form, such as "port-range", is stable and
// intended for programs.
type Reason uint8

// The reasons for which [Parse] rejects a value.
const (
	ReasonMissingKey   Reason = iota + 1 // a required key is missing
	ReasonDuplicateKey                   // a key appears twice; openGauss uses the first occurrence
	ReasonKeyCase                        // a known key is not in lower case; openGauss keys are case-sensitive
	ReasonNoEquals                       // a word without '='
	ReasonNoKey                          // '=' without a key before it
	ReasonEmptyValue                     // a key without a value
	ReasonEmptyChannel                   // nothing between two commas
	ReasonBadHost                        // neither an IP address nor a host name
	ReasonHostTooLong                    // longer than the server's buffer
	ReasonNotNumber                      // not decimal digits
	ReasonPortRange                      // a port outside 1..65535
	ReasonNodeIDRange                    // a node id outside 0..2147483647
	ReasonBadFlag                        // neither "true" nor "false"
	ReasonBadSSLMode                     // not an sslmode value that the lite build supports
	ReasonKeyInside                      // a host or unrecognized pair contains text that openGauss would mistake for a key
	ReasonBadCharacter                   // a tab, line break, quote, '\', '#' or non-ASCII character
	ReasonUwalPair                       // only one of remoteuwalhost and remoteuwalport is set
)

var reasons = labels{ // read-only
	ReasonMissingKey:   {"missing-key", "required key is missing"},
	ReasonDuplicateKey: {"duplicate-key", "key appears twice; only the first is used"},
	ReasonKeyCase:      {"key-case", "key must be written in lower case; this spelling is ignored"},
	ReasonNoEquals:     {"no-equals", "word is not key=value"},
	ReasonNoKey:        {"no-key", "'=' without a key"},
	ReasonEmptyValue:   {"empty-value", "key without a value"},
	ReasonEmptyChannel: {"empty-channel", "empty channel between commas"},
	ReasonBadHost:      {"bad-host", "not an IP address (IPv6 without brackets) or host name"},
	ReasonHostTooLong:  {"host-too-long", "host is longer than the server's buffer"},
	ReasonNotNumber:    {"not-a-number", "not a decimal number"},
	ReasonPortRange:    {"port-range", "port is not between 1 and 65535"},
	ReasonNodeIDRange:  {"node-id-range", "node id is not between 0 and 2147483647"},
	ReasonBadFlag:      {"bad-flag", "must be exactly true or false"},
	ReasonBadSSLMode:   {"bad-sslmode", "must be disable, allow, prefer, require, verify-ca or verify-full"},
	ReasonKeyInside:    {"key-inside", "contains the name of another key, which openGauss would mistake for that key"},
	ReasonBadCharacter: {"bad-character", "character is not allowed; use plain ASCII, with spaces between pairs"},
	ReasonUwalPair:     {"uwal-pair", "remoteuwalhost and remoteuwalport must be given together"},
}

// String returns the code of the reason, for example "missing-key".
func (r Reason) String() string { return reasons.code("Reason", uint8(r)) }

// MarshalText implements [encoding.TextMarshaler]. The text is the reason's code, as returned by
// String.
func (r Reason) MarshalText() ([]byte, error) { return []byte(r.String()), nil }

// Problem is one error in a value.
type Problem struct {
	Reason  Reason
	Channel int    // zero-based index of the comma-separated channel
	Key     string // the affected key; empty for a word without a key
	Text    string // the value, word or character at Offset
	Offset  int    // zero-based byte offset of Text in the value
}

// Error returns the position, description and reason code of the problem.
func (p Problem) Error() string {
	var b strings.Builder
	fmt.Fprintf(&b, "offset %d: ", p.Offset)
	if p.Key != "" {
		b.WriteString(p.Key + ": ")
	}
	if p.Text != "" {
		fmt.Fprintf(&b, "%q: ", p.Text)
	}
	fmt.Fprintf(&b, "%s (%s)", reasons.text(uint8(p.Reason)), p.Reason)
	return b.String()
}

// Is makes every Problem match [ErrInvalid].
func (p Problem) Is(target error) bool { return target == ErrInvalid }

// ParseError holds all problems of a value, in text order. It matches [ErrInvalid], and [errors.As]
// finds the first [Problem].
type ParseError struct {
	Problems []Problem // never empty
}

// Error lists all problems.
func (e *ParseError) Error() string { return problem.Join(ErrInvalid, e.Problems) }

// Is makes the error match [ErrInvalid].
func (e *ParseError) Is(target error) bool { return target == ErrInvalid }

// Unwrap returns the individual problems.
func (e *ParseError) Unwrap() []error { return problem.Errors(e.Problems) }
