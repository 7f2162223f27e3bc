// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build !race

package hatest

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// A mishap raises an alarm in a simulated cluster.
type mishap struct {
	alarm   ha.AlarmCode
	cluster string // the options of [Play]
	script  string // commands, separated by semicolons
	passes  bool   // the alarm ends, or turns into another, without an operator
}

// mishaps has the alarms whose cause and cure the simulator models. The others are in test/kinds.
var mishaps = []mishap{ // read-only
	{alarm: "writes-blocked", cluster: "sync=1 quorum", script: "settle 1m; crash m1; crash m3"},
	{alarm: "no-primary", cluster: "sync=1", script: "settle 1m; crash all"},
	{alarm: "data-missing", cluster: "sync=1", script: "settle 1m; crash all; exchange all; restart all"},
	{alarm: "no-cluster", cluster: "empty late=3"},
	{alarm: "starting", cluster: "empty", passes: true},
	{alarm: "split-brain", cluster: "shadow", script: "run 10s; foreign split"},
	{alarm: "degraded", cluster: "members=2 sync=1 degrade=2s", script: "settle 1m; crash standby"},
	{alarm: "no-failover-candidate", cluster: "members=2", script: "settle 1m; unfit standby settings"},
	{alarm: "manager-down", cluster: "sync=1", script: "settle 1m; kill-node standby"},
	{alarm: "primary-without-lease", cluster: "sync=1 quorum", script: "settle 1m; cut-off primary"},
	{alarm: "former-primary", cluster: "sync=1 quorum ttl=30s", script: "settle 1m; crash primary", passes: true},
	{alarm: "probe-failed", cluster: "sync=1", script: "settle 1m; probe standby veto"},
	{alarm: "rejoining", cluster: "sync=1", script: "settle 1m; slow-disk m3 5; reinit m3", passes: true},
	{alarm: "rejoin-held", cluster: "sync=1", script: "settle 1m; start-by-hand m3 5; restart m3"},
	{alarm: "long-pause", cluster: "sync=1", script: "settle 1m; pause; run 1s; clock all 2h"},
	{alarm: "long-downtime", cluster: "sync=1", script: "settle 1m; downtime standby; run 1s; clock all 25h"},
	{alarm: "store-unreachable", cluster: "sync=1", script: "settle 1m; store down"},
	{alarm: "store-recovery", cluster: "sync=1", script: "settle 1m; run 3s; crash all; wipe-store; restart m3"},
	{alarm: "majority-lost", cluster: "dcf", script: "settle 1m; crash m2; crash m3"},
	{alarm: "minority-mode", cluster: "dcf", script: "settle 1m; crash m2; crash m3; run 30s; minority m1 honest"},
	{alarm: "group-copying", cluster: "dcf empty", passes: true},
	{alarm: "no-main-standby", cluster: "source empty", script: "settle 1m; crash all"},
	{alarm: "source-unreachable", cluster: "source empty", script: "settle 1m; source cut"},
	{alarm: "superseded", cluster: "source", script: "settle 1m; partner; run 5s; source seize"},
	{alarm: "partner-writable", cluster: "source", script: "settle 1m; partner; run 5s; pause; run 1s; source seize"},
	{alarm: "no-source", cluster: "source", script: "settle 1m; hold"},
}

// TestAlarmsEndByTheirRemedies lets the operator follow only the remedies for one alarm until it has ended, and then heal the cluster.
func TestAlarmsEndByTheirRemedies(t *testing.T) {
	for _, m := range mishaps {
		t.Run(string(m.alarm), func(t *testing.T) {
			o, err := parseOptions(strings.Fields("members=3 seed=1 gate " + m.cluster))
			if err != nil {
				t.Fatal(err)
			}
			o.monitors, o.Trace = true, true
			op := &operator{c: NewCluster(o), tried: map[string]int{}, followed: map[ha.AlarmCode]bool{}}
			if err := op.end(m); err != nil {
				story := op.c.story
				t.Errorf("%v; the trace ends with:\n%s", err, strings.Join(story[max(0, len(story)-40):], "\n"))
			}
		})
	}
}

func (op *operator) end(m mishap) error {
	c := op.c
	if err := op.strike(m); err != nil {
		return err
	}
	followed := false
	for s, raised := op.statusFor(m.alarm); raised; s, raised = op.statusFor(m.alarm) {
		r, found := op.choose(&s)
		if !found {
			return fmt.Errorf("no remedy ends the alarm: %q", s.Alarms())
		}
		c.tell("* remedy for %s: %s", r.Alarm, r.Text)
		if err := op.follow(r); err != nil {
			return err
		}
		followed = true
		c.Run(op.patience())
	}
	if !followed {
		return fmt.Errorf("the alarm has ended without a remedy: %q", op.status().Alarms())
	}
	return op.work()
}

// strike plays a mishap's script, and waits for its alarm. It then gives an alarm that needs an operator the time to end without one.
func (op *operator) strike(m mishap) error {
	c := op.c
	for command := range strings.SplitSeq(m.script, ";") {
		if strings.TrimSpace(command) == "hold" { // as a failover of sites begins
			c.Order(ha.Order{Kind: ha.OrderFollowCluster, Source: c.other.named(), Hold: true})
		} else if err := c.Do(command); err != nil {
			return err
		}
	}
	const interval = 10 * time.Millisecond
	for end := c.Now() + time.Minute; ; c.Run(interval) {
		if _, raised := op.statusFor(m.alarm); raised {
			break
		}
		if c.Now() > end || c.Broken() != nil {
			return fmt.Errorf("the alarm is not among %q; broken rule: %v", op.status().Alarms(), c.Broken())
		}
	}
	if !m.passes {
		c.Run(2 * op.patience())
	}
	return c.Broken()
}

// statusFor returns the status with only the remedies for an alarm, and whether the status has that alarm.
func (op *operator) statusFor(code ha.AlarmCode) (s ha.ClusterStatus, raised bool) {
	s = op.status()
	if op.c.store.down { // there is only the advice
		return s, s.Advice[0].Alarm == code
	}
	alarms := s.ActiveAlarms()
	s.Advice = slices.DeleteFunc(s.Advice, func(r ha.Remedy) bool {
		return !slices.ContainsFunc(r.Ends, func(i int) bool { return alarms[i].Code == code })
	})
	return s, slices.ContainsFunc(alarms, func(a ha.Alarm) bool { return a.Code == code })
}

// TestEveryAlarmIsExercised checks that each alarm has a mishap here or in test/kinds, or else a reason in docs/internals/drill.md.
func TestEveryAlarmIsExercised(t *testing.T) {
	exercised := codesIn(t, "../../test/kinds/mishaps*_test.go", `mishap\{"([a-z-]+)"`)
	for _, m := range mishaps {
		exercised = append(exercised, m.alarm)
	}
	impossible := codesIn(t, "../../docs/internals/drill.md", "(?m)^\\| `([a-z-]+)` \\| \\S")
	for _, code := range ha.AlarmCodes() {
		if slices.Contains(exercised, code) == slices.Contains(impossible, code) {
			t.Errorf("%s has a mishap: %t; want either a mishap, or a reason in docs/internals/drill.md", code, slices.Contains(exercised, code))
		}
	}
	for _, code := range slices.Concat(exercised, impossible) {
		if !slices.Contains(ha.AlarmCodes(), code) {
			t.Errorf("%s is listed, but is no alarm code", code)
		}
	}
}

// codesIn returns the first group of each match in some files.
func codesIn(t *testing.T, glob, pattern string) (codes []ha.AlarmCode) {
	files, _ := filepath.Glob(glob) // the pattern is valid
	if len(files) == 0 {
		t.Skipf("%s is not part of a downloaded module", glob)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(string(text), -1) {
			codes = append(codes, ha.AlarmCode(match[1]))
		}
	}
	return codes
}
