// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"context"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestSecondRunWithNewData deletes the data directory while the old database is still registered in
// the store. The resulting message must explain the mismatch and suggest a fix that works.
func TestSecondRunWithNewData(t *testing.T) {
	needPostgres(t)
	ctx, store := testContext(t), memory.New()
	m := newMember(t, tempDir(t), "m1")
	admin := ha.NewAdmin(store, "c1", "test")
	start := func() *ha.Node {
		t.Helper()
		n, err := ha.Start(ctx, ha.Config{Cluster: "c1", Name: "m1", Address: m.Upstream().Address, Engine: m.engine, Store: store, Logger: logger()})
		testkit.Must(t, err)
		return n
	}
	n := start()
	first, err := admin.AwaitPrimary(ctx)
	testkit.Must(t, err)
	testkit.Must(t, n.Close(ctx))
	testkit.Must(t, os.RemoveAll(m.cfg.DataDir))

	n = start()
	why := "no member has the cluster's database " + first.SystemID
	eventually(ctx, t, func() bool { // the message appears only after the member has checked its data
		short, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		_, err = admin.AwaitPrimary(short)
		if err == nil {
			t.Fatal("there is a primary")
		}
		return strings.Contains(err.Error(), why)
	})
	status, err := admin.Status(ctx)
	testkit.Must(t, err)
	if !slices.ContainsFunc(status.Advice, func(r ha.Remedy) bool { return strings.Contains(r.Text, "gausskit forget c1") }) {
		t.Errorf("the remedies are %+v, want one with gausskit forget", status.Advice)
	}
	testkit.Must(t, n.Close(ctx))
	testkit.Must(t, admin.Forget(ctx, "c1"))

	n = start()
	second, err := admin.AwaitPrimary(ctx)
	testkit.Must(t, err)
	if second.SystemID == first.SystemID || second.Term != 1 || !m.observe(ctx, t).Writable {
		t.Errorf("status of the second run = %+v, want a new, writable database in term 1", second)
	}
	testkit.Must(t, n.Close(ctx))
}
