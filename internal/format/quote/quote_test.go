// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package quote_test

import (
	"testing"

	"github.com/gausskit/gausskit/internal/format/quote"
)

func TestEachSyntaxEscapesItsOwnCharacters(t *testing.T) {
	const text = `a'b"c\d` + "\n"
	for _, c := range []struct{ name, got, want string }{
		{"Shell", quote.Shell(text), `'a'\''b"c\d` + "\n'"},
		{"Literal", quote.Literal(text), `'a''b"c\d` + "\n'"},
		{"Identifier", quote.Identifier(text), `"a'b""c\d` + "\n\""},
		{"Setting", quote.Setting(text), `'a''b"c\\d\n'`},
	} {
		if c.got != c.want {
			t.Errorf("%s(%q) = %q, want %q", c.name, text, c.got, c.want)
		}
	}
}
