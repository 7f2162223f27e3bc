// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && unix

package opengauss_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// TestSharedSites makes one shared-storage cluster follow another, and switches their roles twice.
// Rows committed on one side must appear on the other. When the host of the main standby fails,
// another member must replace it.
func TestSharedSites(t *testing.T) {
	s := makeSites(t, 2)
	lead := s.north.status("a primary of north", whole).Primary
	s.north.hosts[lead].writes("first")
	s.rows.add(s.north.hosts[lead], "alone")
	s.south.source = s.north.asSource("north")
	s.south.boots()
	s.south.follows()
	s.changePlaces(s.north, s.south, "second")

	lost := s.north.follows()
	s.north.hosts[lost].kill()
	s.north.status("another main standby", func(now ha.ClusterStatus) bool {
		return slices.ContainsFunc(now.Members, func(m ha.MemberReport) bool {
			return m.Name != lost && m.Alive && m.Status.State == ha.StateMainStandby
		})
	})
	s.changePlaces(s.south, s.north, "third") // a reused pool must start with north as the primary cluster
}

// TestSharedCommitsWait verifies that the simulated servers behave like real ones under the default
// synchronous_standby_names: if WAL is streamed to another cluster, commits wait for that cluster.
func TestSharedCommitsWait(t *testing.T) {
	if realPrograms() {
		t.Skip("applies only to simulated servers")
	}
	c := newSharers(t, sharedDir(t))
	c.simulate(1)
	c.makeVolume(c)
	h := c.hosts[memberName(0)]
	h.configure("ss_disaster_mode = stream\n")
	h.boot()
	c.status("a primary", func(s ha.ClusterStatus) bool { return s.Writable })
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	if err := h.insert(ctx, "first"); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("a commit without the other cluster: %v", err)
	}
	h.configure("synchronous_standby_names = ''\n")
	if err := h.asks("SELECT pg_reload_conf()"); err != nil {
		t.Fatal(err)
	}
	h.writes("first")
}
