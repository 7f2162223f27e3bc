// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && unix

package opengauss_test

import (
	"context"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsproc"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestSharedHostDies powers off the primary's host in a two-member shared-storage cluster. The
// other member takes over automatically, the failed member returns, and a switchover moves the
// primary role.
func TestSharedHostDies(t *testing.T) {
	c := share(t, 2)
	lead := c.status("a primary and a standby", whole).Primary
	c.hosts[lead].writes("first")

	var next ha.MemberID
	for name := range c.hosts {
		if name != lead {
			next = name
		}
	}
	began := time.Now()
	c.hosts[lead].kill()
	c.hosts[next].writes("second")
	t.Logf("%s writes %v after the death of %s; TTL %v", next, time.Since(began).Round(time.Millisecond), lead, c.ttl)
	c.status("its reign", func(s ha.ClusterStatus) bool { return s.Writable && s.Primary == next })

	c.hosts[lead].end()
	c.hosts[lead].boot()
	c.status("the lost member", whole)
	ctx, cancel := context.WithTimeout(t.Context(), c.wait)
	defer cancel()
	answer, err := c.admin.Switchover(ctx, lead)
	if err != nil || answer.Primary != lead {
		t.Fatalf("switchover to %s: %+v, %v", lead, answer, err)
	}
	c.status("the new primary", func(s ha.ClusterStatus) bool { return whole(s) && s.Primary == lead })
	c.hosts[lead].writes("third")
}

// TestSharedImmediateStopDoesNotWaitForTheServer freezes the server, as a stand-in for one that waits for DMS after the signal.
func TestSharedImmediateStopDoesNotWaitForTheServer(t *testing.T) {
	c := share(t, 2)
	h := c.hosts[c.status("a primary and a standby", whole).Primary]
	srv, err := gsproc.Find(h.cfg.Config.DataDir)
	if err != nil || srv.PID == 0 {
		t.Fatalf("Find = %+v, %v; want the primary's server", srv, err)
	}
	testkit.Must(t, syscall.Kill(srv.PID, syscall.SIGSTOP))
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
	defer cancel()
	if err := h.Stop(ctx, ha.StopImmediate); err != nil || postmaster.Alive(srv.PID) {
		t.Errorf("Stop = %v, and the server is alive: %t; want it gone", err, postmaster.Alive(srv.PID))
	}
}
