// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// EngineCluster is the fixture for TestEngine: three cleanly stopped members whose data directories
// hold copies of one primary's data, so that any of them can be started as primary and the others as
// its standbys.
type EngineCluster interface {
	// Member returns member i, from 0 to 2.
	Member(i int) EngineMember
}

// EngineMember is one member of an EngineCluster. It provides client access to the server and ways
// to inject faults.
type EngineMember interface {
	// Engine returns the member's engine, the same one on every call.
	Engine() ha.Engine
	// Twin returns a second engine for the same data directory, to simulate a second manager on the
	// same machine.
	Twin() ha.Engine
	// Upstream returns the connection details that standbys use to replicate from this member.
	Upstream() ha.Upstream

	// Write stores key durably through the server, and returns nil only when
	// the server has acknowledged it. It returns an error when ctx is done.
	Write(ctx context.Context, key string) error
	// Has reports whether key can be read through the server.
	Has(ctx context.Context, key string) (bool, error)

	// Kill kills the server's main process, like kill -9.
	Kill() error
	// Freeze suspends the server, leaving its sockets open.
	Freeze() error
	// Thaw resumes a frozen server.
	Thaw() error
	// Wipe empties the data directory of a stopped member.
	Wipe() error
}

// SlowWriter is an EngineMember that can run a long-running write. If a member does not implement
// it, TestEngine skips the tests of statements that are in progress during a change.
type SlowWriter interface {
	// BeginWrite starts a statement that stores key durably and then keeps running for the duration
	// d. It returns once the statement is running. The wait function returns the outcome, which is
	// nil only if the server has acknowledged the write.
	BeginWrite(ctx context.Context, key string, d time.Duration) (wait func() error, err error)
}

// TestEngine checks the ha.Engine contract, running each test on its own cluster. It also checks
// the optional interfaces that the engine implements. A failure states the rule, and each wrong field
// with the wanted value. A test waits up to 15 minutes for a server, or until shortly before the timeout of go test.
// The module's examples/ownengine has a minimal engine with its fixture.
func TestEngine(t *testing.T, newCluster func(testing.TB) EngineCluster) {
	for _, rule := range engineRules() {
		t.Run(rule.name, func(t *testing.T) {
			defer func() {
				if t.Failed() {
					t.Logf("the rule of ha.Engine: %s", rule.text)
				}
			}()
			ctx, cancel := context.WithTimeout(t.Context(), timeoutOf(t))
			defer cancel()
			rule.check(&lab{T: t, ctx: ctx, cluster: newCluster(t)})
		})
	}
}

// timeoutOf leaves time to report a failure before go test ends the process.
func timeoutOf(t *testing.T) time.Duration {
	if deadline, ok := t.Deadline(); ok {
		return min(labTimeout, time.Until(deadline)*9/10)
	}
	return labTimeout
}

const (
	// labTimeout is the timeout of one conformance test; a correct engine never reaches it. Some real
	// servers take seconds to start, and much longer on a busy machine.
	labTimeout = 15 * time.Minute
	// hold is how long a test watches for something that must not happen.
	hold = 150 * time.Millisecond
	// slack is how late a method may return after its context has ended.
	slack = 5 * time.Second
)

// lab holds the state of one conformance test, including the cluster that it runs on.
type lab struct {
	*testing.T
	ctx     context.Context
	cluster EngineCluster
}

func (l *lab) member(i int) EngineMember { return l.cluster.Member(i) }

// must fails the test if a required action fails.
func (l *lab) must(what string, err error) {
	l.Helper()
	if err != nil {
		l.Fatalf("%s failed: %v", what, err)
	}
}

func (l *lab) observe(m EngineMember) ha.Observation {
	l.Helper()
	o, err := m.Engine().Observe(l.ctx)
	l.must("observe", err)
	return o
}

// eventually waits until ok returns true.
func (l *lab) eventually(what string, ok func() bool) {
	l.Helper()
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()
	for !ok() {
		select {
		case <-tick.C:
		case <-l.ctx.Done():
			l.Fatalf("timed out waiting for %s", what)
		}
	}
}

func (l *lab) startPrimary(m EngineMember, sync ha.SyncSet) {
	l.Helper()
	l.must("start primary", m.Engine().Start(l.ctx, ha.StartSpec{Mode: ha.StartPrimary, Term: 1, Sync: sync}))
}

// startStandby starts m as a standby of the given upstream and waits until it streams.
func (l *lab) startStandby(m, up EngineMember) {
	l.Helper()
	l.must("start standby", m.Engine().Start(l.ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: up.Upstream(), Term: 1}))
	l.streams(m)
}

func (l *lab) streams(m EngineMember) {
	l.Helper()
	l.await("a standby", func() []mismatch { return []mismatch{fieldIs("Streaming", l.observe(m).Streaming, true)} })
}

// pair starts member 0 as primary and member 1 as its standby.
func (l *lab) pair() (primary, standby EngineMember) {
	l.Helper()
	primary, standby = l.member(0), l.member(1)
	l.startPrimary(primary, ha.SyncSet{})
	l.startStandby(standby, primary)
	return primary, standby
}

func (l *lab) write(m EngineMember, key string) {
	l.Helper()
	l.must("write "+key, m.Write(l.ctx, key))
}

func (l *lab) has(m EngineMember, key string) bool {
	l.Helper()
	found, err := m.Has(l.ctx, key)
	l.must("read "+key, err)
	return found
}

// arrives waits until key can be read through m.
func (l *lab) arrives(m EngineMember, key string) {
	l.Helper()
	l.eventually("arrival of "+key, func() bool { return l.has(m, key) })
}

// notAcknowledged checks that a write of key is not acknowledged.
func (l *lab) notAcknowledged(m EngineMember, key string) {
	l.Helper()
	ctx, cancel := context.WithTimeout(l.ctx, hold)
	defer cancel()
	if err := m.Write(ctx, key); err == nil {
		l.Fatalf("write %s was acknowledged, want it to wait for a synchronous standby", key)
	}
}

// stopped checks that m's server is not running.
func (l *lab) stopped(m EngineMember) {
	l.Helper()
	if o := l.observe(m); o.Running || o.Answers || o.Writable {
		l.Fatalf("a stopped server: Running = %t, Answers = %t, Writable = %t, want all false", o.Running, o.Answers, o.Writable)
	}
}

// diverge turns member 0 into a crashed primary. It has acknowledged a write that its successor,
// member 1, never received.
func (l *lab) diverge() (old, heir EngineMember) {
	l.Helper()
	old, heir = l.pair()
	l.write(old, "common")
	l.arrives(heir, "common")
	l.must("detach", heir.Engine().Detach(l.ctx))
	l.write(old, "lost")
	l.must("kill", old.Kill())
	l.must("stop", old.Engine().Stop(l.ctx, ha.StopKill))
	l.must("promote", heir.Engine().Promote(l.ctx, ha.PromoteSpec{Term: 2}))
	l.write(heir, "new")
	return old, heir
}

// healed checks that the crashed primary from lab.diverge has rejoined.
func (l *lab) healed(old, heir EngineMember) {
	l.Helper()
	l.streams(old)
	l.arrives(old, "new")
	if !l.has(old, "common") || l.has(old, "lost") {
		l.Errorf("wrong rows after the rejoin: common row present: %v (want true), diverged row present: %v (want false)", l.has(old, "common"), l.has(old, "lost"))
	}
	if !l.has(heir, "common") || !l.has(heir, "new") {
		l.Error("the upstream has lost rows")
	}
	o := l.observe(old)
	l.expect("after a rejoin", fieldIs("Role", o.Role, ha.RoleStandby), fieldIs("Upstream", o.Upstream, heir.Upstream().Member))
}

// wants fails the test unless err matches the expected sentinel error.
func (l *lab) wants(what string, err, want error) {
	l.Helper()
	if !errors.Is(err, want) {
		l.Errorf("%s: %v, want %v", what, err, want)
	}
}

func (l *lab) sync(m EngineMember) ha.SyncSetter {
	l.Helper()
	s, ok := m.Engine().(ha.SyncSetter)
	if !ok {
		l.Skip("the engine does not implement ha.SyncSetter")
	}
	return s
}

// same fails the test if the two observations differ.
func (l *lab) same(before, after ha.Observation) {
	l.Helper()
	l.expect("the second observation of an unchanged server", differences(after, before)...)
}
