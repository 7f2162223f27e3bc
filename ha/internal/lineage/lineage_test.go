// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package lineage_test

import (
	"slices"
	"testing"

	"github.com/gausskit/gausskit/ha/internal/lineage"
	"github.com/gausskit/gausskit/ha/wal"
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

func TestSharedWALEndsAtTheFirstLaterTimeline(t *testing.T) {
	l := lineage.List{{Timeline: 2, Start: 100}, {Timeline: 4, Start: 200}, {Timeline: 5, Start: 900}}
	for _, c := range []struct {
		timeline uint32
		at, want wal.LSN
	}{{2, 150, 150}, {2, 5000, 200}, {4, 5000, 900}, {5, 5000, 5000}} {
		if got := l.Shared(c.timeline, c.at); got != c.want {
			t.Errorf("Shared(%d, %d) = %d, want %d", c.timeline, c.at, got, c.want)
		}
	}
}

func TestNamesakesNeedTwoKnownStarts(t *testing.T) {
	own := lineage.Origin(3, 0x100)
	for other, want := range map[string]bool{
		"3 0/80": true, own: false, lineage.Origin(3, 0): false, lineage.Origin(2, 0x80): false, lineage.Origin(31, 0x80): false,
	} {
		if got := lineage.Namesakes(3, own, other); got != want {
			t.Errorf("Namesakes(3, %q, %q) = %t, want %t", own, other, got, want)
		}
	}
}
