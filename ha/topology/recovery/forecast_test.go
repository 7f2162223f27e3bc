// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package recovery_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/recovery"
	"github.com/gausskit/gausskit/ha/wal"
)

// salvaging is like sqlOnly, with the optional abilities of the MySQL driver.
type salvaging struct{ sqlOnly }

func (salvaging) ApplyReceived(context.Context, topology.Member) error   { return nil }
func (salvaging) DiscardReceived(context.Context, topology.Member) error { return nil }
func (salvaging) Guard(context.Context, topology.Member) error           { return nil }

func (w *world) polls(n int) *world {
	for range n {
		w.poll()
	}
	return w
}

// told returns everything that a plan says.
func told(p recovery.Plan) string {
	texts := []string{p.Refusal}
	for _, s := range p.Steps {
		texts = append(texts, s.Text)
	}
	return strings.Join(slices.Concat(texts, p.Risks, p.Doubts, p.Notes), "; ")
}

func TestKnownLossIsLimited(t *testing.T) {
	const gib = 1 << 30
	for _, c := range []struct {
		name         string
		gtids, idle  bool
		lacks, polls int
		limit        recovery.LossLimit
		refusal      string
	}{
		{"transactions in transit", true, false, 100, 1, recovery.LossLimit{}, ""},
		{"too many transactions", true, false, 101, 1, recovery.LossLimit{}, "maxLoss.transactions is 100"},
		{"a higher limit", true, false, 101, 1, recovery.LossLimit{Transactions: 200}, ""},
		{"WAL in transit", false, false, 1 << 20, 1, recovery.LossLimit{}, ""},
		{"too much WAL", false, false, gib, 1, recovery.LossLimit{}, "maxLoss.bytes is 1.0 MiB"},
		{"a higher limit for WAL", false, false, gib, 1, recovery.LossLimit{Bytes: wal.GiB}, ""},
		{"an old transaction", true, false, 1, 10, recovery.LossLimit{}, "maxLoss.time is 5s"},
		{"a longer time", true, false, 1, 10, recovery.LossLimit{Time: time.Minute}, ""},
		{"broken replication", true, true, 1, 2, recovery.LossLimit{}, "no usable replica was streaming"},
		{"broken replication within the time", true, true, 1, 2, recovery.LossLimit{Time: time.Minute}, ""},
		{"broken replication and no writes", true, true, 0, 10, recovery.LossLimit{}, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := newWorld(c.gtids, 0, 0)
			w.cluster.Policy = recovery.Policy{Hooks: []recovery.Moment{recovery.FenceHost}, MaxLoss: c.limit}
			if w.servers[0].has += c.lacks; c.idle {
				w.servers[1].edit = func(m *topology.Member) { m.Upstream.State = topology.Connecting }
			}
			predicted := w.polls(c.polls).cluster.Rehearse()
			p := w.kill(0).cluster.Plan(recovery.Request{Operation: recovery.Failover})
			if (p.Refusal == "") != (c.refusal == "") || !strings.Contains(p.Refusal, c.refusal) {
				t.Errorf("the refusal is %q, want %q", p.Refusal, c.refusal)
			}
			if c.polls > 1 && predicted.Refusal != p.Refusal { // after one poll, any gap may still close
				t.Errorf("the prediction was %q, and the refusal is %q", predicted.Refusal, p.Refusal)
			}
			if forced := w.cluster.Plan(recovery.Request{Operation: recovery.Failover, Force: true}); forced.Refusal != "" || forced.NoLoss {
				t.Errorf("the forced plan is %+v, want a promotion with a loss", forced)
			}
		})
	}
}

func TestEvidenceOfLagStaysSmall(t *testing.T) {
	w := newWorld(false, 0, 0)
	for range 20_000 {
		w.servers[0].has++
		w.poll()
	}
	if n := len(w.cluster.Evidence.Trail); n > 150 {
		t.Errorf("the trail has %d marks after 20,000 polls, want at most 150", n)
	}
}

func TestForecastWithUnusualReplicas(t *testing.T) {
	const ownUUID = "22222222-2222-2222-2222-222222222222"
	delayed := func(m *topology.Member) { m.Upstream.Delay, m.Applied = time.Hour, gtids(primaryUUID+":1") }
	filtered := func(m *topology.Member) { m.Binlog.Filtered = true }
	silent := func(edit func(*topology.Member)) func(*topology.Member) {
		return func(m *topology.Member) { edit(m); m.Upstream.Acknowledges = false }
	}
	errant := func(m *topology.Member) {
		m.ID, m.Received = ownUUID, gtids(m.Received.String()+","+ownUUID+":1")
		m.Applied = m.Received
	}
	locked := func(m *topology.Member) { m.Hindrance = "a lock" }
	for _, c := range []struct {
		name    string
		edit    func(*topology.Member) // of s1, which would otherwise be promoted
		ahead   bool                   // s1 receives a transaction that s2 and s3 do not
		problem topology.Code
		want    string
	}{
		{"locked", locked, false, "", "promote s2:1; make s1:1 follow s2:1"},
		{"locked and ahead", locked, true, "", "make s1:1 apply what it has received, despite a delay or a client's lock; make s2:1 follow s1:1"},
		{"delayed and ahead", delayed, true, topology.FailoverAtRisk, "make s1:1 apply what it has received"},
		{"delayed, silent and ahead", silent(delayed), true, "", "promote s2:1; discard the relay log of s1:1"},
		{"errant", errant, false, topology.FailoverAtRisk, "promote s2:1; make s1:1 follow s2:1"},
		{"filtered and ahead", filtered, true, topology.FailoverAtRisk, "cannot get from it, because it has replication filters; start the old primary"},
		{"filtered, silent and ahead", silent(filtered), true, "", "s1:1 stays detached, because it has 1 transaction that s2:1 lacks"},
		{"second source", silent(func(m *topology.Member) { m.Sources = make([]topology.Upstream, 2) }), false, "", "promote s2:1; make s1:1 follow s2:1"},
		{"no plugin", func(m *topology.Member) { m.Binlog.NoSemiSync = true }, false, "", "promote s2:1"},
		{"no privileges", func(m *topology.Member) { m.MissingRecoveryRights = []string{"GRANT RELOAD"} }, false, topology.FailoverAtRisk, "promote s1:1"},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := newWorld(true, 1, 0, 0, 0)
			w.cluster.Operator, w.servers[1].edit = salvaging{}, c.edit
			if got := codes(w.polls(3)); got != string(c.problem) {
				t.Errorf("the problems beforehand are %q, want %q", got, c.problem)
			}
			if c.ahead {
				w.servers[1].has++
			}
			p := w.kill(0).cluster.Plan(recovery.Request{Operation: recovery.Failover})
			if !strings.Contains(told(p), c.want) || (p.Refusal == "" && !p.NoLoss) {
				t.Errorf("the plan is %q with no loss %v, want %q in it", told(p), p.NoLoss, c.want)
			}
		})
	}
}

func codes(w *world) string {
	var all []string
	for _, p := range w.cluster.Forecast() {
		all = append(all, string(p.Code))
	}
	return strings.Join(all, " ")
}

func TestForecast(t *testing.T) {
	writableAtStart := newWorld(true, 1, 0, 0)
	writableAtStart.servers[0].edit = func(m *topology.Member) { m.Binlog.WritableAtStart = true }
	hidden := newWorld(true, 1, 0, 0)
	hidden.servers[0].edit = func(m *topology.Member) { m.Kind = topology.MariaDB }
	busy := newWorld(true, 0, 0, 0)
	busy.cluster.Policy.AllowUnfenced, busy.servers[0].has, busy.servers[2].has = true, 5000, 4000
	oneVoice := newWorld(true, 1, 0, 0)
	oneVoice.servers[2].edit = func(m *topology.Member) { m.Upstream.Acknowledges = false }
	for name, c := range map[string]struct {
		*world
		problem topology.Code
		targets string
	}{
		"tidy":                          {newWorld(true, 1, 0, 0), "", "s1:1 [s2:1]"},
		"gaps between two probes":       {busy.polls(1), "", "s1:1 [s2:1]"},
		"one replica that acknowledges": {oneVoice.polls(2), "", "s2:1 []"},
		"asynchronous without a fence":  {newWorld(false, 0, 0), topology.FailoverBlocked, "s1:1 []"},
		"synchronous replica is down":   {newWorld(false, 1, 0, 0).kill(2), topology.FailoverBlocked, "s1:1 []"},
		"two servers":                   {newWorld(false, 1, 0), topology.FailoverBlocksCommits, "s1:1 []"},
		"no member starts read-only":    {hidden.polls(1), topology.FailoverUnfenced, "s1:1 [s2:1]"},
		"writable after a restart":      {writableAtStart.polls(1), topology.FailoverUnfenced, "s1:1 [s2:1]"},
	} {
		p := c.cluster.Rehearse()
		if got := fmt.Sprint(p.Target, " ", p.Alternatives); codes(c.world) != string(c.problem) || got != c.targets {
			t.Errorf("%s: the problems are %q and the targets %s, want %q and %s", name, codes(c.world), got, c.problem, c.targets)
		}
	}
}

func TestPreviewAgreesWithMonitor(t *testing.T) {
	for _, required := range []int{0, 1} {
		w := newWorld(true, required, 0, 0)
		w.cluster.Policy.Hooks = []recovery.Moment{recovery.FenceHost}[required:]
		preview := recovery.Preview(w.cluster.Snapshot, sqlOnly{})
		if got, want := told(preview.Rehearse()), told(w.cluster.Rehearse()); got != want {
			t.Errorf("with %d synchronous replicas, the preview is %q, want %q", required, got, want)
		}
	}
}

func TestStalledReplicaIsNotChosenAgain(t *testing.T) {
	w := newWorld(true, 1, 0, 0).kill(0)
	w.cluster.State.Stalled = []string{"s1:1"}
	if p := w.cluster.Plan(recovery.Request{Operation: recovery.Failover}); p.Target != "s2:1" {
		t.Errorf("the target is %q, want s2:1", p.Target)
	}
}

func TestReconnectionToThePrimaryIsNoRepairOfAnIntermediate(t *testing.T) {
	w := newWorld(true, 1, 0, 0)
	w.servers[2].edit = func(m *topology.Member) { m.Upstream.State = topology.Connecting }
	needs := w.polls(2).cluster.Needs()
	if len(needs) != 1 || needs[0].Request.Operation != recovery.Repair || needs[0].Cause != topology.ReplicaNotReceiving {
		t.Errorf("the needs are %+v, want one repair with the cause replica-not-receiving", needs)
	}
}

func TestShortHeartbeatsMakeAReconnectionNeedless(t *testing.T) {
	for heartbeat, want := range map[time.Duration]int{0: 1, 400 * time.Millisecond: 0, 30 * time.Second: 1} {
		w := newWorld(true, 1, 0, 0)
		for i := 1; i <= 2; i++ {
			w.servers[i].edit = func(m *topology.Member) { m.Upstream.State, m.Upstream.Heartbeat = topology.Streaming, heartbeat }
		}
		if needs := w.kill(0).polls(2).cluster.Needs(); len(needs) != want || (want > 0 && needs[0].Request.Operation != recovery.Verify) {
			t.Errorf("with a heartbeat of %v, the needs are %+v, want %d of the operation verify", heartbeat, needs, want)
		}
	}
}
