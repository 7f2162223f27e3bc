// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build unix

package repository

import (
	"bytes"
	"compress/gzip"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup/dssdb"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// poolStart is the start of the segment in which the WAL of these tests begins.
const poolStart = ha.LSN(5 * dssdb.SegmentSize)

func walByte(at ha.LSN) byte { return byte(at>>12 ^ at>>24) }

// readPoolWAL has no segment before poolStart.
func readPoolWAL(segment string, offset int64, p []byte) error {
	if segment != restore.SegmentAt(1, poolStart, dssdb.SegmentSize) {
		return fs.ErrNotExist
	}
	for i := range p {
		p[i] = walByte(poolStart + ha.LSN(offset) + ha.LSN(i))
	}
	return nil
}

// poolMember returns a member that archives to the given repository. Its database has the identifier 7.
func poolMember(t *testing.T, repository string) Setup {
	s := Setup{
		Gauss: true, Storage: &dssdb.Storage{}, Location: Location{Path: repository}, Cluster: "orders", DataDir: t.TempDir(), RunDir: t.TempDir(),
		Member: Claimant{Address: "h:5432"}, Env: []string{"PATH=" + os.Getenv("PATH")},
	}
	testkit.Must(t, os.MkdirAll(filepath.Join(repository, "orders", "wal", "7"), 0o700))
	testkit.Must(t, os.WriteFile(s.controlFile(), append([]byte{7}, make([]byte, 63)...), 0o600))
	testkit.Must(t, os.WriteFile(s.ScriptFile(), []byte(s.Tool().Script()), 0o600), s.Permit("7", atomicfile.Owner{}))
	return s
}

// archivedEnd follows the pieces and tails as a restore does, and checks their content.
func archivedEnd(t *testing.T, repository string) ha.LSN {
	read := func(name string) []byte {
		packed, err := os.ReadFile(filepath.Join(repository, "orders", "wal", "7", name+".gz"))
		if err != nil {
			return nil
		}
		in, err := gzip.NewReader(bytes.NewReader(packed))
		testkit.Must(t, err)
		content, err := io.ReadAll(in)
		testkit.Must(t, err)
		return content
	}
	for at := poolStart; ; {
		content := read(restore.SegmentAt(1, at, restore.PieceSize))
		if content == nil {
			content = read(restore.TailAt(1, at))
		}
		if content == nil {
			return at
		}
		for _, b := range content {
			if b != walByte(at) {
				t.Fatalf("the archive has %#x at %s, want %#x", b, at, walByte(at))
			}
			at++
		}
	}
}

func TestPoolArchiveHasEveryFlushedRecord(t *testing.T) {
	repository := t.TempDir()
	first, second := poolMember(t, repository), poolMember(t, repository)
	for _, step := range []struct {
		member Setup
		to     ha.LSN
		resync bool
	}{
		{first, 100, true}, {first, 200, false}, {first, 2 * longTail, false}, {first, 2*longTail + 8, false},
		{second, 3 * longTail, true}, {second, 3*longTail + 8, false},
		{first, 4 * longTail, true}, {first, restore.PieceSize, false}, {first, restore.PieceSize + 40, false},
		{second, 2*restore.PieceSize + 8, true},
	} {
		want := poolStart + step.to
		end, err := step.member.Ship(t.Context(), Shipment{Archive: Archive{Name: "7"}, To: want, Resync: step.resync, Read: readPoolWAL})
		if got := archivedEnd(t, repository); err != nil || end != want || got != want {
			t.Fatalf("Ship = %s, %v, and a restore reaches %s; want %s", end, err, got, want)
		}
	}
	if _, err := os.Stat(filepath.Join(repository, "orders", "replaced")); err == nil {
		t.Error("the repository keeps the tails that were replaced, want none")
	}
}

func TestPoolArchiveContinuesAfterRemovedWAL(t *testing.T) {
	repository := t.TempDir()
	s, old := poolMember(t, repository), poolStart-2*dssdb.SegmentSize
	backup := Backup{Label: "A", StartLSN: old + 40, EndLSN: old + 400, EndSegment: restore.SegmentAt(1, old, gaussSegmentSize), End: time.Unix(1, 0)}
	a, want := Archive{Name: "7", Backups: []Backup{backup}}, poolStart+restore.PieceSize+8
	if end, err := s.Ship(t.Context(), Shipment{Archive: a, To: want, Read: readPoolWAL}); err != nil || end != want {
		t.Fatalf("Ship = %s, %v, want %s", end, err, want)
	}
	testkit.Must(t, s.Tool().ReadWAL(t.Context(), &a))
	reach, err := s.Tool().Reach(t.Context(), a, &Listings{})
	if reach = reach.WithTails(want); err != nil || reach.End != backup.EndLSN || !a.Latest().Gap {
		t.Errorf("the backup %+v reaches %+v, %v; want a gap after its end", a.Latest(), reach, err)
	}
}

func TestPoolExpiryKeepsTheWholeSegmentOfABackup(t *testing.T) {
	repository := t.TempDir()
	s, home := poolMember(t, repository), filepath.Join(repository, "orders")
	const control = "status = OK\nbackup-mode = FULL\ntimelineid = 1\nstart-lsn = 1/43000028\nstop-lsn = 1/43000100\n" +
		"start-time = '2026-01-01 00:00:00+00'\nend-time = '2026-01-01 00:01:00+00'\n"
	testkit.Must(t, os.MkdirAll(home+"/backups/7/A", 0o700), os.WriteFile(home+"/backups/7/A/backup.control", []byte(control), 0o600))
	var want []string
	for _, at := range []ha.LSN{poolStart - restore.PieceSize, poolStart} {
		want = []string{restore.TailAt(1, at) + ".gz", restore.SegmentAt(1, at, restore.PieceSize) + ".gz"}
		testkit.Must(t, os.WriteFile(home+"/wal/7/"+want[0], nil, 0o600), os.WriteFile(home+"/wal/7/"+want[1], nil, 0o600))
	}
	testkit.Must(t, probackup{s}.expireWAL(t.Context(), "7"))
	if got, err := fs.Glob(os.DirFS(home+"/wal/7"), "*"); err != nil || !slices.Equal(got, want) {
		t.Errorf("after the expiry, the archive has %v, %v; want %v", got, err, want)
	}
}
