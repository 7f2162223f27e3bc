// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package topologytest is the conformance suite for implementations of [topology.Driver].
package topologytest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/topology"
)

// patience is the timeout for each wait and each operation.
const patience = 3 * time.Minute

// Cluster is a running, healthy cluster of real servers that a test may change.
type Cluster struct {
	Driver topology.Driver
	// Parents maps each member's address to the address of its parent. The primary maps to "". The
	// primary needs at least two direct replicas.
	Parents map[string]string
	Ports   []uint16 // see [topology.Collector].Ports
	// Write commits one row on a server as an ordinary user, and Count returns the number of rows.
	Write func(ctx context.Context, address string) error
	Count func(ctx context.Context, address string) (int, error)
	// Kill ends a server's processes without a shutdown.
	Kill func(address string)
}

type suite struct {
	*testing.T
	Cluster
	collector *topology.Collector
	snapshot  topology.Snapshot
	rows      int
}

func newSuite(t *testing.T, c Cluster) *suite {
	c.Parents = maps.Clone(c.Parents)
	return &suite{T: t, Cluster: c, collector: &topology.Collector{Drivers: []topology.Driver{c.Driver}, Ports: c.Ports, Timeout: 30 * time.Second}}
}

func (s *suite) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

// twice runs an operation two times, because every operation must be idempotent.
func (s *suite) twice(do func(context.Context) error) {
	s.Helper()
	ctx, cancel := context.WithTimeout(s.Context(), patience)
	defer cancel()
	s.must(do(ctx))
	s.must(do(ctx))
}

func (s *suite) eventually(check func() error) {
	s.Helper()
	deadline := time.After(patience)
	for err := check(); err != nil; err = check() {
		select {
		case <-time.After(50 * time.Millisecond):
		case <-deadline:
			s.Fatal(err)
		}
	}
}

func (s *suite) childrenOf(parent string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(s.Parents)), func(address string) bool { return s.Parents[address] != parent })
}

func (s *suite) member(address string) topology.Member { return *s.snapshot.Member(address) }

// healthy checks that a snapshot has the expected tree, and that replication is running on all
// replicas.
func (s *suite) healthy(snapshot topology.Snapshot) error {
	parents := map[string]string{}
	for _, m := range snapshot.Members {
		parents[m.Address] = m.Parent
		if m.Parent != "" && !m.Replicating() {
			return fmt.Errorf("%s is not replicating: %s %+v", m.Address, m.Error, m.Upstream)
		}
	}
	if !maps.Equal(parents, s.Parents) {
		return fmt.Errorf("parents are %v, want %v", parents, s.Parents)
	}
	for _, p := range topology.Analyze(snapshot, topology.Thresholds{}) {
		// Ignore inactive slots, because a slot is left behind if a replica's former parent was
		// unreachable.
		if p.Severity != topology.Notice && p.Code != topology.InactiveSlot {
			return fmt.Errorf("%s has problem %s: %s", p.Member, p.Code, p.Evidence)
		}
	}
	return nil
}

func (s *suite) discover(address string) {
	s.Helper()
	s.eventually(func() (err error) {
		if s.snapshot, err = s.collector.Discover(s.Context(), address); err != nil {
			return err
		}
		return s.healthy(s.snapshot)
	})
}

func (s *suite) await(check func(topology.Snapshot) error) {
	s.Helper()
	s.eventually(func() error {
		s.snapshot = s.collector.Refresh(s.Context(), s.snapshot)
		return check(s.snapshot)
	})
}

// TestDiscovery checks that discovery from every member gives the same, expected tree. It changes nothing.
func TestDiscovery(t *testing.T, c Cluster) {
	s := newSuite(t, c)
	for address := range s.Parents {
		s.discover(address)
	}
	ids := map[string]bool{}
	for _, m := range s.snapshot.Members {
		primary := m.Parent == ""
		if ids[m.ID] || m.ID == "" {
			t.Errorf("%s has ID %q, which is not unique", m.Address, m.ID)
		}
		ids[m.ID] = true
		if m.Version == "" || m.Started.IsZero() || !slices.Contains(c.Driver.Kinds(), m.Kind) {
			t.Errorf("%s has kind %q, version %q and start time %v", m.Address, m.Kind, m.Version, m.Started)
		}
		if m.Writable != primary || (m.Role == topology.Primary) != primary {
			t.Errorf("%s has role %s and is writable: %t", m.Address, m.Role, m.Writable)
		}
		if m.Received.IsZero() || m.Applied.IsZero() || !m.Received.Contains(m.Applied) {
			t.Errorf("%s has received %s and applied %s", m.Address, m.Received, m.Applied)
		}
	}

	text, err := json.Marshal(s.snapshot)
	s.must(err)
	var decoded topology.Snapshot
	s.must(json.Unmarshal(text, &decoded))
	if again, err := json.Marshal(decoded); err != nil || string(again) != string(text) {
		t.Errorf("JSON does not round-trip (%v):\n%s\n%s", err, text, again)
	}

	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := c.Driver.Probe(ctx, s.snapshot.Members[0].Address); err == nil {
		t.Error("Probe succeeded with a canceled context")
	}
}

// TestOperations detaches and repoints a replica, kills the primary and fails over. If the driver
// implements [topology.Lifecycle] and supports rejoining, the former primary then rejoins. No row
// may be lost.
func TestOperations(t *testing.T, c Cluster) {
	s := newSuite(t, c)
	operator, ok := c.Driver.(topology.Operator)
	if !ok {
		t.Fatal("the driver is not an Operator")
	}
	primary := s.childrenOf("")[0]
	s.discover(primary)
	var err error
	s.rows, err = s.Count(t.Context(), primary)
	s.must(err)
	s.detachAndFollow(operator, primary)
	s.rejectWrites(operator, primary, func(ctx context.Context) error { return operator.SetReadOnly(ctx, s.member(primary), true) })
	s.rejectWrites(operator, primary, func(ctx context.Context) error { return operator.Fence(ctx, s.member(primary)) })
	direct := append(s.childrenOf(primary), primary)
	promoted := s.failOver(operator, primary)
	if lifecycle, ok := operator.(topology.Lifecycle); ok && lifecycle.Supports(topology.OpRejoin, s.member(primary)) {
		s.rejoin(lifecycle, primary, promoted, direct)
	}
}

func (s *suite) write(address string) {
	s.Helper()
	ctx, cancel := context.WithTimeout(s.Context(), patience)
	defer cancel()
	s.must(s.Write(ctx, address))
	s.rows++
}

func (s *suite) awaitRows(addresses ...string) {
	s.Helper()
	for _, address := range addresses {
		s.eventually(func() error {
			n, err := s.Count(s.Context(), address)
			if err == nil && n != s.rows {
				err = fmt.Errorf("%s has %d rows, want %d", address, n, s.rows)
			}
			return err
		})
	}
}

func (s *suite) detach(operator topology.Operator, address string) (final topology.Position) {
	s.Helper()
	s.twice(func(ctx context.Context) (err error) {
		final, err = operator.Detach(ctx, s.member(address))
		return err
	})
	s.twice(func(ctx context.Context) error { return operator.WaitApplied(ctx, s.member(address), final) })
	return final
}

func (s *suite) follow(operator topology.Operator, address, parent string) {
	s.Helper()
	s.twice(func(ctx context.Context) error { return operator.Follow(ctx, s.member(address), s.member(parent)) })
	s.Parents[address] = parent
}

func (s *suite) detachAndFollow(operator topology.Operator, primary string) {
	replicas := s.childrenOf(primary)
	final := s.detach(operator, replicas[0])
	s.write(primary)
	s.awaitRows(replicas[1])
	s.snapshot = s.collector.Refresh(s.Context(), s.snapshot)
	m := s.member(replicas[0])
	if m.Upstream.State != topology.Stopped || m.Parent != primary || m.Received.Compare(final) != topology.Equal {
		s.Fatalf("after Detach at %s: parent %q, received %s, link %+v", final, m.Parent, m.Received, m.Upstream)
	}
	if order := m.Received.Compare(s.member(primary).Received); order != topology.Behind {
		s.Errorf("the detached replica's position is %s, but it should be behind", order)
	}
	s.follow(operator, replicas[0], primary)
	s.awaitRows(replicas[0])
	s.await(s.healthy)
}

func (s *suite) rejectWrites(operator topology.Operator, primary string, reject func(context.Context) error) {
	s.Helper()
	s.twice(reject)
	ctx, cancel := context.WithTimeout(s.Context(), 10*time.Second)
	defer cancel()
	if s.Write(ctx, primary) == nil {
		s.Fatal("the primary acknowledged a write")
	}
	if m := s.collector.Probe(s.Context(), s.member(primary)); m.Writable {
		s.Error("the primary is reported as writable")
	}
	s.twice(func(ctx context.Context) error { return operator.SetReadOnly(ctx, s.member(primary), false) })
	required := s.member(primary).Sync.Required
	s.await(s.healthy)
	if now := s.member(primary).Sync.Required; now != required {
		s.Errorf("commits wait for %d replicas, want %d as before", now, required)
	}
	s.write(primary)
}

func (s *suite) failOver(operator topology.Operator, primary string) string {
	replicas := s.childrenOf(primary)
	s.awaitRows(replicas...)
	s.Kill(primary)
	s.await(func(snapshot topology.Snapshot) error {
		problems := topology.Analyze(snapshot, topology.Thresholds{})
		if len(problems) == 0 || problems[0].Code != topology.DeadPrimary {
			return fmt.Errorf("problems are %+v, want %s first", problems, topology.DeadPrimary)
		}
		return nil
	})
	var promoted string
	var furthest topology.Position
	for _, address := range replicas {
		if final := s.detach(operator, address); !furthest.Contains(final) {
			promoted, furthest = address, final
		}
	}
	promotion := topology.Promotion{Sync: s.member(primary).Sync, Former: s.member(primary)}
	for _, address := range replicas {
		if address != promoted {
			promotion.Replicas = append(promotion.Replicas, s.member(address))
		}
	}
	s.twice(func(ctx context.Context) error { return operator.Promote(ctx, s.member(promoted), promotion) })
	s.Parents[promoted] = ""
	for _, replica := range promotion.Replicas {
		s.follow(operator, replica.Address, promoted)
	}
	s.twice(func(ctx context.Context) error { return operator.SetReadOnly(ctx, s.member(promoted), false) })
	s.write(promoted)
	s.awaitRows(replicas...)
	s.snapshot = s.collector.Refresh(s.Context(), s.snapshot)
	if m := s.snapshot.Primary(); m.Address != promoted || m.Sync.Required != promotion.Sync.Required {
		s.Errorf("the primary is %s with %+v, want %s with %+v", m.Address, m.Sync, promoted, promotion.Sync)
	}
	return promoted
}

func (s *suite) rejoin(lifecycle topology.Lifecycle, former, promoted string, direct []string) {
	s.twice(func(ctx context.Context) error {
		err := lifecycle.Rejoin(ctx, s.member(former), s.member(promoted))
		if errors.Is(err, topology.ErrNeedsRebuild) {
			s.Log(err)
			err = lifecycle.Rebuild(ctx, s.member(former), s.member(promoted))
		}
		return err
	})
	s.write(promoted)
	s.awaitRows(slices.Collect(maps.Keys(s.Parents))...)
	s.Parents[former] = promoted
	s.await(func(snapshot topology.Snapshot) error {
		// Some databases choose the parents of cascading replicas themselves.
		for _, m := range snapshot.Members {
			if m.Parent != "" && !slices.Contains(direct, m.Address) {
				s.Parents[m.Address] = m.Parent
			}
		}
		return s.healthy(snapshot)
	})
}
