// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package inplace

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

var undo, discard = Request{Action: Undo}, Request{Action: Discard} // read-only

func restored(second int64) string { return restoredTo(time.Unix(second, 0)) }

func wantRefusal(t *testing.T, err error, text string) {
	t.Helper()
	if !errors.Is(err, ha.ErrRefused) || !strings.Contains(err.Error(), text) {
		t.Errorf("got the error %v, want a refusal with %q", err, text)
	}
}

// TestEveryCrashIsResumed crashes a manager before and after each write to the store, a journal or the files.
func TestEveryCrashIsResumed(t *testing.T) {
	for at, reached := 1, true; reached; at++ {
		for _, after := range []bool{false, true} {
			t.Run(fmt.Sprint(at, after), func(t *testing.T) {
				m := newModel(t)
				m.crashAt, m.crashAfter = at, after
				m.run(restoreTo(10))
				m.wantServing(restored(10))
				m.wantKept(original)
				m.run(undo)
				m.wantServing(original)
				m.wantKept(restored(10))
				m.run(discard)
				m.wantServing(original)
				for _, h := range m.hosts {
					if len(h.aside)+len(h.journal.Aside)+m.count(orders.formers()) > 0 {
						t.Errorf("%s has %v after the discard, and the store %d records, want none", h.name, h.aside, m.count(orders.formers()))
					}
				}
				reached = m.effects >= at
			})
		}
		reached = reached && !t.Failed()
	}
}

// atEveryStep calls f with a restore that has run for each number of steps.
func atEveryStep(t *testing.T, f func(m *model)) {
	whole := newModel(t)
	testkit.Must(t, whole.request(restoreTo(10)))
	for n := range whole.settle() + 1 {
		t.Run(fmt.Sprint(n), func(t *testing.T) {
			m := newModel(t)
			testkit.Must(t, m.request(restoreTo(10)))
			m.ticks(n)
			f(m)
		})
	}
}

// insist repeats a request that is refused for a moment.
func (m *model) insist(q Request) {
	m.Helper()
	err := m.request(q)
	for n := 0; errors.Is(err, ha.ErrRefused) && n < 10; n++ {
		m.ticks(len(m.hosts))
		err = m.request(q)
	}
	testkit.Must(m, err)
	m.settle()
}

func TestUndoAtEveryStep(t *testing.T) {
	atEveryStep(t, func(m *model) {
		m.insist(undo)
		m.wantServing(original)
	})
}

func TestRebootOfAllHostsAtEveryStep(t *testing.T) {
	atEveryStep(t, func(m *model) {
		for _, h := range m.hosts {
			h.boot()
		}
		m.run(restoreTo(10))
		m.wantServing(restored(10))
		m.wantKept(original)
		if round := m.load().Round; round != 1 {
			m.Errorf("the repeated request has led to round %d, want it to follow the first", round)
		}
	})
}

// TestLostHostAtEveryStep goes on without a standby, or without the member that restores. The host returns afterwards.
func TestLostHostAtEveryStep(t *testing.T) {
	for lost := range 2 {
		atEveryStep(t, func(m *model) {
			h := m.hosts[lost]
			if m.load().cluster.Identity.By == h.name && m.load().Current != 0 {
				return // the cluster has lost its primary, which is not the restore's business
			}
			h.powerOff()
			m.settle()
			m.insist(restoreTo(10, h.name))
			m.wantServing(restored(10))
			h.boot()
			m.ticks(12 * len(m.hosts))
			m.wantServing(restored(10))
			m.wantKept(original)
		})
	}
}

func TestUndoGoesBackOneDatabaseAtATime(t *testing.T) {
	m := newModel(t)
	m.run(restoreTo(10))
	m.failing = true
	m.run(restoreTo(20))
	if v := m.load().advance(time.Time{}); !strings.Contains(v.failure, "m2: the backup is damaged") {
		t.Fatalf("got the verdict %+v, want the failure of m2", v)
	}
	wantRefusal(t, m.request(discard), "has not finished")
	m.failing = false
	m.run(restoreTo(20))
	m.wantServing(restored(20))
	m.run(undo)
	m.wantServing(restored(10))
	m.run(undo)
	m.wantServing(original)
	wantRefusal(t, m.request(undo), "no former database")
}

func TestUndoKeepsAnOperatorsStop(t *testing.T) {
	m := newModel(t)
	m.put("state/pause", ha.Pause{Stopped: true, By: "bob"})
	m.settle()
	m.run(restoreTo(10))
	m.wantServing(restored(10))
	m.run(undo)
	if s := m.load(); s.Phase != Done || s.cluster.Pause.By != "bob" || !s.cluster.Pause.Stopped {
		t.Errorf("got the phase %s and the pause %+v, want the stop by bob", s.Phase, s.cluster.Pause)
	}
}

// TestOutdatedRecordMovesNoFiles puts each earlier record back, as a snapshot of the store would.
func TestOutdatedRecordMovesNoFiles(t *testing.T) {
	m := newModel(t)
	m.run(restoreTo(10))
	first := m.load().Record
	m.run(restoreTo(20))
	for _, earlier := range []any{first, nil} {
		m.put("restore/record", earlier)
		m.settle()
		for _, h := range m.hosts {
			if h.data != restored(20) || !h.agent.me.nodeRuns {
				t.Fatalf("%s has %q with the record %+v, want it to keep its database", h.name, h.data, earlier)
			}
		}
	}
	m.run(restoreTo(30))
	m.run(undo)
	m.wantServing(restored(20))
}

func TestRefusals(t *testing.T) {
	for text, c := range map[string]struct {
		before  func(*model)
		request Request
	}{
		"add --without m3":           {func(m *model) { m.hosts[2].powerOff() }, restoreTo(10)},
		"its manager is running":     {func(*model) {}, restoreTo(10, "m3")},
		"no such member":             {func(*model) {}, restoreTo(10, "m4")},
		"a standby cluster":          {func(m *model) { m.put("state/following", ha.Following{}) }, restoreTo(10)},
		"a major upgrade":            {func(m *model) { m.put("state/pause", ha.Pause{Upgrade: true}) }, restoreTo(10)},
		"is an older release":        {func(m *model) { m.put("state/members/m1", ha.MemberStatus{}) }, restoreTo(10)},
		"is moving the files":        {func(m *model) { testkit.Must(m, m.request(restoreTo(5))) }, restoreTo(10)},
		"no former database":         {func(m *model) { m.run(restoreTo(5)); m.run(discard) }, undo},
		"has lost the record of the": {func(m *model) { m.run(restoreTo(5)); m.hosts[0].journal.Round = 9 }, undo},
	} {
		m := newModel(t)
		c.before(m)
		before := m.load().revision
		wantRefusal(t, m.request(c.request), text)
		if m.load().revision != before {
			t.Errorf("the refusal %q has changed the record", text)
		}
	}
}

// TestPlanAsksEveryMember runs the client with agents that wait for the store.
func TestPlanAsksEveryMember(t *testing.T) {
	for text, last := range map[string]func(*Agent) *Agent{
		"":                     func(a *Agent) *Agent { return a },
		"m3 does not reply":    func(*Agent) *Agent { return nil },
		"m3: no backup":        checksWith(Reply{}, errors.New("no backup")),
		"but needs 1 MiB for ": checksWith(Reply{Free: 99}, nil),
	} {
		synctest.Test(t, func(t *testing.T) {
			m := newModel(t)
			var agents sync.WaitGroup
			defer agents.Wait()
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			for _, a := range []*Agent{m.hosts[0].agent, m.hosts[1].agent, last(m.hosts[2].agent)} {
				if a != nil {
					a.Store = m.store
					agents.Go(func() { _ = a.Watch(ctx) })
				}
			}
			p, err := m.client().Plan(ctx, restoreTo(10))
			if text != "" {
				wantRefusal(t, err, text)
			} else if err != nil || !strings.Contains(strings.Join(p.Steps, "\n"), "m2 restores the backup full of archive 7") {
				t.Errorf("got the plan %q and the error %v, want a restore on the primary", p.Steps, err)
			}
			if left := m.count(orders.own()); left != 0 {
				t.Errorf("the plan has left %d keys in the store, want none", left)
			}
		})
	}
}

// checksWith makes an agent's check take longer than a client waits for the first reply.
func checksWith(r Reply, err error) func(*Agent) *Agent {
	return func(a *Agent) *Agent {
		a.Check = func(context.Context, Question, string, []Aside) (Reply, error) {
			<-time.After(2 * replyTimeout)
			return r, err
		}
		return a
	}
}

func TestResultIsChecked(t *testing.T) {
	good := ha.MemberStatus{State: ha.StatePrimary, Backups: ha.Backups{Restored: ha.RestoreEnd{LSN: 1, LastCommit: 10e9}}}
	for want, change := range map[string]func(*ha.Cluster, *ha.MemberStatus){
		"":                        func(*ha.Cluster, *ha.MemberStatus) {},
		"after the target":        func(_ *ha.Cluster, s *ha.MemberStatus) { s.Backups.Restored.LastCommit++ },
		"not restored":            func(_ *ha.Cluster, s *ha.MemberStatus) { s.Backups = ha.Backups{} },
		"is damaged":              func(_ *ha.Cluster, s *ha.MemberStatus) { s.DataCheck.State = ha.DataCheckFailed },
		"checking the restored":   func(_ *ha.Cluster, s *ha.MemberStatus) { s.DataCheck.State = ha.DataCheckPending },
		"the database of m2 inst": func(c *ha.Cluster, _ *ha.MemberStatus) { c.Identity.By = "m2" },
	} {
		c := &ha.Cluster{Identity: ha.Identity{SystemID: "7", By: "m1"}, Reign: ha.Reign{Holder: "m1", Promoted: true}, Members: []ha.Member{{Name: "m1", Status: good}}}
		change(c, &c.Members[0].Status)
		s := state{Record: Record{Phase: Restoring, Restorer: "m1", Target: restoreTo(10).Target}, cluster: c}
		if v := s.advance(time.Time{}); !strings.Contains(v.failure+v.waiting, want) || (len(v.txn.Then) > 0) != (want == "") {
			t.Errorf("got the verdict %+v, want %q", v, want)
		}
	}
}

func TestStopOfARoundAdvisesNoStart(t *testing.T) {
	for _, stopped := range []bool{false, true} {
		m := newModel(t)
		if stopped {
			m.put("state/pause", ha.Pause{Stopped: true, By: "bob"})
		}
		testkit.Must(t, m.request(restoreTo(10)))
		c := m.load().cluster
		refusal := ha.MakePlan(string(orders), c, ha.Order{Kind: ha.OrderSwitchover}, nil).Refused
		if !c.Pause.Restore || !strings.Contains(refusal, "stopped for a restore") {
			t.Errorf("during a restore, the pause is %+v, and a switchover gets %q; want the restore as the cause", c.Pause, refusal)
		}
		m.settle()
		m.run(undo)
		if pause := m.load().cluster.Pause; pause.Restore || pause.Stopped != stopped {
			t.Errorf("after the undo, the pause is %+v, want stopped %t, and not by a restore", pause, stopped)
		}
	}
}

func TestNoFileMovesWhileOneServerRuns(t *testing.T) {
	m := newModel(t)
	stuck := m.hosts[2]
	stuck.serverRuns = true
	m.run(restoreTo(10))
	s := m.load()
	if got := s.member(stuck.name); s.Phase != Parking || got.Parked || got.Problem != errServerRuns.Error() {
		t.Errorf("the restore has the phase %s and the member %+v, want it to wait for that server and to say so", s.Phase, got)
	}
	for _, h := range m.hosts {
		if h.data != original || h.journal.Parked == h.serverRuns {
			t.Errorf("%s has the database %q and the journal %+v, want the original, and a hold only without a server", h.name, h.data, h.journal)
		}
	}
	stuck.serverRuns = false
	m.ticks(8 * len(m.hosts))
	m.settle()
	m.wantServing(restored(10))
}
