// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

// engineRule is one conformance test. Its text summarizes what the documentation of ha.Engine requires.
type engineRule struct {
	name  string
	check func(*lab)
	text  string
}

func engineRules() []engineRule {
	return []engineRule{
		{"ObserveChangesNothing", observeChangesNothing,
			"Observe fills the required fields, and repeats its result while the server is idle"},
		{"StartAndStopAreIdempotent", startAndStopAreIdempotent,
			"Start and Stop can be repeated, Start in another mode returns ErrWrongMode, and only StopFast leaves the data Clean"},
		{"StandbyFollowsItsUpstream", standbyFollowsItsUpstream,
			"a standby streams from its upstream, both report that, and a stopped standby still reports its Role and Upstream"},
		{"PromotionBringsTheSyncSet", promotionBringsTheSyncSet,
			"Promote applies all WAL, begins a higher timeline, and puts spec.Sync into effect before the first write"},
		{"StandbyDataIsPromotedByStart", standbyDataIsPromotedByStart,
			"Start as a primary promotes a standby's data, so it begins a higher timeline"},
		{"FollowLastsThroughARestart", followLasts,
			"Follow and Detach persist across restarts, and the upstream may be a standby"},
		{"DetachedIsDeaf", detachedReceivesNoWAL,
			"after Detach, which can be repeated, a standby neither receives nor confirms WAL"},
		{"SilenceOfTheUpstreamShows", silenceIsReported,
			"after Upstream.Patience without a message, Streaming is false or Silent reaches Patience; an idle upstream is not silent"},
		{"AskIsASignOfLife", pingFindsOnlyAPrimary,
			"AskPeer returns nil only for a primary that responds, and AskRefusal only for a rejected login"},
		{"SourceIsFound", sourceIsFound,
			"FindSource reports each server that responds, and omits the others"},
		{"RestartedStandbyKnowsItsEnd", restartedKnowsItsEnd,
			"a restarted standby reports Recovering until its LSN covers all WAL that it had received"},
		{"SyncSetIsInForce", syncSetTakesEffect,
			"the synchronous set is in effect when SetSync returns, and SetSync on a standby returns ErrWrongMode"},
		{"SyncSetWithMoreThanThereAre", writesWaitForMissingMembers,
			"writes wait while fewer than K members of the synchronous set confirm them"},
		{"SyncSetHoldsForWhatRuns", syncAppliesToRunningStatements,
			"a new synchronous set also applies to statements that are already running"},
		{"DetachedStaysDeaf", detachSurvivesRestarts,
			"a detached standby stays detached until Follow, Rejoin or Start gives it an upstream"},
		{"StopWinsOverStart", stopWinsOverStart,
			"after Stop has returned nil, a cancelled Start does not start the server, and its error wraps the context's"},
		{"StopWinsOverPromote", stopWinsOverPromote,
			"after Stop has returned nil, a cancelled Promote does not start the server, and its error wraps the context's"},
		{"AcknowledgedSurvivesKill", acknowledgedSurvivesKill,
			"Start recovers a killed server without a call of Stop, and keeps its acknowledged writes"},
		{"CleanPrimaryMayFollow", cleanPrimaryMayFollow,
			"StopFast sends all WAL to the standbys, so Start can run the former primary as a standby of its successor"},
		{"RejoinLosesOnlyTheDivergedTail", rejoinLosesOnlyTheTail,
			"Start returns ErrNeedsRejoin for a former primary that is ahead of its upstream, and Rejoin rewinds it without a copy"},
		{"RefusedRejoinKeepsTheData", refusedRejoinKeepsData,
			"a WALSaver neither rewinds nor copies unless RejoinSpec.Reviewer and RejoinSpec.Evidence agree"},
		{"RejoinCopiesIntoAnEmptyDirectory", rejoinCopies,
			"Start fails on an empty data directory, and Rejoin copies into it, even with NoCopy"},
		{"InterruptedRejoinShows", interruptedRejoinShows,
			"an interrupted Rejoin leaves the data unchanged, a standby's data, or DataBroken, and the next Rejoin repairs it"},
		{"EndedContextIsUncertain", endedContextIsUncertain,
			"a method whose context is already done changes nothing, and returns an error that wraps the context's"},
		{"ObserveOfAFrozenServerReturns", observeOfAFrozenServerReturns,
			"when its context expires, Observe reports a hung server without an error; StopKill stops such a server"},
		{"ClaimExcludesASecondOne", claimExcludes,
			"one engine at a time holds the claim, whose identifier is stable and differs between directories"},
		{"NoteStaysWithItsMember", noteIsKept,
			"a note outlasts its manager and a copy of the data, and is not copied to other members"},
		{"NotifyTellsOfAnEnd", notifySignalsChanges,
			"Notify signals the server's exit, and closes its channel when the context is done"},
		{"InitKeepsItsHandsOffData", initLeavesExistingData,
			"Init returns ErrDataExists unless the directory is empty, and creates a clean database with a new SystemID"},
		{"CopyTakesTheWholeOfTheUpstream", copyReplacesAllData,
			"Rejoin with Copy replaces all data, and fails without a change if NoCopy is also set or the upstream is stopped"},
		{"UnservedDataIsReplaced", unservedIsReplaced,
			"a new database is Unserved until it is a primary or has an upstream, and Rejoin replaces it unless NoCopy is set"},
		{"ServedDataOfAnotherDatabaseStays", servedDataIsKept,
			"Rejoin never replaces a different database that may have had clients, unless GivenUp names it"},
	}
}
