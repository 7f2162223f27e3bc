// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dms

import (
	"fmt"
	"strings"
)

// words holds the names of an enumeration, indexed by value. Each entry has the canonical name
// first, followed by the spellings that the library, SQL or pg_controldata use. An empty entry
// marks an invalid value.
type words [][]string

// name returns the name of value i, or "Kind(i)" if it is invalid.
func (w words) name(kind string, i int) string {
	if w.has(i) {
		return w[i][0]
	}
	return fmt.Sprintf("%s(%d)", kind, i)
}

func (w words) has(i int) bool { return i >= 0 && i < len(w) && len(w[i]) > 0 }

// marshal returns the name of value i, or an error if it is invalid.
func (w words) marshal(kind string, i int) ([]byte, error) {
	if !w.has(i) {
		return nil, fmt.Errorf("dms: marshal %s: invalid value %d", kind, i)
	}
	return []byte(w[i][0]), nil
}

// find returns the value that has the given spelling, ignoring case.
func (w words) find(kind, text string) (int, error) {
	var known []string
	for i, spellings := range w {
		for _, s := range spellings {
			if len(s) == len(text) && strings.EqualFold(s, text) {
				return i, nil
			}
		}
		if len(spellings) > 0 {
			known = append(known, spellings[0])
		}
	}
	return 0, fmt.Errorf("%w: %s %s: want one of %s", ErrFormat, kind, quoteShort(text), strings.Join(known, ", "))
}

// parseWord returns the enumeration value that has the given spelling.
func parseWord[E ~uint8](w words, kind, text string) (E, error) {
	i, err := w.find(kind, text)
	return E(i), err
}

// unmarshalWord sets *e to the value that has the given spelling. On an error *e is unchanged.
func unmarshalWord[E ~uint8](e *E, w words, kind string, text []byte) error {
	i, err := w.find(kind, string(text))
	if err == nil {
		*e = E(i)
	}
	return err
}
