// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// TestLeave checks that a primary's server keeps accepting writes after its manager has left. The
// next manager must find the server unchanged, and the other members must not notice anything.
func TestLeave(t *testing.T) {
	for name, settings := range map[string]ha.Settings{
		"lease": {}, "quorum": {Durability: ha.Durability{K: 1, Quorum: true}},
	} {
		t.Run(name, func(t *testing.T) {
			inLab(t, func(l *lab) {
				quorum := settings.Durability.Quorum
				dogs, give := kennel(l, ha.WatchdogAutomatic)
				primary := l.healthy(3, give, func(c *ha.Config) { c.Settings = settings })
				l.eventually(time.Minute, "a reign on record", func() bool {
					return l.status().Reign.Quorum == quorum && l.nodes[primary].Status().Watchdog == map[bool]ha.GuardState{false: ha.GuardArmed, true: ha.GuardOff}[quorum]
				})
				standby := l.other(primary)
				for _, m := range []ha.MemberID{standby, primary} {
					work, end := l.nodes[m].PrimaryContext(l.Context())
					defer end()
					if err := l.nodes[m].Leave(l.Context()); err != nil {
						l.Fatalf("Leave of %s = %v, want nil", m, err)
					}
					if o, err := l.servers.Server(m).Observe(l.Context()); err != nil || !o.Running || o.Writable != (m == primary) {
						l.Errorf("server of %s = %+v, %v; want it running in its role", m, o, err)
					}
					if s := l.nodes[m].Status(); s.State != ha.StateStopped || s.TakesWrites {
						l.Errorf("status of %s = %+v, want a stopped node that takes no writes", m, s)
					}
					<-work.Done()
				}
				l.write(primary, "without a manager")
				term := l.status().Term
				l.pass(3500 * time.Millisecond) // the lease lasts 5s
				for _, m := range []ha.MemberID{primary, standby} {
					cfg := l.config(m)
					cfg.Settings, cfg.Watchdog = settings, dogs[m]
					l.start(cfg)
				}
				// In quorum mode, the new manager takes writes even before it has recorded its term.
				l.eventually(time.Second, "writes in a new term", func() bool { return l.nodes[primary].Status().TakesWrites && l.status().Term > term })
				if s := l.status(); s.Primary != primary || s.Reign.Cause != "manager restarted" {
					l.Errorf("term = %+v, want %s to continue after its manager restarted", s.Reign, primary)
				}
				l.settled(3)
				l.has(primary, "without a manager")
				l.pass(20 * time.Second)
				if bites := dogs[primary].bites(); bites != 0 || l.status().Primary != primary {
					l.Errorf("the watchdog fired %d times, and the primary is %s; want never, and %s", bites, l.status().Primary, primary)
				}
				if err := l.nodes[primary].Leave(l.Context()); err != nil {
					l.Errorf("Leave of the restarted manager = %v, want nil", err)
				}
				if err := l.nodes[primary].Leave(l.Context()); !errors.Is(err, ha.ErrClosed) {
					l.Errorf("a second Leave = %v, want ErrClosed", err)
				}
				l.pass(20 * time.Second) // the manager is not restarted
				if bites, writable := dogs[primary].bites(), l.servers.Server(primary).Writable(); quorum != (bites == 0) || quorum != writable {
					l.Errorf("without a manager, the watchdog fired %d times, and %s is writable: %t; want a running server only in quorum mode", bites, primary, writable)
				}
			})
		})
	}
}

// TestLeaveOfAnUnguardedPrimary checks that Leave is refused on a primary without a guard, and that
// the node keeps running. If the request to leave comes through Run's context, the node hands over
// the primary role instead.
func TestLeaveOfAnUnguardedPrimary(t *testing.T) {
	inLab(t, func(l *lab) {
		primary := l.healthy(3)
		if err := l.nodes[primary].Leave(l.Context()); !errors.Is(err, ha.ErrUnguarded) {
			l.Errorf("Leave = %v, want ErrUnguarded", err)
		}
		l.pass(20 * time.Second)
		if s := l.status(); s.Primary != primary || s.Term != 1 || !l.nodes[primary].Status().TakesWrites {
			l.Errorf("term = %+v, want %s still taking writes in term 1", s.Reign, primary)
		}
	})
}

// TestLeaveWithoutTime checks that a node that is busy with its server does not leave, and keeps
// running.
func TestLeaveWithoutTime(t *testing.T) {
	inLab(t, func(l *lab) {
		_, give := kennel(l, ha.WatchdogRequired)
		primary := l.healthy(3, give)
		l.lines[primary].cut(true) // the lease cannot be renewed, so the next manager would have no time to take it over
		l.pass(time.Second)
		hurry := errors.New("that is enough")
		ctx, cancel := context.WithTimeoutCause(l.Context(), 100*time.Millisecond, hurry)
		defer cancel()
		if err := l.nodes[primary].Leave(ctx); !errors.Is(err, hurry) {
			l.Errorf("Leave = %v, want the context's cause", err)
		}
		l.lines[primary].cut(false)
		l.pass(20 * time.Second)
		if s := l.status(); s.Primary != primary || s.Term != 1 || !l.nodes[primary].Status().TakesWrites {
			l.Errorf("term = %+v, want %s still taking writes in term 1", s.Reign, primary)
		}
	})
}

// TestRunLeavesTheServerRunning checks that the cause of the context's cancellation determines what happens to the
// server.
func TestRunLeavesTheServerRunning(t *testing.T) {
	for _, cause := range []error{nil, ha.ErrLeave} {
		inLab(t, func(l *lab) {
			ctx, stop := context.WithCancelCause(l.Context())
			ended := make(chan error, 1)
			go func() { ended <- ha.Run(ctx, l.config("m1")) }()
			l.eventually(time.Minute, "a primary", func() bool { return l.servers.Server("m1").Writable() })
			l.pass(time.Second)
			stop(cause)
			if err := <-ended; err != nil || l.servers.Server("m1").Writable() != (cause != nil) {
				l.Errorf("cause %v: writable %v, %v", cause, l.servers.Server("m1").Writable(), err)
			}
		})
	}
}

// TestWaitShutsDownANodeThatIsInUse checks that Wait shuts down a node that the program still uses for
// health checks. The program should not have to guess how long the shutdown takes.
func TestWaitShutsDownANodeThatIsInUse(t *testing.T) {
	inLab(t, func(l *lab) {
		node, err := ha.Start(l.Context(), l.config("m1"))
		if err != nil {
			l.Fatal(err)
		}
		ctx, stop := context.WithCancel(l.Context())
		ended := make(chan error, 1)
		go func() { ended <- node.Wait(ctx) }()
		l.eventually(time.Minute, "a primary", func() bool { return node.Status().TakesWrites })
		stop()
		if err := <-ended; err != nil || node.Status().TakesWrites || l.servers.Server("m1").Writable() {
			l.Errorf("Wait = %v with the status %+v, want nil and a stopped primary", err, node.Status())
		}
	})
}

// The remedy for the alarm is a restart of the manager, which must not wait for a timeout.
func TestMemberWithoutADatabaseLeaves(t *testing.T) {
	inLab(t, func(l *lab) {
		l.members(1, func(cfg *ha.Config) { cfg.NoInit = true })
		l.eventually(time.Minute, "the alarm", func() bool { return l.raised(ha.AlarmNoDatabase) })
		ctx, cancel := context.WithTimeout(l.Context(), 5*time.Second)
		defer cancel()
		if err := l.nodes["m1"].Leave(ctx); err != nil {
			l.Errorf("Leave = %v, want nil", err)
		}
	})
}

// leavesAtOnce checks that a member's manager leaves well before a timeout, and that its server still runs.
func (l *lab) leavesAtOnce(name ha.MemberID) {
	l.Helper()
	ctx, cancel := context.WithTimeout(l.Context(), 5*time.Second)
	defer cancel()
	if err := l.nodes[name].Leave(ctx); err != nil {
		l.Fatalf("Leave of %s = %v, want nil", name, err)
	}
	if o, err := l.servers.Server(name).Observe(l.Context()); err != nil || !o.Running {
		l.Errorf("server of %s = %+v, %v; want it running", name, o, err)
	}
}

// An operator may restart a manager several times while the store is unreachable, to fix its configuration.
func TestManagerLeavesBeforeItHasReachedTheStore(t *testing.T) {
	quorum := func(c *ha.Config) { c.Settings.Durability = ha.Durability{K: 1, Quorum: true} }
	inLab(t, func(l *lab) {
		primary := l.healthy(3, quorum)
		l.eventually(time.Minute, "quorum mode", func() bool { return l.status().Reign.Quorum })
		for _, m := range []ha.MemberID{l.other(primary), primary} {
			l.restartWithoutStore(m, quorum)
			l.pass(20 * time.Second)
			if s := l.nodes[m].Status().State; s != ha.StateStarting {
				l.Fatalf("state of %s = %v, want starting", m, s)
			}
			l.leavesAtOnce(m)
		}
		l.write(primary, "without a manager")
	})
}

// In lease mode, the starting manager is what stops a primary whose lease it cannot take over.
func TestStartingManagerLeavesNoPrimaryUnderALease(t *testing.T) {
	inLab(t, func(l *lab) {
		primary := l.healthy(3)
		l.restartWithoutStore(primary, func(*ha.Config) {})
		ctx, cancel := context.WithTimeout(l.Context(), 20*time.Second)
		defer cancel()
		err := l.nodes[primary].Leave(ctx)
		if l.servers.Server(primary).Writable() {
			l.Errorf("Leave = %v, and the server is still writable; want it stopped", err)
		}
	})
}

// An election lasts as long as too few standbys are reachable.
func TestManagerLeavesDuringABlockedElection(t *testing.T) {
	quorum := func(c *ha.Config) { c.Settings.Durability = ha.Durability{K: 1, Quorum: true} }
	inLab(t, func(l *lab) {
		primary := l.healthy(3, quorum)
		l.eventually(time.Minute, "quorum mode", func() bool { return l.status().Reign.Quorum })
		lost := l.other(primary)
		last := l.other(primary, lost)
		l.crash(lost)
		l.closeInOrder(primary)
		l.pass(time.Minute)
		if s := l.nodes[last].Status().State; s != ha.StateElecting {
			l.Fatalf("state of %s = %v, want electing", last, s)
		}
		l.leavesAtOnce(last)
	})
}
