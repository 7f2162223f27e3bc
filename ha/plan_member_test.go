// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
)

func pending(name ha.MemberID) func(*ha.Cluster) {
	return of(name, func(s *ha.MemberStatus) { s.PendingRestart = true })
}

// bidden returns a function that adds a pending request for a member.
func bidden(name ha.MemberID, q ha.MemberOrder) func(*ha.Cluster) {
	return member(name, func(m *ha.Member) {
		q.ID, q.Instance, q.By = "j1", m.Session.Instance, "ann"
		m.Order, m.OrderRev = q, 60
	})
}

func TestPlansForMembers(t *testing.T) {
	k := func(k int) func(*ha.Cluster) { return func(c *ha.Cluster) { c.Settings.Durability.K = k } }
	reinit := func(m ha.MemberID) ha.Order { return ha.Order{Kind: ha.OrderReinit, Member: m} }
	restart := func(m ha.MemberID) ha.Order { return ha.Order{Kind: ha.OrderRestart, Member: m} }
	with := func(o ha.Order, change func(*ha.Order)) ha.Order { change(&o); return o }
	force := func(o *ha.Order) { o.Force = true }
	for _, c := range []struct {
		name          string
		records       *ha.Cluster
		order         ha.Order
		refused, risk string // expected substrings
		step          string // substring of the first step
	}{
		{name: "reinit", records: led(3), order: reinit("m2"), step: "m2 stops its server and deletes its data"},
		{name: "reinit of a synchronous one", records: led(3, k(1), rule("m1", 1, "m2", "m3")), order: reinit("m2"), step: "m1 removes m2 from the synchronous set"},
		{name: "reinit of the last asynchronous standby", records: led(2), order: reinit("m2"), step: "m2 stops its server", risk: "the whole database can be lost"},
		{name: "reinit of a held one", records: led(3, of("m2", func(s *ha.MemberStatus) { s.Warnings = s.Warnings.With(ha.AlarmRejoinHeld, "held") })), order: reinit("m2"),
			step: "m2 stops its server", risk: "the only copy of acknowledged commits"},
		{name: "reinit of the primary", records: led(3), order: reinit("m1"), refused: "m1 is the primary"},
		{name: "reinit of nobody", records: led(3), order: reinit(""), refused: "the request specifies no member"},
		{name: "reinit of a stranger", records: led(3), order: reinit("m9"), refused: "there is no member m9"},
		{name: "reinit of a dead one", records: led(3, member("m2", dead)), order: reinit("m2"), refused: "m2: its manager is not running"},
		{name: "reinit of a foreign one", records: led(3, of("m2", func(s *ha.MemberStatus) { s.State = ha.StateFenced })), order: reinit("m2"), refused: "a different database"},
		{name: "reinit without a primary", records: led(3, noGrant), order: reinit("m2"), refused: "no primary to copy from"},
		{name: "reinit of the last copy", records: led(2, k(1), rule("m1", 1, "m2")), order: reinit("m2"), refused: "m2 has the only copy besides m1's that the synchronous set relies on"},
		{name: "reinit when the other does not stream", records: led(3, k(1), rule("m1", 1, "m2", "m3"), of("m3", func(s *ha.MemberStatus) { s.Streaming = false })), order: reinit("m2"), refused: "only copy"},
		{name: "reinit of one that no rule counts on", records: led(3, k(1), rule("m1", 1, "m3")), order: reinit("m2"), step: "m2 stops its server"},
		{name: "reinit while the one that the rules count on is copied", records: led(3, k(1), rule("m1", 1, "m3"), of("m3", func(s *ha.MemberStatus) { s.State, s.Streaming = ha.StateRebuilding, false })), order: reinit("m2"), refused: "only copy"},
		{name: "reinit while the one that the rules count on is gone", records: led(3, k(1), rule("m1", 1, "m3"), member("m3", dead)), order: reinit("m2"), refused: "only copy"},
		{name: "reinit before others have what a former primary had", records: led(3, k(1), rule("m2", 1, "m1"), of("m3", func(s *ha.MemberStatus) { s.Streaming = false })), order: reinit("m2"), refused: "only copy"},
		{name: "reinit of the last copy, forced", records: led(2, k(1), rule("m1", 1, "m2")), order: with(reinit("m2"), force), risk: "if m1 is lost before the copy finishes, acknowledged writes are lost", step: "m2 stops its server"},
		{name: "reinit of a synchronous one, forced", records: led(3, k(1), rule("m1", 1, "m2", "m3")), order: with(reinit("m2"), force), risk: "does not wait", step: "m2 stops its server"},
		{name: "reinit of the primary, forced", records: led(3), order: with(reinit("m1"), force), refused: "is the primary"},
		{name: "reinit into the mount point of a tablespace", records: led(3, of("m2", func(s *ha.MemberStatus) {
			s.Running, s.Warnings = false, s.Warnings.With(ha.AlarmFilesMissing, "the tablespace in /mnt/cold is missing")
		})), order: reinit("m2"), refused: "mount its volume"},
		{name: "reinit twice", records: led(3, bidden("m2", ha.MemberOrder{Kind: ha.OrderReinit})), order: reinit("m2"), refused: "a reinit of m2 requested by ann is already in progress"},
		{name: "reinit after an order to a run that is gone", records: led(3, bidden("m2", ha.MemberOrder{Kind: ha.OrderReinit}), member("m2", func(m *ha.Member) { m.Session.Instance = "run9" })), order: reinit("m2"), step: "m2 stops its server"},
		{name: "reinit beside a switchover", records: led(3, asked), order: reinit("m2"), step: "m2 stops its server"},
		{name: "switchover beside a reinit", records: led(3, bidden("m2", ha.MemberOrder{Kind: ha.OrderReinit})), order: ha.Order{Kind: ha.OrderSwitchover, To: "m3"}, step: "m1 writes a checkpoint"},
		{name: "limit", records: led(3), order: with(reinit("m2"), func(o *ha.Order) { o.Limit = -1 }), refused: "limit -1ns: want 0 to"},

		{name: "restart", records: led(3, pending("m2")), order: restart("m2"), step: "m2 shuts its server down"},
		{name: "restart without need", records: led(3), order: restart("m2"), refused: "m2: no changed setting requires a restart"},
		{name: "restart without need, forced", records: led(3), order: with(restart("m2"), force), step: "m2 shuts its server down"},
		{name: "restart of the primary", records: led(3, pending("m1")), order: restart("m1"), refused: "only if the request allows that"},
		{name: "restart of the primary, forced", records: led(3), order: with(restart("m1"), force), refused: "only if the request allows that"},
		{name: "restart of the primary in place", records: led(3, pending("m1")), order: with(restart("m1"), func(o *ha.Order) { o.Primary = true }), risk: "writes stop", step: "m1 writes a checkpoint"},
		{name: "restart of an asynchronous primary", records: led(3, pending("m1"), k(0)), order: with(restart("m1"), func(o *ha.Order) { o.Primary = true }), risk: "a failover loses those that the standbys lack", step: "m1 writes a checkpoint"},
		{name: "restart of the only one that confirms", records: led(2, pending("m2"), k(1), rule("m1", 1, "m2")), order: restart("m2"), risk: "writes are blocked", step: "m2 shuts its server down"},
		{name: "restart of one that rebuilds", records: led(3, pending("m2"), of("m2", func(s *ha.MemberStatus) { s.State = ha.StateRebuilding })), order: restart("m2"), refused: "m2 cannot be restarted in state rebuilding"},
	} {
		t.Run(c.name, func(t *testing.T) {
			p := ha.MakePlan("c1", c.records, c.order, nil)
			if (c.refused == "") != (p.Refused == "") || !strings.Contains(p.Refused, c.refused) {
				t.Errorf("refused: %q, want %q", p.Refused, c.refused)
			}
			if (c.risk == "") != (p.Risk == "") || !strings.Contains(p.Risk, c.risk) {
				t.Errorf("risk: %q, want %q", p.Risk, c.risk)
			}
			if c.refused == "" && (len(p.Steps) == 0 || !strings.HasPrefix(p.Steps[0], c.step)) {
				t.Errorf("steps: %q, want %q", p.Steps, c.step)
			}
		})
	}
}

// long: a table of an order's steps.
//
// TestMemberRequestsStepByStep checks how a node executes a request, and that a change of primary
// takes precedence.
func TestMemberRequestsStepByStep(t *testing.T) {
	standby := func(q ha.MemberOrder, changes ...func(*ha.Input)) *ha.Input {
		in := idleStandby()
		bidden("m2", q)(in.View.Cluster)
		for _, change := range changes {
			change(in)
		}
		return in
	}
	records := func(change func(*ha.Cluster)) func(*ha.Input) {
		return func(in *ha.Input) { change(in.View.Cluster) }
	}
	at := func(step ha.JobStep) func(*ha.Input) {
		return func(in *ha.Input) {
			in.Machine.Job = ha.Job{ID: "j1", Since: in.Now.Add(-time.Second), Step: step, As: in.Machine.State, Term: in.View.Cluster.Reign.Term}
		}
	}
	primary := func(q ha.MemberOrder, changes ...func(*ha.Input)) *ha.Input {
		in := idlePrimary()
		bidden("m1", q)(in.View.Cluster)
		for _, change := range changes {
			change(in)
		}
		return in
	}
	down := func(in *ha.Input) {
		in.View.Obs.Running, in.View.Obs.Answers, in.View.Obs.Writable = false, false, false
	}
	closing := func(in *ha.Input) { // the shutdown outlasts HangLimit and RestartLimit
		in.View.Obs.Answers, in.View.Obs.Writable, in.Machine.SilentSince = false, false, in.Now.Add(-25*time.Second)
		in.Machine.Flights[ha.LaneStop] = ha.Flight{ID: 7, Kind: ha.ActStop, Begun: in.Now.Add(-25 * time.Second), Limit: ha.DefaultRestartOrder}
	}
	lowers := func(in *ha.Input) {
		in.View.Obs.Streaming = false // the primary was restarted just now
		in.View.Obs.Capacity, in.View.Obs.Configured, in.View.Obs.KeepsRoom = ha.Capacity{Connections: 200}, ha.Capacity{Connections: 100}, true
		of("m1", func(s *ha.MemberStatus) { s.Capacity = in.View.Obs.Configured })(in.View.Cluster)
	}
	leaves := records(of("m2", func(s *ha.MemberStatus) { s.Reinit = true })) // m2's stored status announces the reinit
	reinit, restart := ha.MemberOrder{Kind: ha.OrderReinit}, ha.MemberOrder{Kind: ha.OrderRestart, Force: true}
	inPlace := ha.MemberOrder{Kind: ha.OrderRestart, Force: true, Primary: true}
	sync := records(func(c *ha.Cluster) { c.Settings.Durability.K = 1; rule("m1", 1, "m2", "m3")(c) })
	for _, c := range []struct {
		name string
		in   *ha.Input
		want string
		to   ha.State
	}{
		{"restart", standby(restart), "stop", ha.StateStandby},
		{"restart without need", standby(ha.MemberOrder{Kind: ha.OrderRestart}), "answer refused: no changed setting requires a restart", ha.StateStandby},
		{"restart that is pending", standby(ha.MemberOrder{Kind: ha.OrderRestart}, func(in *ha.Input) { in.View.Obs.PendingRestart = true }), "stop", ha.StateStandby},
		{"restart waits for lower values of the primary", standby(ha.MemberOrder{Kind: ha.OrderRestart}, lowers), "", ha.StateStandby},
		{"restart waited for them in vain", standby(ha.MemberOrder{Kind: ha.OrderRestart, Limit: time.Second}, lowers, at(ha.JobSeen)), "answer refused: for 1s it has not replayed the WAL", ha.StateStandby},
		{"restart does not wait for them with force", standby(restart, lowers), "stop", ha.StateStandby},
		{"restart waits for a switchover", standby(restart, records(asked)), "", ha.StateStandby},
		{"restart waits for an election", standby(restart, records(noGrant), records(member("m1", dead))), "", ha.StateElecting},
		{"restart: up again", standby(restart, at(ha.JobDone)), "answer done: ", ha.StateStandby},
		{"restart: to be started", standby(restart, at(ha.JobDone), down), "start", ha.StateStandby},
		{"restart: to be started, also during a pause", standby(restart, at(ha.JobDone), down, records(paused)), "start", ha.StateStandby},
		{"restart too late", standby(ha.MemberOrder{Kind: ha.OrderRestart, Force: true, Limit: time.Second}, at(ha.JobDone), down), "answer failed: not completed within 1s, start", ha.StateStandby},
		{"restart never begun", standby(ha.MemberOrder{Kind: ha.OrderRestart, Force: true, Limit: time.Second}, at(ha.JobSeen), records(asked)), "answer refused: the request could not start within 1s", ha.StateStandby},
		{"order to another run", standby(restart, records(member("m2", func(m *ha.Member) { m.Order.Instance = "run1" }))), "answer failed: the member's manager was restarted", ha.StateStandby},
		{"order of a newer release", standby(ha.MemberOrder{}), "answer refused: this version of the manager does not support", ha.StateStandby},
		{"restart of the primary", primary(restart), "answer refused: is the primary", ha.StatePrimary},
		{"restart of the primary in place: a checkpoint first", primary(inPlace), "checkpoint", ha.StatePrimary},
		{"restart of the primary in place", primary(inPlace, at(ha.JobSeen), func(in *ha.Input) { in.Machine.Job.Smooth = true }), "stop", ha.StatePrimary},
		{"restart of the primary: it writes its last checkpoint", primary(inPlace, at(ha.JobBegun), closing), "", ha.StatePrimary},
		{"restart of the primary: and has done so for too long", primary(ha.MemberOrder{Kind: ha.OrderRestart, Force: true, Primary: true, Limit: time.Second}, at(ha.JobBegun), closing), "stop", ha.StateDemoting},
		{"restart: it writes its last checkpoint", standby(restart, at(ha.JobBegun), closing), "", ha.StateStandby},
		{"restart: a stop that has failed is tried again in order", standby(restart, at(ha.JobBegun)), "stop", ha.StateStandby},
		{"restart of the primary waits for a switchover", primary(inPlace, records(asked)), "checkpoint", ha.StatePrimary},
		{"restart of the primary: confirms first", primary(inPlace, at(ha.JobDone), down), "confirm", ha.StatePrimary},
		{"restart of the primary: not given up early", primary(inPlace, at(ha.JobDone), down, records(func(c *ha.Cluster) { c.Settings.RestartLimit = time.Second }),
			func(in *ha.Input) { in.Machine.DownSince = in.Now.Add(-5 * time.Second) }), "confirm", ha.StatePrimary},

		{"reinit, asynchronous", standby(reinit, at(ha.JobBegun), leaves), "rejoin copy", ha.StateRebuilding},
		{"reinit: first out of the set", standby(reinit, sync), "", ha.StateStandby},
		{"reinit: waits for the rules", standby(reinit, sync, at(ha.JobBegun)), "", ha.StateStandby},
		{"reinit: no rule counts on it, and one may soon", standby(reinit, sync, at(ha.JobBegun), records(func(c *ha.Cluster) { c.Rules[0].Members = c.Rules[0].Members[1:] })), "", ha.StateStandby},
		{"reinit: no rule counts on it", standby(reinit, sync, at(ha.JobBegun), leaves, records(func(c *ha.Cluster) { c.Rules[0].Members = c.Rules[0].Members[1:] })), "rejoin copy", ha.StateRebuilding},
		{"reinit, forced", standby(ha.MemberOrder{Kind: ha.OrderReinit, Force: true}, sync, at(ha.JobBegun)), "rejoin copy", ha.StateRebuilding},
		{"reinit of the last copy", standby(reinit, sync, records(of("m3", func(s *ha.MemberStatus) { s.Streaming = false }))), "answer refused: no other standby has all acknowledged writes", ha.StateStandby},
		{"reinit waits for a switchover", standby(reinit, at(ha.JobBegun), records(asked)), "", ha.StateStandby},
		{"reinit: another term began", standby(reinit, at(ha.JobBegun), leaves, func(in *ha.Input) { in.Machine.Job.Term-- }), "answer failed: a new term began", ha.StateStandby},
		{"reinit: another term began, and the data is gone", standby(reinit, at(ha.JobBegun), leaves, func(in *ha.Input) { in.Machine.Job.Term--; in.View.Obs.Data = ha.DataNone }),
			"rejoin copy", ha.StateRebuilding},
		{"reinit, forced: another term began", standby(ha.MemberOrder{Kind: ha.OrderReinit, Force: true}, at(ha.JobBegun), leaves, func(in *ha.Input) { in.Machine.Job.Term-- }),
			"rejoin copy", ha.StateRebuilding},
		{"reinit: streams again", standby(reinit, at(ha.JobDone)), "answer done: ", ha.StateStandby},
		{"reinit: not in a quorum reign while a promise may be on record", standby(reinit, at(ha.JobBegun), leaves, records(reign(func(r *ha.Reign) { r.Quorum = true })),
			func(in *ha.Input) { in.Machine.Promised, in.Machine.PublishedRev = 8, 10 }), "", ha.StateRebuilding},
		{"reinit of the primary", primary(reinit), "answer refused: is the primary", ha.StatePrimary},
		{"reinit of foreign data", func() *ha.Input {
			in := foreign()
			bidden("m2", reinit)(in.View.Cluster)
			return in
		}(), "answer refused: data of another database", ha.StateFenced},
	} {
		t.Run(c.name, func(t *testing.T) {
			d := ha.Decide(c.in)
			var words []string
			for i := range d.Actions {
				a := &d.Actions[i]
				switch word := a.Kind.String(); a.Kind {
				case ha.ActPublish, ha.ActObserve, ha.ActRenew, ha.ActLoad:
				case ha.ActAnswer:
					op, _ := put(a, "/answers")
					all := decode[[]ha.Answer](op)
					words = append(words, fmt.Sprintf("answer %s: %s", all[len(all)-1].Code, all[len(all)-1].Why))
				case ha.ActRejoin:
					words = append(words, strings.TrimSpace(fmt.Sprintf("%s %s", word, map[bool]string{true: "copy"}[a.Copy])))
				default:
					words = append(words, word)
				}
			}
			if got := strings.Join(words, ", "); !strings.HasPrefix(got, c.want) || c.want == "" && got != "" {
				if !(c.to == ha.StateElecting && !strings.Contains(got, "stop")) {
					t.Errorf("ordered %q, want %q", got, c.want)
				}
			}
			if d.To != c.to {
				t.Errorf("is %v, want %v", d.To, c.to)
			}
			if err := checkDecision(c.in, &d); err != nil {
				t.Error(err)
			}
		})
	}
}

// TestReinit runs a whole reinit in both modes: the data is deleted and copied, and no confirmed
// write depends on that member's data in the meantime.
func TestReinit(t *testing.T) {
	for _, quorum := range []bool{false, true} {
		t.Run(fmt.Sprintf("quorum %v", quorum), func(t *testing.T) {
			inLab(t, func(l *lab) {
				p := l.healthy(3, func(c *ha.Config) { c.Settings.Durability = ha.Durability{K: 1, Quorum: quorum} })
				l.write(p, "a")
				l.pass(5 * time.Second)
				m := l.other(p)
				var copied bool
				l.engines[m].set(func(_ context.Context, call string) error {
					if call == "rejoin" {
						copied = true
						for _, r := range l.status().Rules {
							if strings.Contains(fmt.Sprint(r.Members), string(m)) {
								l.Errorf("a rule counts on %s: %+v", m, r)
							}
						}
					}
					return nil
				})
				answer, err := l.admin.Reinit(l.Context(), m, false)
				if err != nil || answer.Code != ha.AnswerDone || !copied {
					l.Fatalf("reinit = %+v, %v, copied %v; want it done with a copy\n%s", answer, err, copied, l.picture())
				}
				if now := l.settled(3); now != p {
					l.Errorf("primary is %s", now)
				}
				l.write(p, "b")
				l.has(m, "a", "b")
				l.eventually(time.Minute, "back in the set", func() bool {
					s := l.status()
					return len(s.Rules) == 1 && strings.Contains(fmt.Sprint(s.Rules[0].Members), string(m)) && s.Reign.Quorum == quorum
				})
				if _, err := l.admin.Reinit(l.Context(), p, true); !errors.Is(err, ha.ErrRefused) {
					l.Errorf("reinit of the primary: %v", err)
				}
			})
		})
	}
}

// TestRestartOfMembers restarts a standby and the primary, in both modes, without a change of
// primary.
func TestRestartOfMembers(t *testing.T) {
	for _, quorum := range []bool{false, true} {
		t.Run(fmt.Sprintf("quorum %v", quorum), func(t *testing.T) {
			inLab(t, func(l *lab) {
				p := l.healthy(3, func(c *ha.Config) { c.Settings.Durability = ha.Durability{K: 1, Quorum: quorum} })
				l.pass(5 * time.Second)
				for _, m := range []ha.MemberID{l.other(p), p} {
					var refused *ha.RefusedError
					if _, err := l.admin.Restart(l.Context(), m, false, m == p); !errors.As(err, &refused) || !strings.Contains(refused.Why, "no changed setting requires a restart") {
						l.Errorf("Restart of %s = %v, want a refusal because no restart is pending", m, err)
					}
					l.servers.Server(m).ChangeSetting()
					l.eventually(time.Minute, "pending", func() bool {
						for _, r := range l.status().Members {
							if r.Name == m {
								return r.Status.PendingRestart
							}
						}
						return false
					})
					if _, err := l.admin.Restart(l.Context(), p, false, false); !errors.Is(err, ha.ErrRefused) {
						l.Errorf("restart of the primary without saying so: %v", err)
					}
					answer, err := l.admin.Restart(l.Context(), m, false, m == p)
					if err != nil || answer.Code != ha.AnswerDone || answer.Primary != p {
						l.Fatalf("Restart of %s = %+v, %v; want it done with the same primary\n%s", m, answer, err, l.picture())
					}
					if o, err := l.servers.Server(m).Observe(l.Context()); err != nil || o.PendingRestart || !o.Running {
						l.Errorf("server of %s = %+v, %v; want it running without a pending restart", m, o, err)
					}
					if now := l.settled(3); now != p || l.status().Term != 1 {
						l.Errorf("primary is %s in term %v", now, l.status().Term)
					}
				}
				l.write(p, "a")
			})
		})
	}
}

// TestFailoverTakesPrecedenceOverRestart submits both requests at once. The restart waits, and
// neither blocks the other.
func TestFailoverTakesPrecedenceOverRestart(t *testing.T) {
	inLab(t, func(l *lab) {
		p := l.healthy(3)
		l.pass(5 * time.Second)
		m := l.other(p)
		plan, err := l.admin.Plan(l.Context(), ha.Order{Kind: ha.OrderRestart, Member: m, Force: true})
		if err != nil {
			l.Fatal(err)
		}
		l.crash(p)
		done := make(chan error, 1)
		go func() {
			_, err := l.admin.Apply(l.Context(), plan)
			done <- err
		}()
		l.eventually(time.Minute, "another primary", func() bool { s := l.status(); return s.Writable && s.Primary != p })
		if err := <-done; err != nil && !errors.Is(err, ha.ErrRefused) && !errors.Is(err, ha.ErrFailed) {
			l.Error(err)
		}
		l.eventually(time.Minute, "no order left", func() bool {
			for _, r := range l.status().Members {
				if r.Order != nil {
					return false
				}
			}
			return true
		})
		l.oneWritable()
	})
}
