// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package replconn

import (
	"iter"
	"strings"
)

// Extras holds a channel's key=value pairs that this package does not recognize, such as those used
// by other openGauss releases (disable_repl, uuid, ...). Their order is preserved, and the server
// ignores them. Extras is comparable and immutable. The zero Extras is empty.
type Extras struct {
	text string // "key=value key=value", separated by single spaces
}

// Get returns the value of a key and whether the key is present.
func (e Extras) Get(key string) (string, bool) {
	for k, v := range e.All() {
		if k == key {
			return v, true
		}
	}
	return "", false
}

// All yields the pairs in order.
func (e Extras) All() iter.Seq2[string, string] {
	return func(yield func(string, string) bool) {
		for pair := range strings.SplitSeq(e.text, " ") {
			if k, v, ok := strings.Cut(pair, "="); ok && !yield(k, v) {
				return
			}
		}
	}
}

// With returns a copy of e with key set to value. An existing key keeps its position, and a new key
// is appended. An empty value removes the key. The arguments are not validated; use
// [Value.Validate] for that.
func (e Extras) With(key, value string) Extras {
	var b []byte
	found := false
	for k, v := range e.All() {
		if k == key {
			found = true
			if value == "" {
				continue
			}
			v = value
		}
		b = appendPair(b, k, v)
	}
	if !found && value != "" {
		b = appendPair(b, key, value)
	}
	return Extras{string(b)}
}

// IsEmpty reports whether there are no pairs.
func (e Extras) IsEmpty() bool { return e.text == "" }

// String returns the pairs as they appear in a value: "key=value key=value".
func (e Extras) String() string { return e.text }

func appendPair(b []byte, key, value string) []byte {
	b = appendKey(b, key)
	return append(b, value...)
}

func appendKey(b []byte, key string) []byte {
	if len(b) > 0 && b[len(b)-1] != ',' {
		b = append(b, ' ')
	}
	b = append(b, key...)
	return append(b, '=')
}
