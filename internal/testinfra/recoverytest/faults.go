// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package recoverytest

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/recovery"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// fault is a failure scenario. Its function injects a fault into a healthy cluster, removes the
// fault after recovery, and returns the time until the first acknowledged write.
type fault struct {
	name   string
	inject func(*rand.Rand) time.Duration
}

func (l *Lab) faults() []fault {
	return []fault{
		{"killed primary", func(*rand.Rand) time.Duration { return l.LosePrimary(l.Kill, l.Start) }},
		{"silent primary", func(*rand.Rand) time.Duration { return l.LosePrimary(l.Freeze, l.Thaw) }},
		{"killed intermediate", l.loseIntermediate},
		{"switchover", l.switchover},
		{"killed primary and monitor", l.losePrimaryAndMonitor},
		{"killed replica", func(r *rand.Rand) time.Duration { return l.loseReplica(r, l.Kill, l.Start) }},
		{"silent replica", func(r *rand.Rand) time.Duration { return l.loseReplica(r, l.Freeze, l.Thaw) }},
	}
}

// Accept runs the acceptance test, which injects each kind of fault once.
func Accept(t testing.TB, c Cluster) {
	l, random := New(t, c), rand.New(rand.NewPCG(1, 1))
	for _, f := range l.faults() {
		t.Logf("=== %s", f.name)
		t.Logf("=== %s: first write after %v", f.name, f.inject(random).Round(time.Millisecond))
		l.Settle()
	}
}

// RandomFaults injects random faults for a duration, and logs how long each fault blocked writes.
func RandomFaults(t testing.TB, c Cluster, duration time.Duration) {
	seed := rand.Uint64()
	t.Logf("seed %d", seed)
	l, random := New(t, c), rand.New(rand.NewPCG(seed, 1))
	faults, outages := l.faults(), map[string][]time.Duration{}
	for end := time.Now().Add(duration); time.Now().Before(end); l.Settle() {
		f := faults[random.IntN(len(faults))]
		t.Logf("=== %s", f.name)
		outages[f.name] = append(outages[f.name], f.inject(random).Round(time.Millisecond))
	}
	for _, name := range slices.Sorted(maps.Keys(outages)) {
		times := slices.Sorted(slices.Values(outages[name]))
		t.Logf("=== %s: %d times, first write after %v (median), %v (maximum)", name, len(times), times[len(times)/2], times[len(times)-1])
	}
	t.Logf("=== %d acknowledged writes, none lost", l.clients.Len())
}

// LosePrimary disables the primary, waits for a failover that reports no data loss, and then
// restores the old primary. It returns the time until the first write on the new primary.
func (l *Lab) LosePrimary(disable, restore func(address string)) time.Duration {
	l.t.Helper()
	old, start := l.view().Primary, time.Now()
	disable(old)
	first := l.firstWrite(start, old)
	testkit.Eventually(l.t, func() error {
		history, err := l.Active().As("test").History(l.t.Context(), Name, 0)
		for _, r := range history {
			if r.Plan.Request.Operation != recovery.Failover || r.Ended.Before(start) || r.Outcome != recovery.Done {
				continue
			}
			if !r.Plan.NoLoss || r.Plan.Primary != old {
				l.t.Fatalf("after the loss of %s: %+v", old, r)
			}
			for _, e := range r.Log {
				l.t.Logf("%6d ms  %s %s", e.At.Sub(start).Milliseconds(), e.Text, e.Error)
			}
			return nil
		}
		return fmt.Errorf("no failover in the history: %+v, %w", history, err)
	})
	restore(old)
	return first.acked.Sub(start)
}

// losePrimaryAndMonitor replaces the active monitor at a random point of a failover.
func (l *Lab) losePrimaryAndMonitor(random *rand.Rand) time.Duration {
	return l.LosePrimary(func(address string) {
		active, steps := l.Active(), random.IntN(5)
		l.Kill(address)
		for timeout := time.After(time.Minute); ; {
			changed := active.Changed()
			v, _ := active.Cluster(Name) // the cluster is always configured
			if (v.Running != nil && len(v.Running.Log) >= steps) || v.Primary != address {
				break
			}
			select {
			case <-changed:
			case <-timeout:
				l.t.Fatalf("no failover began: %+v", v.Summary)
			}
		}
		i := slices.IndexFunc(l.monitors, func(m *instance) bool { return m.Monitor == active })
		l.monitors[i].stop()
		l.monitors = slices.Delete(l.monitors, i, i+1)
	}, func(address string) {
		l.monitors = append(l.monitors, l.startMonitor())
		l.Start(address)
	})
}

// direct returns the replicas that replicate directly from the primary, in random order.
func (l *Lab) direct(random *rand.Rand) []*topology.Member {
	v := l.view()
	replicas := v.Snapshot.Children(v.Primary)
	random.Shuffle(len(replicas), func(i, j int) { replicas[i], replicas[j] = replicas[j], replicas[i] })
	return replicas
}

// cascade returns a cascading replica and its source. If there is none, it first reconfigures one
// replica to follow another.
func (l *Lab) cascade(random *rand.Rand) (child, parent string) {
	v := l.view()
	for _, m := range v.Snapshot.Members {
		if v.Snapshot.Depth(m.Address) == 2 {
			return m.Address, m.Parent
		}
	}
	replicas := l.direct(random)
	l.Do(recovery.Request{Operation: recovery.Move, Member: replicas[0].Address, To: replicas[1].Address})
	l.Settle()
	return replicas[0].Address, replicas[1].Address
}

func (l *Lab) loseIntermediate(random *rand.Rand) time.Duration {
	child, parent := l.cascade(random)
	primary, start := l.view().Primary, time.Now()
	l.Kill(parent)
	first := l.firstWrite(start, "")
	testkit.Eventually(l.t, func() error {
		if m := l.view().Snapshot.Member(child); m.Parent != primary || !m.Replicating() {
			return fmt.Errorf("%s does not follow %s: %+v", child, primary, l.view().Summary)
		}
		return nil
	})
	l.Start(parent)
	l.Settle()
	if random.IntN(2) == 0 { // later faults then hit a cascading topology
		l.cascade(random)
	}
	return first.acked.Sub(start)
}

func (l *Lab) loseReplica(random *rand.Rand, disable, restore func(address string)) time.Duration {
	replica := l.direct(random)[0].Address
	primary := l.view().Primary
	start := time.Now()
	disable(replica)
	first := l.firstWrite(start, "")
	testkit.Eventually(l.t, func() error {
		if m := l.view().Snapshot.Member(replica); !m.Down() {
			return fmt.Errorf("%s is not reported as down", replica)
		}
		return nil
	})
	restore(replica)
	if now := l.Settle().Primary; now != primary {
		l.t.Fatalf("the loss of the replica %s changed the primary from %s to %s", replica, primary, now)
	}
	return first.acked.Sub(start)
}

func (l *Lab) switchover(random *rand.Rand) time.Duration {
	old := l.view().Primary
	target := l.direct(random)[0].Address
	start := time.Now()
	if r := l.Do(recovery.Request{Operation: recovery.Switchover, To: target}); !r.Plan.NoLoss || r.Plan.Target != target {
		l.t.Fatalf("switchover to %s: %+v", target, r)
	}
	return l.firstWrite(start, old).acked.Sub(start)
}
