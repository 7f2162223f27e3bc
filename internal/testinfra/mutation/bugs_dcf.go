// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mutation

import "github.com/gausskit/gausskit/ha/hatest"

// dcfBugs are bugs in managing a database that elects its own leader, and in recovering from a lost
// majority.
func dcfBugs() []Mutation {
	const (
		theme = int(hatest.ThemeDCF)
		group = "ha/mode_group_elect.go"
		order = "ha/mode_group_minority.go"
		nodes = "ha/mode_group_nodes.go"
		aside = "ha/mode_group_copy.go"
		alone = "ha/mode_group_survivor.go"
	)
	return []Mutation{
		{
			Name: "rebuilt members also run in minority mode", Theme: theme, Breaks: []string{"G1"},
			Edits: []Edit{{order, "r.Survivor == d.in.Self.Name && r.alone()", "r.alone()"}},
		},
		{
			Name: "survivor enters minority mode before the others are stopped", Theme: theme, Breaks: []string{"G2", "G3"},
			Edits: []Edit{{order, "case m.Alive() && st.Held == r.ID && !m.Status.Running && m.Status.Instance == m.Session.Instance:", "case m.Alive():"}},
		},
		{
			Name: "unreachable members count as stopped", Theme: theme, Breaks: []string{"G2", "G3"},
			Edits: []Edit{{order, "case !m.Alive() && said:", "case !m.Alive() && (said || true):"}},
		},
		{
			Name: "operator's claim that a running member is stopped is accepted", First: 42, Theme: theme, Breaks: []string{"G2", "G3"},
			Edits: []Edit{{order, "case !m.Alive() && said:", "case said:"}},
		},
		{
			Name: "survivor with less WAL", First: 20, Theme: theme, Breaks: []string{"G2", "survivor"},
			Edits: []Edit{
				{order,
					"case further != \"\" && !r.Force:",
					"case false:"},
				{"ha/mode_group_plan.go",
					"Index); further != \"\" && !o.Force {",
					"Index); false && further != \"\" && !o.Force {"},
			},
		},
		{
			Name: "members run with their own data during minority mode", Theme: theme, Breaks: []string{"G3"},
			Edits: []Edit{{order, "c.MinorityRev == 0 || r.Survivor == name ||", "c.MinorityRev == 0 || r.Survivor == name || r.Step >= MinorityRebuild ||"}},
		},
		{
			Name: "rebuilt without a copy", Theme: theme, Breaks: []string{"G3"},
			Edits: []Edit{{group,
				"fullCopy := (turn || d.job.Copying || d.receivesNoWAL()) && !d.data.replaceable()",
				"fullCopy := (d.job.Copying || d.receivesNoWAL()) && !d.data.replaceable()"}},
		},
		{
			Name: "normal mode before a majority is healthy", First: 909, Theme: theme, Breaks: []string{"G4"},
			Edits: []Edit{{alone, "\tif mark == 0 {\n\t\treturn d.caughtUp(m)", "\tif mark == 0 {\n\t\treturn true"}},
		},
		{
			Name: "normal mode before the majority has all WAL", Theme: theme, Breaks: []string{"G4"},
			Edits: []Edit{{alone,
				"case d.majorityHas(&r, r.Mark) && d.store.ready():",
				"case d.store.ready():"}},
		},
		{
			Name: "majority without the survivor runs during minority mode", Theme: theme, Breaks: []string{"G4"},
			Edits: []Edit{{alone, "return w > 0 && w <= room", "return w > 0"}},
		},
		{
			Name: "record cleared before normal mode", Theme: theme, Breaks: []string{"G5"},
			Edits: []Edit{{alone,
				"	r.Step = MinorityReturn\n	r.Mark = 0\n	r.Turn = \"\"\n	d.commitMinority(&r, nil)\n",
				"	r.Step = MinorityReturn\n	d.commitMinority(nil, nil)\n"}},
		},
		{
			Name: "record cleared before all were copied", Theme: theme, Breaks: []string{"G5"},
			Edits: []Edit{{alone,
				"if m := &d.c.Members[i]; m.Name != r.Survivor && !slices.Contains(r.Rebuilt, m.Name) {",
				"if m := &d.c.Members[i]; m.Alive() && m.Name != r.Survivor && !slices.Contains(r.Rebuilt, m.Name) {"}},
		},
		{
			Name: "cancellation forgets the survivor that the request replaced", First: 688, Theme: theme, Breaks: []string{"G5"},
			Edits: []Edit{{order,
				"d.commitMinority(r.Before, &Answer{ID: r.ID, Code: AnswerFailed, Why: why, Term: d.c.Reign.Term, Primary: d.c.Grant.Holder})",
				"d.commitMinority(nil, &Answer{ID: r.ID, Code: AnswerFailed, Why: why, Term: d.c.Reign.Term, Primary: d.c.Grant.Holder})"}},
		},
		{
			Name: "cancellation forgets the members that still need a copy", First: 9101164, Theme: theme, Breaks: []string{"G3"},
			Edits: []Edit{{"ha/mode_group_plan.go",
				"if c.MinorityRev != 0 && old.Step != MinorityHold {",
				"if c.MinorityRev != 0 && old.alone() {"}},
		},
		{
			Name: "older election recorded after a newer one", First: 29, Theme: theme, Breaks: []string{"reign"},
			Edits: []Edit{{group, "case !own && r.Elected >= g.Term && !d.restored():", "case false:"}},
		},
		{
			Name: "leader of a restored group is never recorded", Play: "reign-leader-of-a-restored-group-is-recorded", Breaks: []string{"recovery"},
			Edits: []Edit{{"ha/mode_group_copy.go", "return sum >= g.Quorum()", "return false"}},
		},
		{
			Name: "promotion because the grant is free", Theme: theme, Breaks: []string{"G0"},
			Edits: []Edit{{group,
				"		d.considerLead(d.groupStatus())\n",
				"		d.considerLead(d.groupStatus())\n		if d.c.GrantRev == 0 && d.engine.ready() {\n			d.engine.promote(Action{Term: d.c.Reign.Term + 1, Limit: d.set.PromoteLimit})\n		}\n"}},
		},
		{
			Name: "survivor whose lease may have expired enters minority mode", First: 1676, Theme: theme, Breaks: []string{"G2"},
			Edits: []Edit{{alone,
				"if d.held() || !d.leaseSure() || !d.engine.ready() {",
				"if d.held() || !d.engine.ready() {"}},
		},
		{
			Name: "switchover during minority mode", First: 253, Theme: theme, Breaks: []string{"G1"},
			Edits: []Edit{{"ha/mode_group_elect.go", "case m.Alive() && c.MinorityRev != 0 && c.Minority.Step != MinorityDone:", "case false:"}},
		},
		{
			Name: "loss verdict ignores an earlier minority mode", Theme: theme, Breaks: []string{"verdict"}, First: 1490,
			Edits: []Edit{{order, "for ; before != nil; before = before.Before {", "for ; before != nil && false; before = before.Before {"}},
		},
		{
			Name: "members of a new group run before they are copied", Theme: theme, Breaks: []string{"G3", "G4"},
			Edits: []Edit{{order, "founding := r.Founding && r.Step == MinorityHold", "founding := r.Founding"}},
		},
		{
			Name: "group changed before the change is recorded", Theme: theme, Breaks: []string{"G7"},
			Edits: []Edit{{nodes,
				"		}\n	case !r.Asked:\n",
				"		}\n	case !r.Asked && false:\n"}},
		},
		{
			Name: "group changed before a majority has the last change", First: 357, Theme: theme, Breaks: []string{"G7"},
			Edits: []Edit{{nodes, "if g.has(m.ChangeIndex, nil) {", "if g.has(m.ChangeIndex, nil) || true {"}},
		},
		{
			Name: "node leaves the group while its server runs", Theme: theme, Breaks: []string{"G7"},
			Edits: []Edit{{nodes,
				"case r.stopped(d.c): // the member stops its server first",
				"default:"}},
		},
		{
			Name: "change of the group removes its majority", Theme: theme, Breaks: []string{"G7"},
			Edits: []Edit{{"ha/mode_group_plan_nodes.go", "live < total/2+1 {\n		block", "live < 0 {\n		block"}},
		},
		{
			Name: "uncertain change of the group reported as failed", Play: "G7-uncertain-change-is-no-failure", Breaks: []string{"G7"},
			Edits: []Edit{{nodes, "case m.ChangeNo != \"\" && !m.ChangeDoubt:", "case m.ChangeNo != \"\":"}},
		},
		{
			Name: "server outside the group runs", Theme: theme, Breaks: []string{"G7"},
			Edits: []Edit{{nodes, "return leaves || slices.Contains(r.Outside, name)", "return leaves"}},
		},
		{
			Name: "node leaves while another stops receiving WAL", Play: "G7-member-stays-when-another-receives-no-WAL", Breaks: []string{"recovery"},
			Edits: []Edit{{nodes,
				"return ch.Kind == NodeRole || (d.groupMemory.ChangeFrom != 0 && d.changeConfirmed(ch))",
				"return true"}},
		},
		{
			Name: "indispensable member requests a copy forever", Play: "G8-members-request-copies-in-turn", Breaks: []string{"recovery"},
			Edits: []Edit{{aside, "	if !d.spareable(m.Ask) {\n		d.giveWay()\n	}\n", ""}},
		},
		{
			Name: "group queried with information from before a restart", First: 9200765, Theme: theme, Breaks: []string{"recovery"},
			Edits: []Edit{{nodes,
				"case r.Agreed && !m.ChangeSure && !r.Again && d.now >= m.ChangeAt:",
				"case r.Agreed && !m.ChangeSure && !r.Again && false && d.now >= m.ChangeAt:"}},
		},
		{
			Name: "survivor continues to lead in another member's term", Play: "reign-survivor-leads-again-in-a-newer-term", Breaks: []string{"recovery"},
			Edits: []Edit{{alone, "if d.leads() && d.outdated(g) {", "if false {"}},
		},
		{
			Name: "delayed request for minority mode takes effect in normal mode", First: 4006400, Theme: theme, Breaks: []string{"G1"},
			Edits: []Edit{{alone,
				"case d.groupMemory.Normal != r.ID:",
				"case false:"}},
		},
		{
			Name: "leading member waits for a leader to copy from", Play: "recovery-running-server-stops-before-its-copy", Breaks: []string{"recovery"},
			Edits: []Edit{{group,
				"case d.myTurn() && d.stopper.stopped:",
				"case d.myTurn():"}},
		},
		{
			Name: "WAL that the first majority needs is replaced", First: 4022606, Theme: theme, Breaks: []string{"G4"},
			Edits: []Edit{{aside,
				"return ((d.job.reinitDue() && !d.counted()) || d.receivesNoWAL()) && d.reached(d.groupMemory.CopyAt)",
				"return (d.job.reinitDue() || d.receivesNoWAL()) && d.reached(d.groupMemory.CopyAt)"}},
		},
		{
			Name: "survivor kept stopped because it was about to leave the group", First: 5018309, Theme: theme, Breaks: []string{"recovery"},
			Edits: []Edit{
				{nodes,
					"otherSurvives := d.c.alone() && d.c.Minority.Survivor != d.in.Self.Name",
					"otherSurvives := d.c.alone()"},
				{"ha/mode_group_plan.go",
					"case keptOut(c, m.Name):",
					"case false:"},
			},
		},
		{
			Name: "complete data replaced while no other copy is confirmed", Theme: theme, Breaks: []string{"G8"},
			Edits: []Edit{{aside,
				"return d.groupMemory.Mark != \"\" && d.stopper.stopped && !d.in.View.Obs.Running && d.spareable(d.groupMemory.Mark)",
				"return d.groupMemory.Mark != \"\" && d.stopper.stopped && !d.in.View.Obs.Running"}},
		},
		{
			Name: "idle group is changed without evidence that its members receive WAL", Play: "G7-idle-group-shows-which-member-receives-no-WAL", Breaks: []string{"recovery"},
			Edits: []Edit{{"ha/mode_group_nodes.go",
				"case m.ChangeWrote || !d.in.Self.CanCheckpoint || (m.ChangeIdle != 0 && index > m.ChangeIdle):",
				"case m.ChangeWrote || d.in.Self.CanCheckpoint || (m.ChangeIdle != 0 && index > m.ChangeIdle):"}},
		},
		{
			Name: "idle group is changed although its checkpoint has failed", Play: "G7-idle-group-is-not-changed-without-a-checkpoint", Breaks: []string{"recovery"},
			Edits: []Edit{{"ha/mode_group_nodes.go",
				"return m.ChangeUnwritten != \"\" && m.ChangeFrom == 0 && d.server.fresh() && d.in.View.Obs.Group.Index <= m.ChangeIdle",
				"return m.ChangeUnwritten != \"\" && m.ChangeFrom == 0 && d.server.fresh() && d.in.View.Obs.Group.Index < m.ChangeIdle"}},
		},
	}
}
