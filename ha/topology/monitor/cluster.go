// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package monitor

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/recovery"
)

// cluster is one monitored cluster. One goroutine polls it, and at most one other goroutine runs an
// operation on it.
type cluster struct {
	m         *Monitor
	name      string
	settings  ClusterSettings
	hooks     recovery.Hooks
	moments   []recovery.Moment
	collector *topology.Collector
	log       *zap.Logger
	stop      context.CancelFunc // guarded by m.mu
	woken     chan struct{}

	saving sync.Mutex // serializes writes of rec to the store

	mu         sync.Mutex
	rec        record
	dirty      bool
	unreadable bool // the stored record cannot be parsed, so it must not be overwritten
	queued     []dcs.Op
	edits      int                        // number of changes to the snapshot that did not come from a poll
	polls      int                        // the number of polls that have begun
	barrier    int                        // polls up to this number may be older than rec.State
	polled     int                        // the number of the last poll that was accepted
	traits     map[string]recovery.Traits // cache of the configured and edited traits
	evidence   recovery.Evidence
	problems   []topology.Problem
	forecast   forecast
	reported   []topology.Problem // the problems that were last logged
	failure    string             // why discovery fails
	duplicate  string             // error message if a member also belongs to another cluster
	blocked    string
	failures   map[string]int    // consecutive failed attempts, by cool-down key
	lastErrors map[string]string // the error of the latest of those attempts
	running    *recovery.Record
	cancel     context.CancelCauseFunc // cancels the operation that runs in this process; nil if there is none
}

func (m *Monitor) newCluster(s ClusterSettings) *cluster {
	s.Seeds = slices.Clone(s.Seeds)
	for i, seed := range s.Seeds {
		s.Seeds[i], _ = topology.ParseAddress(seed, 0) // validated
	}
	c := &cluster{
		m: m, name: s.Name, settings: s, hooks: *cmp.Or(s.Hooks, &m.cfg.Hooks), collector: m.collector, woken: make(chan struct{}, 1),
		log: m.log.WithLazy(zap.String("cluster", s.Name)), rec: record{Name: s.Name, Configured: len(s.Seeds) > 0},
	}
	c.moments = slices.Sorted(maps.Keys(c.hooks.ByMoment()))
	if drivers := m.cfg.ClusterDrivers[s.Name]; len(drivers) > 0 {
		c.collector = m.newCollector(drivers)
	}
	return c
}

func (c *cluster) configured() bool { return len(c.settings.Seeds) > 0 }

// alias returns the cluster's alias. The caller must hold c.mu.
func (c *cluster) alias() string { return cmp.Or(c.rec.Alias, c.settings.Alias, c.derivedAlias()) }

// recovers reports whether automatic recovery is enabled. The caller must hold c.mu.
func (c *cluster) recovers() bool {
	if c.rec.Snapshot.Manager != "" {
		return false
	}
	if c.rec.Recover != nil {
		return *c.rec.Recover
	}
	return c.settings.Recover || c.matches(c.m.recovered)
}

// input returns the cluster state that the planner needs. The caller must hold c.mu.
func (c *cluster) input(now time.Time) recovery.Cluster {
	s, r := c.rec.Snapshot, &c.m.cfg.Recovery
	if c.traits == nil {
		c.traits = map[string]recovery.Traits{}
		for i := range s.Members {
			var traits recovery.Traits
			for k := range c.m.selectors {
				c.m.selectors[k].apply(&s.Members[i], &traits)
			}
			c.traits[s.Members[i].Address] = overlay(withLabels(traits, s.Members[i].Labels), c.rec.Traits[s.Members[i].Address])
		}
	}
	traits := c.traits
	for member := range c.rec.Downtimes {
		if member != "" && c.rec.inDowntime(member, now) {
			traits = maps.Clone(traits)
			traits[member] = overlay(traits[member], recovery.Traits{Downtime: true})
		}
	}
	operator, _ := c.collector.Driver(s.Kind).(topology.Operator)
	return recovery.Cluster{
		Snapshot: s, State: c.rec.State, Evidence: c.evidence, Traits: traits, Operator: operator,
		Policy: recovery.Policy{
			Automatic: c.recovers(), Hooks: c.moments, SameZone: r.SameZone || c.settings.SameZone,
			AllowUnfenced: r.AllowUnfenced || c.settings.AllowUnfenced, Rebuild: r.Rebuild || c.settings.Rebuild,
			MaxLoss: c.maxLoss(), SameRegion: r.SameRegion, CoPrimaryOnly: r.CoPrimaryOnly, ManualWrites: r.ManualWrites,
		},
	}
}

// wake requests an immediate poll.
func (c *cluster) wake() {
	select {
	case c.woken <- struct{}{}:
	default:
	}
}

func (c *cluster) pollUntil(ctx context.Context) {
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		select {
		case <-timer.C:
		case <-c.woken:
		case <-ctx.Done():
			return
		}
		start := time.Now()
		c.poll(ctx, false)
		c.watchReplicas(ctx)
		c.mu.Lock()
		interval := c.m.cfg.Poll.Interval
		if c.recovers() {
			interval = c.m.cfg.Recovery.Interval
		}
		c.mu.Unlock()
		// The jitter spreads the clusters' polls over the interval.
		timer.Reset(interval - rand.N(interval/10) - time.Since(start))
	}
}

// watchReplicas polls only the members that respond. It is used while the primary is unreachable
// and may soon be declared dead, because a full poll would have to wait for the primary's probe to
// time out.
func (c *cluster) watchReplicas(ctx context.Context) {
	const pause, window = 50 * time.Millisecond, 600 * time.Millisecond
	for last, polls := time.Now(), 0; polls < 2 || time.Since(last) < window; polls++ {
		c.mu.Lock()
		primary := c.rec.Snapshot.Member(c.rec.State.Primary)
		verifying := c.cancel != nil && c.running.Plan.Request.Operation == recovery.Verify
		undecided := verifying || (c.running == nil && c.blocked == "")
		suspect := c.recovers() && primary != nil && primary.Failure == topology.Unreachable
		c.mu.Unlock()
		if !suspect || !undecided || c.m.active() == nil {
			return
		}
		if verifying {
			last, polls = time.Now(), 0
		}
		c.poll(ctx, true)
		select {
		case <-c.woken:
		case <-time.After(pause):
		case <-ctx.Done():
			return
		}
	}
}

// poll probes the cluster, and starts any operation that is needed.
func (c *cluster) poll(ctx context.Context, answeringOnly bool) {
	c.mu.Lock()
	c.polls++
	before := c.rec.Snapshot
	edits := c.edits
	number := c.polls
	c.mu.Unlock()
	var now topology.Snapshot
	var err error
	switch {
	case len(before.Members) == 0 && !c.configured():
		return // the cluster's stored record is still being loaded
	case len(before.Members) == 0:
		now, err = c.collector.Discover(ctx, c.settings.Seeds...)
	case answeringOnly:
		now = c.probeAnswering(ctx, before)
	default:
		now = c.collector.Refresh(ctx, before)
	}
	if ctx.Err() != nil {
		return
	}
	keepLabels(before, now)
	t := c.m.active()
	if c.accept(t, edits, number, now, err) && t != nil {
		c.recover(t)
		if err := c.save(t); err != nil && t.ctx.Err() == nil {
			c.log.Debug("cannot save the cluster's record; retrying at the next poll", zap.Error(err))
		}
	}
	c.m.notify(func(s *Status) {
		s.Polls++
		for i := range now.Members {
			if !now.Members[i].Up() && !answeringOnly {
				s.FailedProbes++
			}
		}
	})
}

func (c *cluster) probeAnswering(ctx context.Context, s topology.Snapshot) topology.Snapshot {
	s.Taken, s.Members = time.Now(), slices.Clone(s.Members)
	var probes sync.WaitGroup
	for i := range s.Members {
		if m := &s.Members[i]; m.Up() {
			probes.Go(func() { *m = c.collector.Probe(ctx, *m) })
		}
	}
	probes.Wait()
	return s
}

// accept stores the result of a poll, and reports whether decisions may be based on it.
func (c *cluster) accept(t *term, edits, number int, now topology.Snapshot, err error) bool {
	problems := topology.Analyze(now, topology.Thresholds{})
	other, shared := c.m.claim(c, now)
	c.mu.Lock()
	defer c.mu.Unlock()
	if edits != c.edits {
		c.wake()
		return false
	}
	c.polled = number
	c.setFailure(now, err)
	if err != nil {
		return false
	}
	before := c.rec.Snapshot
	c.rec.Snapshot, c.duplicate = now, ""
	if other != nil {
		c.duplicate = fmt.Sprintf("%s also belongs to cluster %s; remove one of the clusters, or forget that member", shared, other.name)
	}
	if !sameTree(before, now) {
		c.dirty, c.traits = true, nil
	}
	current := number > c.barrier
	if current && c.running == nil {
		if state := c.rec.State.Track(now); !reflect.DeepEqual(state, c.rec.State) {
			if was := c.rec.State.Primary; was != "" && was != state.Primary && t != nil {
				c.audit(c.m.cfg.Name, "detection", state.Primary, "the primary is now %s instead of %s", cmp.Or(state.Primary, "unknown"), was)
			}
			c.rec.State, c.dirty = state, true
		}
	}
	c.evidence = c.evidence.Observe(c.rec.State.Primary, before, now)
	c.problems = c.withForecast(problems)
	if current {
		c.report(t)
	}
	return current
}

// setFailure records why no member can be read. The caller must hold c.mu.
func (c *cluster) setFailure(now topology.Snapshot, err error) {
	failure := ""
	denied := slices.IndexFunc(now.Members, func(m topology.Member) bool { return m.Failure == topology.Denied })
	if err != nil {
		failure, _, _ = strings.Cut(err.Error(), "\n") // the other seeds usually fail with the same error
	} else if denied >= 0 && !slices.ContainsFunc(now.Members, func(m topology.Member) bool { return m.Up() }) {
		failure = "cannot probe " + now.Members[denied].Address + ": " + now.Members[denied].Error
	}
	if failure != "" && failure != c.failure {
		c.log.Error("cannot monitor the cluster; retrying", zap.String("error", failure))
	}
	c.failure = failure
}

// report logs the problems that have appeared or disappeared, and runs the detection hooks. The
// caller must hold c.mu.
func (c *cluster) report(t *term) {
	isNew := func(p topology.Problem, list []topology.Problem) bool {
		return !slices.ContainsFunc(list, func(q topology.Problem) bool { return p.Code == q.Code && p.Member == q.Member })
	}
	before, problems := c.reported, c.problems
	if c.running != nil && c.running.Plan.Request.Operation != recovery.Verify {
		// Do not report problems that the running operation itself causes on the members it changes.
		involved := func(p topology.Problem) bool {
			return slices.ContainsFunc(c.running.Plan.Steps, func(s recovery.Step) bool { return s.Member == p.Member || s.Parent == p.Member })
		}
		problems = slices.DeleteFunc(slices.Clone(problems), func(p topology.Problem) bool { return involved(p) && isNew(p, before) })
	}
	c.reported = problems
	if t == nil {
		return
	}
	for _, p := range before {
		if p.Severity != topology.Notice && isNew(p, problems) {
			c.log.Info("problem resolved", zap.String("code", string(p.Code)), zap.String("member", p.Member))
		}
	}
	for _, p := range problems {
		if p.Severity == topology.Notice || !isNew(p, before) {
			continue
		}
		c.log.Warn(p.Evidence, zap.String("code", string(p.Code)), zap.String("member", p.Member))
		if reportsDeath(p) && !slices.ContainsFunc(before, func(q topology.Problem) bool { return reportsDeath(q) && q.Member == p.Member }) {
			c.detected(t, p)
		}
	}
}

func reportsDeath(p topology.Problem) bool {
	return slices.Contains([]topology.Code{
		topology.DeadPrimary, topology.DeadPrimaryAndSomeReplicas, topology.DeadPrimaryAndReplicas,
		topology.DeadPrimaryWithoutReplicas, topology.DeadIntermediate,
	}, p.Code)
}

// detected handles a newly detected problem. The caller must hold c.mu.
func (c *cluster) detected(t *term, p topology.Problem) {
	c.record(Event{
		Member:   p.Member,
		Actor:    c.m.cfg.Name,
		Kind:     "detection",
		Text:     fmt.Sprintf("%s on %s: %s", p.Code, p.Member, p.Evidence),
		Analysis: p.Orchestrator,
	})
	now := time.Now()
	input := c.input(now)
	if len(c.hooks.Detection) == 0 || input.Traits[p.Member].Downtime || c.rec.inDowntime("", now) {
		return
	}
	j := recovery.NewJob(recovery.Record{Cluster: c.name, Plan: recovery.Plan{Primary: c.rec.State.Primary, Request: recovery.Request{Member: p.Member}}}, input)
	j.Alias, j.Problem = c.alias(), p
	t.spawn(func() {
		if err := c.hooks.Run(t.ctx, recovery.Detection, j); err != nil {
			c.log.Warn("a detection hook failed", zap.Error(err))
		}
	})
}

// refresh requests a new poll and waits for its result. A poll already in progress does not count.
func (c *cluster) refresh(ctx context.Context) error {
	c.mu.Lock()
	called := c.polls
	c.mu.Unlock()
	for {
		changed := c.m.Changed()
		c.mu.Lock()
		fresh := c.polled > max(called, c.barrier)
		c.mu.Unlock()
		if fresh {
			return nil
		}
		c.wake()
		select {
		case <-changed:
		case <-ctx.Done():
			return fmt.Errorf("cannot poll cluster %s: %w", c.name, context.Cause(ctx))
		}
	}
}
