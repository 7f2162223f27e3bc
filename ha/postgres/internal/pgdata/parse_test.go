// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgdata_test

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/format/pgformat"
)

func TestParsePidFile(t *testing.T) {
	tests := []struct {
		name, text string
		want       pgdata.PidFile
		err        string
	}{
		{"ready", "4711\n/srv/m1\n1700000000\n5432\n/srv/m1.run\n127.0.0.1\n  5432001    196608\nready   \n",
			pgdata.PidFile{PID: 4711, DataDir: "/srv/m1", Start: 1700000000, Port: 5432, Socket: "/srv/m1.run", Listens: true, Status: "ready"}, ""},
		{"just begun", "4711\n/srv/m1\n1700000000\n5432\n/srv/m1.run\n\n",
			pgdata.PidFile{PID: 4711, DataDir: "/srv/m1", Start: 1700000000, Port: 5432, Socket: "/srv/m1.run"}, ""},
		{"single user", "-4711\n/srv/m1\n1700000000\n5432\n\n", pgdata.PidFile{PID: -4711, DataDir: "/srv/m1", Start: 1700000000, Port: 5432}, ""},
		{"pid alone", "4711", pgdata.PidFile{PID: 4711}, ""},
		{"empty", "", pgdata.PidFile{}, "line 1"},
		{"zero", "0\n", pgdata.PidFile{}, "line 1"},
		{"words", "no pid\n", pgdata.PidFile{}, "line 1"},
		{"too large", "4294967296\n", pgdata.PidFile{}, "line 1"},
		{"bad time", "1\n/d\nsoon\n", pgdata.PidFile{}, "line 3"},
		{"bad port", "1\n/d\n1\nhttp\n", pgdata.PidFile{}, "line 4"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			got, err := pgdata.ParsePidFile(tt.text)
			wantError(t, err, tt.err)
			if got != tt.want {
				t.Errorf("got %+v, want %+v", got, tt.want)
			}
		})
	}
}

// TestStatusesThatAcceptNoConnections checks which statuses mean that a server accepts no
// connections and need not be queried.
func TestStatusesThatAcceptNoConnections(t *testing.T) {
	for status, shut := range map[string]bool{"starting": true, "stopping": true, "ready": false, "standby": false, "": false} {
		if (pgdata.PidFile{Status: status}).Refuses() != shut {
			t.Errorf("%q: want %v", status, shut)
		}
	}
}

func TestParseControl(t *testing.T) {
	files, err := filepath.Glob("testdata/pg_controldata-*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("no test data: %v", err)
	}
	want := map[string]pgdata.Control{
		"pg_controldata-15-primary.txt": {SystemID: "7710611724378562488", State: "shut down", Checkpoint: 0x841618, Redo: 0x841618, Timeline: 1,
			BlockSize: 8192, SegSize: 1 << 20, Checksums: true, Hints: true, Limits: [5]int{100, 8, 10, 0, 64}},
		"pg_controldata-15-standby.txt": {SystemID: "7710611724378562488", State: "shut down in recovery", Checkpoint: 0x841618, Redo: 0x841618, Timeline: 1,
			MinEnd: 0x841690, MinEndTLI: 1, BlockSize: 8192, SegSize: 1 << 20, Checksums: true, Hints: true, Limits: [5]int{100, 8, 10, 0, 64}},
	}
	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			got, err := pgdata.ParseControl(string(text))
			if err != nil {
				t.Fatal(err)
			}
			if got != want[filepath.Base(file)] {
				t.Errorf("got %+v; want the recorded values of this file", got)
			}
			for _, line := range []string{"Database system identifier", "Bytes per WAL segment", "Latest checkpoint location"} {
				if _, err := pgdata.ParseControl(strings.ReplaceAll(string(text), line, "Something else")); err == nil || !strings.Contains(err.Error(), line) {
					t.Errorf("without %q: error %v", line, err)
				}
			}
		})
	}
}

func TestRecordEnd(t *testing.T) {
	c := pgdata.Control{BlockSize: 8192, SegSize: 1 << 20}
	tests := []struct {
		lsn    ha.LSN
		length uint32
		want   ha.LSN
	}{
		{0x100028, 114, 0x1000A0},                // within a page, aligned up
		{0x100028, 120, 0x1000A0},                // exactly aligned
		{0x101FF8, 114, 0x102000 + 24 + 112},     // crosses a page boundary, which adds a short header
		{0x1FFFF8, 114, 0x200000 + 40 + 112},     // crosses a segment boundary, which adds a long header
		{0x101F88, 120, 0x102000},                // ends with the page
		{0x101FF0, 8192, 0x104000 + 24 + 8},      // crosses two page boundaries
		{0x2FFFFFF8, 32, 0x30000000 + 40 + 24},   // carries
		{0x0FFFFFF8, 32, 0x10000000 + 40 + 24},   // carries into the segment number
		{0xFFFFFFF8, 32, 0x1_00000000 + 40 + 24}, // carries into the upper 32 bits of the LSN
	}
	for _, tt := range tests {
		if got := c.RecordEnd(tt.lsn, tt.length); got != tt.want {
			t.Errorf("record of %d bytes at %v ends at %v, want %v", tt.length, tt.lsn, got, tt.want)
		}
	}
}

func TestWalNames(t *testing.T) {
	for _, tt := range []struct {
		size uint64
		tli  uint32
		lsn  ha.LSN
		want string
	}{
		{16 << 20, 1, 0x1000028, "000000010000000000000001"},
		{16 << 20, 0xA, 0x2_FF000000, "0000000A00000002000000FF"},
		{1 << 20, 2, 0x1_00100000, "000000020000000100000001"},
		{1 << 20, 2, 0xFFFFFFFF, "000000020000000000000FFF"},
	} {
		if got := (pgdata.Control{SegSize: tt.size}).WALName(tt.tli, tt.lsn); got != tt.want {
			t.Errorf("segments of %d, timeline %d, %v: %s, want %s", tt.size, tt.tli, tt.lsn, got, tt.want)
		}
	}
	c := pgdata.Control{SegSize: 1 << 20}
	names := []string{"000000010000000000000005", "000000020000000000000005", "000000020000000000000006", "000000030000000000000007",
		"00000009.history", "archive_status", "000000080000000000000005.partial"}
	for lsn, want := range map[ha.LSN]uint32{0x500010: 2, 0x600000: 2, 0x600001: 2, 0x700000: 3, 0x800001: 0, 0: 0} {
		if got := c.NewestTimeline(names, lsn); got != want {
			t.Errorf("newest timeline at %v: %d, want %d", lsn, got, want)
		}
	}
}

func TestHistory(t *testing.T) {
	got, err := pgformat.ParseHistory("1\t0/3000148\tno recovery target specified\n\n# comment\n2\t1/5000000\tat some point\n")
	want := []pgdata.Branch{{TLI: 1, End: 0x3000148}, {TLI: 2, End: 0x1_05000000}}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, %v; want %v and no error", got, err, want)
	}
	for text, part := range map[string]string{
		"1": "line 1", "x 0/1 r": "timeline \"x\"", "1 0-1 r": "LSN", "2 0/1 r\n1 0/2 r": "not after", "0 0/1 r": "timeline",
	} {
		_, err := pgformat.ParseHistory(text)
		wantError(t, err, part)
	}
	log := pgdata.UpstreamWAL{Position: pgdata.Position{TLI: 3, LSN: 0x2_00000000}, History: want}
	for p, has := range map[pgdata.Position]bool{
		{TLI: 3, LSN: 0x2_00000000}: true, {TLI: 3, LSN: 0x2_00000001}: false,
		{TLI: 2, LSN: 0x1_05000000}: true, {TLI: 2, LSN: 0x1_05000001}: false,
		{TLI: 1, LSN: 0x3000148}: true, {TLI: 1, LSN: 0x3000149}: false,
		{TLI: 4, LSN: 1}: false,
	} {
		if log.Has(p) != has {
			t.Errorf("log has %v: %v, want %v", p, !has, has)
		}
	}
}

func TestDecisiveLines(t *testing.T) {
	for text, want := range map[string]string{
		"": "", "all is well\n": "all is well",
		"LOG:  starting\nFATAL:  lock file exists\nHINT:  Is another postmaster running?\nLOG:  bye\n": "FATAL:  lock file exists; HINT:  Is another postmaster running?",
	} {
		if got := pgdata.FailureLines(text); got != want {
			t.Errorf("FailureLines(%q) = %q, want %q", text, got, want)
		}
	}
}

func TestBackupLabel(t *testing.T) {
	const label = "START WAL LOCATION: 0/900028 (file 000000030000000000000009)\nCHECKPOINT LOCATION: 0/900060\n" +
		"BACKUP METHOD: streamed\nBACKUP FROM: primary\nSTART TIME: 2026-12-22 08:27:00 UTC\nLABEL: a: b\nSTART TIMELINE: 3\n"
	if got, err := pgdata.ParseLabel(label); err != nil || got != (pgdata.Position{TLI: 3, LSN: 0x900028}) {
		t.Errorf("ParseLabel = %+v, %v; want 0/900028 on timeline 3", got, err)
	}
	if got, err := pgdata.ParseLabel(strings.Replace(label, "streamed", "pg_start_backup", 1)); err != nil || got.LSN != 0 {
		t.Errorf("of a primary that crashed: %+v, %v", got, err)
	}
	if _, err := pgdata.ParseLabel(strings.Replace(label, "0/900028", "nowhere", 1)); err == nil {
		t.Error("ParseLabel accepts an invalid WAL location")
	}
}

func wantError(t *testing.T, err error, part string) {
	t.Helper()
	switch {
	case part == "" && err != nil:
		t.Errorf("unexpected error: %v", err)
	case part != "" && (err == nil || !strings.Contains(err.Error(), part)):
		t.Errorf("error %v, want one with %q", err, part)
	}
}
