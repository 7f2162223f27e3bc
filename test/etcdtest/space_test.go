// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package etcdtest_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/embed"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/etcd"
	"github.com/gausskit/gausskit/ha/hatest"
)

// quota is the etcd database size limit in these tests. The servers commit each write separately,
// so that the database grows toward the limit in small steps.
const quota = 4 << 20

func TestFullStoreIsAnAlarmAndRecovers(t *testing.T) {
	t.Run("newest", func(t *testing.T) {
		t.Parallel()
		fillAndRecover(t, server(t, func(cfg *embed.Config) { cfg.QuotaBackendBytes, cfg.BackendBatchLimit = quota, 1 }).Endpoints()[0])
	})
	t.Run("installed", func(t *testing.T) {
		t.Parallel()
		fillAndRecover(t, installed(t, fmt.Sprint("--quota-backend-bytes=", quota), "--backend-batch-limit=1"))
	})
}

func fillAndRecover(t *testing.T, endpoint string) {
	ctx := bounded(t, 3*time.Minute)
	cfg := etcd.Config{Endpoints: []string{endpoint}, DialTimeout: patience}
	admin := ha.NewAdmin(open(t, cfg), "orders", "test")
	c, err := clientv3.New(clientv3.Config{Endpoints: cfg.Endpoints, Logger: zap.NewNop()})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	must := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	kill := func(n *ha.Node) {
		ended, cancel := context.WithCancel(ctx)
		cancel()
		_ = n.Close(ended) // reports that there was no time for a handover
	}
	core, logs := observer.New(zap.InfoLevel)
	servers, nodes := hatest.NewServers(), map[ha.MemberID]*ha.Node{}
	for _, name := range []ha.MemberID{"m1", "m2", "m3"} {
		db := servers.Server(name)
		nodes[name], err = ha.Start(ctx, ha.Config{Cluster: "orders", Name: name, Address: db.Address(), Engine: db, Store: dial(t, cfg), Logger: zap.New(core)})
		must(nil, err)
		defer kill(nodes[name])
	}
	var status ha.ClusterStatus
	await := func(what string, done func() bool) {
		t.Helper()
		for {
			if status, err = admin.Status(ctx); err == nil && done() {
				return
			}
			if idle(t, 100*time.Millisecond); ctx.Err() != nil {
				t.Fatalf("timed out waiting for: %s: %v, %q", what, err, status.Alarms())
			}
		}
	}
	has := func(s ha.ClusterStatus, code ha.AlarmCode) bool {
		return slices.ContainsFunc(s.ActiveAlarms(), func(a ha.Alarm) bool { return a.Code == code })
	}
	everywhere := func(code ha.AlarmCode) {
		t.Helper()
		await(string(code), func() bool {
			known, _ := nodes["m2"].Cluster()
			logged := logs.FilterMessage("alarm raised").FilterField(zap.String("code", string(code))).Len()
			return has(status, code) && has(known, code) && logged == len(nodes)
		})
		watch, stop := context.WithCancel(ctx)
		defer stop()
		for s := range admin.Watch(watch) {
			if has(s, code) {
				return
			}
		}
		t.Fatalf("a watch never reported %s", code)
	}
	await("healthy", func() bool { return status.Writable && len(status.Members) == 3 && len(status.Alarms()) == 0 })
	primary := status.Primary

	junk := strings.Repeat("x", 32<<10)
	for size := int64(0); size < quota*82/100; {
		must(c.Put(ctx, "junk", junk))
		s, err := c.Status(ctx, endpoint)
		must(s, err)
		size = s.DbSize
	}
	everywhere(ha.AlarmStoreNearlyFull)
	for err == nil {
		_, err = c.Put(ctx, "junk", junk)
	}
	if !errors.Is(err, rpctypes.ErrNoSpace) {
		t.Fatal(err)
	}
	everywhere(ha.AlarmStoreFull)
	if _, err := admin.Switchover(ctx, ""); !errors.Is(err, dcs.ErrUnavailable) || ha.Uncertain(err) || !errors.Is(err, dcs.ErrFull) {
		t.Errorf("a switchover while etcd is full: %v", err)
	}
	if _, err := dial(t, cfg).Grant(ctx, time.Minute); !errors.Is(err, dcs.ErrFull) || !dcs.Uncertain(err) {
		t.Errorf("a write that etcd rejects: %v", err)
	}
	if !nodes[primary].Status().TakesWrites {
		t.Error("the primary has stopped because etcd is full")
	}
	kill(nodes[primary])
	await("without a primary", func() bool { return status.Primary == "" && has(status, ha.AlarmStoreFull) })

	must(c.Compact(ctx, int64(status.Revision), clientv3.WithCompactPhysical()))
	must(c.Defragment(ctx, endpoint))
	must(c.AlarmDisarm(ctx, &clientv3.AlarmMember{}))
	await("recovered", func() bool {
		cleared := logs.FilterMessage("alarm cleared").FilterField(zap.String("code", string(ha.AlarmStoreFull))).Len()
		return status.Writable && status.Primary != primary && status.Warnings.IsZero() && cleared == len(nodes)-1
	})
}
