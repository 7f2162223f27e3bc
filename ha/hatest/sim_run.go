// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// Report is the result of running one seed.
type Report struct {
	Seed     uint64
	Options  Options
	Schedule Schedule
	Broken   error // the first rule violation; nil if none
	Story    []string

	Virtual     time.Duration
	Decisions   int64
	Promotions  int // servers that began to accept writes
	Terms       int
	Switchovers int
	Acked, Lost int // number of client rows that were acknowledged and lost, respectively
	Resets      int // machines that a watchdog reset
	Left        int // managers that exited and left their servers running
	Doubles     int // number of events with two writable servers, counting only the documented exceptions
}

// String returns the full report: the options, the schedule, the trace and, last, the violated rule
// with its description.
func (r *Report) String() string {
	var b strings.Builder
	o := r.Options
	fmt.Fprintf(&b, "seed %d: %d members (%d late), K %d, quorum %v, degrade %v, TTL %v, MaxLag %v, empty %v, claim %v, watchdog %v, drift %v, shadow %v\n",
		r.Seed,
		o.Members, o.Late, o.Settings.Durability.K, o.Settings.Durability.Quorum, o.Settings.Durability.Degrade,
		o.Settings.TTL, o.Settings.MaxLag, o.Empty, !o.NoClaim, !o.NoWatchdog, o.ClockDrift, o.Shadow)
	b.WriteString(r.Schedule.String())
	if len(r.Story) > 0 {
		b.WriteString(StoryHeader + "\n" + strings.Join(r.Story, "\n") + "\n")
	}
	if r.Broken != nil {
		fmt.Fprintf(&b, "%v\n", r.Broken)
		if rule, ok := RuleOf(r.Broken); ok {
			fmt.Fprintf(&b, "rule %s: %s\n", rule.Code, rule.Says)
		}
	}
	return b.String()
}

// RunSeed runs the random cluster and schedule for a seed. If a rule is violated, it shrinks the
// schedule and records a trace.
func RunSeed(seed uint64, members int) Report {
	o := ThemedOptions(seed, members, ThemeOf(seed))
	return Explain(RunSchedule(o, RandomSchedule(seed, o, ThemeOf(seed))))
}

// Explain shrinks the schedule of a failed report and reruns it with tracing. The report of a
// successful run is returned unchanged.
func Explain(r Report) Report {
	if r.Broken == nil {
		return r
	}
	o := r.Options
	o.Trace = false
	rule := ruleOf(r.Broken)
	s := Shrink(r.Schedule, func(s Schedule) bool {
		again := RunSchedule(o, s)
		return again.Broken != nil && ruleOf(again.Broken) == rule
	})
	o.Trace = true
	return RunSchedule(o, s)
}

// Shrink returns a shorter schedule that still violates the rule. It keeps removing steps as long
// as the breaks function returns true for the result.
func Shrink(s Schedule, breaks func(Schedule) bool) Schedule {
	for again := true; again; {
		again = false
		for i := len(s) - 1; i >= 0; i-- {
			if shorter := slices.Delete(slices.Clone(s), i, i+1); breaks(shorter) {
				s, again = shorter, true
			}
		}
	}
	return s
}

// brokenRule is the error that a Report holds when a rule was violated.
type brokenRule struct {
	at   time.Duration
	text string
}

func (e *brokenRule) Error() string { return fmt.Sprintf("hatest: at %v: %s", e.at, e.text) }

// ruleOf returns the rule's name, which precedes the colon.
func ruleOf(err error) string {
	var b *brokenRule
	if !errors.As(err, &b) {
		return ""
	}
	name, _, _ := strings.Cut(b.text, ":")
	return name
}

// RunSchedule runs a schedule, ends all faults, and checks that the cluster recovers within a time
// derived from its settings. A simulated operator then ends any hold of the gate; see [Options].Gate.
func RunSchedule(o Options, s Schedule) Report {
	o.Gate = true
	healed := false
	ours := !o.hooked() && mix(o.Seed)%4 == 0
	if ours {
		asked := uint64(0)
		o.NodeHook = func(context.Context, ha.HookInfo) error {
			asked++
			if !healed && mix(o.Seed^asked)%4 == 0 {
				return errors.New("simulated veto by the hook")
			}
			return nil
		}
	}
	c := NewCluster(o)
	for _, step := range s {
		if step.At > faultTime {
			break
		}
		c.Run(step.At - c.Now())
		if c.judge.broken != "" {
			break
		}
		if c.tracing {
			c.tell("* %s", step.Do)
		}
		if err := c.Do(step.Do); err != nil {
			c.judge.fail("script: %v", err)
		}
	}
	if !o.twoHosts { // its schedules are short, because many are needed to hit the narrow windows
		c.Run(max(0, faultTime-c.Now()))
	}
	healed = true
	c.finish()
	o = c.opt
	if ours {
		o.NodeHook = nil
	}
	return Report{
		Seed: o.Seed, Options: o, Schedule: s, Broken: c.Broken(), Story: c.story, Virtual: c.Now(), Decisions: c.decisions,
		Promotions: c.judge.promotions, Terms: int(c.judge.term), Switchovers: c.judge.switchovers,
		Acked: c.Acked(), Lost: c.Lost(), Doubles: c.judge.doubles, Resets: c.resets, Left: c.left,
	}
}

// finish ends all faults and waits for the cluster to recover.
func (c *Cluster) finish() {
	if c.judge.broken != "" {
		return
	}
	c.HealAll()
	c.healed = true
	c.confirmable()
	if c.Records().Pause.Stopped {
		c.Order(ha.Order{Kind: ha.OrderStart})
	}
	if c.Records().Paused() {
		c.Run(2 * time.Second)
		c.Resume()
	}
	c.attend()
	if c.opt.Shadow && !c.handOver() {
		c.judge.fail("take over: not possible although the cluster is healthy: %v", c.unsettled())
		return
	}
	bound := c.recovery()
	if c.twin.c != nil {
		c.twin.switchBack(bound)
	}
	c.switchBack(bound)
	if c.judge.broken != "" {
		return
	}
	for end := c.now + int64(bound); ; {
		if !c.Settle(time.Duration(end - c.now)) {
			c.judge.fail("recovery: the cluster is still unhealthy %v after all faults ended: %s", bound, c.unsettled())
			return
		}
		c.confirmable() // a lost store may have been refilled with the setting only now
		// A member may not have noticed yet that its lease has expired.
		acked := c.Acked()
		c.Run(2 * time.Second)
		if c.judge.broken != "" {
			return
		}
		if c.settled() && c.Acked() > acked {
			break
		}
		if c.now >= end {
			c.judge.fail("recovery: still no write is acknowledged %v after all faults ended", bound)
			return
		}
	}
	c.judge.agree()
}

// recovery returns the time allowed for the cluster to become healthy after all faults have ended.
// It adds up the longest sequence of timeouts. The limit is generous because any operation may have
// been in progress.
func (c *Cluster) recovery() time.Duration {
	s := c.set
	cascades := time.Duration(0)
	if slices.ContainsFunc(c.members, (*member).cascade) {
		cascades = 2*s.ParentSettle + 4*s.RejoinAfter // a parent that sends no WAL is avoided for a while
	}
	if c.opt.Group {
		// Allow time to stop each member in turn, copy the data to it and let it catch up.
		cascades += time.Duration(len(c.members)) * (3*s.Heartbeat + 20*time.Second)
	}
	if c.judge.groupLostData() {
		cascades += 3 * groupPatience
	}
	return cascades + 2*(s.TTL+c.opt.Sweep) + s.PromoteLimit + max(s.RestartLimit, 0) + s.HangLimit + s.SwitchoverLimit + 2*s.RejoinAfter +
		s.ElectionWait + 20*s.StoreLimit + 4*receiverTimeout
}

// unsettled describes why the cluster has not settled.
func (c *Cluster) unsettled() string {
	var parts []string
	for _, m := range c.members {
		p := fmt.Sprintf("%s is %s", m.name, m.machine.State)
		if !m.alive {
			p = fmt.Sprintf("%s has no manager", m.name)
		}
		if m.writable() {
			p += ", writable"
		}
		if m.stream.connected {
			p += ", streams from " + string(m.stream.up.name)
		}
		if m.machine.Problem != "" {
			p += " (" + m.machine.Problem + ")"
		}
		parts = append(parts, p)
	}
	if r := c.Records(); r.RequestRev != 0 {
		parts = append(parts, fmt.Sprintf("%s %s waits", r.Request.Kind, r.Request.ID))
	}
	return strings.Join(parts, "; ")
}
