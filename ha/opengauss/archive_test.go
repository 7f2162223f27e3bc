// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// archivingPair is a primary and a standby whose archive rejects all files until it is opened.
type archivingPair struct {
	cluster
	t   *testing.T
	dir string
}

// newArchivingPair archives with a script, because openGauss runs archive_command without a shell. The script
// gets the path of the segment, and the destination, in which DIR stands for the test's directory.
func newArchivingPair(t *testing.T, script, destination string) *archivingPair {
	p := &archivingPair{cluster: newMembers(t, 2), t: t, dir: testDir(t)}
	testkit.Must(p.t, os.Mkdir(p.dir+"/wal", 0o777), os.Chmod(p.dir+"/wal", 0o777),
		os.WriteFile(p.dir+"/archive.sh", fmt.Appendf(nil, "DIR=%s\ntest -e $DIR/open && %s\n", p.dir, script), 0o644))
	for _, m := range p.cluster {
		if m.cfg.Parameters == nil {
			m.cfg.Parameters = map[string]string{}
		}
		m.cfg.Parameters["archive_mode"], m.cfg.Parameters["archive_command"] = "on", "/bin/sh "+p.dir+"/archive.sh %p "+strings.ReplaceAll(destination, "DIR", p.dir)
		m.engine = m.newEngine()
	}
	testkit.Must(p.t, p.cluster[0].engine.Start(t.Context(), ha.StartSpec{Mode: ha.StartPrimary}),
		p.cluster[1].engine.Start(t.Context(), ha.StartSpec{Mode: ha.StartStandby, Upstream: p.cluster[0].Upstream()}))
	return p
}

// fill writes a row and switches to the next segment. It returns the name of the completed segment.
func (p *archivingPair) fill(m *member, key string) (segment string) {
	p.t.Helper()
	ctx := p.t.Context()
	conn, err := m.connect(ctx)
	testkit.Must(p.t, err)
	defer conn.Close(ctx)
	var position string
	testkit.Must(p.t, m.Write(ctx, key), conn.QueryRow(ctx, "SELECT pg_switch_xlog()").Scan(&position))
	testkit.Must(p.t, conn.QueryRow(ctx, "SELECT pg_xlogfile_name('"+position+"')").Scan(&segment), m.Write(ctx, key+" again"))
	return segment
}

func (p *archivingPair) awaitStatus(m *member, segment, suffix string) {
	p.t.Helper()
	await(p.t, segment+suffix, func() bool {
		_, err := os.Stat(filepath.Join(m.cfg.DataDir, "pg_xlog", "archive_status", segment+suffix))
		return err == nil
	})
}

// alarmed observes a member, which also drives its archiving.
func (p *archivingPair) alarmed(m *member) bool {
	o, _ := m.engine.Observe(p.t.Context()) // a failed observation has no warnings
	return slices.ContainsFunc(o.Warnings.List(), func(w ha.Warning) bool { return w.Code == ha.AlarmArchiveFailing })
}

// awaitArchived waits until the archive has the segments of the primary, and a member has no backlog.
func (p *archivingPair) awaitArchived(m, primary *member, segments ...string) {
	p.t.Helper()
	await(p.t, fmt.Sprint("the archived segments ", segments), func() bool {
		kept, _ := filepath.Glob(m.cfg.DataDir + ".run/unarchived*/*") // the pattern is valid
		return !p.alarmed(m) && len(kept) == 0 && !slices.ContainsFunc(segments, func(name string) bool {
			got, err := os.ReadFile(filepath.Join(p.dir, "wal", name))
			want, werr := os.ReadFile(filepath.Join(primary.cfg.DataDir, "pg_xlog", name))
			return err != nil || werr != nil || !bytes.Equal(got, want)
		})
	})
}

func TestNewPrimaryFillsTheArchive(t *testing.T) {
	for name, c := range map[string]struct{ script, destination string }{
		"a directory that refuses duplicates": {"test ! -f $2 && cp $1 $2", "DIR/wal/%f"},
		"an archive that cannot be listed":    {"cp $1 $DIR/wal/$2", "%f"},
	} {
		t.Run(name, func(t *testing.T) {
			p, ctx := newArchivingPair(t, c.script, c.destination), t.Context()
			old, next := p.cluster[0], p.cluster[1]
			p.fill(old, "first")
			testkit.Must(p.t, os.WriteFile(p.dir+"/open", nil, 0o644))
			archived := p.fill(old, "archived")
			p.awaitStatus(old, archived, ".done")
			testkit.Must(p.t, os.Remove(p.dir+"/open"))
			gap := []string{p.fill(old, "a"), p.fill(old, "b")}
			p.awaitStatus(next, gap[1], ".done")
			testkit.Must(p.t, old.Kill(), next.engine.Promote(ctx, ha.PromoteSpec{Term: 2}))
			await(t, "the alarm about the gap", func() bool { return p.alarmed(next) })
			testkit.Must(p.t, os.WriteFile(p.dir+"/open", nil, 0o644))
			p.awaitArchived(next, next, append(gap, archived, p.fill(next, "c"))...)
		})
	}
}

// TestFormerPrimaryArchivesOnlySharedWAL has a new primary that does not fill the gap, and a former one
// whose last segment differs from the new primary's.
func TestFormerPrimaryArchivesOnlySharedWAL(t *testing.T) {
	p, ctx := newArchivingPair(t, "cp $1 $DIR/wal/$2", "%f"), t.Context()
	old, next := p.cluster[0], p.cluster[1]
	p.fill(old, "first")
	shared := p.fill(old, "shared")
	p.awaitStatus(next, shared, ".done")
	testkit.Must(p.t, next.engine.Stop(ctx, ha.StopFast))
	diverged := p.fill(old, "lost")
	p.awaitStatus(old, diverged, ".ready")
	testkit.Must(p.t, old.Kill(), os.WriteFile(p.dir+"/open", nil, 0o644), next.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary, Term: 2}))
	p.awaitStatus(next, p.fill(next, "kept"), ".done")
	testkit.Must(p.t, old.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: next.Upstream(), NoCopy: true}))
	p.awaitArchived(old, next, shared, diverged)
}

// TestBacklogOfAnotherDatabaseStaysOutOfTheArchive gives a standby the backlogs that a replaced database has left.
func TestBacklogOfAnotherDatabaseStaysOutOfTheArchive(t *testing.T) {
	p := newArchivingPair(t, "cp $1 $DIR/wal/$2", "%f")
	primary, standby := p.cluster[0], p.cluster[1]
	p.fill(primary, "first")
	own := p.fill(primary, "own")
	p.awaitStatus(standby, own, ".done")
	segment, err := os.ReadFile(filepath.Join(primary.cfg.DataDir, "pg_xlog", own))
	testkit.Must(p.t, err, os.WriteFile(p.dir+"/open", nil, 0o644))
	save := func(dir, name string, content []byte) {
		dir = filepath.Join(standby.cfg.DataDir+".run", dir)
		testkit.Must(p.t, os.MkdirAll(dir, 0o755), os.WriteFile(filepath.Join(dir, name), content, 0o644))
	}
	save("unarchived-unconfirmed", own, segment) // confirms all earlier segments
	foreign := slices.Clone(segment)
	binary.NativeEndian.PutUint16(foreign, 0xD074) // xlp_magic, xlp_info and xlp_sysid
	binary.NativeEndian.PutUint16(foreign[2:], 2)
	binary.NativeEndian.PutUint64(foreign[24:], 77)
	save("unarchived-unconfirmed", "000000010000000000000000", foreign)
	save("unarchived", "0000000100000000000000F0", foreign)
	p.awaitArchived(standby, primary, own)
	for _, name := range []string{"000000010000000000000000", "0000000100000000000000F0"} {
		_, archived := os.Stat(filepath.Join(p.dir, "wal", name))
		if _, kept := os.Stat(filepath.Join(standby.cfg.DataDir+".run", "foreign-wal-77", name)); archived == nil || kept != nil {
			t.Errorf("%s: Stat in the archive = %v, and in the run directory = %v; want it only in the run directory", name, archived, kept)
		}
	}
}

func TestStandbyThatWouldNotArchiveIsReported(t *testing.T) {
	p, ctx := newArchivingPair(t, "true", "%f"), t.Context()
	standby := p.cluster[1]
	expect := func(parameters map[string]string, text string) {
		t.Helper()
		standby.setParameters(parameters)
		testkit.Must(p.t, standby.engine.Stop(ctx, ha.StopFast), standby.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: p.cluster[0].Upstream()}))
		standby.awaitObservation(t, "the warning "+text, func(o ha.Observation) bool {
			w, _ := o.Warnings.Get("archiving-differs")
			return strings.Contains(w.Text, text)
		})
	}
	expect(nil, "archive_mode is on for m-1, but off for m-2")
	expect(map[string]string{"archive_mode": "on"}, "archive_command is empty or does nothing for m-2")
	standby.setParameters(map[string]string{"archive_mode": "on", "archive_dest": p.dir + "/wal"})
	standby.awaitObservation(t, "the end of the warning", func(o ha.Observation) bool {
		return o.Streaming && !hasWarning("archiving-differs")(o)
	})
}

func TestOnlyAPlannedStopSuspendsArchiving(t *testing.T) {
	p, ctx := newArchivingPair(t, "cp $1 $2", "DIR/wal/%f"), t.Context()
	m := p.cluster[0]
	if o, _ := m.engine.Observe(ctx); o.ServerVersion != "" && o.ServerVersion < "6" {
		t.Skip("archiving is suspended only since 6.0.0")
	}
	file := filepath.Join(m.cfg.DataDir, "postgresql.conf")
	suspends := func(planned bool) bool {
		if planned {
			testkit.Must(p.t, m.engine.Checkpoint(ctx))
		}
		before, err := os.ReadFile(file)
		testkit.Must(p.t, err, os.Chtimes(file, time.Time{}, time.Unix(1, 0)), m.engine.Stop(ctx, ha.StopFast))
		if after, err := os.ReadFile(file); err != nil || !bytes.Equal(after, before) {
			t.Errorf("postgresql.conf after the stop: %v\n%s\nwant\n%s", err, after, before)
		}
		info, err := os.Stat(file)
		testkit.Must(p.t, err, m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}))
		return info.ModTime().Unix() != 1
	}
	p.fill(m, "first")
	waiting := p.fill(m, "second")
	p.awaitStatus(m, waiting, ".ready")
	if suspends(true) {
		t.Error("archiving was suspended although a segment was waiting")
	}
	testkit.Must(p.t, os.WriteFile(p.dir+"/open", nil, 0o644))
	p.awaitStatus(m, p.fill(m, "third"), ".done")
	await(t, "a planned stop that suspends archiving", func() bool { return !p.alarmed(m) && suspends(true) })
	if suspends(false) {
		t.Error("archiving was suspended for a stop that no primary may follow")
	}
	p.awaitArchived(m, m, waiting, p.fill(m, "last"))
}
