// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package enum_test

import (
	"testing"

	"github.com/gausskit/gausskit/internal/message/enum"
)

type (
	small  uint8
	signed int
)

func TestName(t *testing.T) {
	names := []string{"zero", "one"}
	for _, c := range []struct{ got, want string }{
		{enum.Name(small(0), names), "zero"},
		{enum.Name(small(1), names), "one"},
		{enum.Name(small(2), names), "small(2)"},
		{enum.Name(small(255), nil), "small(255)"},
		{enum.Name(signed(-1), names), "signed(-1)"},
	} {
		if c.got != c.want {
			t.Errorf("got %q, want %q", c.got, c.want)
		}
	}
}

func TestStoredNames(t *testing.T) {
	names := []string{"", "one", ""}
	for v, want := range []string{"small(0)", "one", "small(2)", "small(3)"} {
		if got := enum.StoredName(small(v), names); got != want {
			t.Errorf("StoredName(%d) = %q, want %q", v, got, want)
		}
		text, err := enum.Marshal(small(v), names)
		if (err == nil) != (v < 2) {
			t.Errorf("Marshal(%d) = %v, want an error only for 2 and 3", v, err)
		}
		if back := small(9); err == nil && (enum.Unmarshal(&back, names, text) != nil || back != small(v)) {
			t.Errorf("Unmarshal(%q) = %d, want %d", text, back, v)
		}
	}
	const want = `enum_test: parse small "two": not one of ["one"]`
	if err := enum.Unmarshal(new(small), names, []byte("two")); err == nil || err.Error() != want {
		t.Errorf("Unmarshal(two) = %v, want %s", err, want)
	}
}
