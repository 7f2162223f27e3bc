// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mutation

// libraryHoles lists the defects of the libraries that Go-based managers are built on.
func libraryHoles() []Hole {
	return []Hole{
		{
			Name: "terms of two leaders overlap, because the timeouts assume clocks of equal rate", Source: "kubernetes#67651, client-go leaderelection",
			Bugs: []string{"lease margin removed", "lease deadline counted from the response"},
		},
		{
			Name: "a slow request lets the old leader run on into the next term", Source: "kubernetes#44887",
			Bugs: []string{"deadline ignored", "stop not escalated"},
			Why:  "the stop has its own lane, and the deadline is checked during every other action",
		},
		{
			Name: "leadership is released while the guarded work still runs", Source: "controller-runtime#1132",
			Bugs: []string{"grant released before the server is stopped", "failed stop treated as successful", "watchdog disarmed before the server is stopped"},
		},
		{
			Name: "a lock in the store alone does not exclude other writers", Source: "etcd 3.4.3, analysis by Jepsen",
			Bugs: []string{"deadline ignored", "promise given without detaching", "election uses synchronous sets that may have changed"},
			Why:  "each write to the store is conditional on the revisions that it depends on, and the server is stopped or outvoted before another is promoted",
		},
		{
			Name: "a campaign does not notice the end of its session, and may then report success", Source: "etcd#19597, etcd#11777",
			Bugs: []string{"end of the session ignored", "grant not read again before the promotion"},
			Why:  "no campaign blocks: taking the grant is one transaction on one's own session",
		},
		{
			Name: "an error leaves an orphaned candidate key", Source: "etcd#21128",
			Bugs: []string{"acquisition whose response was lost goes unnoticed"},
		},
		{
			Name: "a failed resignation forgets that it leads", Source: "etcd#22123",
			Bugs: []string{"failed release of the grant treated as successful"},
		},
		{
			Name: "an unlock that is tried again deletes the next lock", Source: "etcd#22082",
			Bugs:  []string{"delayed release deletes another member's grant"},
			Tests: []string{"TestTransactionIsSentOnce"},
		},
		{
			Name: "a waiting campaign fails when its token expires", Source: "etcd#17623",
			Why:   "no request blocks, and a rejected token is renewed",
			Tests: []string{"TestExpiredTokenIsRenewed", "TestRejectedTokensAreRetriedOnlyAFewTimes"},
		},
		{
			Name: "notices of leadership are dropped or come twice", Source: "hashicorp/raft#384, hashicorp/raft#426",
			Why:   "a watch begins with the current state and delivers the latest; work that depends on the role uses Node.PrimaryContext",
			Tests: []string{"TestWatchDeliversTheLatestStatus", "TestPrimaryContext"},
		},
		{
			Name: "reads are stale after the pause of a process", Source: "etcd#20418",
			Bugs: []string{"grant not read again before the promotion", "watchdog fires after the lease"},
		},
		{
			Name: "a member is trusted when it claims to be the leader", Source: "multigres#1165",
			Bugs: []string{"member is followed because it claims to be primary", "grant of a previous manager process treated as this one's"},
		},
	}
}
