// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mutation

import "github.com/gausskit/gausskit/ha/hatest"

// shadowBugs are bugs in running alongside another manager and in taking over from it.
func shadowBugs() []Mutation {
	const theme = int(hatest.ThemeShadow)
	return []Mutation{
		{
			Name: "shadow takes the grant", Theme: theme, Breaks: []string{"S1"},
			Edits: []Edit{{"ha/mode_shadow_decide.go",
				"func (d shadowArbiter) suppose(w *Machine, a *Action, o *Observation, c *Cluster, end *ending) {\n",
				"func (d shadowArbiter) suppose(w *Machine, a *Action, o *Observation, c *Cluster, end *ending) {\n	if a.Kind == ActAcquire && d.idle(LaneStore) {\n		d.order(*a)\n	}\n"}},
		},
		{
			Name: "shadow starts its server", Theme: theme, Breaks: []string{"S1"},
			Edits: []Edit{{"ha/mode_shadow_decide.go",
				"func (d shadowArbiter) suppose(w *Machine, a *Action, o *Observation, c *Cluster, end *ending) {\n",
				"func (d shadowArbiter) suppose(w *Machine, a *Action, o *Observation, c *Cluster, end *ending) {\n	if a.Kind == ActStart && d.idle(LaneEngine) {\n		d.order(*a)\n	}\n"}},
		},
		{
			Name: "shadow promotes its server", Theme: theme, Breaks: []string{"S1"},
			Edits: []Edit{{"ha/mode_shadow_decide.go",
				"func (d shadowArbiter) suppose(w *Machine, a *Action, o *Observation, c *Cluster, end *ending) {\n",
				"func (d shadowArbiter) suppose(w *Machine, a *Action, o *Observation, c *Cluster, end *ending) {\n	if a.Kind == ActAcquire && d.idle(LaneEngine) {\n		d.engine.promote(Action{Term: 1, Limit: d.set.PromoteLimit})\n	}\n"}},
		},
		{
			Name: "every member executes the take-over", Theme: theme, Breaks: []string{"S1", "S2"},
			Edits: []Edit{{"ha/mode_shadow.go", "return c.Reign.Term == 0 && c.TakeOver.Primary != self.Name", "return false"}},
		},
		{
			Name: "take-over stops a server that has no grant yet", Theme: theme, Breaks: []string{"S1", "S2"},
			Edits: []Edit{{"ha/mode_grant_start.go",
				"	case d.adopting():\n		return d.inAdopting()\n",
				"	case d.adopting() && !d.server.mayWrite():\n		return d.inAdopting()\n	case d.adopting() && !d.lock.recordedAsMine():\n		return TriggerWritable\n"}},
		},
		{
			Name: "take-over restarts the primary", Theme: theme, Breaks: []string{"R3", "S4"},
			Edits: []Edit{{"ha/mode_grant_promotion.go",
				"			pr.order(Action{Kind: ActHook, Hook: HookPromote, Term: pr.lock.term, Limit: pr.set.SwitchoverLimit})\n		}\n		return\n",
				"			pr.order(Action{Kind: ActHook, Hook: HookPromote, Term: pr.lock.term, Limit: pr.set.SwitchoverLimit})\n		}\n		return\n	}\n	if pr.syncSet.adoptedAt != 0 && pr.engine.ready() {\n		pr.engine.start(Action{Mode: StartPrimary, Term: pr.lock.term, Limit: pr.set.PromoteLimit})\n		return\n"}},
		},
		{
			Name: "take-over while two servers accept writes", First: 224, Theme: theme, Breaks: []string{"S3"},
			Edits: []Edit{{"ha/mode_shadow_takeover.go",
				"case leads(m), m.Alive() && m.Shadow.Saw == t.ID && m.Shadow.Writes:",
				"case false:"}},
		},
		{
			Name: "take-over based on observations from before the request", Theme: theme, Breaks: []string{"S3"},
			Edits: []Edit{{"ha/mode_shadow_takeover.go", "(m.Shadow.Instance != m.Session.Instance || m.Shadow.Saw != t.ID)", "m.Shadow.Instance != m.Session.Instance"}},
		},
		{
			Name: "remains of a split brain elected after the take-over", First: 20504, Theme: theme, Breaks: []string{"durability", "verdict"},
			Edits: []Edit{{"ha/election.go", "offAdoptedTimeline := r.Adopted &&", "offAdoptedTimeline := false && r.Adopted &&"}},
		},
		{
			Name: "WAL of an unrecorded promotion treated as the remains of a split brain", Play: "S5-unrecorded-promotion-after-a-take-over-keeps-its-writes", Breaks: []string{"durability"},
			Edits: []Edit{{"ha/election.go", "at != c.adopted() && (r.Promoted || at <= c.Identity.Timeline)", "at != c.adopted()"}},
		},
		{
			Name: "take-over forgets the active synchronous set", Theme: theme, Breaks: []string{"S3"},
			Edits: []Edit{{"ha/mode_shadow_takeover.go", "if rules := inheritedRules(s.Name, &seen); rules != nil {", "if rules := inheritedRules(s.Name, &seen); false {"}},
		},
		{
			Name: "pending take-over counts for the next manager process", Play: "S1-take-over-that-is-withdrawn-leaves-no-claim", Breaks: []string{"S1"},
			Edits: []Edit{{"ha/record_note.go",
				"return &Note{Asked: true}",
				"return &Note{TakenOver: true}"}},
		},
		{
			Name: "first term without a watchdog lets other members be elected", Play: "R1-first-term-without-a-watchdog-has-no-other-successor", Breaks: []string{"R1"},
			Edits: []Edit{{"ha/mode_shadow_takeover.go",
				"if s.Shadow && !d.watchdog.armed() {",
				"if s.Shadow && d.watchdog.armed() {"}},
		},
		{
			Name: "pending take-over without a watchdog counts for the next manager process", Play: "S1-take-over-without-a-watchdog-is-withdrawn", Breaks: []string{"S1"},
			Edits: []Edit{{"ha/record_note.go",
				"case k == ActAcquire && sw.adopting() && (s.Shadow || sw.watchdog.armed()):",
				"case k == ActAcquire && sw.adopting() && (s.Shadow && sw.watchdog.armed()):"}},
		},
	}
}
