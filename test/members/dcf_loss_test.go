// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package members

import (
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/test/fixture"
)

// TestRealDCFMinorityCountsLostCommits continues with a survivor that lags. The lost hosts return only after it has
// written past the end of their WAL, in the same term of the WAL.
func TestRealDCFMinorityCountsLostCommits(t *testing.T) {
	s := newGroup(t)
	if s == nil {
		return
	}
	leader := s.wholeGroup()
	survivor := s.Others(leader)[0]
	lost := s.Others(survivor)
	var err error
	s.app, err = gausspgx.ParseConfig(fixture.AppURL("Of_the_app1", 1, s.Hosts...))
	s.Must(err)
	table := s.Table(s.app, "t")
	w := s.StartWriter("the application", table, 20*time.Millisecond, 10*time.Second)

	survivor.Unplug(t)
	for range 30 {
		w.AwaitCommit()
	}
	w.Stop()
	acknowledged := w.Ledger.Snapshot()
	rows := len(s.Rows(table)) // the writer may have abandoned its last commit
	s.PowerOff(lost...)
	survivor.Plug(t)
	s.AwaitOutput(survivor, 0, "", "store", "recover", "-y") // the lost hosts also ran most of the store
	stopped := lost[0].Name + "," + lost[1].Name
	s.AwaitOutput(survivor, 0, survivor.Name, "run-mode", "minority", "--stopped", stopped, "--dry-run")
	s.Expect(survivor, 0, "", "run-mode", "minority", "--stopped", stopped, "--reason", "rack 4 is lost", "-y")
	kept := s.Rows(table)
	missing := rows - len(kept)
	if seen := len(w.Ledger.Compare(acknowledged, kept)); seen < 20 || seen > missing {
		t.Fatalf("the survivor lacks %d acknowledged rows and %d in all, want at least 20", seen, missing)
	}
	s.Exec(s.app, "CREATE TABLE filler AS SELECT n, md5(n::text) FROM generate_series(1, 20000) n")

	s.Boot(lost...)
	s.wholeGroup()
	s.openAdmin(survivor)
	terms, err := s.admin.History(t.Context())
	s.Must(err)
	saved := map[ha.MemberID]ha.SavedWAL{}
	for _, term := range terms {
		for _, set := range term.SavedWAL {
			saved[set.Member] = set
		}
	}
	s.Note("the survivor lacks %d rows; the history has %v", missing, saved)
	for _, h := range lost {
		// A follower writes a commit to its WAL only after the leader has acknowledged it.
		set, least := saved[h.ID()], missing-1
		if h == leader {
			least = missing
		}
		if got := int(set.Commits); got < least || got > missing || set.Path == "" {
			t.Errorf("%s has saved %+v, want the %d commits that the survivor lacks", h, set, missing)
		}
	}
}
