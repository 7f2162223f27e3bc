// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package topology_test

import (
	"fmt"
	"math/bits"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/topology"
)

// gtids parses a set in which A and B stand for two UUIDs.
func gtids(t testing.TB, text string) topology.GTIDSet {
	t.Helper()
	s, err := topology.ParseGTIDSet(withUUIDs(text))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func withUUIDs(text string) string {
	return strings.NewReplacer("A", "0b4444ba-014e-11f2-b9c5-02fc00000001", "B", "122823b9-014e-11f2-a206-02fc00000001").Replace(text)
}

func TestGTIDSetIsPrintedInCanonicalForm(t *testing.T) {
	for text, want := range map[string]string{
		"":                         "",
		"B:1,\nA:1-20:25":          "A:1-20:25,B:1",
		"A:3:1-2,A:4-4":            "A:1-4",
		"A:fix:1,A:7,A:FIX:2:e:1":  "A:7:e:1:fix:1-2",
		"A:fix:1":                  "A:fix:1",
		"A:9223372036854775807":    "A:9223372036854775807",
		"0-4-21,0-1-22, 0-1-5":     "0-1-22,0-4-21",
		"0-1-0,1-*-7":              "1-*-7",
		"0-1-18446744073709551615": "0-1-18446744073709551615",
	} {
		if got := gtids(t, text).String(); got != withUUIDs(want) {
			t.Errorf("%q is printed as %q, want %q", text, got, want)
		}
	}
}

func TestInvalidGTIDSetsAreRejected(t *testing.T) {
	for _, text := range []string{"A", "A:0", "A:5-4", "A:1-", "A::1", "A:1:9x", "A:9223372036854775808", "x:1", "0-1", "0-1-2-3", "*-1-2", "4294967296-1-1", "A:1';"} {
		if s, err := topology.ParseGTIDSet(withUUIDs(text)); err == nil {
			t.Errorf("%q is accepted as %q; want an error", text, s)
		}
	}
}

func TestMariaDBHistoriesAreComparedByServer(t *testing.T) {
	for _, c := range []struct {
		name, a, b string
		want       topology.Order
		lacks      uint64 // number of transactions in set b that set a lacks
	}{
		{"behind", "0-1-40", "0-1-43", topology.Behind, 3},
		{"behind across a failover", "0-1-40", "0-1-42,0-3-50", topology.Behind, 10},
		{"equal numbers from two primaries", "0-1-43", "0-1-42,0-3-43", topology.Diverged, 1},
		{"errant below the position", "0-4-21,0-1-22", "0-1-22", topology.Ahead, 0},
		{"domains", "0-1-5,1-1-9", "0-1-7,1-1-8", topology.Diverged, 2},
		{"restored from a backup", "0-*-45,0-3-50", "0-1-42,0-3-50", topology.Equal, 0},
		{"errant after the backup", "0-*-45,0-3-50", "0-4-46,0-3-50", topology.Behind, 1},
		{"a floor does not hide a known server", "0-*-45,0-1-42,0-3-50", "0-1-43", topology.Diverged, 1},
		{"behind a floor", "0-1-40", "0-*-45", topology.Behind, 5},
	} {
		a, b := gtids(t, c.a), gtids(t, c.b)
		if got := (topology.Position{GTIDs: &a}).Compare(topology.Position{GTIDs: &b}); got != c.want || a.Lacks(b) != c.lacks {
			t.Errorf("%s: %s and lacks %d, want %s and %d", c.name, got, a.Lacks(b), c.want, c.lacks)
		}
	}
	if got := gtids(t, "0-1-42,0-3-50,2-1-7,A:1").Floor().String(); got != "0-*-50,2-*-7" {
		t.Errorf("floor is %s; want \"0-*-50,2-*-7\"", got)
	}
}

func TestGTIDSetWrittenBy(t *testing.T) {
	for text, want := range map[[2]string]bool{
		{"A:1:fix:2", "A"}: true, {"A:1,B:1", "A"}: false, {"0-4-21,1-4-2", "4"}: true, {"4-1-4", "4"}: false, {"0-*-4", "4"}: false,
	} {
		if got := gtids(t, text[0]).WrittenBy(withUUIDs(text[1])); got != want {
			t.Errorf("%s written by %s: %v; want %v", text[0], text[1], got, want)
		}
	}
}

// TestGTIDSetAgreesWithBitSets compares GTID sets with a bit set model that uses 16 bits for each
// of four sources.
func TestGTIDSetAgreesWithBitSets(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	set := func(mask uint64) topology.GTIDSet {
		var parts []string
		for _, bit := range random.Perm(64) {
			if mask&(1<<bit) != 0 {
				parts = append(parts, fmt.Sprintf("%s:%d", []string{"A", "A:x", "A:x1", "B"}[bit/16], bit%16+1))
			}
		}
		return gtids(t, strings.Join(parts, ","))
	}
	for range 500 {
		x, y := random.Uint64()|random.Uint64(), random.Uint64()
		if random.IntN(3) == 0 {
			y &= x
		}
		a, b := set(x), set(y)
		if a.Union(b).String() != set(x|y).String() || a.Subtract(b).String() != set(x&^y).String() {
			t.Fatalf("%s and %s: union %s, difference %s", a, b, a.Union(b), a.Subtract(b))
		}
		if a.Contains(b) != (y&^x == 0) || a.Lacks(b) != uint64(bits.OnesCount64(y&^x)) {
			t.Fatalf("%s and %s: contains %v, lacks %d", a, b, a.Contains(b), a.Lacks(b))
		}
	}
}

func FuzzGTIDSet(f *testing.F) {
	f.Add(withUUIDs("A:1-20:25:fix:1,\nB:1"), withUUIDs("A:3-30"))
	f.Add("0-4-21,0-1-22", "0-*-21,0-1-30")
	f.Fuzz(func(t *testing.T, x, y string) {
		a, errA := topology.ParseGTIDSet(x)
		b, errB := topology.ParseGTIDSet(y)
		if errA != nil || errB != nil {
			return
		}
		again, err := topology.ParseGTIDSet(a.String())
		if err != nil || again.String() != a.String() {
			t.Fatalf("%q is read back as %q, %v", a, again, err)
		}
		if both := a.Union(b); !both.Contains(a) || !both.Contains(b) {
			t.Fatalf("union of %q and %q is %q", a, b, both)
		}
		if rest := a.Subtract(b); !a.Contains(rest) || !rest.Union(b).Contains(a.Subtract(b)) || rest.Empty() != b.Contains(a) {
			t.Fatalf("%q minus %q is %q", a, b, rest)
		}
	})
}
