// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"slices"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// A refusal promises that nothing has changed, so it is the wrong answer once the primary has stepped down.
func TestFailoverFailsIfItsTargetIsLostAfterTheStop(t *testing.T) {
	l := &snapshotLab{T: t, Cluster: NewCluster(Options{Seed: 1, Members: 3, Trace: true, WriteEvery: 200 * time.Millisecond})}
	l.do("settle 1m", "run 3s")
	target := "m1"
	if l.Primary() == "m1" {
		target = "m2"
	}
	l.do("failover " + target + " force")
	stopping := func() bool {
		return slices.ContainsFunc(l.Records().Members, func(m ha.Member) bool { return m.Status.State == ha.StateDemoting })
	}
	for i := 0; i < 100_000 && !stopping(); i++ {
		l.pass(100 * time.Microsecond)
	}
	l.do("crash " + target)
	l.pass(2 * time.Minute)
	if a := l.Records().Answers; len(a) == 0 || a[len(a)-1].Code != ha.AnswerFailed || l.Primary() == "" {
		l.failf("answers %+v and primary %q, want a failure and a primary", a, l.Primary())
	}
}

// A restarted manager begins a new term. A switchover that arrived just before must not end with the old one.
func TestSwitchoverOutlivesTheTermOfItsPrimary(t *testing.T) {
	l := &snapshotLab{T: t, Cluster: NewCluster(Options{Seed: 1, Members: 3, Trace: true, WriteEvery: 200 * time.Millisecond})}
	l.do("settle 1m", "run 3s")
	target := ha.MemberID("m1")
	if l.Primary() == target {
		target = "m2"
	}
	l.do("kill-node primary", "run 100ms", "switchover "+string(target), "restart all")
	l.pass(time.Minute)
	if a := l.Records().Answers; len(a) != 1 || a[0].Code != ha.AnswerDone || l.Primary() != target {
		l.failf("answers %+v and primary %q, want a switchover to %s", a, l.Primary(), target)
	}
}
