// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gsrelease

import (
	"errors"
	"testing"

	"github.com/gausskit/gausskit/ha/opengauss/release"
)

func TestClosest(t *testing.T) {
	for text, want := range map[string]string{
		"6.0.2": "6.0.2",
		"6.0.4": "6.0.3",
		"gaussdb (openGauss 6.0.4 build 1a2b3c4d) compiled at":      "6.0.3",
		"gaussdb (openGauss-lite 6.0.4 build 1a2b3c4d) compiled at": "6.0.3",
		"gaussdb (openGauss 7.0.0-RC2 build 1a2b3c4d)":              "7.0.0-RC2",
	} {
		if r, err := Closest(text); err != nil || r.String() != want {
			t.Errorf("Closest(%q) = %v, %v, want %s", text, r, err, want)
		}
	}
	for _, text := range []string{"", "6.0", "6.0.4x", "99.0.1", "postgres (PostgreSQL) 6.0.4"} {
		if r, err := Closest(text); !errors.Is(err, release.ErrUnknown) {
			t.Errorf("Closest(%q) = %v, %v, want ErrUnknown", text, r, err)
		}
	}
}
