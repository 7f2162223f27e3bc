// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest_test

import (
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/hatest"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
)

// watchedCluster returns a settled cluster of three whose managers operate watchdogs.
func watchedCluster(t *testing.T, o hatest.Options) *hatest.Cluster {
	t.Helper()
	o.Device = true
	c := hatest.NewCluster(o)
	if !c.Settle(time.Minute) {
		t.Fatal("the cluster does not settle")
	}
	return c
}

// TestWatchdogSparesHealthyServers checks that no machine is reset during hours of operation that
// include switchovers, server restarts and a store outage.
func TestWatchdogSparesHealthyServers(t *testing.T) {
	for _, quorum := range []bool{false, true} {
		o := hatest.Options{DeviceRequired: true, ClockDrift: true}
		if quorum {
			o.Settings.Durability = ha.Durability{K: 1, Quorum: true}
		}
		c := watchedCluster(t, o)
		for range 6 {
			c.Switchover("")
			c.Run(20 * time.Second)
			c.KillServer(c.Primary())
			c.Run(20 * time.Second)
			old := c.Primary()
			c.Close(old)
			c.Run(20 * time.Second)
			c.Restart(old)
			c.Run(20 * time.Second)
			c.StoreDown()
			c.Run(20 * time.Second)
			c.StoreUp()
			c.Run(20 * time.Second)
		}
		if err := c.Broken(); err != nil {
			t.Error(err)
		}
		if n := c.Resets(); n != 0 {
			t.Errorf("quorum %v: %d machines were reset", quorum, n)
		}
		if !c.Settle(time.Minute) {
			t.Error("the cluster does not settle at the end")
		}
	}
}

// TestWatchdogStopsUnmanagedServers checks that a primary whose manager is killed or frozen is
// reset before its lease can expire. Two servers must never be writable at once, and the cluster
// must soon have a primary again.
func TestWatchdogStopsUnmanagedServers(t *testing.T) {
	for name, harm := range map[string]func(*hatest.Cluster, ha.MemberID){
		"killed": (*hatest.Cluster).KillNode,
		"frozen": (*hatest.Cluster).Freeze,
	} {
		t.Run(name, func(t *testing.T) {
			for seed := range longtest.Size[uint64](4, 20) {
				c := watchedCluster(t, hatest.Options{ClockDrift: true, Seed: seed, Sweep: time.Millisecond})
				c.Run(time.Duration(seed) * 37 * time.Millisecond)
				old, began := c.Primary(), c.Now()
				harm(c, old)
				for c.Resets() == 0 && c.Now() < began+10*time.Second {
					c.Run(10 * time.Millisecond)
				}
				if took := c.Now() - began; c.Resets() != 1 || took > 5*time.Second {
					t.Fatalf("seed %d: %d resets within %v, want one before the lease of 5s ends", seed, c.Resets(), took)
				}
				c.Run(8 * time.Second)
				// Any primary is acceptable. The old primary keeps its role if it restarted before
				// its lease expired.
				if c.Primary() == "" {
					t.Errorf("seed %d: the cluster has no primary, want one", seed)
				}
				if err := c.Broken(); err != nil {
					t.Fatalf("seed %d broke a rule: %v", seed, err)
				}
			}
		})
	}
}

// TestWatchdogInQuorumMode checks that a primary with a frozen manager keeps running if the
// watchdog mode is "automatic", because the standbys decide which member is primary. If the mode is
// "required", the primary is stopped.
func TestWatchdogInQuorumMode(t *testing.T) {
	for _, required := range []bool{false, true} {
		o := hatest.Options{DeviceRequired: required}
		o.Settings.Durability = ha.Durability{K: 1, Quorum: true}
		c := watchedCluster(t, o)
		c.Run(10 * time.Second)
		old, acked := c.Primary(), c.Acked()
		c.Freeze(old)
		c.Run(20 * time.Second)
		if want := map[bool]int{true: 1}[required]; c.Resets() != want {
			t.Errorf("required %v: %d resets, want %d", required, c.Resets(), want)
		}
		if p := c.Primary(); !required && p != old {
			t.Errorf("the primary is %q, want still %q", p, old)
		}
		if n := c.Acked() - acked; n < 100 {
			t.Errorf("required %v: %d rows acknowledged in 20 s", required, n)
		}
		if err := c.Broken(); err != nil {
			t.Error(err)
		}
	}
}

// TestRequiredWatchdogThatFails covers a candidate whose watchdog cannot be armed. If the watchdog
// is required, another member must be promoted instead. In automatic mode the failure does not
// prevent promotion.
func TestRequiredWatchdogThatFails(t *testing.T) {
	for _, required := range []bool{false, true} {
		c := watchedCluster(t, hatest.Options{DeviceRequired: required, Settings: ha.Settings{TTL: 3 * time.Second}})
		old := c.Primary()
		for _, m := range c.Members() {
			if m != old && m != "m3" {
				for range 3 {
					c.FailNext(m, ha.ActArm, hatest.FateFail)
				}
			}
		}
		c.Crash(old)
		if !c.Settle(0) {
			c.Run(30 * time.Second)
		}
		p := c.Primary()
		if p == "" || p == old {
			t.Fatalf("required %v: primary = %q, want one other than %s", required, p, old)
		}
		if required && p != "m3" {
			t.Errorf("primary is %s, whose required watchdog cannot be armed", p)
		}
		if err := c.Broken(); err != nil {
			t.Error(err)
		}
	}
}

// TestWatchdogThatMayBeArmed checks that a healthy member's machine is not reset when arming the
// watchdog reports an error but takes effect. It tests every mode.
func TestWatchdogThatMayBeArmed(t *testing.T) {
	for _, durability := range []ha.Durability{{}, {K: 1, Quorum: true}} {
		for _, how := range []hatest.Fate{hatest.FateDenied, hatest.FateLate} {
			for seed := range longtest.Size[uint64](4, 10) {
				o := hatest.Options{Seed: seed, Device: true}
				o.Settings.Durability = durability
				c := hatest.NewCluster(o)
				if !c.Settle(time.Minute) {
					t.Fatalf("seed %d: the cluster did not settle within a minute", seed)
				}
				for _, m := range c.Members() {
					c.FailNext(m, ha.ActArm, how)
				}
				c.Switchover("")
				c.Run(30 * time.Second)
				if n := c.Resets(); n != 0 || c.Broken() != nil || c.Term() != 2 {
					t.Errorf("%+v, %v, seed %d: %d machines were reset, term %d, %v", durability, how, seed, n, c.Term(), c.Broken())
				}
				for _, m := range c.Records().Members {
					if m.Status.Problem != "" {
						t.Errorf("%+v, %v, seed %d: %s still reports the problem %s", durability, how, seed, m.Name, m.Status.Problem)
					}
				}
			}
		}
	}
}
