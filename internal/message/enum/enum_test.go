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
