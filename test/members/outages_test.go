// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package members

import (
	"flag"
	"fmt"
	"slices"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/test/fixture"
)

var (
	outages = flag.Int("outages", 0, "how often TestDCFOutages and TestSharedStorageOutages repeat each event; 0 skips them") // read-only
	fast    = flag.Bool("fast", false, "run those tests with the timeouts of the profile Fast")                               // read-only
)

// measure repeats an event, if -events includes it.
func measure(w *fixture.Writer, name string, event func() (repair func())) {
	if plays(name) {
		w.Measure(name, *outages, event)
	}
}

// TestDCFOutages prints the rows for DCF in docs/reference/measurements.md.
func TestDCFOutages(t *testing.T) {
	if *outages == 0 {
		t.Skip("measures real openGauss servers; needs the flag -outages")
	}
	timing := "default"
	if *fast {
		timing = "fast"
	}
	s := newGroup(t, "--timing", timing)
	if s == nil {
		return
	}
	s.wholeGroup()
	w := s.StartMeasuredWriter("Of_the_app1", s.Hosts...)
	leader := s.caughtUpGroup()
	measure(w, "switchover", func() func() {
		s.Expect(leader, 0, "", "switchover", "-y")
		return func() { leader = s.caughtUpGroup() }
	})
	measure(w, "lose-primary", func() func() {
		s.PowerOff(leader)
		return func() {
			s.Boot(leader)
			leader = s.caughtUpGroup()
		}
	})
}

// caughtUpGroup is like wholeGroup, but also waits until the followers have the leader's WAL. One that has just started
// follows the leader for a second or two before it receives any.
func (s *site) caughtUpGroup() *host {
	s.Helper()
	leader := s.wholeGroup()
	var end ha.LSN
	for _, m := range s.status().Members {
		end = max(end, m.Status.LSN)
	}
	s.AwaitStatus(s.admin, "the followers to catch up", func(status ha.ClusterStatus) bool {
		return !slices.ContainsFunc(status.Members, func(m ha.MemberReport) bool { return m.Status.LSN <= end })
	})
	return leader
}

// TestSharedStorageOutages prints the rows for shared storage in docs/reference/measurements.md.
func TestSharedStorageOutages(t *testing.T) {
	if *outages == 0 {
		t.Skip("measures real openGauss servers; needs the flag -outages")
	}
	p := newPool(t)
	if p == nil {
		return
	}
	settings := "settings: {failoverLimit: -1, " // repeated failovers would be delayed
	if *fast {
		settings += fmt.Sprintf("ttl: %v, ", ha.Fast().TTL)
	}
	for _, h := range p.Hosts {
		p.WriteFile(h.File, p.Replace(p.ReadFile(h.File), "settings: {", settings), 0o600)
	}
	p.Start(p.Hosts...)
	primary := p.healthy()
	p.createApplication(primary)
	w := p.StartMeasuredWriter("Of_the_app1", p.Hosts...)
	measure(w, "switchover", func() func() {
		p.Expect(primary, 0, "", "switchover", "-y")
		return func() { primary = p.healthy() }
	})
	measure(w, "failover", func() func() {
		p.failOver(primary, p.Others(primary)[0])
		return func() { primary = p.healthy() }
	})
	measure(w, "lose-primary", func() func() {
		p.cutPower(primary)
		return func() {
			p.boot(primary)
			primary = p.healthy()
		}
	})
}
