// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package restore_test

import (
	"os"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/format/walfile"
	"github.com/gausskit/gausskit/internal/format/walfile/waltest"
	"github.com/gausskit/gausskit/internal/message/cause"
)

func TestOnlyACleanShutdownClosesTheWAL(t *testing.T) {
	for name, c := range map[string]struct {
		end  func(b *waltest.Builder)
		open bool
	}{
		"a crash":                        {func(*waltest.Builder) {}, true},
		"a crash after a switch":         {func(b *waltest.Builder) { b.Switch(); b.Change(10) }, true},
		"a shutdown without an archiver": {func(b *waltest.Builder) { b.Shutdown() }, true},
		"a shutdown":                     {func(b *waltest.Builder) { b.Switch(); b.Shutdown() }, false},
		"a recycled segment":             {func(b *waltest.Builder) { b.Switch(); b.Shutdown(); b.Stale() }, false},
	} {
		for format, walDir := range map[walfile.Format]string{walfile.PostgreSQL: "/pg_wal", walfile.OpenGauss: "/pg_xlog"} {
			b, dir := waltest.New(format), t.TempDir()
			b.Commit(2 * waltest.SegmentSize)
			last := b.Change(10)
			b.Commit(10)
			c.end(b)
			wants(t, os.Mkdir(dir+walDir, 0o700), "")
			b.Write(t, dir+walDir)
			if got, err := restore.ReadFormer(t.Context(), dir); err != nil || got.OpenEnded != c.open || got.LastCommit.Start != last {
				t.Errorf("%s in %s: got %+v, %v, want OpenEnded = %v and a commit at %s", name, walDir, got, err, c.open, last)
			}
		}
	}
}

func TestRestoreIsComparedWithWhatWasSetAside(t *testing.T) {
	at := func(lsn ha.LSN, n int) ha.RestoreEnd {
		return ha.RestoreEnd{LSN: lsn, LastCommit: second(n).UnixNano()}
	}
	for name, c := range map[string]struct {
		systemID uint64
		target   string
		end      ha.RestoreEnd
		warns    bool
	}{
		"complete":                            {7, "", at(100, 5), false},
		"ends earlier":                        {7, "", ha.RestoreEnd{LSN: 90}, true},
		"another timeline":                    {7, "", at(200, 4), true},
		"a target":                            {7, "point", at(90, 4), false},
		"an older repository":                 {8, "", at(200, 4), true},
		"an older repository without commits": {8, "", ha.RestoreEnd{LSN: 200}, true},
		"an unrelated, later database":        {8, "", at(90, 6), true},
		"a later database of this host":       {9, "", at(90, 6), false},
		"a held member":                       {7, "", at(200, 6), true},
	} {
		j, aside := newJob(t, "true"), t.TempDir()
		j.Name = c.target
		wants(t, os.Mkdir(aside+"/global", 0o700), "")
		wants(t, restore.Records{RunDir: j.RunDir}.AddFormer(restore.Former{Dir: aside, SystemID: 7, LastCommit: walfile.Commit{Start: 100, Time: second(5)}, Held: name == "a held member"}), "")
		wants(t, restore.Records{RunDir: j.RunDir}.AddFormer(restore.Former{Dir: aside, SystemID: 9, LastCommit: walfile.Commit{Start: 10, Time: second(0)}}), "")
		wants(t, j.SaveEnd(c.systemID, second(1), c.end), "")
		warns := func() bool {
			o := ha.Observation{Answers: true, Data: ha.DataPresent}
			j.Report(&o, nil)
			w, found := o.Warnings.Get(ha.AlarmMemberProblem)
			if found && w.ProblemCode != cause.RestoreLacksCommits {
				t.Errorf("%s: problem code = %q, want %q", name, w.ProblemCode, cause.RestoreLacksCommits)
			}
			return found
		}
		if warns() != c.warns {
			t.Errorf("%s: got a warning: %v, want %v", name, !c.warns, c.warns)
		}
		if wants(t, os.RemoveAll(aside), ""); warns() {
			t.Errorf("%s: the warning remains after the directory was deleted", name)
		}
	}
}

func TestMemberWithAnotherTargetReportsIt(t *testing.T) {
	j := newJob(t, "true")
	j.Name = "stale"
	wants(t, j.SaveEnd(7, second(1), ha.RestoreEnd{LSN: 100}), "")
	wants(t, os.WriteFile(j.DataDir+"/"+restore.IDFile, []byte("20260314-101500"), 0o600), "")
	for _, j.Name = range []string{"stale", "other", ""} {
		o := ha.Observation{Answers: true, Data: ha.DataPresent}
		j.Report(&o, nil)
		if w, found := o.Warnings.Get(ha.AlarmRestoreSkipped); found == (j.Name == "stale") {
			t.Errorf("with the target %q, the warning is %q", j.Name, w.Text)
		}
	}
}
