// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package topology

// failoverRules describes the problems that package recovery derives from its plan for a failover.
func failoverRules() []rule {
	const severity = " Without automatic recovery, this is a notice."
	planned := func(*node) finding { return finding{} }
	return []rule{
		{FailoverBlocked, Warning, "If the primary failed now, the failover would be refused." + severity,
			"Remove the cause while the primary is running.",
			"", planned},
		{FailoverAtRisk, Warning, "A failover may be refused or delayed, depending on the moment of the failure." + severity,
			"Remove the cause while the primary is running.",
			"", planned},
		{FailoverBlocksCommits, Warning, "After a failover, too few synchronous replicas would follow the new primary." + severity,
			"Add a synchronous replica, or repair the existing ones. Otherwise commits wait until the old primary has rejoined.",
			"", planned},
		{FailoverUnfenced, Warning, "After a failover, the old primary would acknowledge writes if it restarted, until the monitor fences it." + severity,
			"Make it start read-only, or configure a fence hook that prevents the restart.",
			"", planned},
	}
}
