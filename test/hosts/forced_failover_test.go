// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/gausskit/gausskit/test/fixture"
	"github.com/gausskit/gausskit/test/testbed"
)

// A forced failover accepts the loss of earlier writes. In these tests the other side acknowledges
// writes afterwards, and the operator can still choose to keep them.

// TestOldMajorityReturnsAfterARecovery boots two lost hosts while the survivor is down, so that they
// form the old store again and acknowledge writes. The earlier forced failover must not discard those.
func TestOldMajorityReturnsAfterARecovery(t *testing.T) {
	fixture.EachEngine(t, newLabOn, (*lab).returnOldMajority)
}

func (l *lab) returnOldMajority() {
	l.startMembers()
	all := l.connTo(l.Hosts...)
	l.conn = all
	l.Table(l.conn, table)
	shared := l.insert(1, 5)
	survivor := l.Others(l.primary())[0]
	lost := l.Others(survivor)

	l.PowerOff(lost...)
	l.AwaitOutput(survivor, 0, "Keep them down", "store", "recover", "--dry-run")
	l.Expect(survivor, 0, "recovered the store", "store", "recover", "--yes")
	l.RecoverUntil(survivor, "which may have newer data")
	l.AwaitOutput(survivor, 0, "", "failover", "--force", survivor.Name, "--yes")
	// openGauss may not have flushed any WAL of the new term yet. The histories would then not have forked.
	l.AwaitOutput(survivor, 0, "", "sql", "CHECKPOINT")
	l.PowerOff(survivor)
	l.Boot(lost...)
	l.conn = l.connTo(lost...)
	late := l.insert(1000, 30)
	l.ChangeTables()
	chosen := l.primaryAmong(lost)

	l.Boot(survivor)
	l.RecoverUntil(survivor, "after the forced failover")
	l.AwaitOutput(survivor, 0, "", "failover", "--force", chosen.Name, "--yes")
	l.healthy(l.Hosts...)
	l.conn = all
	l.awaitRowsEverywhere(slices.Concat(shared, late, l.insert(3000, 1)))
}

// TestForcedFailoverDuringAPartition cuts the primary and one standby off from the store and the third member.
func TestForcedFailoverDuringAPartition(t *testing.T) {
	fixture.EachEngine(t, newLabOn, (*lab).forceFailoverInPartition)
}

func (l *lab) forceFailoverInPartition() {
	l.StartEtcd("etcd", "10.77.0.254:2379")
	l.writeMembers(l.storeLine(), `store: {endpoints: "10.77.0.254:2379"}`)
	l.Boot(l.Hosts...)
	l.replicating(l.Hosts...)
	l.CreateTables()
	former, all := l.primary(), l.connTo(l.Hosts...)
	l.conn = l.connTo(former)
	l.Table(l.conn, table)
	shared := l.insert(1, 5)
	alone := l.Others(former)[0]
	partition := func(verb string) {
		for _, h := range l.Others(alone) {
			l.ip(h, "rule "+verb+" ipproto tcp dport 2379 blackhole")
			l.ip(h, "route "+verb+" blackhole "+alone.Addr)
		}
	}

	partition("add")
	l.AwaitOutput(alone, 0, "make sure that the server of "+former.Name+" is stopped", "failover", "--force", alone.Name, "--dry-run")
	l.Expect(alone, 0, "", "failover", "--force", alone.Name, "--yes")
	late := l.insert(1000, 50)
	partition("del")
	l.RecoverUntil(alone, "after the forced failover")
	l.AwaitOutput(alone, 0, "", "failover", "--force", former.Name, "--yes")
	l.replicating(l.Hosts...)
	l.conn = all
	l.awaitRowsEverywhere(slices.Concat(shared, late, l.insert(3000, 1)))
}

// insert commits n rows, numbered from first, at a pace that spans several heartbeats.
func (l *lab) insert(first, n int64) (acknowledged []int64) {
	for row := first; row < first+n; row++ {
		l.Exec(l.conn, "INSERT INTO "+table+" SELECT $1::bigint WHERE NOT EXISTS (SELECT 1 FROM "+table+" WHERE n = $1::bigint)", row)
		acknowledged = append(acknowledged, row)
		testbed.Wait(l.Context(), 100*time.Millisecond)
	}
	return acknowledged
}

// awaitRowsEverywhere waits until every host has exactly the given rows.
func (l *lab) awaitRowsEverywhere(want []int64) {
	l.Helper()
	for _, h := range l.Hosts {
		own := l.connTo(h)
		own.ValidateConnect = nil
		l.Await("the rows of "+h.Name, func() error {
			if got := l.rows(own); !slices.Equal(got, want) {
				return fmt.Errorf("got %v, want %v", got, want)
			}
			return nil
		})
	}
}
