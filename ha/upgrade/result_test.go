// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package upgrade_test

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/upgrade"
)

// runMajor plans an upgrade to version 18, and follows it for at most a minute.
func (w *world) runMajor() error {
	p, err := w.Major(w.Context(), 18)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(w.Context(), time.Minute)
	defer cancel()
	return upgrade.Run(ctx, p, nil)
}

func TestMajorUpgradeIsDoneAfterTheDataChecks(t *testing.T) {
	inWorld(t, "PostgreSQL 15.1", "PostgreSQL 15.1", func(w *world) {
		for _, c := range []struct {
			check ha.DataCheck
			phase upgrade.Phase
			err   error
		}{
			{ha.DataCheck{State: ha.DataCheckPending}, upgrade.Analyzed, context.DeadlineExceeded},
			{ha.DataCheck{State: ha.DataCheckFailed, Detail: "invalid page"}, upgrade.Analyzed, ha.ErrFailed},
			{ha.DataCheck{State: ha.DataCheckInconclusive, Detail: "no session"}, upgrade.Analyzed, ha.ErrFailed},
			{ha.DataCheck{State: ha.DataCheckPassed}, upgrade.Done, nil},
		} {
			if w.checks = map[ha.MemberID]ha.DataCheck{"m3": c.check}; w.engines["m1"].finished {
				w.publish("new")
			}
			err := w.runMajor()
			r, _ := w.Status(w.Context())
			if !errors.Is(err, c.err) || r.Phase != c.phase || !strings.Contains(r.Problem, c.check.Detail) {
				w.Errorf("check %+v: got error %v, phase %s and problem %q; want %v and %s", c.check, err, r.Phase, r.Problem, c.err, c.phase)
			}
		}
	})
}

func TestMinorUpgradeStopsAtAFailedDataCheck(t *testing.T) {
	inWorld(t, "PostgreSQL 15.1", "PostgreSQL 15.2", func(w *world) {
		p, err := w.Minor(w.Context())
		if err != nil {
			w.Fatal(err)
		}
		w.engines["m2"].running = "PostgreSQL 15.2"
		w.checks = map[ha.MemberID]ha.DataCheck{"m2": {State: ha.DataCheckFailed, Detail: "invalid page"}}
		w.publish("old")
		const want = "the data of m2 has not passed its check: invalid page"
		if err := upgrade.Run(w.Context(), p, nil); !errors.Is(err, ha.ErrFailed) || !strings.Contains(err.Error(), want) {
			w.Errorf("got %v, want a failure with %q", err, want)
		}
		if got := w.minorPlan(); got != want {
			w.Errorf("the next plan: got %q, want the refusal %q", got, want)
		}
	})
}

func TestMembersThatDiffer(t *testing.T) {
	for _, c := range []struct{ checksums, otherBuild, want string }{
		{"m1 m2", "", "m3 has no data checksums, unlike the primary"},
		{"m1", "", "these standbys have none: m2, m3"},
		{"m2", "", "turns data checksums off on m2"},
		{"", "m3", `"block size" is 8 on m1, but 32 on m3`},
	} {
		inWorld(t, "PostgreSQL 15.1", "PostgreSQL 15.1", func(w *world) {
			for name, e := range w.engines {
				build := map[string]string{"block size": "8"}
				if string(name) == c.otherBuild {
					build["block size"] = "32"
				}
				e.properties = func() (map[string]string, bool) { return build, strings.Contains(c.checksums, string(name)) }
			}
			p, err := w.Major(w.Context(), 18)
			got := strings.Join(p.Notes, " ")
			if errors.Is(err, ha.ErrRefused) {
				got = err.Error()
			}
			if !strings.Contains(got, c.want) {
				w.Errorf("checksums on %q, another build on %q: got %q (%v), want %q", c.checksums, c.otherBuild, got, err, c.want)
			}
		})
	}
}

// A committed upgrade can be abandoned only while the old database has every replicated write.
func TestUpgradeIsAbandonedOnlyWithoutLoss(t *testing.T) {
	for want, change := range map[string]func(*world){
		"":                              func(*world) {},
		"manager of m1 is running":      func(w *world) { w.put("sessions/m1", ha.Session{}) },
		"m2 may have the new":           func(w *world) { w.put("members/m2", ha.MemberStatus{SystemID: "new"}); w.put("sessions/m2", nil) },
		"m3 may have the new":           func(w *world) { w.put("members/m3", ha.MemberStatus{}) },
		"m2 may have received":          func(w *world) { w.put("sessions/m2", nil) },
		"m3 may have received":          func(w *world) { w.put("members/m3", ha.MemberStatus{Data: ha.DataNone}) },
		"The data of m2 cannot be seen": func(w *world) { w.put("sessions/m2", nil); w.put("downtimes/m2", ha.Downtime{}) },
		"no running member":             func(w *world) { w.put("sessions/m2", nil); w.put("sessions/m3", nil) },
		"standbys have received":        func(w *world) { w.put("reign", ha.Reign{Holder: "m2", Term: 2}) },
	} {
		inWorld(t, "PostgreSQL 15.1", "PostgreSQL 15.1", func(w *world) {
			p, err := w.Major(w.Context(), 18)
			if err != nil {
				w.Fatal(err)
			}
			ctx, cancel := context.WithTimeout(w.Context(), 3500*time.Millisecond)
			defer cancel()
			_ = upgrade.Run(ctx, p, nil) // interrupted while m1 replaces its files
			w.engines["m1"].stop()
			w.put("sessions/m1", nil)
			change(w)
			p, err = w.Abandon(w.Context())
			if warns := err == nil && strings.HasPrefix(p.Notes[0], want); !warns {
				if want == "" || !errors.Is(err, ha.ErrRefused) || !strings.Contains(err.Error(), want) {
					w.Errorf("got %v and the notes %q, want a refusal or a warning with %q", err, p.Notes, want)
				}
				return
			}
			ctx, cancel = context.WithTimeout(w.Context(), time.Minute)
			defer cancel()
			_ = upgrade.Run(ctx, p, nil) // no manager holds an election here
			r, _ := w.Status(w.Context())
			if s, _ := w.status(); err != nil || s.SystemID != "old" || s.Pause != nil || r.Phase != upgrade.Undone {
				w.Errorf("got %v, database %s, pause %v and phase %s; want the old database, no pause and undone", err, s.SystemID, s.Pause, r.Phase)
			}
		})
	}
}

func TestUpgradeIsDoneIfTheMembersHaveRestoredItsCommit(t *testing.T) {
	inWorld(t, "", "", func(w *world) {
		now := time.Now()
		record, _ := json.Marshal(upgrade.Record{Phase: upgrade.Undone, Began: now})
		if _, err := w.Store.Commit(w.Context(), dcs.Txn{Then: []dcs.Op{{Key: "orders/upgrade/major", Value: record}}}); err != nil {
			w.Fatal(err)
		}
		for want, committed := range map[upgrade.Phase]time.Time{upgrade.Undone: now.Add(-time.Hour), upgrade.Done: now.Add(time.Minute)} {
			w.put("identity", ha.Identity{SystemID: "new", GivenUp: "old", Upgraded: committed.UnixNano()})
			if r, err := w.Status(w.Context()); err != nil || r.Phase != want {
				w.Errorf("with a commit at %v: phase %s and error %v, want %s", committed, r.Phase, err, want)
			}
		}
	})
}

func TestMinorPlanSaysThatUnloggedTablesAreEmptied(t *testing.T) {
	inWorld(t, "PostgreSQL 15.1", "PostgreSQL 15.2", func(w *world) {
		p, err := w.Minor(w.Context())
		if err != nil {
			w.Fatal(err)
		}
		if why := p.Steps[len(p.Steps)-1].Why; !strings.Contains(why, "unlogged tables are emptied") {
			w.Errorf("the switchover is described as %q, want it to mention unlogged tables", why)
		}
	})
}

func TestPlanStatesTheRiskOfAsynchronousReplication(t *testing.T) {
	for d, warns := range map[ha.Durability]bool{{}: true, {K: 1, Degrade: time.Second}: true, {K: 1}: false} {
		inWorld(t, "PostgreSQL 15.1", "PostgreSQL 15.1", func(w *world) {
			w.put("config", ha.Settings{Durability: d}.WithDefaults())
			p, err := w.Major(w.Context(), 18)
			if err != nil || strings.Contains(strings.Join(p.Notes, " "), "a failover loses") != warns {
				w.Errorf("with %+v: got %v and the notes %q, want a warning: %t", d, err, p.Notes, warns)
			}
		})
	}
}
