// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build unix

package restore

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup/dssdb"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestSegmentIsAssembledUpToTheFirstGap(t *testing.T) {
	const start = ha.LSN(5 * dssdb.SegmentSize)
	archive, name := t.TempDir(), SegmentAt(1, start, dssdb.SegmentSize)
	j := &Job{DataDir: t.TempDir(), inPieces: true, walCommand: "test -e " + archive + "/%f && cp " + archive + "/%f %p"}
	testkit.Must(t, os.Mkdir(filepath.Join(j.DataDir, workDir), 0o700))
	store := func(name, content string) {
		testkit.Must(t, os.WriteFile(filepath.Join(archive, name), []byte(content), 0o600))
	}
	fetch := func() int {
		code, err := j.fetchTo(t.Context(), name, "segment", io.Discard)
		testkit.Must(t, err)
		return code
	}
	if code := fetch(); code != 1 {
		t.Errorf("with an empty archive, the fetch exits with %d, want 1", code)
	}

	store(SegmentAt(1, start, PieceSize), strings.Repeat("a", int(PieceSize)))
	store(TailAt(1, start), "the piece has replaced this tail")
	store(TailAt(1, start+PieceSize), "bb")
	store(TailAt(1, start+PieceSize+1), "of a former primary")
	store(TailAt(1, start+PieceSize+2), "c")
	code, got := fetch(), make([]byte, 5)
	segment, err := os.Open(filepath.Join(j.DataDir, "segment"))
	testkit.Must(t, err)
	defer segment.Close()
	_, rerr := segment.ReadAt(got, int64(PieceSize)-1)
	size, serr := segment.Seek(0, io.SeekEnd)
	if testkit.Must(t, rerr, serr); code != 0 || string(got) != "abbc\x00" || size != dssdb.SegmentSize {
		t.Errorf("the fetch exits with %d, and the segment of %d bytes ends in %q; want a whole segment that ends in abbc", code, size, got)
	}
	if why := j.laterPiece(j.surveyArchive(t.Context())); why != "" {
		t.Errorf("a complete archive has the gap %q, want none", why)
	}

	later := SegmentAt(1, start+2*PieceSize, PieceSize)
	store(later, "x")
	if why := j.laterPiece(j.surveyArchive(t.Context())); !strings.Contains(why, later) {
		t.Errorf("the gap is %q, want one before %s", why, later)
	}
	j.inBackup = []string{name}
	if code := fetch(); code != 1 {
		t.Errorf("for a segment that only the backup has completely, the fetch exits with %d, want 1", code)
	}
}
