// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gausscatalog

import (
	"testing"
	"testing/fstest"

	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

func TestChoiceOfPrograms(t *testing.T) {
	for _, c := range []struct {
		pinned, first, second int
		want                  bool
	}{
		{0, 1, 2, false}, {0, 2, 1, false}, {0, 1, 1, true}, {0, 0, 0, false},
		{1, 1, 2, false}, {2, 1, 2, true}, {1, 2, 1, true}, {2, 2, 1, false}, {2, 0, 2, true}, {2, 1, 3, true},
	} {
		if got := (Pin{Programs: c.pinned}).PrefersSecond(c.first, c.second); got != c.want {
			t.Errorf("PrefersSecond = %v for %+v; want %v", got, c, c.want)
		}
	}
}

func TestCommittedPinStays(t *testing.T) {
	dir := install(t, fstest.MapFS{PinFile: {Data: []byte(`{"programs":92974,"working":92974}` + "\r\n")}})
	if err := (Pin{Programs: 92974, Working: 92862}).Write(dir, atomicfile.Owner{}); err == nil {
		t.Error("Write has lowered the working version")
	}
	if got, err := ReadPin(dir); got != (Pin{Programs: 92974, Working: 92974}) {
		t.Errorf("ReadPin = %+v, %v; want the committed pin", got, err)
	}
}

// A file that exists never means that the database has no pin.
func FuzzReadPin(f *testing.F) {
	for _, text := range []string{"", "{}", "null", `{"programs":92974,"working":92862,"upgrading":true}`, `{"programs":1,"working":92862}`} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		if p, err := ReadPin(install(t, fstest.MapFS{PinFile: {Data: text}})); err == nil && (p.Working == 0 || p.Programs < p.Working) {
			t.Errorf("ReadPin of %q = %+v, want an error", text, p)
		}
	})
}
