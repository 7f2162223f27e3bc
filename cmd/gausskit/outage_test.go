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
		"about 1.4 s if the primary's host is lost, about 0.3 s if": {HostLostSeconds: 1.37, ServerKilledSeconds: 0.28},
		"no estimate if the primary's host is lost, about 8.0 s if": {ServerKilledSeconds: 8},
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
		"after a delay of 4 s for repeated failovers, and lose no acknowledged write; writes would stop for at most 90 s": {
			Successor: "m2", Lossless: true, DelaySeconds: 4, HostLostSeconds: 80, ServerKilledSeconds: 90,
		},
		"could lose the latest writes (asynchronous, 1 KiB behind)": {Successor: "m2", LossReason: "asynchronous", Behind: ha.KiB, HostLostSeconds: 80},
		"commits would then wait for another standby":               {Successor: "m2", Lossless: true},
	} {
		if got := forecastText(&f); !strings.Contains(got, want) {
			t.Errorf("forecastText(%+v) = %q, want %q in it", f, got, want)
		}
	}
}
