// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/hatest"
)

// requestsInAdvice returns the steps with a request that the remedies have after some simulated incidents, by their commands.
func requestsInAdvice(t *testing.T) map[string]ha.RemedyStep {
	synchronous := ha.Settings{Durability: ha.Durability{K: 1}}
	found := map[string]ha.RemedyStep{}
	for script, o := range map[string]hatest.Options{
		"pause; kill-server primary":                          {},
		"crash standby":                                       {},
		"stop-cluster":                                        {},
		"approve on; crash primary":                           {},
		"crash standby; run 20s; crash primary":               {Settings: synchronous},
		"downtime m2 force; downtime m3 force; crash primary": {},
		"crash m3; exchange m3; restart m3":                   {},
		"crash standby; crash standby; crash m2; crash m3":    {Settings: synchronous},
		"crash m2; crash m3":                                  {Group: true, Settings: ha.Settings{Arbitration: ha.ArbitrationDCF}},
		"crash m4":                                            {Members: 4, Group: true, Settings: ha.Settings{Arbitration: ha.ArbitrationDCF}},
		"source crash":                                        {Source: true, Empty: true},
	} {
		c := hatest.NewCluster(o)
		c.Settle(time.Minute)
		for command := range strings.SplitSeq(script+"; run 1m", "; ") {
			if err := c.Do(command); err != nil {
				t.Fatal(err)
			}
		}
		for _, r := range ha.StatusOf("orders", c.Records()).Advice {
			for _, step := range r.Steps {
				if step.Order != nil {
					found[strings.Join(step.Command, " ")] = step
				}
			}
		}
	}
	return found
}

// TestCommandsOfRemediesSubmitTheirRequests checks that a command and a control plane's button do the same.
func TestCommandsOfRemediesSubmitTheirRequests(t *testing.T) {
	steps := requestsInAdvice(t)
	var kinds []ha.OrderKind
	l := newLab(t, "m1", "m2", "m3")
	for command, step := range steps {
		got := l.run(append(slices.Clone(step.Command[1:]), "--dry-run", "-o", "json")...)
		var plan ha.Plan
		if err := json.Unmarshal([]byte(got.out), &plan); err != nil || !sameRequest(plan.Order, *step.Order) {
			t.Errorf("%s: %v, want a plan for %+v", command, got, *step.Order)
		}
		kinds = append(kinds, step.Order.Kind)
	}
	for _, want := range []ha.OrderKind{
		ha.OrderResume, ha.OrderRemove, ha.OrderStart, ha.OrderApprove, ha.OrderFailover, ha.OrderEndDowntime, ha.OrderRunMode, ha.OrderPromoteCluster,
	} {
		if !slices.Contains(kinds, want) {
			t.Errorf("no incident has a remedy with a %s request, want one", want)
		}
	}
}

// sameRequest ignores the settings, which the command reads from its own cluster.
func sameRequest(a, b ha.Order) bool {
	a.Settings, b.Settings = nil, nil
	return reflect.DeepEqual(a, b)
}
