// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build unix

package opengauss_test

import (
	"context"

	"github.com/gausskit/gausskit/ha"
)

// status waits until the cluster status satisfies a condition.
func (c *sharers) status(what string, is func(ha.ClusterStatus) bool) ha.ClusterStatus {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), c.wait)
	defer cancel()
	var last ha.ClusterStatus
	for s := range c.admin.Watch(ctx) {
		if last = s; is(s) {
			return s
		}
	}
	for _, m := range last.Members {
		c.t.Logf("%s: alive %v, %s, running %v, writable %v, %+v, %s", m.Name, m.Alive, m.Status.State, m.Status.Running, m.Status.Writable, m.Status.Storage, m.Status.Problem)
	}
	c.t.Fatalf("timed out waiting for %s: primary %q, writable %v", what, last.Primary, last.Writable)
	return last
}

// whole reports whether one member is primary and all others are standbys.
func whole(s ha.ClusterStatus) bool {
	leading, standing := 0, 0
	for _, m := range s.Members {
		switch {
		case m.Status.State == ha.StateLeading:
			leading++
		case m.Status.State == ha.StateStandby && m.Status.Role == ha.RoleStandby && m.Status.Streaming:
			standing++
		}
	}
	return s.Writable && leading == 1 && leading+standing == len(s.Members) && len(s.Members) > 1
}
