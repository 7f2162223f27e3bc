// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package mysql_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/internal/testinfra/mysqltest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestRealCluster is the only short test that uses real servers. Its subtests share one cluster.
func TestRealCluster(t *testing.T) {
	mysqltest.Each(t, func(t *testing.T, f mysqltest.Flavor) {
		t.Parallel()
		// Use a long heartbeat interval, so that delays on a busy machine are not mistaken for a dead
		// replication link.
		b := newBed(t, f, mysqltest.Options{Parents: []int{0, 1}, SlowHeartbeat: true})
		b.discoversFromEveryMember()
		b.reusesSessions()
		b.namesMissingRights()
		b.switchesOver()
	})
}

func (b *bed) discoversFromEveryMember() {
	reader := &topology.Collector{Drivers: []topology.Driver{newDriver(b.t, configFor(mysqltest.Reader))}, Timeout: time.Minute}
	for _, server := range b.Servers {
		s, err := reader.Discover(b.ctx, server.Address)
		testkit.Must(b.t, err)
		if got := b.parents(s); got != "[-1 0 1]" || len(s.Members) != 3 || string(s.Kind) != string(b.Flavor) {
			b.t.Fatalf("from server %d: %s with the parents %s", server.ID, s.Kind, got)
		}
		primary, replica := s.Member(b.Servers[0].Address), s.Member(b.Servers[1].Address)
		if !primary.Writable || !primary.Sync.Strict() || primary.Binlog.File == "" || len(primary.MissingRights)+len(replica.MissingRights) > 0 {
			b.t.Errorf("primary: %+v", primary)
		}
		if replica.Writable || !replica.Upstream.Acknowledges || replica.Upstream.Heartbeat == 0 || replica.Applied.Compare(primary.Received) != topology.Equal {
			b.t.Errorf("replica: %+v, %+v", replica, replica.Upstream)
		}
		if primary.Started.IsZero() || !primary.Started.Equal(b.member(0).Started) {
			b.t.Errorf("two sessions report the start times %s and %s", primary.Started, b.member(0).Started)
		}
	}
}

func (b *bed) reusesSessions() {
	d := newDriver(b.t, configFor(mysqltest.Reader))
	const sessions = "SELECT COUNT(*) BETWEEN 1 AND 2 FROM information_schema.processlist WHERE user = 'reader' AND id > "
	newest := b.Servers[2].Value("SELECT MAX(id) FROM information_schema.processlist")
	for range 10 {
		_, err := d.Probe(b.ctx, b.Servers[2].Address)
		testkit.Must(b.t, err)
	}
	b.Servers[2].Await(sessions+newest, "1")
	testkit.Must(b.t, d.Close())
	b.Servers[2].Await(sessions+newest, "0")
}

// namesMissingRights runs the statements that a probe suggests for missing privileges, and checks
// that no privilege is missing afterwards.
func (b *bed) namesMissingRights() {
	config := configFor("newcomer")
	_, err := newDriver(b.t, config).Probe(b.ctx, b.Servers[1].Address)
	if topology.FailureOf(err) != topology.Denied || strings.Contains(err.Error(), "secret") {
		b.t.Errorf("probe with an unknown account: %v", err)
	}
	b.Servers[0].Exec(`CREATE USER newcomer IDENTIFIED BY 'it''s a "\\secret'`)
	var granted []string
	for range 10 { // granting one privilege can reveal that another is missing
		b.Sync(b.Servers[0], b.Servers[1])
		m, err := newDriver(b.t, config).Probe(b.ctx, b.Servers[1].Address)
		testkit.Must(b.t, err)
		if m.Role != topology.Replica {
			b.t.Errorf("with %q the role is %s", granted, m.Role)
		}
		if len(m.MissingRights) == 0 {
			if !slices.Contains(granted, "GRANT PROCESS ON *.* TO 'newcomer'@'%'") || m.Upstream.Heartbeat == 0 || len(m.Downstreams) != 1 {
				b.t.Errorf("after %q: %+v", granted, m)
			}
			return
		}
		granted = append(granted, m.MissingRights...)
		b.Servers[0].Exec(m.MissingRights...)
	}
	b.t.Errorf("rights are still missing after %q", granted)
}

func (b *bed) switchesOver() {
	b.insert(0, 1, 5)
	testkit.Must(b.t, b.driver.SetReadOnly(b.ctx, b.member(0), true))
	b.refresh()
	old := b.member(0)
	testkit.Must(b.t, b.driver.WaitApplied(b.ctx, b.member(1), old.Received))
	b.promote(1, old, 0)
	b.insert(1, 6, 10)
	b.Sync(b.Servers[1], b.Servers[0])
	testkit.Must(b.t, b.driver.Follow(b.ctx, b.member(2), b.member(0)))
	b.insert(1, 11, 12)
	b.Servers[2].Await(countRows, "12")
	b.expect("")
	if got := b.parents(b.snapshot); got != "[1 -1 0]" || !b.member(1).Sync.Strict() {
		b.t.Errorf("after the switchover: parents %s, %+v", got, b.member(1).Sync)
	}
}
