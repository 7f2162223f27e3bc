// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"fmt"
	"slices"
	"syscall"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/wait"
	"github.com/gausskit/gausskit/internal/message/readiness"
)

// The pauses between rehearsals. The shorter one follows a failure.
const rehearsalInterval, rehearsalRetry = 10 * time.Second, 5 * time.Second

// peerPoll is the interval at which the cached records are checked for a new peer.
const peerPoll = 500 * time.Millisecond

// rehearser is an engine that can try the steps of a failover.
type rehearser interface {
	Rehearse(ctx context.Context, peers []ha.Upstream) ha.Warnings
}

// rehearsalTimeout is far longer than the timeouts within a rehearsal, so only a blocked system call exceeds it.
const rehearsalTimeout = 30 * time.Second

// rehearsals schedules the rehearsals of a member.
type rehearsals struct {
	peers func() []ha.Upstream
	try   func([]ha.Upstream) ha.Warnings
	warn  func(ha.Warning)
}

// failoverTrial is the part that tries the steps of a failover on this member.
type failoverTrial struct {
	config   func() *Config
	engine   Engine
	node     localNode
	inCharge func() bool
}

func (t failoverTrial) run(ctx context.Context) {
	try := func(peers []ha.Upstream) ha.Warnings { return t.rehearse(ctx, peers) }
	rehearsals{peers: t.peers, try: try, warn: t.node.PutWarning}.run(ctx)
}

// once runs a rehearsal, and raises a warning for as long as it hangs.
func (r rehearsals) once(peers []ha.Upstream) ha.Warnings {
	done := make(chan ha.Warnings)
	go func() { done <- r.try(peers) }()
	select {
	case found := <-done:
		return found
	case <-time.After(rehearsalTimeout):
	}
	const hangs = "the check of this member's directories, programs and processes hangs, as with an unresponsive disk or network mount"
	r.warn(ha.Warning{Code: readiness.RejoinBlocked, Text: hangs})
	defer r.warn(ha.Warning{Code: readiness.RejoinBlocked})
	return <-done
}

// run raises a warning for each step of a failover that has failed in two consecutive rehearsals.
// A single failure is normal while a peer restarts.
func (r rehearsals) run(ctx context.Context) {
	var previous ha.Warnings
	var tried []ha.Upstream
	for due := time.Now().Add(rehearsalRetry); wait.For(ctx, peerPoll); {
		peers := r.peers()
		// A new peer is tried at once, so that its address is known if the name service fails.
		hasNew := slices.ContainsFunc(peers, func(p ha.Upstream) bool { return !slices.Contains(tried, p) })
		if early := hasNew && previous.IsZero(); !early && time.Now().Before(due) {
			continue
		}
		found := r.once(peers)
		for _, w := range previous.List() {
			again, _ := found.Get(w.Code) // an empty text clears the warning
			r.warn(ha.Warning{Code: w.Code, Text: again.Text, ProblemCode: again.ProblemCode})
		}
		previous = found
		tried = peers
		due = time.Now().Add(rehearsalRetry)
		if found.IsZero() {
			due = time.Now().Add(rehearsalInterval)
		}
	}
}

// peers returns nil until this member is a primary or a standby.
func (t failoverTrial) peers() []ha.Upstream {
	if role := roleOf(t.node.Status().State); role != "primary" && role != "standby" {
		return nil
	}
	status, _ := t.node.Cluster() // without it, only this host is checked
	return possibleUpstreams(t.config().Name, status.Members)
}

func (t failoverTrial) rehearse(ctx context.Context, peers []ha.Upstream) (found ha.Warnings) {
	c, role := t.config(), roleOf(t.node.Status().State)
	if !t.inCharge() {
		return found
	}
	if e, ok := t.engine.(rehearser); ok && (role == "primary" || role == "standby") {
		found = e.Rehearse(ctx, peers)
	}
	found = engine.AddFailures(found, readiness.HookUnusable,
		c.Hooks.Switchover.check("hooks.switchover"), c.Hooks.Changed.check("hooks.changed"), c.Hooks.Writes.check("hooks.writes"))
	if c.Tags.NeverPromote {
		return found
	}
	return engine.AddFailures(found, readiness.PromotionBlocked,
		c.Hooks.Promote.check("hooks.promote"), c.Storage.Fence.check("storage.fence"), c.checkWatchdog())
}

// possibleUpstreams returns the healthy members that a member may have to follow after a failover.
func possibleUpstreams(self ha.MemberID, members []ha.MemberReport) (peers []ha.Upstream) {
	for i := range members {
		m, s := &members[i], &members[i].Status
		promotable := !s.Tags.NeverPromote && (!s.Tags.Cascade || s.Tags.Promotable) && s.Unfit == ""
		managed := m.Alive && !s.Untaken && s.State != ha.StateShadow
		if serves := s.Writable || (s.Streaming && promotable); m.Name != self && managed && serves {
			peers = append(peers, ha.Upstream{Member: m.Name, Address: s.Address})
		}
	}
	return peers
}

// check returns an error if the program with the given key is configured, but cannot be run.
func (p *Program) check(key string) error {
	if len(p.Run) == 0 {
		return nil
	}
	if err := engine.CheckProgram(p.Run[0]); err != nil {
		return fmt.Errorf("%s: %w", key, err)
	}
	return nil
}

// checkWatchdog returns an error if a watchdog is required, but could not be armed.
func (c *Config) checkWatchdog() error {
	if c.Watchdog.Mode != ha.WatchdogRequired {
		return nil
	}
	const writable = 2 // W_OK; opening the device would arm it
	if err := syscall.Access(c.Watchdog.Device, writable); c.Watchdog.Device != "" && err != nil {
		return fmt.Errorf("the required watchdog %s is not writable: %w", c.Watchdog.Device, err)
	}
	if err := syscall.Access(c.runDir(), writable); err != nil {
		return fmt.Errorf("the required guard cannot create its socket in %s: %w", c.runDir(), err)
	}
	return nil
}
