// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package upgrade

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/engine/gausscatalog"
	"github.com/gausskit/gausskit/plan"
)

// catalogUpgrade runs the steps of one plan from catalog_plan.go.
type catalogUpgrade struct {
	Client
	record catalogRecord // its phase is the one that this plan last read or wrote
	say    func(string)  // reports an action of the current step
	waits  func(string)  // see progress
}

func (u *catalogUpgrade) step(name, why string, do func(context.Context) error) plan.Step {
	return newStep(name, why, func(ctx context.Context, say func(plan.Advance)) error {
		u.say, u.waits = func(text string) { say(plan.Advance{Text: text}) }, progress(say)
		err := do(ctx)
		if errors.Is(err, ha.ErrRefused) || errors.Is(err, ha.ErrFailed) {
			return fail("%v\nFix the cause, and run the command again to continue. gausskit upgrade --status shows the state of the upgrade.", err)
		}
		return err
	})
}

func (u *catalogUpgrade) span() gausscatalog.Span {
	return gausscatalog.Span{From: u.record.From, To: u.record.To}
}

func (u *catalogUpgrade) oldPin(upgrading bool) gausscatalog.Pin {
	return gausscatalog.Pin{Programs: u.record.From, Working: u.record.From, Upgrading: upgrading}
}

func (u *catalogUpgrade) trialPin() gausscatalog.Pin {
	return gausscatalog.Pin{Programs: u.record.To, Working: u.record.From, Upgrading: true}
}

// changesSeries reports whether the commit needs restarts. After a reload, open sessions and background threads keep the
// old working version, and would corrupt the indexes that new sessions of 6.0 build (nbtpage.cpp: _bt_initmetapage).
func (u *catalogUpgrade) changesSeries() bool {
	from, ferr := parseVersion(u.record.FromRelease)
	to, terr := parseVersion(u.record.ToRelease)
	return errors.Join(ferr, terr) != nil || !slices.Equal(from.series(), to.series())
}

func (u *catalogUpgrade) prepare(ctx context.Context) error {
	if err := u.enter(ctx, Preparing); err != nil {
		return err
	}
	v, err := u.askAll(ctx, gausscatalog.Request{Action: gausscatalog.Inspect})
	if err != nil {
		return err
	}
	pin := u.oldPin(true)
	if v.any(func(s gausscatalog.State) bool { return s.Pin == u.trialPin() }) { // an earlier run has passed this step
		pin = u.trialPin()
	}
	if _, err := u.pin(ctx, pin); err != nil {
		return err
	}
	return u.runScripts(ctx, gausscatalog.Repair, gausscatalog.Prepare)
}

func (u *catalogUpgrade) repair(ctx context.Context) error {
	if err := u.enter(ctx, Preparing); err != nil {
		return err
	}
	if err := u.roll(ctx, u.oldPin(true)); err != nil {
		return err
	}
	return u.end(ctx, Done)
}

func (u *catalogUpgrade) convert(ctx context.Context) error {
	if err := u.roll(ctx, u.trialPin()); err != nil {
		return err
	}
	u.record.Converted = true
	if u.record.Phase != Uncommitted {
		if err := u.enter(ctx, Converting); err != nil {
			return err
		}
	}
	if err := u.runScripts(ctx, gausscatalog.Convert); err != nil {
		return err
	}
	u.record.Problem = ""
	return u.enter(ctx, Uncommitted)
}

func (u *catalogUpgrade) commit(ctx context.Context) error {
	if err := u.enter(ctx, Committed); err != nil {
		return err
	}
	if u.changesSeries() {
		if err := u.roll(ctx, gausscatalog.Pin{Programs: u.record.To, Working: u.record.To, Upgrading: true}); err != nil {
			return err
		}
	}
	if err := u.roll(ctx, gausscatalog.Pin{Programs: u.record.To, Working: u.record.To}); err != nil {
		return err
	}
	u.record.Notes = []string{"Take a full backup. Then keep only the new release in server.programs, remove server.upgradePrograms, and restart the managers."}
	return u.enter(ctx, Done)
}

// unconvert needs no primary unless scripts may have run, because the new programs may be unable to start.
func (u *catalogUpgrade) unconvert(ctx context.Context) error {
	if err := u.enter(ctx, Undoing); err != nil || !u.record.Converted {
		return err
	}
	if err := u.runScripts(ctx, gausscatalog.Unconvert); err != nil {
		return err
	}
	u.record.Converted = false
	return u.enter(ctx, Undoing)
}

func (u *catalogUpgrade) unprepare(ctx context.Context) error {
	if err := u.runScripts(ctx, gausscatalog.Unprepare); err != nil {
		return err
	}
	return u.end(ctx, Undone)
}

// end repairs the catalogs, and returns the old programs to normal operation even if the server refuses that repair. It also
// follows an undo, because the rollback scripts of a newer series remove what was ported to patch releases.
func (u *catalogUpgrade) end(ctx context.Context, phase Phase) error {
	failure := u.runScripts(ctx, gausscatalog.Repair)
	if errors.Is(failure, ha.ErrRefused) {
		failure = fmt.Errorf("the catalogs still need a repair, which gausskit upgrade repeats without server.upgradePrograms: %w", failure)
		phase, u.record.Notes = Undone, []string{failure.Error()}
	} else if failure != nil {
		return failure
	}
	if _, err := u.pin(ctx, u.oldPin(false)); err != nil {
		return err
	}
	return cmp.Or(u.enter(ctx, phase), failure) // the phase is recorded after that failure too
}

// rollBack first restarts the standbys that run the new programs without streaming, for which roll would wait.
func (u *catalogUpgrade) rollBack(ctx context.Context) error {
	v, err := u.pin(ctx, u.oldPin(true))
	if err != nil {
		return err
	}
	c, err := u.until(ctx, absentee)
	if err != nil {
		return err
	}
	for i := range c.Members {
		m := &c.Members[i]
		if stuck := m.Name != c.Grant.Holder && m.Status.Running && !m.Status.Streaming; stuck && !v[m.Name].FollowsPin() {
			if err := u.submit(ctx, restart(m.Name)); err != nil {
				u.say(fmt.Sprintf("cannot restart %s: %v", m.Name, err)) // its manager may be restarting it already
			}
		}
	}
	return u.roll(ctx, u.oldPin(true))
}

// enter stores the record with a new phase, unless another command has changed the phase meanwhile. An
// upgrade is therefore either committed or undone, never both.
func (u *catalogUpgrade) enter(ctx context.Context, phase Phase) error {
	next := u.record
	next.Phase = phase
	err := u.records().await(ctx, func(s state) (bool, error) {
		stored := s.catalogs
		isNew := u.record.Phase == "" && !stored.Phase.Active()
		expected := stored.Phase == u.record.Phase || stored.Phase == phase // the response to an earlier attempt can be lost
		if !isNew && !(expected && stored.Began.Equal(next.Began)) {
			return false, refuse("%v", errOvertaken)
		}
		e, _ := s.entries.Get(u.records().catalogKey())
		_, err := u.records().replace(ctx, dcs.Entry{Key: u.records().catalogKey(), Modified: e.Modified}, next)
		return true, err
	})
	if err == nil {
		u.record = next
	}
	return err
}

// until waits until obstacle returns "", and returns the cluster at that time.
func (u *catalogUpgrade) until(ctx context.Context, obstacle func(*ha.Cluster) string) (c *ha.Cluster, err error) {
	began := time.Now()
	err = u.records().await(ctx, func(s state) (bool, error) {
		c = s.cluster
		why := obstacle(c)
		switch {
		case s.catalogs.Phase != u.record.Phase:
			return false, refuse("%v", errOvertaken)
		case why != "" && time.Since(began) > settleTimeout:
			return false, fail("stopped after waiting for %v: %s", settleTimeout, why)
		}
		u.waits(why)
		return why == "", nil
	})
	return c, err
}

func (u *catalogUpgrade) askAll(ctx context.Context, r gausscatalog.Request) (survey, error) {
	c, err := u.until(ctx, absentee)
	if err != nil {
		return nil, err
	}
	members, _ := participants(c)
	return u.records().request(ctx, members, u.record.Phase, r)
}

func (u *catalogUpgrade) pin(ctx context.Context, pin gausscatalog.Pin) (survey, error) {
	return u.askAll(ctx, gausscatalog.Request{Action: gausscatalog.SetPin, Pin: pin})
}

// runScripts has the primary perform the actions, and waits until no failover can lose their result.
func (u *catalogUpgrade) runScripts(ctx context.Context, actions ...gausscatalog.Action) error {
	for {
		before, err := u.until(ctx, func(c *ha.Cluster) string {
			if !writable(c) {
				return "the cluster has no writable primary"
			}
			return ""
		})
		if err != nil {
			return err
		}
		var v survey
		primary := before.Grant.Holder
		for _, a := range actions {
			if v, err = u.records().request(ctx, []ha.MemberID{primary}, u.record.Phase, gausscatalog.Request{Action: a, Span: u.span()}); err != nil {
				return err
			}
		}
		after, err := u.until(ctx, func(c *ha.Cluster) string {
			if c.Settings.Arbitration == ha.ArbitrationStorage {
				return "" // every member has the primary's WAL
			}
			for i := range c.Members {
				m := &c.Members[i]
				if behind := m.Alive() && m.Status.Streaming && m.Status.LSN < ha.LSN(v[primary].End); behind && c.Grant.Term == before.Grant.Term {
					return fmt.Sprintf("%s has not received the changed catalogs yet", m.Name)
				}
			}
			return ""
		})
		if err != nil || after.Grant.Term == before.Grant.Term {
			return err
		}
	}
}

// roll gives all members a pin, and restarts the servers until all follow it. It reads the roles before each restart, so a failover
// does not disturb it.
func (u *catalogUpgrade) roll(ctx context.Context, pin gausscatalog.Pin) error {
	if _, err := u.pin(ctx, pin); err != nil { // a server that is down may need the pin in order to start
		return err
	}
	const attempts = 3 // with DCF a switchover restarts no server, and a rewind copies the primary's pin
	for restarts := map[ha.MemberID]int{}; ; {
		c, err := u.until(ctx, func(c *ha.Cluster) string { return cmp.Or(absentee(c), unsettled(c), recovering(c, restarts)) })
		if err != nil {
			return err
		}
		if err := knownDamage(c); err != nil && u.record.Phase.Undoable() {
			return fail("%v", err)
		}
		v, err := u.pin(ctx, pin)
		if err != nil {
			return err
		}
		members, _ := participants(c)
		members = slices.DeleteFunc(members, func(m ha.MemberID) bool { return v[m].FollowsPin() })
		if len(members) == 0 {
			return nil
		}
		m := members[max(0, slices.IndexFunc(members, func(m ha.MemberID) bool { return m != c.Grant.Holder }))]
		restarts[m]++
		if restarts[m] > attempts {
			return fail("%s still runs %s with catalog version %d after its restart", m, v[m].Running, v[m].Working)
		}
		o := u.restartOrder(c, m)
		o.Reason = cmp.Or(u.Reason, "upgrade to "+u.record.ToRelease)
		u.say(fmt.Sprintf("%s: %s", m, o.Kind))
		if err := u.submit(ctx, o); err != nil {
			return err
		}
	}
}

// recovering returns why one of the restarted members is not ready for the next restart, or "".
func recovering(c *ha.Cluster, restarted map[ha.MemberID]int) string {
	if pending, _ := dataChecks(c); pending != "" {
		return fmt.Sprintf("%s is checking its data", pending)
	}
	for i := range c.Members {
		switch m := &c.Members[i]; {
		case restarted[m.Name] == 0:
		case m.Status.Lags:
			return fmt.Sprintf("%s is catching up", m.Name)
		case c.Settings.Arbitration == ha.ArbitrationStorage && !m.Status.Streaming && !m.Status.Writable:
			return fmt.Sprintf("%s has not joined the primary yet", m.Name)
		}
	}
	return ""
}
