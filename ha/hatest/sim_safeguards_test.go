// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest_test

import (
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/hatest"
)

// TestSchedulesIncludeEveryKindOfFault checks that each kind of action fails in some random schedule. Device
// actions must also fail in the ways that are specific to devices.
func TestSchedulesIncludeEveryKindOfFault(t *testing.T) {
	drawn := map[string]bool{}
	for seed := range uint64(1500) {
		theme := hatest.ThemeOf(seed)
		o := hatest.ThemedOptions(seed, 0, theme)
		for _, step := range hatest.RandomSchedule(seed, o, theme) {
			if words := strings.Fields(step.Do); words[0] == "fail" {
				drawn[words[2]], drawn[words[2]+" "+words[3]] = true, true
			}
		}
	}
	for k := ha.ActLease; k.String() != "" && !strings.Contains(k.String(), "("); k++ {
		if !drawn[strings.ReplaceAll(k.String(), " ", "-")] {
			t.Errorf("no schedule lets %q fail", k)
		}
		if k == ha.ActShadow {
			break
		}
	}
	for _, want := range []string{"disarm-watchdog denied", "feed-watchdog late", "arm-watchdog slow", "fence denied", "fence late", "ask-primary slow", "shadow lost"} {
		if !drawn[want] {
			t.Errorf("no schedule draws %q", want)
		}
	}
}

// TestWatchdogThatMayBeDisarmed checks that a member is not promoted without a watchdog (rule W2).
// It covers two cases: disarming took effect but reported a failure, and disarming was confirmed
// just before the promotion.
func TestWatchdogThatMayBeDisarmed(t *testing.T) {
	for _, how := range []string{"denied", "unanswered", "late", "slow", "fail", "lost"} {
		for seed := range uint64(3) {
			o := hatest.Options{Seed: seed, Members: 2, Device: true, DeviceRequired: true}
			o.Settings.TTL = 10 * time.Second // long enough that the watchdog does not fire first
			c := hatest.NewCluster(o)
			for _, s := range []string{"settle 30s", "fail primary disarm-watchdog " + how, "switchover standby", "run 1500ms", "switchover standby", "run 30s", "settle 60s"} {
				if err := c.Do(s); err != nil {
					t.Fatal(err)
				}
			}
			if err := c.Broken(); err != nil {
				t.Errorf("%s, seed %d broke a rule: %v; want no error", how, seed, err)
			}
			if c.Term() < 3 {
				t.Errorf("%s, seed %d: term %d: no switchover back", how, seed, c.Term())
			}
		}
	}
}

// TestSafeguardsThatFail checks a cluster that requires a safeguard device. The cluster must obey
// the safety rules and recover, no matter how the device's operations fail.
func TestSafeguardsThatFail(t *testing.T) {
	for _, kind := range []string{"arm-watchdog", "feed-watchdog", "disarm-watchdog", "fence"} {
		for _, how := range []string{"fail", "lost", "unanswered", "late", "slow", "denied", "crash-before", "kill-after"} {
			o := hatest.Options{Seed: 7, Device: true, DeviceRequired: true, Fencer: true}
			o.Settings.Fencing = ha.FenceDevice
			c := hatest.NewCluster(o)
			for _, s := range []string{"settle 30s", "fail all " + kind + " " + how, "crash primary", "run 8s", "restart all", "run 5s", "switchover", "run 5s", "heal-all", "settle 60s"} {
				if err := c.Do(s); err != nil {
					t.Fatal(err)
				}
			}
			if err := c.Broken(); err != nil {
				t.Errorf("%s %s broke a rule: %v; want no error", kind, how, err)
			}
			if c.Primary() == "" {
				t.Errorf("%s %s: the cluster has no primary, want one", kind, how)
			}
		}
	}
}

func TestFalseFailureAppliesOnlyToDevices(t *testing.T) {
	c := hatest.NewCluster(hatest.Options{})
	if err := c.Do("fail m1 promote denied"); err == nil {
		t.Error("an engine may be denied")
	}
}
