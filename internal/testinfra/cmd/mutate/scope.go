// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	_ "embed"
	"strings"
)

// target selects the code of one package. The conditions of transactions are mutated in all its files.
type target struct {
	dir  string
	code []string // path.Match patterns for "file" or "file:function"; each must match
}

func scope() []target {
	return []target{
		{"ha", []string{
			// The election.
			"election.go", "election_candidate.go", "election_degraded.go", "election_fitness.go", "election_last.go", "election_starting.go",
			"election_loss_bound.go", "election_loss_reason.go:lossOf",
			// The standbys that a commit waits for, and the rules that record them.
			"mode_grant_sync_rules.go", "mode_grant_sync_keeper.go", "mode_grant_sync_confirm.go", "mode_grant_duty.go:restartInPlace",
			// Taking the leader lock.
			"mode_grant_take.go:mayAcquire", "mode_grant_take.go:acquireTxn", "election_candidacy.go:requireSameVotes",
			// Lost WAL.
			"data_reached.go", "data_reached_start.go", "data_short_wal.go",
			// The promotion.
			"mode_grant_promotion.go:advance", "mode_grant_promotion.go:makeWritable", "mode_grant_promotion.go:keepsTimeline", "mode_grant_promotion.go:firstSyncSet",
			"mode_grant_promotion.go:formerWriter", "mode_grant_promotion.go:timeline*",
			// Rewinding or replacing a member's data.
			"mode_grant_duty.go:dutyRebuilding", "mode_grant_duty.go:orderRejoin", "mode_grant_duty.go:mayAttach", "recovery_fork.go", "data_rejoiner.go:endedBeforeFork",
			"data_savedwal_review.go:protectsCommits", "data_savedwal_review.go:held*", "data_savedwal_review.go:learnHold", "data_savedwal_verdict.go",
			"data_classifier.go:replaceable", "decide_member_job.go:reinitDue", "plan_member.go:vouched", "plan_member.go:keeps",
		}},
		// The gate.
		{"internal/data/history", []string{"*.go"}},
		{"internal/data/custody", []string{"*.go"}},
		{"internal/data/gate", []string{"*.go"}},
		{"internal/backup/repository", []string{
			// What expires.
			"retention.go:NeededFulls", "retention.go:isFuture", "policy.go:Outlived", "policy.go:created", "overlap.go:Expendable", "catalog.go:usable",
			// Which archive and backup serve a time.
			"choose.go:startsFrom", "choose.go:reachedFrom", "choose.go:[Cc]hoose", "choose.go:checkReadable", "choose.go:incompleteFor", "choose.go:precedesUpgrade",
			"overlap.go:writes", "overlap.go:interruptionBy", "overlap.go:checkUninterrupted", "overlap.go:has",
		}},
		{"internal/backup/upkeep", []string{"decide.go:allowsExpiry", "decide.go:verifiedState"}},
		// Which of two segments belongs in the archive.
		{"internal/backup/archiver", []string{"judge.go"}},
		// The restore in place.
		{"internal/backup/inplace", []string{"decide.go", "journal.go:asideOf", "journal.go:after", "agent.go:hold", "agent.go:move", "agent.go:discard"}},
		// Two hosts.
		{"internal/pair", []string{"clocks.go", "decide.go", "ended.go", "rank.go", "voter.go"}},
		{"ha/member", []string{"store_pair_attempt.go:begin", "store_pair_attempt.go:pass", "store_pair_attempt.go:powerOf", "store_pair_attempt.go:proceed"}},
	}
}

//go:embed equivalent.txt
var equivalentText string // read-only

// equivalents returns the names of the mutants that cannot change any result.
func equivalents() (names []string) {
	for line := range strings.SplitSeq(equivalentText, "\n") {
		if line != "" && !strings.HasPrefix(line, "#") {
			names = append(names, line)
		}
	}
	return names
}
