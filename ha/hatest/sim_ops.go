// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
)

// This file simulates and checks operator actions, except those that change the primary.

// epoch is the wall clock's time when a simulation begins.
const epoch = 1_800_000_000_000_000_000

// wall returns the simulated time of day, without any member's clock skew.
func (c *Cluster) wall() int64                       { return epoch + c.now }
func (c *Cluster) clockIn(d time.Duration) time.Time { return time.Unix(0, c.wall()+int64(d)).UTC() }

// SkewClock offsets a member's wall clock by the given duration. Its monotonic clock is unaffected.
func (c *Cluster) SkewClock(name ha.MemberID, by time.Duration) {
	if m := c.member(name); m != nil {
		m.tell("wall clock is wrong by %v", by)
		m.skew = by
		c.judge.ops.skewed = c.judge.ops.skewed || by != 0
	}
}

// duration parses an optional duration argument.
func duration(word string) (time.Duration, error) {
	if word == "" {
		return 0, nil
	}
	return time.ParseDuration(word)
}

// until parses a duration argument and adds it to the current time.
func (c *Cluster) until(word string) (time.Time, error) {
	d, err := duration(word)
	if err != nil || d == 0 {
		return time.Time{}, err
	}
	return c.clockIn(d), nil
}

func doPause(c *Cluster, args []string) error {
	until, err := c.until(args[0])
	if err == nil {
		c.Order(ha.Order{Kind: ha.OrderPause, Reason: "maintenance", Until: until})
	}
	return err
}

func doSchedule(c *Cluster, args []string) error {
	at, err := c.until(args[0])
	if err == nil && at.IsZero() {
		err = errors.New("want a time in the future")
	}
	if err == nil {
		c.Order(ha.Order{Kind: ha.OrderSwitchover, To: ha.MemberID(args[1]), At: at})
	}
	return err
}

func doDowntime(c *Cluster, args []string) error {
	force := args[1] == "force" || args[2] == "force"
	if args[1] == "force" {
		args[1] = ""
	}
	until, err := c.until(args[1])
	if err == nil {
		c.Order(ha.Order{Kind: ha.OrderDowntime, Member: ha.MemberID(args[0]), Reason: "new disks", Until: until, Force: force})
	}
	return err
}

func doRemove(c *Cluster, args []string) error {
	force := args[1] == "force"
	if c.Order(ha.Order{Kind: ha.OrderRemove, Member: ha.MemberID(args[0]), Force: force}) != "" {
		return nil
	}
	if i := c.member(ha.MemberID(args[0])).i; c.judge.groups.stale[i] {
		c.judge.groups.word[i] = true // the operator asserts that its server never runs again
	}
	if force {
		c.writer.dropConfirmation()
		c.judge.data.unusual = true
	}
	return nil
}

func doClock(c *Cluster, args []string) error {
	by, err := time.ParseDuration(args[1])
	if err == nil {
		c.SkewClock(ha.MemberID(args[0]), by)
	}
	return err
}

// doApprove approves a failover, or changes whether approval is required.
func doApprove(c *Cluster, args []string) error {
	switch args[0] {
	case "":
		c.Order(ha.Order{Kind: ha.OrderApprove})
		return nil
	case "on", "off":
		set := c.set
		set.Approve = args[0] == "on"
		if c.Configure(set) == "" {
			c.set.Approve = set.Approve
		}
		return nil
	}
	return errors.New("want on or off")
}

func doLimit(c *Cluster, args []string) error {
	n, err := strconv.Atoi(args[0])
	if err != nil {
		return err
	}
	window, err := duration(args[1])
	if err != nil {
		return err
	}
	set := c.set
	set.FailoverLimit, set.FailoverWindow = n, window
	set = set.WithDefaults()
	if c.Configure(set) == "" {
		c.set.FailoverLimit, c.set.FailoverWindow = set.FailoverLimit, set.FailoverWindow
	}
	return nil
}

func ordering(kind ha.OrderKind) verbOf {
	return plain(func(c *Cluster) { c.Order(ha.Order{Kind: kind}) })
}

// attend simulates an operator. After all faults have ended, it runs once a second and resolves any
// condition that requires manual intervention.
func (c *Cluster) attend() {
	if c.judge.broken != "" || !c.healed {
		return
	}
	r := c.Records()
	if r.Paused() {
		c.Resume()
	}
	if r.ScheduledRev != 0 {
		c.Order(ha.Order{Kind: ha.OrderCancel})
	}
	for i := range r.Members {
		if m := &r.Members[i]; m.Down() {
			c.Order(ha.Order{Kind: ha.OrderEndDowntime, Member: m.Name})
		}
	}
	if p := ha.MakePlan(clusterName, r, ha.Order{Kind: ha.OrderApprove}, nil); p.Refused == "" {
		c.Order(p.Order)
	}
	c.releaseHolds(r)
	c.promoteStorage()
	c.after(int64(time.Second), c.attend)
}

// opsJudge holds the state for checking the rules about operator requests.
type opsJudge struct {
	skewed    bool // a wall clock was wrong, so times are not checked
	ordering  ha.OrderKind
	failovers []int64 // wall times of automatic failovers since the last resume
	newest    ha.Term // term of the latest failover
	former    *ha.Cluster
}

// opsCircumstances records the conditions under which a term began, so that the judge can check
// them.
type opsCircumstances struct {
	holder    ha.MemberID // leader of the previous term
	automatic bool        // the previous term ended in a failure, and no operator requested or approved a successor
	approve   bool
	limit     int
	strict    bool // the limit also applies to lossless failovers
	window    time.Duration
	down      []ha.MemberID
}

func opsOf(r *ha.Cluster) opsCircumstances {
	old, set := &r.Reign, r.Settings.WithDefaults()
	out := opsCircumstances{holder: old.Holder, approve: set.Approve, limit: set.FailoverLimit, strict: r.Settings.FailoverLimit != 0, window: set.FailoverWindow}
	failed := !old.Released || old.Failed || old.Failure != ha.FailureNone
	ordered := r.RequestRev != 0 || (old.Released && old.To != "")
	out.automatic = old.Term != 0 && failed && !ordered && !(r.ApprovalRev != 0 && r.Approval.Term == old.Term+1)
	for i := range r.Members {
		if r.Members[i].DowntimeRev != 0 {
			out.down = append(out.down, r.Members[i].Name)
		}
	}
	return out
}

// withdrawn stops counting the latest failover if it did not lead to a promotion: its entry was
// removed from the failover history, and no server became writable in its term.
func (j *judge) withdrawn(r *ha.Cluster) {
	newest := func(f ha.Failover) bool { return f.Term == j.ops.newest }
	if n := len(j.ops.failovers); n > 0 && j.ops.newest > j.topTerm && !slices.ContainsFunc(r.Failovers, newest) {
		j.ops.failovers, j.ops.newest = j.ops.failovers[:n-1], 0
	}
}

// granted checks that operator controls, such as downtimes, allowed the leader lock to move to
// another member.
func (j *judge) granted(r *ha.Cluster) {
	g := &j.given.ops
	if r.Grant.Holder == g.holder {
		return
	}
	if slices.Contains(g.down, r.Grant.Holder) && !j.given.force {
		j.fail("downtime: %s took the leader lock while in downtime", r.Grant.Holder)
	}
	if !g.automatic {
		return
	}
	if g.approve {
		j.fail("approval: %s took the leader lock without approval", r.Grant.Holder)
	}
	n := 0
	for _, at := range j.ops.failovers {
		if time.Duration(r.Reign.Wall-at) < g.window {
			n++
		}
	}
	if applies := g.strict || r.Reign.Loss.Kind != ha.LossSafe; applies && g.limit > 0 && n >= g.limit && !j.ops.skewed {
		j.fail("flapping: %d automatic failovers within %v exceed the limit", n+1, g.window)
	}
	j.ops.failovers, j.ops.newest = append(j.ops.failovers, r.Reign.Wall), r.Grant.Term
	if len(r.Failovers) == 0 || r.Failovers[len(r.Failovers)-1].Term != r.Grant.Term {
		j.fail("flapping: the failover of term %d is not recorded", r.Grant.Term)
	}
	if len(r.Failovers) > 2*ha.KeptFailovers { // the limit applies separately to automatic and other failovers
		j.fail("flapping: %d failovers are recorded, more than the store should keep", len(r.Failovers))
	}
}

// operated checks changes to operator controls, and adds the changes made by nodes to the trace.
func (j *judge) operated(r *ha.Cluster) {
	j.withdrawn(r)
	old := j.ops.former
	j.ops.former = r
	if old == nil {
		return
	}
	early := func(what string, at int64) {
		if j.c.wall() < at && !j.ops.skewed {
			j.fail("%s, %v early", what, time.Duration(at-j.c.wall()))
		}
	}
	if r.PauseRev != 0 && r.PauseRev != old.PauseRev && r.Pause.Automatic {
		j.c.tell("automation pauses itself: %s", r.Pause.Reason)
	}
	// A refill from a stale copy can bring back a pause or a downtime that has ended. The refill from
	// a newer copy removes it again.
	corrected := func(rev dcs.Revision) bool { return rev == old.RecoveryRev && r.RecoveryRev > rev }
	if old.PauseRev != 0 && r.PauseRev == 0 && j.ops.ordering == 0 && !corrected(old.PauseRev) {
		j.c.tell("the pause ends")
		early("expiry: the pause ended", old.Pause.Until)
		if old.Pause.Until == 0 && !old.Pause.Starting {
			j.fail("expiry: an indefinite pause expired")
		}
	}
	for i := range old.Members {
		was := &old.Members[i]
		now := r.Member(was.Name)
		ended := was.Down() && (now == nil || !now.Down())
		if ended && j.ops.ordering == 0 && !corrected(was.DowntimeRev) {
			j.c.tell("the downtime of %s ends", was.Name)
			early("expiry: the downtime of "+string(was.Name)+" ended", was.Downtime.Until)
			if was.Downtime.Until == 0 {
				j.fail("expiry: an indefinite downtime expired")
			}
		}
	}
	if r.RequestRev != 0 && r.RequestRev != old.RequestRev && r.Request.NotBefore != 0 {
		j.c.tell("the scheduled switchover is due")
		early("schedule: a switchover began", r.Request.NotBefore)
	}
	if j.ops.ordering == ha.OrderResume && r.FailoversRev == 0 {
		j.ops.failovers = nil
	}
}

// skewedWall returns the time of day on a member's clock.
func (m *member) skewedWall() int64 { return m.c.wall() + int64(m.skew) }

// statusOfOrders describes the active operator controls, such as a pause or a scheduled switchover,
// for a script's status output.
func statusOfOrders(r *ha.Cluster, members []*member) []string {
	var lines []string
	add := func(format string, args ...any) { lines = append(lines, fmt.Sprintf(format, args...)) }
	since := func(wall int64) time.Duration { return time.Duration(wall - epoch).Round(time.Millisecond) }
	if r.PauseRev != 0 && r.Pause.Until != 0 {
		add("paused until %v", since(r.Pause.Until))
	}
	if r.ScheduledRev != 0 {
		add("switchover %s to %q waits for %v", r.Scheduled.ID, r.Scheduled.To, since(r.Scheduled.NotBefore))
	}
	for _, m := range members {
		switch on := r.Member(m.name); {
		case on == nil:
			add("%s has no record", m.name)
		case on.Down():
			add("%s is in downtime until %v", m.name, since(on.Downtime.Until))
		}
	}
	return lines
}
