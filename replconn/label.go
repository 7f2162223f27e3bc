// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package replconn

import "fmt"

// label names one value of an enumeration. It has a code for programs and an optional text for
// messages.
type label struct{ code, text string }

// labels is indexed by enumeration value. An empty code marks an unused index.
type labels []label

func (l labels) has(i uint8) bool { return int(i) < len(l) && l[i].code != "" }

// code returns the code of value i, or "Kind(i)" if i is not a valid value.
func (l labels) code(kind string, i uint8) string {
	if !l.has(i) {
		return fmt.Sprintf("%s(%d)", kind, i)
	}
	return l[i].code
}

func (l labels) text(i uint8) string {
	if !l.has(i) {
		return "unknown"
	}
	return l[i].text
}

// find returns the value that has the given code.
func (l labels) find(kind string, code []byte) (uint8, error) {
	for i := range l {
		if l[i].code == string(code) && l[i].code != "" {
			return uint8(i), nil
		}
	}
	return 0, fmt.Errorf("replconn: %q is not a valid %s", code, kind)
}
