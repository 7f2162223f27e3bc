// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package guc_test

import (
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/format/guc"
)

func TestBool(t *testing.T) {
	for text, want := range map[string]string{
		"true": "on ON 1 t tr True true y yes", "false": "off of OFF 0 f false n No", "": "o 2 onn offf truee yess noo 01 10",
	} {
		for _, s := range append(strings.Fields(want), "") {
			value, ok := guc.Bool(s)
			if s == "" && ok || s != "" && (ok != (text != "") || value != (text == "true")) {
				t.Errorf("%q is read as %v, %v", s, value, ok)
			}
		}
	}
}
