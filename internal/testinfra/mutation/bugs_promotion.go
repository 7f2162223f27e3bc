// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mutation

import "github.com/gausskit/gausskit/ha/hatest"

// promotionBugs are bugs in elections and promotions that are forced, interrupted or never recorded.
func promotionBugs() []Mutation {
	return []Mutation{
		{
			Name: "veto leaves a server running that the previous manager process promoted", First: 8400202535, Theme: int(hatest.ThemeSource), Breaks: []string{"R4"},
			Edits: []Edit{{"ha/decide_engine_control.go",
				"ec.serverTouched = ec.state == StateStarting",
				"ec.serverTouched = false"}},
		},
		{
			Name: "holder's timeline ignored as evidence of its promotion", Play: "C4-unrecorded-forced-primary-resumes", Breaks: []string{"recovery"},
			Edits: []Edit{{"ha/record.go", "h != nil && own != 0 &&", "h != nil && own == 0 &&"}},
		},
		{
			Name: "promotion is cancelled although it makes progress", Play: "promotion-that-makes-progress-is-not-cancelled", Breaks: []string{"recovery"},
			Edits: []Edit{{"ha/mode_grant_promotion.go",
				"max(pr.since, pr.replayAdvancedAt)",
				"pr.since"}},
		},
		{
			Name: "grant taken for a request that was already answered", Play: "refused-request-is-no-approval", Breaks: []string{"approval"},
			Edits: []Edit{{"ha/mode_grant_take.go",
				"if d.c.RequestRev != 0 { // a requested change",
				"if d.c.RequestRev < 0 { // a requested change"}},
		},
		{
			Name: "unrecorded promotion assumed not to have happened", Play: "C4-unrecorded-promotion-may-have-happened", Breaks: []string{"C4"},
			Edits: []Edit{{"ha/record.go", "\tif r.Holder == name || h == nil {", "\tif r.Holder != \"\" || h == nil {"}, {"ha/record.go", "	if c.lastPrimary() != name {", "	if r.lastPrimary() != name {"}},
		},
		{
			Name: "second promotion in one term", Play: "R2-term-has-one-timeline", Breaks: []string{"R2"},
			Edits: []Edit{{"ha/mode_grant_promotion.go",
				"return pr.attempts > 0 && pr.timeline() != 0 && pr.in.View.Obs.Timeline >= pr.timeline()",
				"return pr.attempts < 0 && pr.timeline() != 0 && pr.in.View.Obs.Timeline >= pr.timeline()"}},
		},
		{
			Name: "end position of a holder that was never promoted counts for the lag", First: 7600067570, Theme: int(hatest.ThemeOf(7600067570)), Breaks: []string{"recovery"},
			Edits: []Edit{{"ha/election.go", "	case !r.Promoted && r.leftBehind(m):", "	case !r.Promoted && r.Term == 0 && r.leftBehind(m):"}},
		},
		{
			Name: "forced primary is never elected again", Play: "forced-primary-is-elected-again", Breaks: []string{"recovery"},
			Edits: []Edit{{"ha/election.go", "len(able) == 0 && !e.again &&", "len(able) < 0 &&"}},
		},
		{
			Name: "last primary is not sufficient for an election", Play: "Q5-last-primary-is-enough-for-an-election", Breaks: []string{"recovery"},
			Edits: []Edit{{"ha/election.go", "\treturn r.Promoted || (r.Loss.Kind ==", "\treturn (!r.Promoted && r.Loss.Kind =="}},
		},
		{
			Name: "holder with an unrecorded promotion is not sufficient for an election", Play: "Q5-promotion-interrupted-before-it-is-recorded", Breaks: []string{"recovery"},
			Edits: []Edit{{"ha/election.go", "\treturn r.Promoted || (r.Loss.Kind == LossSafe && last.position() == e.top())", "	return r.Promoted"}},
		},
	}
}
