// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package verify

import (
	"encoding/binary"
	"maps"
	"os"
	"path/filepath"
	"testing"
)

// unitRow returns a row of unitsStatement.
func unitRow(column, size int32, pointer uint64) []byte {
	row := binary.BigEndian.AppendUint16(nil, 3)
	for _, n := range []int32{4, column, 8, 0, size, 8} {
		row = binary.BigEndian.AppendUint32(row, uint32(n))
	}
	return binary.LittleEndian.AppendUint64(row, pointer)
}

func TestColumnEnds(t *testing.T) {
	ends := columnEnds{}
	for _, message := range [][]byte{
		append([]byte("PGCOPY\n\xff\r\n\x00\x00\x00\x00\x00\x00\x00\x00\x00"), unitRow(1, 8192, 8192)...),
		unitRow(1, 8192, 0),
		unitRow(2, 0, 1<<20), // all values are equal, so the unit has no data
		unitRow(3, 16384, 1<<30-8192),
		[]byte("\x00\x03\x00\x00\x00\x04\xff\xff\xff\xf6\xff\xff\xff\xff\xff\xff\xff\xff"),
		[]byte("\xff\xff"),
	} {
		if _, err := ends.Write(message); err != nil {
			t.Fatalf("Write(%q): %v", message, err)
		}
	}
	if want := (columnEnds{{1, 0}: 16384, {3, 0}: 1 << 30, {3, 1}: 8192}); !maps.Equal(ends, want) {
		t.Errorf("ends = %v, want %v", ends, want)
	}
	if _, err := ends.Write(unitRow(1, 8192, 0)[:20]); err == nil {
		t.Error("a short row is accepted")
	}
}

func TestSizesOfColumnFiles(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "16402_C1.0"), make([]byte, 8192), 0o600); err != nil {
		t.Fatal(err)
	}
	s := &session{gauss: true}
	if err := (columnEnds{{1, 0}: 8192}).check(dir, "16402"); err != nil {
		t.Errorf("a complete file: %v", err)
	}
	for want, err := range map[Kind]error{
		TruncatedFile: columnEnds{{1, 0}: 16384}.check(dir, "16402"),
		MissingFile:   columnEnds{{2, 0}: 8192}.check(dir, "16402"),
		Unchecked:     columnEnds{{1, 0}: 8192}.check(filepath.Join(dir, "on another host"), "16402"),
	} {
		if got := s.kindOf(err); err == nil || got != want {
			t.Errorf("error %v is of the kind %v, want %v", err, got, want)
		}
	}
}

func FuzzColumnEnds(f *testing.F) {
	f.Add(unitRow(1, 8192, 1<<30-1))
	f.Add(unitRow(1, 1<<31-1, 1<<63-1))
	f.Fuzz(func(t *testing.T, message []byte) {
		ends := columnEnds{}
		_, _ = ends.Write(message)
		for file, end := range ends {
			if file.column <= 0 || file.segment < 0 || end <= 0 || end > 1<<30 {
				t.Errorf("%v ends at %d", file, end)
			}
		}
	})
}
