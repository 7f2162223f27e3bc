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

// electedGateBugs bypass the gate in a DCF group or on shared storage, or make it block a safe copy.
func electedGateBugs() []Mutation {
	const (
		evidence = "internal/data/gate/group.go"
		review   = "ha/mode_group_review.go"
		group    = "ha/mode_group_elect.go"
		counted  = "G11-minority-mode-counts-the-lost-commits"
		unknown  = "G11-loss-is-unknown-without-WAL-to-compare"
		removed  = "G11-removed-member-returns-after-minority-mode"
		restored = "last-copy-restored-majority-holds-the-former-leader"
	)
	return []Mutation{
		{
			Name: "equal term counts as an equal history", Play: counted, Breaks: []string{"G11"},
			Edits: []Edit{{evidence, "c.Shared != 0 || !c.Complete", "!c.Complete"}, {"ha/node_rejoin.go", " || groupMayHaveForked(c, history)", ""}},
		},
		{
			Name: "WAL that cannot be compared after minority mode counts as contained", Play: unknown, Breaks: []string{"G11"},
			Edits: []Edit{{"ha/node_rejoin.go", " || groupMayHaveForked(c, history)", ""}},
		},
		{
			Name: "copy in a group skips the review", Play: counted, Breaks: []string{"G11"},
			Edits: []Edit{{"internal/data/gate/review.go", "if q.spec.Reviewer == nil {", "if q.spec.Reviewer == nil || q.spec.Copy {"}},
		},
		{
			Name: "node starts without a comparison with the leader", Play: restored, Breaks: []string{"G11"},
			Edits: []Edit{{group, "lead != nil && d.state == StateStandby {", "lead != nil && false {"}},
		},
		{
			Name: "node that waits for an operator starts", Play: restored, Breaks: []string{"G11"},
			Edits: []Edit{{evidence, "g.Marks().Doubts.Has(anyHold)", "false"}},
		},
		{
			Name: "automatic copy in a group counts as requested", Play: restored, Breaks: []string{"last copy"},
			Edits: []Edit{{group, "Protect: !accepted,", "Protect: !accepted && false,"}},
		},
		{
			Name: "loss that minority mode has accepted holds a member", Play: removed, Breaks: []string{"hold"},
			Edits: []Edit{{review, "e.Cause == causeMinority && s.Fork <= e.LSN:", "false:"}},
		},
		{
			Name: "follower that is far behind waits for an operator", Play: unknown, Breaks: []string{"hold"},
			Edits: []Edit{{review, "s.FirstCommit == 0 {", "s.Commits == 0 {"}, {review, "e.Cause == causeMinority && s.Fork <= e.LSN:", "false:"}},
		},
		{
			Name: "server starts on the storage of another database", Play: "M1-member-without-its-database-is-dropped", Breaks: []string{"identity"},
			Edits: []Edit{{"ha/decide_observer.go", `return id != "" && o.SystemID != "" && o.SystemID != id`, `return false && o.SystemID != id`}},
		},
		{
			Name: "member without its database keeps the lock", Play: "M1-member-without-its-database-is-dropped", Breaks: []string{"recovery"},
			Edits: []Edit{{"ha/mode_storage_lists.go", " || (x.Member && m.lacksInstance())", ""}},
		},
	}
}
