// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package failovers

// RestartCause describes a term in which a new manager process continues with the same primary.
func RestartCause(serverRuns bool) string {
	if !serverRuns {
		return "server was down" // as after a power loss
	}
	return "manager restarted"
}
