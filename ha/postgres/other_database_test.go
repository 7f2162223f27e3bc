// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"errors"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// The cluster went on with a new database on m-3 while the other members were down. The store is then
// recovered from a snapshot of the earlier database, which those members still have.
func TestRecoveredStoreDoesNotChooseBetweenDatabases(t *testing.T) {
	f := newFamily(t, 3)
	f.startAll()
	f.arrives("m-1", "m-2")
	for name, m := range f.members {
		f.abandon(name)
		testkit.Must(t, m.engine.Stop(f.ctx, ha.StopImmediate))
	}
	later := f.members["m-3"]
	testkit.Must(t, errors.Join(os.RemoveAll(later.cfg.DataDir), os.RemoveAll(later.cfg.DataDir+".run")))
	later.replaceEngine()
	testkit.Must(t, later.engine.Init(f.ctx))
	later.start(f.ctx, t)
	later.execIn(f.ctx, t, "postgres", "CREATE TABLE later AS SELECT generate_series(1, 500) AS n")
	testkit.Must(t, later.engine.Stop(f.ctx, ha.StopFast))

	f.until("the leases have expired", func() bool {
		return !slices.ContainsFunc(f.status().Members, func(m ha.MemberReport) bool { return m.Alive })
	})
	records, err := f.store.Load(f.ctx, "")
	testkit.Must(t, err)
	ops, err := ha.KeysOf(familyName).BeginRecovery(records, "m-1", time.Now())
	testkit.Must(t, err)
	_, err = f.store.Commit(f.ctx, dcs.Txn{Then: ops})
	testkit.Must(t, err)
	for name, m := range f.members {
		m.replaceEngine()
		f.start(name, ha.Tags{})
	}
	f.until("the alarm names the other database", func() bool {
		s := f.status()
		if s.Writable {
			t.Fatalf("%s serves the earlier database", s.Primary)
		}
		return strings.Contains(strings.Join(s.Alarms(), "\n"), "another database is on m-3")
	})
	if _, err := f.admin.Failover(f.ctx, "m-1"); !errors.Is(err, ha.ErrRefused) {
		t.Errorf("failover without force: %v, want %v", err, ha.ErrRefused)
	}
	plan, err := f.admin.Plan(f.ctx, ha.Order{Kind: ha.OrderFailover, To: "m-1", Force: true})
	testkit.Must(t, err)
	_, err = f.admin.Apply(f.ctx, plan)
	testkit.Must(t, err)
	f.arrives("m-1", "m-2")
	f.abandon("m-3")
	later.start(f.ctx, t)
	later.execIn(f.ctx, t, "postgres", "SELECT 1 / (sum(n) = 125250)::int FROM later")
}
