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
			"loss_bound.go", "loss_reason.go:lossOf",
			// The standbys that a commit waits for, and the rules that record them.
			"quorum.go", "sync_keeper.go", "sync_confirm.go", "grant_duty.go:restartInPlace",
			// Taking the leader lock.
			"grant_take.go:mayAcquire", "grant_take.go:acquireTxn", "candidacy.go:requireSameVotes",
			// Lost WAL.
			"reached.go", "reached_start.go", "promote_short.go",
			// The promotion.
			"promotion.go:advance", "promotion.go:makeWritable", "promotion.go:keepsTimeline", "promotion.go:firstSyncSet",
			"promotion.go:formerWriter", "promotion.go:timeline*",
			// Rewinding or replacing a member's data.
			"grant_duty.go:dutyRebuilding", "grant_duty.go:orderRejoin", "grant_duty.go:mayAttach", "recovery_fork.go", "rejoiner.go:endedBeforeFork",
			"savedwal_review.go:protectsCommits", "savedwal_review.go:held*", "savedwal_review.go:learnHold", "savedwal_verdict.go",
			"data_classifier.go:replaceable", "member_job.go:reinitDue", "plan_member.go:vouched", "plan_member.go:keeps",
		}},
		// The gate.
		{"internal/data/history", []string{"*.go"}},
		{"internal/data/custody", []string{"*.go"}},
		{"internal/data/gate", []string{"*.go"}},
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
