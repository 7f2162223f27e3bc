// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mutation

// operatorHoles lists the defects of stolon, pg_auto_failover and CloudNativePG.
func operatorHoles() []Hole {
	return []Hole{
		{
			Name: "a standby that had not followed for six days is promoted", Source: "stolon#783, with workarounds for stolon#494",
			Bugs: []string{"timeline left out of the comparison", "member with less WAL than another is elected", "election waits for one member too few"},
		},
		{
			Name: "after two failures a member without data is elected", Source: "stolon#917",
			Bugs: []string{"empty member creates its own database", "member with less WAL than another is elected"},
		},
		{
			Name: "with two members, the primary stops when the standby dies, and cannot safely continue alone", Source: "stolon#330",
			Bugs:  []string{"asynchronous replication while quorum mode is recorded", "new primary forgets the rules of the former one"},
			Why:   "degraded mode is optional, and is recorded before the first write that only one member has",
			Tests: []string{"TestDegradeAndBack", "TestDegradeStepByStep"},
		},
		{
			Name: "clients that bypass the proxy still write to the old primary", Source: "stolon",
			Bugs: []string{"deadline ignored", "lost grant ignored by a primary"},
			Why:  "the server itself is stopped or outvoted; no proxy is relied on",
		},
		{
			Name: "a primary that has fenced itself can never leave that state", Source: "pg_auto_failover#1025",
			Bugs:  []string{"former primary never rejoined"},
			Why:   "the transitions are one table, and the state primary is reachable from each state",
			Tests: []string{"TestNoDeadEnd", "TestOnlyPromotionLeadsToPrimary", "TestEveryStateIsReached"},
		},
		{
			Name: "the monitor assigns states that the member cannot reach", Source: "pg_auto_failover#774, pg_auto_failover#1168",
			Why:   "each node chooses its own state from a table that covers every pair of state and trigger",
			Tests: []string{"TestEveryPairHasARow", "TestNoSuchPairIsRefused", "TestDecideKeepsItsRules"},
		},
		{
			Name: "the cluster is stuck after a failed switchover", Source: "pg_auto_failover#683",
			Bugs:  []string{"switchover target awaited forever", "WAL abandoned by a forced failover counts as lag"},
			Tests: []string{"TestHandOverThatFails"},
		},
		{
			Name: "two primaries when links between three sites fail", Source: "pg_auto_failover#997",
			Bugs: []string{"deadline ignored", "quorum of promises one too small", "WAL received from the old holder despite a promise"},
		},
		{
			Name: "two parties wait for each other", Source: "pg_auto_failover, commits of 2026",
			Bugs: []string{"switchover target awaited forever", "cascade standby without WAL waits forever", "member that lost the bootstrap keeps its database"},
		},
		{
			Name: "the one monitor is a single point of failure", Source: "pg_auto_failover#867, #702, #295, #130 and #501, citus#5650",
			Bugs:  []string{"quorum-mode primary stops when its lease expires"},
			Why:   "no node is special: each decides for its own member, the store is replicated, and in quorum mode writes continue without it",
			Tests: []string{"TestQuorumPrimarySurvivesEveryStoreError", "TestClusterConformance"},
		},
		{
			Name: "an isolated primary accepts writes during its slow shutdown", Source: "cloudnative-pg#11280",
			Bugs: []string{"stop not escalated", "lease margin removed", "lease deadline counted from the response"},
		},
		{
			Name: "an isolated primary keeps running beside the new one", Source: "cloudnative-pg#7407",
			Bugs: []string{"deadline ignored", "lost grant ignored by a primary", "lease ignored in lease mode"},
		},
		{
			Name: "a primary that does not respond holds up its own failover", Source: "cloudnative-pg#11348",
			Bugs:  []string{"stop not escalated", "ping response of the primary trusted forever"},
			Why:   "the other members wait for the lease to expire or for promises, never for the old primary's consent",
			Tests: []string{"TestWatchdogWhenTheStopHangs"},
		},
		{
			Name: "an isolation timeout of one second fences after every short stall", Source: "home-ops pull request 2265, on cloudnative-pg",
			Bugs:  []string{"quorum-mode primary stops when its lease expires"},
			Why:   "settings that leave no time to repeat a lost request are rejected, and the balanced profile tolerates stalls and packet loss",
			Tests: []string{"TestInvalidSettingsAreRejected", "TestProfilesAreValid", "TestBalancedProfileToleratesStalls", "TestCalm"},
		},
	}
}
