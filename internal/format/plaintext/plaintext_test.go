// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package plaintext_test

import (
	"testing"
	"unicode/utf8"

	"github.com/gausskit/gausskit/internal/format/plaintext"
)

func TestDecode(t *testing.T) {
	for raw, want := range map[string]string{
		"":                                   "",
		"a=1\r\n":                            "a=1\r\n",
		"\xef\xbb\xbfa=1":                    "a=1",
		"\xff\xfea\x00=\x001\x00":            "a=1",
		"\xfe\xff\x00a\x00=\x001":            "a=1",
		"a\x00=\x001\x00":                    "a=1",
		"\x00a\x00=\x001":                    "a=1",
		"\xff\xfea\x00\x3d\xd8\x00\xdeb\x00": "a\U0001f600b",
		"caf\xe9":                            "caf\xe9",
	} {
		got, err := plaintext.Decode([]byte(raw))
		if err != nil || got != want {
			t.Errorf("Decode(%q) = %q, %v; want %q", raw, got, err, want)
		}
	}
	if got, err := plaintext.Decode([]byte("\xff\xfea\x00=")); err == nil {
		t.Errorf("half a character is read as %q", got)
	}
}

func TestBad(t *testing.T) {
	if line, column, found := plaintext.Bad("ä\nüb\xe9c"); line != 2 || column != 3 || !found {
		t.Errorf("found %v at %d:%d, want it at 2:3", found, line, column)
	}
	if _, _, found := plaintext.Bad("a replacement character \ufffd is UTF-8"); found {
		t.Error("found a bad character where there is none")
	}
}

func TestTyped(t *testing.T) {
	in := "“ｉｐ”：\u00a0‘１０．０．０．１’，–"
	got := plaintext.Typed(in)
	if want := `"ip": '10.0.0.1',-`; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if utf8.RuneCountInString(got) != utf8.RuneCountInString(in) {
		t.Error("columns have moved")
	}
}

func TestUnseen(t *testing.T) {
	for text, want := range map[string]string{
		"port = 5432": "", "name = 'Müller 東京'": "",
		"\ufeffport = 5432":    "character 1 is a byte-order mark (U+FEFF)",
		"ü =\u00a05432":        "character 4 is a no-break blank (U+00A0)",
		"port =\u20035432":     "character 7 is a typographic blank (U+2003)",
		"port = 54\u200b32":    "character 10 is a zero-width character (U+200B)",
		"port = \u201c1\u201d": "character 8 is a typographic character (U+201C)",
	} {
		if got := plaintext.Unseen(text); got != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}
