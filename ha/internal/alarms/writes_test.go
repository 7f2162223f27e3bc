// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package alarms

import (
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/internal/chart"
)

func TestStandbysThatRebuildAreNotElecting(t *testing.T) {
	for state, electing := range map[chart.State]bool{chart.StateRebuilding: false, chart.StateStandby: true, chart.StateElecting: true} {
		s := Cluster{Members: []Member{{Alive: true, State: chart.StatePrimary}, {Alive: true, State: chart.StateRebuilding}, {Alive: true, State: state}}}
		if text := s.electionProgress(); strings.Contains(text, "electing") != electing {
			t.Errorf("state %v: the text is %q, want it to mention an election: %t", state, text, electing)
		}
	}
}

func TestReplacedHostIsPreferredToAFailover(t *testing.T) {
	s := Cluster{Members: []Member{{Name: "m2", Alive: true, LostWAL: true, NameInUse: true}}}
	if text := s.lostWAL(); !strings.Contains(text, "old host") || strings.Contains(text, "failover") {
		t.Errorf("the advice is %q, want the old host and no failover", text)
	}
}
