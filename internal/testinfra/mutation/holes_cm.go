// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mutation

// cmHoles lists the defects of openGauss's cluster manager. They were derived from its source and
// documentation, and none was reproduced.
func cmHoles() []Hole {
	return []Hole{
		{
			Name: "a fixed half of the members is locked out, whatever the number of confirmations", Source: "openGauss CM",
			Bugs:  []string{"fixed half of the members locked out", "quorum of promises one too small"},
			Tests: []string{"TestDetachingHalfOfTheMembers", "TestDetachingHalfOfTheMembersLosesWrites"},
		},
		{
			Name: "with two members, the standby decides alone, and assumes that the primary is not acknowledging writes by itself", Source: "openGauss CM",
			Bugs: []string{"asynchronous replication while quorum mode is recorded", "quorum mode recorded for a server with an unknown synchronous set", "lease ignored before quorum mode is recorded"},
		},
		{
			Name: "the key that says which manager leads is written without a condition", Source: "openGauss CM",
			Bugs: []string{"grant taken without checking that it is free", "delayed release deletes another member's grant"},
		},
		{
			Name: "heartbeats are counters that must be compared, not leases", Source: "openGauss CM",
			Bugs: []string{"deadline ignored", "end of the session ignored"},
			Why:  "grant and session are bound to one lease, which the store expires",
		},
		{
			Name: "the term may be lost when minority mode ends", Source: "openGauss CM, documents of its two-node mode",
			Bugs: []string{"promotion in the old term"},
			Why:  "the record of the newest term is changed, never removed, also in minority mode",
		},
		{
			Name: "a promotion depends on gateways that answer a ping", Source: "openGauss CM, documents of its two-node mode",
			Bugs: []string{"grant taken against a probe's veto"},
			Why:  "probes can only prevent a promotion, never allow one",
		},
		{
			Name: "an agent that is cut off from all managers leaves its primary running", Source: "openGauss CM, enable_fence_dn=off and agent_kill_instance_timeout=0",
			Bugs: []string{"deadline ignored", "watchdog fed for as long as the node runs", "promise given without detaching"},
		},
		{
			Name: "with one member left a cluster flaps until the others are back", Source: "openGauss, page on troubleshooting",
			Bugs:  []string{"one automatic failover too many", "failovers not recorded"},
			Tests: []string{"TestFailoverPausesAtItsLimit", "TestCoolDownsAffectTheElection"},
		},
		{
			Name: "the primary changes after a plain restart of the cluster", Source: "openGauss, page on troubleshooting",
			Why:   "not prevented, and harmless: any member with all WAL may be promoted; fail-back returns to a preferred member",
			Tests: []string{"TestClosingAllNodesLeavesNoWritableServer", "TestFailBack"},
		},
		{
			Name: "limits of the two-site mode: no DCF, no cascade standbys, data rebuilt after a failover", Source: "openGauss gs_sdr",
			Why: "these are limits of that tool, not faults of a decision, so there is no bug to plant",
		},
	}
}
