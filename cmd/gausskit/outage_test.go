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
