// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package members

import (
	"flag"
	"testing"
)

var outages = flag.Int("outages", 0, "how often TestDCFOutages and TestSharedStorageOutages repeat each event; 0 skips them") // read-only

// TestDCFOutages prints the rows for DCF in docs/reference/measurements.md.
func TestDCFOutages(t *testing.T) {
	if *outages == 0 {
		t.Skip("measures real openGauss servers; needs the flag -outages")
	}
	s := newGroup(t)
	if s == nil {
		return
	}
	leader := s.wholeGroup()
	w := s.StartMeasuredWriter("Of_the_app1", s.Hosts...)
	w.Measure("DCF: switchover", *outages, func() func() {
		s.Expect(leader, 0, "", "switchover", "-y")
		return func() { leader = s.wholeGroup() }
	})
	w.Measure("DCF: host loses power", *outages, func() func() {
		s.PowerOff(leader)
		return func() {
			s.Boot(leader)
			leader = s.wholeGroup()
		}
	})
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
	p.Start(p.Hosts...)
	primary := p.healthy()
	p.createApplication(primary)
	w := p.StartMeasuredWriter("Of_the_app1", p.Hosts...)
	w.Measure("shared storage: switchover", *outages, func() func() {
		p.Expect(primary, 0, "", "switchover", "-y")
		return func() { primary = p.healthy() }
	})
	w.Measure("shared storage: requested failover", *outages, func() func() {
		p.failOver(primary, p.Others(primary)[0])
		return func() { primary = p.healthy() }
	})
	w.Measure("shared storage: host loses power", *outages, func() func() {
		p.cutPower(primary)
		return func() {
			p.boot(primary)
			primary = p.healthy()
		}
	})
}
