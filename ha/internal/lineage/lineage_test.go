// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package lineage_test

import (
	"slices"
	"testing"

	"github.com/gausskit/gausskit/ha/internal/lineage"
)

func TestStoredFormIsRead(t *testing.T) {
	const text = "1 m1 11 2 64 true 0;3 m-2 -5 4 8000000000000000 false 63"
	want := lineage.List{
		{Term: 1, Holder: "m1", Wall: 17, Timeline: 2, Start: 100, Lossless: true},
		{Term: 3, Holder: "m-2", Wall: -5, Timeline: 4, Start: 1 << 63, Previous: 99},
	}
	if got := lineage.Parse(text); !slices.Equal(got, want) || want.String() != text {
		t.Errorf("Parse(%q) = %v, want %v", text, got, want)
	}
}

func FuzzLineage(f *testing.F) {
	f.Add("1 m1 11 2 64 true 0;3 m-2 -5 4 8000000000000000 false 63")
	f.Add(";")
	f.Fuzz(func(t *testing.T, text string) {
		l := lineage.Parse(text)
		if again := lineage.Parse(l.String()); !slices.Equal(l, again) {
			t.Errorf("%q was read as %v, and as %v after it was written", text, l, again)
		}
	})
}
