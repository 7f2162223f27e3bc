// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build unix

package opengauss_test

import (
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/memory"
)

// TestSharedSiteIsLost powers off all hosts of the first cluster and promotes the second. The first
// cluster is then copied from the second, and the two switch roles.
func TestSharedSiteIsLost(t *testing.T) {
	if !realPrograms() {
		t.Skip("needs real programs: simulated storage has no data to copy")
	}
	s := makeSites(t, 2)
	lead := s.north.status("a primary of north", whole).Primary
	s.north.hosts[lead].writes("first")
	s.south.source = s.north.asSource("north")
	s.south.boots()
	s.south.follows()

	for _, h := range s.north.hosts {
		h.kill()
	}
	began := time.Now()
	answer, err := s.south.admin.PromoteCluster(t.Context(), ha.PromoteClusterSpec{SourceStopped: true, Reason: "the site burns"})
	if err != nil {
		t.Fatalf("PromoteCluster = %+v, %v; want success", answer, err)
	}
	lead = s.south.status("a primary of south", func(s ha.ClusterStatus) bool { return s.Writable }).Primary
	s.south.hosts[lead].writes("second")
	t.Logf("the second site writes after %v", time.Since(began).Round(time.Millisecond))

	for _, h := range s.north.hosts {
		h.end()
	}
	d := s.plan
	d.Primary, d.Standby = d.Standby, d.Primary
	p, err := d.CopyPlan()
	if err != nil {
		t.Fatal(err)
	}
	_, as := serverUser(t)
	carryOut(t, p, as, func() {})
	s.north.store = memory.New()
	s.north.admin = ha.NewAdmin(s.north.store, "c", "test")
	s.north.source = s.south.asSource("south")
	s.north.boots()
	s.north.follows()
	s.changePlaces(s.south, s.north, "third")
}
