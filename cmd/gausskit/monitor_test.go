// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"encoding/json"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/monitor"
	"github.com/gausskit/gausskit/ha/topology/recovery"
	"github.com/gausskit/gausskit/internal/testinfra/monitortest"
)

// monitor runs a subcommand of gausskit monitor on the lab's store.
func (l *lab) monitor(args string) answer {
	l.t.Helper()
	file := write(l.t, filepath.Join(l.t.TempDir(), "monitor.yaml"), "store: {endpoints: [127.0.0.1:2379]}")
	return l.run(append([]string{"monitor", "-c", file}, strings.Fields(args)...)...)
}

// startMonitor monitors the canned cluster "orders". The cluster "shop" exists, but is not monitored.
func (l *lab) startMonitor(admins map[string]*ha.Admin) {
	servers := &monitortest.Canned{}
	servers.Add("shop", topology.MySQL)
	cfg := monitor.Config{Store: l.store, Drivers: []topology.Driver{servers}, Admins: admins}
	cfg.Clusters = []monitor.ClusterSettings{servers.Add("orders", topology.PostgreSQL)}
	m := monitortest.Start(l.t, cfg)
	monitortest.AwaitCluster(l.t, m, "orders", "three members", func(c monitor.Cluster) bool { return c.Up == 3 && m.Status().Active })
}

func TestMonitorCommands(t *testing.T) {
	l := newLab(t)
	l.monitor("list").wants(t, exitStore, "no monitor is active")
	l.startMonitor(nil)
	for _, c := range []struct {
		args string
		code exitCode
		want string
	}{
		{"--check", exitDone, "clusters: 0"},
		{"lsit", exitUsage, "unknown command"},
		{"status", exitUsage, "status CLUSTER"},
		{"status ordres", exitRefused, "gausskit monitor list"},
		{"status orders-2:5432", exitDone, "└─ orders-3:5432"},
		{"add shop-2:5432 --name shop", exitDone, "belongs to cluster shop"},
		{"list", exitDone, "shop"},
		{"forget shop", exitDone, "done"},
		{"forget orders", exitRefused, "configuration file"},
		{"set orders --tag rack", exitUsage, "NAME=VALUE"},
		{"set orders orders-3:5432 --alias sales --tag rack=7", exitDone, "done"},
		{"downtime sales", exitUsage, "--reason"},
		{"downtime sales orders-3:5432 --reason disks --until 24h", exitDone, "done"},
		{"audit sales", exitDone, "began a downtime of orders-3:5432: disks"},
		{"switchover sales --to db9:5432 --yes", exitRefused, "is not a member"},
	} {
		l.monitor(c.args).wants(t, c.code, c.want)
	}
	var c monitor.Cluster
	if err := json.Unmarshal([]byte(l.monitor("status orders -o json").out), &c); err != nil {
		t.Fatal(err)
	}
	if traits := c.Traits["orders-3:5432"]; !traits.Downtime || traits.Tags["rack"] != "7" {
		t.Errorf("the changes are missing: %+v", traits)
	}
}

func TestMonitorPassesRequestsToMembers(t *testing.T) {
	l := newLab(t, "orders-1", "orders-2", "orders-3")
	l.startMonitor(map[string]*ha.Admin{"orders": ha.NewAdmin(l.store, "orders", "monitor")})
	target := ha.MemberID("orders-2")
	if l.status().Primary == target {
		target = "orders-3"
	}
	l.monitor("stop orders orders-2:5432 --yes").wants(t, exitRefused, "gausskit members run this cluster")
	l.monitor("switchover orders --yes --to "+string(target)+":5432").wants(t, exitDone, "ask the gausskit members")
	l.eventually(func(s *ha.ClusterStatus) bool { return s.Writable && s.Primary == target })
	l.monitor("history orders").wants(t, exitDone, "switchover", "anna")
}

func TestMonitorRequestsTheTargetOfAConfirmedPlan(t *testing.T) {
	l := newLab(t, "orders-1", "orders-2", "orders-3")
	l.startMonitor(map[string]*ha.Admin{"orders": ha.NewAdmin(l.store, "orders", "monitor")})
	client, request := monitor.NewClient(l.store, "anna"), recovery.Request{Operation: recovery.Switchover}
	plan, err := client.Plan(t.Context(), "orders", request)
	if err != nil || plan.Target == "" {
		t.Fatalf("Plan() = %+v, %v; want a target", plan, err)
	}
	// The other standby may have been ahead when the operator saw the plan.
	shown := slices.DeleteFunc([]string{"orders-1:5432", "orders-2:5432", "orders-3:5432"}, func(a string) bool { return a == plan.Primary || a == plan.Target })[0]
	id, err := client.Start(t.Context(), "orders", request, strings.Replace(plan.State, plan.Target, shown, 1))
	if err == nil {
		_, err = client.Await(t.Context(), id, func(recovery.Entry) {})
	}
	if primary := string(l.status().Primary); err != nil || primary+":5432" != shown {
		t.Errorf("the switchover ended with %v and the primary %s, want %s", err, primary, shown)
	}
}
