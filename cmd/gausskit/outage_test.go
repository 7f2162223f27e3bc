// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
)

func TestStatusShowsExpectedOutage(t *testing.T) {
	for want, o := range map[string]ha.ExpectedOutage{
		"about 1.4 s if the primary's host is lost, about 0.3 s if":   {HostLostSeconds: 1.37, ServerKilledSeconds: 0.28},
		"about 2.9 s if the primary's host loses power, about 24.6 s": {HostLostSeconds: 2.9, HostHungSeconds: 24.6},
		"no estimate if the primary's host is lost, about 8.0 s if":   {ServerKilledSeconds: 8},
	} {
		var out strings.Builder
		new(program).writeDetails(&out, &ha.ClusterStatus{ExpectedOutage: &o})
		if !strings.Contains(out.String(), "outage     "+want) {
			t.Errorf("the details for %+v are %q, want %q", o, out.String(), want)
		}
	}
}

func TestForecastText(t *testing.T) {
	for want, f := range map[string]ha.FailoverForecast{
		"no member would be promoted: the cluster is paused": {Obstacle: "the cluster is paused"},
		"after a delay of 4 s for repeated failovers, and lose no acknowledged write": {
			Successor: "m2", Lossless: true, DelaySeconds: 4, HostLostSeconds: 80, ServerKilledSeconds: 90,
		},
		"could lose the latest writes (asynchronous, 1 KiB behind)": {Successor: "m2", LossReason: "asynchronous", Behind: ha.KiB, HostLostSeconds: 80},
		"m2 or m3 would be promoted by the managers' custom policy": {Successor: "m2", Candidates: []ha.MemberID{"m2", "m3"}},
		"m2 would be promoted as a last resort":                     {Successor: "m2", LastResort: true},
		"as a last resort although replay is paused":                {Successor: "m2", Despite: "replay is paused"},
		"needs an operator if m3, which cannot be promoted":         {Successor: "m2", Blockers: []ha.MemberID{"m3"}},
		"commits would then wait for another standby":               {Successor: "m2", Lossless: true},
	} {
		if got := forecastText(&f); !strings.Contains(got, want) {
			t.Errorf("forecastText(%+v) = %q, want %q in it", f, got, want)
		}
	}
}

func TestOutageStatesTheUsualTimeBeforeTheBound(t *testing.T) {
	const bound = "at worst 91 s, if every step takes its full timeout (promoteLimit alone is 60 s)"
	for want, usual := range map[string]*ha.ExpectedOutage{
		bound: nil,
		"about 4.5 s if the primary's host is lost, about 0.6 s if its server crashes; " + bound: {HostLostSeconds: 4.5, ServerKilledSeconds: 0.6},
	} {
		s := ha.ClusterStatus{Settings: ha.Settings{}.WithDefaults(), ExpectedOutage: usual, Failover: &ha.FailoverForecast{HostLostSeconds: 80, ServerKilledSeconds: 91}}
		if got := outageText(&s); got != want {
			t.Errorf("outageText() = %q, want %q", got, want)
		}
	}
}
