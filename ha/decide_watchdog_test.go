// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// dog is a fake watchdog that kills the server and its node when it fires.
type dog struct {
	mu       sync.Mutex
	timer    *time.Timer
	span     time.Duration
	bite     func()
	bitten   int
	calls    []string
	fails    string // the call that fails
	slow     bool   // Arm blocks until its context is done
	writable func() bool
	wrong    []string
}

func (l *lab) dog(c *ha.Config, mode ha.WatchdogMode) *dog {
	server := l.servers.Server(c.Name)
	name := c.Name
	d := &dog{bite: func() { l.crash(name) }, writable: server.Writable}
	c.Watchdog, c.WatchdogMode = d, mode
	return d
}

func (d *dog) note(call string) error {
	if len(d.calls) == 0 || d.calls[len(d.calls)-1] != call {
		d.calls = append(d.calls, call)
	}
	if d.fails == call {
		return errors.New("no such device")
	}
	return nil
}

func (d *dog) Arm(ctx context.Context, within time.Duration) (time.Duration, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.slow {
		<-ctx.Done()
	}
	if d.writable() {
		d.wrong = append(d.wrong, "armed when the server was writable already")
	}
	if err := d.note("arm"); err != nil {
		return 0, err
	}
	if d.timer != nil {
		d.timer.Stop() // the timer is about to be set again
	}
	d.span = within.Truncate(time.Second)
	d.timer = time.AfterFunc(d.span, func() {
		d.mu.Lock()
		d.bitten++
		d.mu.Unlock()
		d.bite()
	})
	return d.span, nil
}

func (d *dog) Feed(context.Context) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if err := d.note("feed"); err != nil {
		return err
	}
	d.timer.Reset(d.span)
	return nil
}

func (d *dog) Disarm(context.Context) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.writable() {
		d.wrong = append(d.wrong, "disarmed when the server was writable")
	}
	if err := d.note("disarm"); err != nil {
		return err
	}
	if d.timer != nil {
		d.timer.Stop()
	}
	return nil
}

func (d *dog) said() string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return strings.Join(append(d.calls, d.wrong...), ", ")
}

func (d *dog) set(fails string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.fails = fails
}

func (d *dog) bites() int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.bitten
}

// kennel gives each member a fake watchdog.
func kennel(l *lab, mode ha.WatchdogMode) (map[ha.MemberID]*dog, func(*ha.Config)) {
	dogs := map[ha.MemberID]*dog{}
	return dogs, func(c *ha.Config) { dogs[c.Name] = l.dog(c, mode) }
}

// TestWatchdogIsArmedWhileTheServerMayWrite checks that the watchdog is armed before the promotion, is then reset
// regularly, and is disarmed after the server stops.
func TestWatchdogIsArmedWhileTheServerMayWrite(t *testing.T) {
	inLab(t, func(l *lab) {
		dogs, give := kennel(l, ha.WatchdogRequired)
		old := l.healthy(3, give)
		to := l.other(old)
		l.pass(10 * time.Second)
		if s := l.nodes[old].Status(); s.Watchdog != ha.GuardArmed || l.nodes[to].Status().Watchdog != ha.GuardOff {
			t.Errorf("status of the primary = %+v, want only its watchdog armed", s)
		}
		if _, err := l.admin.Switchover(l.Context(), to); err != nil {
			t.Fatal(err)
		}
		l.settled(3)
		l.pass(10 * time.Second)
		if got, want := dogs[old].said(), "disarm, arm, feed, disarm"; got != want {
			t.Errorf("old primary: %s, want %s", got, want)
		}
		if got, want := dogs[to].said(), "disarm, arm, feed"; got != want {
			t.Errorf("new primary: %s, want %s", got, want)
		}
		l.eventually(time.Minute, "member status", func() bool {
			guarded := 0
			for _, m := range l.status().Members {
				if m.Status.Guarded {
					guarded++
				}
			}
			return guarded == 1
		})
		if err := l.nodes[to].Close(l.Context()); err != nil {
			t.Error(err)
		}
		if got := dogs[to].said(); !strings.HasSuffix(got, "feed, disarm") {
			t.Errorf("watchdog calls = %s, want them to end with feed, disarm", got)
		}
	})
}

// TestWatchdogStaysArmedUntilTheServerIsChecked covers a manager that has only observed its server, and so
// does not know why the watchdog is armed. Neither Close nor Leave may disarm the watchdog.
func TestWatchdogStaysArmedUntilTheServerIsChecked(t *testing.T) {
	for name, end := range map[string]func(*ha.Node, context.Context) error{"close": (*ha.Node).Close, "leave": (*ha.Node).Leave} {
		t.Run(name, func(t *testing.T) {
			inLab(t, func(l *lab) {
				dogs, give := kennel(l, ha.WatchdogAutomatic)
				l.shadowed(give)
				if err := end(l.nodes["m1"], l.Context()); err != nil {
					t.Error(err)
				}
				if got := dogs["m1"].said(); got != "" {
					t.Errorf("watchdog calls = %s, want none", got)
				}
			})
		})
	}
}

// TestWatchdogWithoutStore checks that a node that loses the store stops its server before the
// watchdog fires, and then disarms the watchdog.
func TestWatchdogWithoutStore(t *testing.T) {
	inLab(t, func(l *lab) {
		dogs, give := kennel(l, ha.WatchdogAutomatic)
		old := l.healthy(3, give)
		l.lines[old].cut(true)
		l.eventually(time.Minute, "another primary", func() bool { s := l.status(); return s.Writable && s.Primary != old })
		l.lines[old].cut(false)
		l.settled(3)
		if n := dogs[old].bites(); n != 0 {
			t.Errorf("the machine was reset: %s", dogs[old].said())
		}
	})
}

// TestWatchdogWhenTheStopHangs checks that the watchdog kills the server if the manager hangs while
// stopping it.
func TestWatchdogWhenTheStopHangs(t *testing.T) {
	inLab(t, func(l *lab) {
		dogs, give := kennel(l, ha.WatchdogAutomatic)
		old := l.healthy(3, give)
		l.engines[old].set(func(ctx context.Context, call string) error {
			if strings.HasPrefix(call, "stop") {
				<-ctx.Done()
				return ctx.Err()
			}
			return nil
		})
		l.lines[old].cut(true)
		took := l.eventually(time.Minute, "the reset", func() bool { return dogs[old].bites() > 0 })
		if took > ha.DefaultTTL {
			t.Errorf("reset after %v, and the lease lives %v", took, ha.DefaultTTL)
		}
		l.eventually(time.Minute, "another primary", func() bool { s := l.status(); return s.Writable && s.Primary != old })
	})
}

// TestWatchdogCannotBeArmed checks that a failure to arm the watchdog prevents a promotion in
// required mode, but not in automatic mode.
func TestWatchdogCannotBeArmed(t *testing.T) {
	for _, mode := range []ha.WatchdogMode{ha.WatchdogAutomatic, ha.WatchdogRequired} {
		t.Run(mode.String(), func(t *testing.T) {
			inLab(t, func(l *lab) {
				dogs, give := kennel(l, mode)
				l.members(1, give, func(*ha.Config) { dogs["m1"].set("arm") })
				l.pass(30 * time.Second)
				s := l.nodes["m1"].Status()
				if s.Writable != (mode == ha.WatchdogAutomatic) || !strings.Contains(s.Problem, "watchdog: no such device") {
					t.Errorf("status = %+v, want the watchdog's error, and writes only in automatic mode", s)
				}
				if a := strings.Join(l.status().Alarms(), "; "); !strings.Contains(a, "m1: watchdog: no such device") {
					t.Errorf("alarms = %s, want the watchdog's error", a)
				}
				dogs["m1"].set("")
				l.eventually(time.Minute, "an armed primary", func() bool {
					s := l.nodes["m1"].Status()
					return s.Writable && s.Watchdog == ha.GuardArmed && s.Problem == ""
				})
			})
		})
	}
}

func TestStandbyForgetsAFailureToArmAnOptionalWatchdog(t *testing.T) {
	inLab(t, func(l *lab) {
		dogs, give := kennel(l, ha.WatchdogAutomatic)
		first := l.healthy(2, give, func(c *ha.Config) { dogs[c.Name].set("arm") })
		l.eventually(time.Minute, "the primary's watchdog error", func() bool { return l.nodes[first].Status().Problem != "" })
		if _, err := l.admin.Switchover(l.Context(), l.other(first)); err != nil {
			t.Fatal(err)
		}
		l.settled(2)
		l.pass(time.Millisecond) // the disarming ends in the same instant
		if s := l.nodes[first].Status(); s.State != ha.StateStandby || s.Problem != "" {
			t.Errorf("the former primary is %v with the problem %q, want a standby without one", s.State, s.Problem)
		}
	})
}

// TestWatchdogArmedTooLate covers a watchdog that was armed so late that it would fire after the
// lease expires. The node must disarm it and must not rely on it (W1).
func TestWatchdogArmedTooLate(t *testing.T) {
	inLab(t, func(l *lab) {
		dogs, give := kennel(l, ha.WatchdogRequired)
		l.members(1, give, func(*ha.Config) { dogs["m1"].slow = true })
		l.pass(10 * time.Second)
		if s := l.nodes["m1"].Status(); s.Writable || !strings.Contains(s.Problem, "cannot arm or reset the watchdog") {
			t.Errorf("status = %+v, want no writes, and the late arming as the problem", s)
		}
		if got := dogs["m1"].said(); !strings.Contains(got, "arm, disarm") || dogs["m1"].bites() != 0 {
			t.Errorf("watchdog calls = %s with %d resets, want arm, disarm and no reset", got, dogs["m1"].bites())
		}
	})
}

func TestWatchdogConfigIsValidated(t *testing.T) {
	bad := ha.Config{WatchdogMode: ha.WatchdogRequired}
	if err := bad.Validate(); err == nil || !strings.Contains(err.Error(), "WatchdogMode is set to required, but Watchdog is missing") {
		t.Error(err)
	}
}
