// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package members

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/internal/testinfra/rowtest"
	"github.com/gausskit/gausskit/test/fixture"
	"github.com/gausskit/gausskit/test/testbed"
)

var minorityRounds = flag.Int("minority-rounds", 1, "how often TestRealDCFMinorityCountsLostCommits runs the minority procedure")

// lossyGroup is a DCF group that loses commits.
type lossyGroup struct {
	*site
	changes int   // of the untidy database
	lastRow int64 // of the table t
}

// TestRealDCFMinorityCountsLostCommits continues with a survivor that lags. The lost hosts return only after it has
// written past the end of their WAL, in the same term of the WAL. At last, a majority loses commits without an
// operator's consent.
func TestRealDCFMinorityCountsLostCommits(t *testing.T) {
	g := &lossyGroup{site: newGroup(t)}
	if g.site == nil {
		return
	}
	leader := g.wholeGroup()
	g.Table(g.config(leader), "t").Close()
	g.Must(g.Tables.Create(g.SQL(leader)))
	g.awaitSameRows(leader)

	for round := range *minorityRounds {
		lost, reported := g.loseMajority(g.Others(g.wholeGroup())[round%2], 20+3*round)
		g.Note("round %d: the writer has lost %d acknowledged commits, and the history reports %v", round+1, lost, reported)
	}
	g.restoreMajority()
}

func (g *lossyGroup) config(h *host) *pgx.ConnConfig {
	g.Helper()
	config, err := gausspgx.ParseConfig(fixture.AppURL("Of_the_app1", 10, h))
	g.Must(err)
	return config
}

// table returns a client of the table t on one host.
func (g *lossyGroup) table(h *host) testbed.Client {
	return testbed.NewLoyalClient(g.config(h), "t", nil, g.Now)
}

// commit inserts rows, each in its own transaction, and returns them. Every commit must be acknowledged, so that the
// writer's count is exact.
func (g *lossyGroup) commit(table testbed.Client, count int) (rows []int64) {
	g.Helper()
	for range count {
		g.lastRow++
		g.Must(g.WithTimeout(func(ctx context.Context) error {
			_, err := table.Insert(ctx, g.lastRow)
			return err
		}))
		rows = append(rows, g.lastRow)
	}
	return rows
}

// continueOn returns how many of the rows a new leader lacks, and then writes past the end of their WAL.
func (g *lossyGroup) continueOn(leader *host, rows []int64) (lost int) {
	g.Helper()
	table := g.table(leader)
	defer table.Close()
	lost = len(rowtest.Absent(rows, g.Rows(table)))
	if lost == 0 {
		g.Fatalf("%s has all %d rows, so it did not lag", leader, len(rows))
	}
	g.changes++
	g.Must(g.Tables.Change(g.SQL(leader), g.changes))
	return lost
}

// awaitSameRows waits until the followers have the leader's untidy database.
func (g *lossyGroup) awaitSameRows(leader *host) {
	g.Helper()
	want, err := g.Tables.Digest(g.SQL(leader))
	g.Must(err)
	for _, h := range g.Others(leader) {
		g.Await("the leader's rows on "+h.Name, func() error { return g.Tables.Check(g.SQL(h), want) })
	}
}

// savedSince returns the last set of WAL that a member has saved since a time, or the zero value.
func (g *lossyGroup) savedSince(h *host, since time.Time) (last ha.SavedWAL) {
	g.Helper()
	terms, err := g.admin.History(g.Context())
	g.Must(err)
	for _, term := range terms {
		for _, set := range term.SavedWAL {
			if set.Member == h.ID() && set.Wall > max(since.UnixNano(), last.Wall) {
				last = set
			}
		}
	}
	return last
}

// loseMajority runs the minority procedure with a survivor that has missed some commits. It returns the loss by the
// writer's count, and by the former leader's entry in the history.
func (g *lossyGroup) loseMajority(survivor *host, commits int) (lost int, reported ha.CommitCount) {
	began := time.Now()
	leader, failed := g.primary(nil, 2), g.Others(survivor)
	table := g.table(leader)
	defer table.Close()
	rows := g.commit(table, 5)
	survivor.Unplug(g.T)
	rows = append(rows, g.commit(table, commits)...)
	g.PowerOff(failed...)
	survivor.Plug(g.T)

	g.AwaitOutput(survivor, 0, "", "store", "recover", "-y") // the lost hosts also ran most of the store
	stopped := failed[0].Name + "," + failed[1].Name
	g.AwaitOutput(survivor, 0, survivor.Name, "run-mode", "minority", "--stopped", stopped, "--dry-run")
	g.Expect(survivor, 0, "", "run-mode", "minority", "--stopped", stopped, "--reason", "rack 4 is lost", "-y")
	status, _ := g.Gausskit(survivor, "status")
	if want := fmt.Sprintf("confirmed by %s alone", survivor); !strings.Contains(status, want) || strings.Contains(status, "confirmed by the majority") {
		g.Errorf("status in minority mode, want %q and no majority:\n%s", want, status)
	}
	lost = g.continueOn(survivor, rows)

	g.Boot(failed...)
	g.openAdmin(survivor)
	g.awaitSameRows(g.wholeGroup())
	for _, h := range failed {
		// A follower writes a commit to its WAL only after the leader has acknowledged it.
		set, least := g.savedSince(h, began), lost-1
		if h == leader {
			least, reported = lost, set.Commits
		}
		if got := int(set.Commits); got < least || got > lost || set.Path == "" {
			g.Errorf("%s has saved %+v, want the %d commits that the survivor lacks", h, set, lost)
		}
		g.freeSpace(h, set)
	}
	return lost, reported
}

// freeSpace deletes what a copy has kept, because many rounds would fill the disk. That includes the absolute
// tablespace, whose files a stopped server cannot list as its own.
func (g *lossyGroup) freeSpace(h *host, set ha.SavedWAL) {
	g.Helper()
	kept, err := filepath.Glob(h.Dir + "/volume/far/replaced-*")
	g.Must(err)
	for _, dir := range append(kept, set.Path) {
		g.Must(os.RemoveAll(dir))
	}
}

// restoreMajority lets a lagging follower and one that is restored from a snapshot elect a leader. The former leader
// then has the only copy of acknowledged commits. Its server must not start, because the leader would overwrite them.
func (g *lossyGroup) restoreMajority() {
	leader := g.wholeGroup()
	restored, lagging := g.Others(leader)[0], g.Others(leader)[1]
	g.PowerOff(restored)
	g.MustRun(exec.Command("cp", "-a", restored.Data, g.Path("snapshot")))
	g.Boot(restored)
	g.awaitSameRows(leader) // until its lease expires, the status is that from before the power cut
	if now := g.wholeGroup(); now != leader {
		g.Fatalf("the leader has changed from %s to %s", leader, now)
	}
	table := g.table(leader)
	defer table.Close()
	rows := g.commit(table, 5)
	g.PowerOff(lagging)
	rows = append(rows, g.commit(table, 20)...)
	g.PowerOff(leader, restored)
	g.Must(os.RemoveAll(restored.Data))
	g.Must(os.Rename(g.Path("snapshot"), restored.Data))

	g.Boot(restored, lagging)
	g.openAdmin(lagging)
	next := g.primary(leader, 1)
	lost := g.continueOn(next, rows)
	began := time.Now()
	g.Boot(leader)
	g.awaitAlarm(ha.AlarmRejoinHeld, true)
	g.Expect(next, 0, fmt.Sprint(lost, " committed transactions"), "history")
	if set := g.savedSince(leader, began); int(set.Commits) != lost || set.Path == "" {
		g.Errorf("%s has saved %+v, want the %d commits that %s lacks", leader, set, lost, next)
	}
	g.Expect(next, 0, "", "reinit", leader.Name, "-y")
	g.awaitSameRows(g.wholeGroup())
}
