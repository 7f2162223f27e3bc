// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// demoServers are the real or simulated database servers of a demo.
type demoServers interface {
	// insert commits a row on a member. The first row has the number 0.
	insert(ctx context.Context, on ha.MemberID, row int) error
	count(ctx context.Context, on ha.MemberID) (int, error)
	kill(name ha.MemberID) error
}

// demoReady reports whether all members have joined, so that the cluster survives a failure.
func demoReady(s *ha.ClusterStatus) bool {
	streaming := 0
	for _, m := range s.Members {
		if m.Status.Streaming && m.Status.Upstream == s.Primary {
			streaming++
		}
	}
	return s.Writable && streaming == demoMembers-1 && len(s.Alarms()) == 0
}

// awaitDemo returns the primary of the first status that meets a condition.
func awaitDemo(ctx context.Context, admin *ha.Admin, what string, met func(*ha.ClusterStatus) bool) (ha.MemberID, error) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Minute)
	defer cancel()
	var last ha.ClusterStatus
	for last = range admin.Watch(ctx) {
		if met(&last) {
			return last.Primary, nil
		}
	}
	return "", fmt.Errorf("waiting for %s (alarms: %q): %w", what, last.Alarms(), context.Cause(ctx))
}

func (p *demoCommand) demoEvent(format string, args ...any) {
	fmt.Fprintf(p.out, "%s  %s\n", time.Now().Format("15:04:05.0"), fmt.Sprintf(format, args...))
}

// showFailover commits rows, kills the primary's server, and checks that the new primary has them
// all. It returns the new primary when the old one has rejoined.
func (p *demoCommand) showFailover(ctx context.Context, admin *ha.Admin, servers demoServers, old ha.MemberID) (ha.MemberID, error) {
	const rows = 10
	p.demoEvent("%s is primary, and each commit waits for one of its two standbys", old)
	for row := range rows {
		if err := servers.insert(ctx, old, row); err != nil {
			return "", fmt.Errorf("cannot write to %s: %w", old, err)
		}
	}
	p.demoEvent("committed %d rows; killing the server of %s", rows, old)
	if err := servers.kill(old); err != nil {
		return "", fmt.Errorf("cannot kill the server of %s: %w", old, err)
	}
	primary, err := awaitDemo(ctx, admin, "a new primary", func(s *ha.ClusterStatus) bool { return s.Writable && s.Primary != old })
	if err != nil {
		return "", err
	}
	found, err := servers.count(ctx, primary)
	if err != nil {
		return "", fmt.Errorf("cannot read from %s: %w", primary, err)
	}
	if found != rows {
		return "", fmt.Errorf("the new primary %s has %d of the %d committed rows", primary, found, rows)
	}
	if err := servers.insert(ctx, primary, rows); err != nil {
		return "", fmt.Errorf("cannot write to %s: %w", primary, err)
	}
	p.demoEvent("failover: %s is primary, has all %d rows, and has committed another", primary, found)
	if primary, err = awaitDemo(ctx, admin, string(old)+" to rejoin", demoReady); err != nil {
		return "", err
	}
	p.demoEvent("%s has rejoined as a standby", old)
	return primary, nil
}

// showPrimaries prints each change of the primary until ctx ends.
func (p *demoCommand) showPrimaries(ctx context.Context, admin *ha.Admin, primary ha.MemberID) error {
	for s := range admin.Watch(ctx) {
		if s.Writable && s.Primary != primary {
			primary = s.Primary
			p.demoEvent("%s is primary now (term %d)", primary, s.Term)
		}
	}
	return context.Cause(ctx)
}
