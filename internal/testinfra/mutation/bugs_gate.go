// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mutation

// gateBugs are bugs in the gate, and in the evidence that the manager keeps for lost WAL.
func gateBugs() []Mutation {
	return []Mutation{
		{
			Name: "synchronous rules are written without the leader lock", Play: "hold-ordinary-failover-needs-no-operator", Breaks: []string{"Q7"},
			Edits: []Edit{{"ha/mode_grant_sync_keeper.go", "{Key: k.grant(), Modified: sk.lock.revision}, {Key: k.rules(),", "{Key: k.rules(),"}},
		},
		{
			Name: "unproven failover does not hold a rejoin", Play: "last-copy-unproven-failover-holds-the-former-primary", Breaks: []string{"last copy"},
			Edits: []Edit{{"ha/mode_grant_duty.go", "Protect:  d.rejoin.protectsCommits()", "Protect: false"}},
		},
		{
			Name: "primary keeps its timeline after a crash of its host", Play: "last-copy-restored-primary-begins-a-new-timeline", Breaks: []string{"last copy"},
			Edits: []Edit{{"ha/mode_grant_promotion.go", "mayHaveLostWAL := !pr.in.View.Obs.Clean &&", "mayHaveLostWAL := false &&"}},
		},
		{
			Name: "election ignores the confirmed position", Play: "durability-restored-former-primary-is-not-elected", Breaks: []string{"durability"},
			Edits: []Edit{{"ha/election.go", "m.position().compare(e.floor) < 0", "false"}},
		},
		{
			Name: "discarded side of a hidden fork is not copied", Play: "restored-hosts-reuse-a-timeline-and-are-copied", Breaks: []string{"recovery"},
			Edits: []Edit{{"ha/mode_grant_duty.go", "fullCopy || d.recovery.copiesAfterFork()", "fullCopy"}},
		},
		{
			Name: "restored host resumes on an earlier timeline", Play: "durability-primary-does-not-resume-on-an-earlier-timeline", Breaks: []string{"durability"},
			Edits: []Edit{{"ha/mode_grant_start.go", " && !d.predatesPromotion()", ""}},
		},
		{
			Name: "WAL from the archive counts as a standby's own", Play: "durability-archive-does-not-hide-a-restore", Breaks: []string{"recovery"},
			Edits: []Edit{{"internal/data/gate/gate.go", "o.OwnEnd = m.OwnEnd", "o.OwnEnd = 0"}},
		},
		{
			Name: "start by hand does not hold a copy", Play: "last-copy-start-by-hand-holds-an-outdated-standby", Breaks: []string{"last copy"},
			Edits: []Edit{{"internal/data/gate/inquiry.go", "!t.OutsideStart.IsZero() &&", "false &&"}},
		},
		{
			Name: "damaged source is copied", Play: "last-copy-damaged-source-is-not-copied", Breaks: []string{"last copy"},
			Edits: []Edit{{"internal/data/gate/inquiry.go", "custody.SourceDamaged, q.source != nil)", "custody.SourceDamaged, false)"}},
		},
		{
			Name: "every commit of a former primary counts as confirmed", Play: "hold-ordinary-failover-needs-no-operator", Breaks: []string{"hold"},
			Edits: []Edit{{"internal/data/gate/review.go", " || saved.FirstCommit > c.LSN", ""}},
		},
	}
}
