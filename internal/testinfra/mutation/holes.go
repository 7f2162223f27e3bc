// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mutation

import "slices"

// Hole is a defect of another database manager, or of a component that managers use, together with
// the evidence that gausskit is not affected. If the state machine could have the defect, the
// defect is planted ([Hole.Bugs]) and the simulator must catch it. Otherwise, Why explains what
// rules it out, and Tests names the tests that verify this.
type Hole struct {
	Name   string   // the defect
	Source string   // the affected projects, with the issue, pull request or release if there is one
	Bugs   []string // names of the planted bugs that reproduce it in gausskit
	Why    string   // what prevents the defect, instead of or in addition to planted bugs
	Tests  []string // names of the test functions that guard against the defect
}

// Holes returns the known defects of other managers, by project.
func Holes() []Hole {
	return slices.Concat(patroniHoles(), orchestratorHoles(), vitessHoles(), ham4dbHoles(), operatorHoles(), cmHoles(), repmgrHoles(), libraryHoles())
}

func patroniHoles() []Hole {
	return []Hole{
		{
			Name: "two or three primaries after a node is killed during a partition", Source: "patroni#3194",
			Bugs: []string{"deadline ignored", "grant taken without checking that it is free", "promise given without detaching"},
		},
		{
			Name: "an unexpected kind of store error demotes a healthy primary", Source: "patroni#3572",
			Bugs:  []string{"quorum-mode primary stops when its lease expires"},
			Why:   "a decision distinguishes three results of a store request, not kinds of errors, and a quorum-mode primary keeps running with each",
			Tests: []string{"TestQuorumPrimarySurvivesEveryStoreError", "TestErrorsOfEtcd"},
		},
		{
			Name: "a stale member of the store makes a healthy primary believe that another leads", Source: "patroni pull request 3318",
			Bugs:  []string{"stale records take the grant from its holder", "WAL received from a holder that only stale records name"},
			Tests: []string{"TestFaultyStores", "TestStoreConformance"},
		},
		{
			Name: "a new primary acts on state from an earlier term", Source: "patroni pull request 2803",
			Bugs: []string{"grant of a previous manager process treated as this one's", "promise counted that may have been withdrawn"},
			Why:  "the state of a term is cleared when the term begins; the synchronous rules, which outlast it, are in the store",
		},
		{
			Name: "a switchover without a target chooses an asynchronous standby", Source: "patroni#2405",
			Bugs: []string{"member with less WAL than another is elected", "switchover recorded without the end of the WAL"},
		},
		{
			Name: "the watchdog is disarmed before the server's sessions are gone", Source: "patroni 4.1.4",
			Bugs: []string{"watchdog disarmed before the server is stopped"},
		},
		{
			Name: "a primary that crashed promotes itself anew, and no standby checks whether it has to be rewound", Source: "patroni 4.1.1",
			Bugs: []string{"former primary never rejoined", "restart in place without confirming the grant"},
		},
		{
			Name: "a watch that was cancelled leaves old records in use", Source: "patroni 4.0.7",
			Bugs:  []string{"grant not read again before the promotion", "WAL received from a holder that only stale records name"},
			Why:   "a watch continues until its user cancels it, each snapshot is complete, and safety checks use linearizable reads",
			Tests: []string{"TestErrorDoesNotHideASnapshot", "TestFaultyStores", "TestStoreConformance"},
		},
		{
			Name: "two members of one name are two primaries", Source: "patroni 3.0.4",
			Why:   "a transaction binds a name to one session; a manager that finds the name in use waits and changes nothing",
			Tests: []string{"TestSecondManagerUnderTheSameName"},
		},
		{
			Name: "a commit whose wait was cancelled shows rows that no standby has", Source: "patroni's documentation",
			Why: "not prevented: the server causes it, and the documentation lists it as an assumption (A7)",
		},
	}
}

func orchestratorHoles() []Hole {
	return []Hole{
		{
			Name: "recoveries that take longer than the cool-down overlap and promote different members", Source: "orchestrator#1217",
			Bugs: []string{"grant taken without checking that it is free", "promotion in the old term", "one automatic failover too many"},
		},
		{
			Name: "a standby that lags by hours or days is promoted", Source: "orchestrator#83, orchestrator#1050, bitpoke/mysql-operator#865",
			Bugs: []string{"lag limit ignored", "member with less WAL than another is elected"},
		},
		{
			Name: "the old primary has transactions that the target of a graceful takeover lacks", Source: "orchestrator#854",
			Bugs: []string{"final position reported before the former primary was stopped", "grant released before the server is stopped", "switchover recorded without the end of the WAL"},
		},
		{
			Name: "a recovery whose actor died stays registered and blocks all later ones", Source: "orchestrator#1296",
			Bugs: []string{"grant kept after a failed promotion", "switchover target awaited forever", "end of the session ignored"},
			Why:  "the right to act is bound to the actor's lease, and nothing else is registered",
		},
		{
			Name: "the consensus between managers stalls", Source: "orchestrator#1288, orchestrator#1338, orchestrator#1420",
			Why:   "gausskit has no consensus protocol: nodes agree through store transactions with timeouts, and in quorum mode writes continue without the store",
			Tests: []string{"TestQuorumPrimarySurvivesEveryStoreError", "TestDecideKeepsItsRules"},
		},
		{
			Name: "the old primary never comes back as a standby", Source: "orchestrator#891, orchestrator#1293",
			Bugs: []string{"former primary never rejoined"},
		},
		{
			Name: "both sides of a partition between data centres accept writes, because only hooks fence", Source: "orchestrator, as GitHub has described it",
			Bugs: []string{"deadline ignored", "deleted grant taken as proof that the former primary is stopped", "promotion below the fencing level"},
		},
	}
}

// vitessHoles lists the defects of Vitess. Some come from an audit on an unmerged Vitess branch.
func vitessHoles() []Hole {
	return []Hole{
		{
			Name: "acknowledged rows are lost when a restarted replica drops its unapplied log", Source: "vitess, audit on a branch",
			Bugs: []string{"position of an incomplete WAL record trusted", "position published before the server has read its own WAL"},
		},
		{
			Name: "a restarted member reads the primary's name without a lock, and follows the deposed primary", Source: "vitess, audit on a branch",
			Bugs: []string{"WAL received from a holder that only stale records name", "rejoin to the old holder despite a promise", "WAL received from the old holder despite a promise"},
		},
		{
			Name: "a request to follow outlives the recovery that sent it", Source: "vitess, audit on a branch",
			Bugs: []string{"server without an upstream treated as detached", "status update may overwrite a later one", "promise based on a stale observation"},
		},
		{
			Name: "the lock expires during a long recovery, and another actor begins at once", Source: "vitess, audit on a branch",
			Bugs: []string{"deadline ignored", "grant not read again before the promotion", "end of the session ignored"},
			Why:  "the lease is renewed on its own lane, independently of other actions",
		},
		{
			Name: "repairs that cannot succeed hold the lock and starve the one that matters", Source: "vitess, audit on a branch",
			Bugs: []string{"grant kept after a failed promotion", "stop not escalated"},
		},
		{
			Name: "terms are wall-clock timestamps", Source: "vitess, audit on a branch",
			Bugs: []string{"promotion in the old term"},
			Why:  "each term is the recorded term plus one, assigned in a transaction; the simulated wall clocks jump, and only pauses, downtimes and schedules depend on them",
		},
		{
			Name: "a single observer fails over a healthy primary", Source: "vitess, audit on a branch",
			Bugs:  []string{"one standby ends a term although two can monitor the primary", "standby suspects the primary when only one of its two checks fails"},
			Tests: []string{"TestPingResultAloneChangesNoRole"},
		},
		{
			Name: "no failover while the store of any one cell is down", Source: "vitess, audit on a branch",
			Why:   "there is one store, which tolerates the loss of a minority of its members",
			Tests: []string{"TestClusterConformance"},
		},
		{
			Name: "recovery is blocked forever when a former primary stays writable", Source: "vitess#20078",
			Bugs: []string{"new manager leaves a writable server running", "stop not escalated", "former primary never rejoined"},
		},
		{
			Name: "a saturated primary that answers now and then looks healthy", Source: "vitess#19340",
			Bugs:  []string{"ping response of the primary trusted forever", "primary releases the grant for a probe without a successor"},
			Tests: []string{"TestFrozenServerIsKilled", "TestDeadProbeMovesThePrimary", "TestWriteProbeOfAFrozenServer"},
		},
		{
			Name: "a second failure during a recovery is not handled", Source: "vitess#11488, vitess#11662",
			Bugs: []string{"new primary forgets the rules of the former one", "WAL abandoned by a forced failover counts as lag", "stop not escalated"},
		},
		{
			Name: "a cluster whose recovery failed halfway is treated as one that never had a primary", Source: "vitess#13284",
			Bugs: []string{"empty member creates its own database", "failed promotion forgets the members to fence"},
		},
	}
}

func ham4dbHoles() []Hole {
	return []Hole{
		{
			Name: "stopping the old primary is best effort: a failure is logged and the promotion continues", Source: "HAM4DB",
			Bugs: []string{"failed stop treated as successful", "deleted grant taken as proof that the former primary is stopped", "promotion below the fencing level"},
		},
		{
			Name: "the candidate is chosen regardless of its position, lag and role", Source: "HAM4DB",
			Bugs: []string{"member with less WAL than another is elected", "lag limit ignored", "forbidden cascade standby promoted", "never-promote tag ignored"},
		},
		{
			Name: "positions are compared as text", Source: "HAM4DB",
			Bugs:  []string{"positions compared as text"},
			Tests: []string{"TestLSNIsANumber"},
		},
		{
			Name: "the check for two primaries can never find any", Source: "HAM4DB",
			Bugs: []string{"new manager leaves a writable server running", "take-over while two servers accept writes"},
		},
		{
			Name: "one cool-down covers all operations, so a standby's restart blocks a failover, and a failover blocks the rebuild of the old primary", Source: "HAM4DB",
			Bugs:  []string{"cool-down excludes the only candidate"},
			Tests: []string{"TestStandbyRestartBlocksNothing", "TestFailoverTakesPrecedenceOverRestart"},
		},
		{
			Name: "automatic recovery acts on every cluster that was discovered, and the dry run acts, too", Source: "HAM4DB",
			Bugs:  []string{"shadow promotes its server", "shadow starts its server", "shadow takes the grant", "pause ignored"},
			Tests: []string{"TestPlanningChangesNothing", "TestShadowTouchesNothing"},
		},
		{
			Name: "a primary counts as dead when its agent is unreachable, even if replication continues", Source: "HAM4DB",
			Bugs:  []string{"standby suspects the primary when only one of its two checks fails", "free grant treated as the end of a term in quorum mode"},
			Why:   "in lease mode an isolated node stops its own server before another member may be promoted; in quorum mode a standby that receives WAL suspects nothing",
			Tests: []string{"TestPingResultAloneChangesNoRole"},
		},
		{
			Name: "results of checks are written from several goroutines without a lock", Source: "HAM4DB",
			Why:   "a decision is a pure function over plain values, by one goroutine per node; the race detector runs over all tests",
			Tests: []string{"TestDecisionsArePure", "TestNoPackageState"},
		},
		{
			Name: "calls during a recovery have no deadline, so a half-open connection holds everything up", Source: "HAM4DB",
			Bugs:  []string{"stop not escalated"},
			Why:   "every action has a timeout, and stops, renewals and store requests have their own lanes",
			Tests: []string{"TestDecideKeepsItsRules", "TestFrozenUpstreamDoesNotBlockOperations"},
		},
		{
			Name: "connections to agents and databases are neither encrypted nor authenticated", Source: "HAM4DB",
			Why:   "no agents: a node talks to its own server and to the store, with the user's TLS settings and users",
			Tests: []string{"TestWrongUsersAreDenied", "TestSecretsStaySecret", "TestSecretsDoNotPrint"},
		},
		{
			Name: "a graceful takeover checks nothing, and assumes that it succeeded", Source: "HAM4DB",
			Bugs:  []string{"switchover recorded without the end of the WAL", "switchover target awaited forever"},
			Tests: []string{"TestMakePlanForEachRequest", "TestHandOverThatFails"},
		},
		{
			Name: "the analysis query is assembled from names, and selects the wrong one", Source: "HAM4DB",
			Why:   "no query decides: the records are a tree of keys under checked names, decoded into types",
			Tests: []string{"TestMemberID"},
		},
		{
			Name: "it acts while another HA tool is active", Source: "HAM4DB",
			Bugs: []string{"every member executes the take-over", "take-over based on observations from before the request", "take-over stops a server that has no grant yet"},
		},
		{
			Name: "it does not know the synchronous set, so the loss of a promotion is unknown", Source: "HAM4DB",
			Bugs: []string{"synchronous sets not recorded", "take-over forgets the active synchronous set", "election waits for one member too few"},
		},
	}
}
