// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package wal_test

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/wal"
)

func TestParseLSN(t *testing.T) {
	for _, c := range []struct {
		in   string
		want wal.LSN
		out  string // canonical form
	}{
		{"0/0", 0, "0/0"},
		{"16/B374D848", 0x16_B374D848, "16/B374D848"},
		{"16/b374d848", 0x16_B374D848, "16/B374D848"},
		{"0/1", 1, "0/1"},
		{"00000001/00000002", 0x1_00000002, "1/2"},
		{"FFFFFFFF/FFFFFFFF", math.MaxUint64, "FFFFFFFF/FFFFFFFF"},
	} {
		got, err := wal.ParseLSN(c.in)
		if err != nil || got != c.want || got.String() != c.out {
			t.Errorf("ParseLSN(%q) = %v, %v; want %v", c.in, got, err, c.out)
		}
	}
	for _, bad := range []string{"", "/", "1", "1/", "/1", "1/2/3", "123456789/0", "0/123456789", "g/0", "0/g", "+1/0", "0/-1", " 1/0", "1 /0", "0x1/0", "1/0\n"} {
		l, err := wal.ParseLSN(bad)
		if err == nil || l != 0 || !strings.Contains(err.Error(), fmt.Sprintf("%q", bad)) {
			t.Errorf("ParseLSN(%q) = %v, %v; want an error that quotes it", bad, l, err)
		}
	}
}

// TestLSNIsANumber covers positions that a string comparison would order incorrectly.
func TestLSNIsANumber(t *testing.T) {
	small, large := wal.LSN(0x2_000005C8), wal.LSN(0x2_00001000)
	if small.String() <= large.String() {
		t.Fatalf("%s and %s are in order as texts: choose others", small, large)
	}
	if b := small.Behind(large); b != 0x1000-0x5C8 {
		t.Errorf("%s is %s behind %s", small, b, large)
	}
	if b := large.Behind(small); b != 0 {
		t.Errorf("%s is %s behind %s; want 0", large, b, small)
	}
}

func TestParseBytes(t *testing.T) {
	for in, want := range map[string]wal.Bytes{
		"0": 0, "7": 7, "7B": 7, "7 B": 7, "1KiB": 1024, "1kB": 1024, "1 KB": 1024, "16 MiB": 16 << 20, "16MB": 16 << 20,
		"3 GiB": 3 << 30, "3GB": 3 << 30, "18446744073709551615": math.MaxUint64, "17179869183GiB": 17179869183 << 30,
	} {
		if got, err := wal.ParseBytes(in); err != nil || got != want {
			t.Errorf("ParseBytes(%q) = %d, %v; want %d", in, got, err, want)
		}
	}
	for _, bad := range []string{"", "B", "MiB", "-1", "+1", "1.5 MiB", "1 TiB", "1 mib", "1 MiB ", "1e3", "17179869184GiB", "18446744073709551616", "1 M", "1 iB"} {
		if got, err := wal.ParseBytes(bad); err == nil || got != 0 {
			t.Errorf("ParseBytes(%q) = %d, %v; want an error", bad, got, err)
		}
	}
	for b, want := range map[wal.Bytes]string{
		0: "0 B", 1023: "1023 B", 1024: "1 KiB", 1025: "1025 B", 16 * wal.MiB: "16 MiB", 1536 * wal.MiB: "1536 MiB",
		2 * wal.GiB: "2 GiB", math.MaxUint64: "18446744073709551615 B",
	} {
		if b.String() != want {
			t.Errorf("%d is written %q, want %q", uint64(b), b, want)
		}
	}
}

func FuzzParseLSN(f *testing.F) {
	for _, s := range []string{"0/0", "16/B374D848", "g/", "FFFFFFFF/FFFFFFFF", "1//2"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		l, err := wal.ParseLSN(s)
		if err != nil {
			if l != 0 {
				t.Fatalf("%q: %v with an error; want 0", s, l)
			}
			return
		}
		again, err := wal.ParseLSN(l.String())
		if err != nil || again != l || again.String() != l.String() {
			t.Fatalf("ParseLSN(%q) = %v, which reads back as %v, %v", s, l, again, err)
		}
	})
}

func FuzzParseBytes(f *testing.F) {
	for _, s := range []string{"0", "16 MiB", "1kB", "18446744073709551615 B", "1 GKi"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		b, err := wal.ParseBytes(s)
		if err != nil {
			return
		}
		again, err := wal.ParseBytes(b.String())
		if err != nil || again != b {
			t.Fatalf("ParseBytes(%q) = %v, which reads back as %v, %v", s, b, again, err)
		}
	})
}

// Positions compare as numbers. As strings, these two would sort in the opposite order.
func ExampleLSN_Behind() {
	a, _ := wal.ParseLSN("2/5C8")
	b, _ := wal.ParseLSN("2/1000")
	fmt.Println(a.Behind(b), "behind;", b.Behind(a), "behind")
	// Output: 2616 B behind; 0 B behind
}

func ExampleParseBytes() {
	limit, err := wal.ParseBytes("16MB") // the syntax of postgresql.conf
	fmt.Println(limit, limit == 16*wal.MiB, err)
	// Output: 16 MiB true <nil>
}
