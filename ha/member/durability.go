// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"slices"
	"strings"
)

// durabilityWarnings lists the server parameters in a member file that contradict that file's
// synchronous replication settings. The running member raises an alarm for them, too.
func (c *Config) durabilityWarnings() []*Problem {
	if c.Settings.Durability.K == 0 {
		return nil
	}
	var list []*Problem
	differs := func(name string, safe ...string) bool {
		value, given := c.Server.Parameters[name]
		return given && !slices.Contains(append(safe, "on", "true", "yes", "1"), strings.ToLower(value))
	}
	if differs("synchronous_commit", "remote_apply") {
		list = append(list, c.origin.problem("server.parameters.synchronous_commit",
			"has no effect: with synchronous replication (durability.k) the manager sets it to on. Turn it off per session for commits that need no confirmation"))
	}
	if differs("fsync") {
		list = append(list, c.origin.problem("server.parameters.fsync",
			"without fsync a power loss can destroy commits that synchronous standbys have confirmed: remove this parameter"))
	}
	return list
}
