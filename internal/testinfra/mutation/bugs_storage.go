// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mutation

import "github.com/gausskit/gausskit/ha/hatest"

const joining = "ha/mode_storage_join.go"

// storageBugs returns bugs in managing members on shared storage, including the instance lists and
// locks that the CM agents report to the servers.
func storageBugs() []Mutation {
	const (
		theme   = int(hatest.ThemeStorage)
		own     = "ha/mode_storage.go"
		others  = "ha/mode_storage_lists.go"
		records = "ha/mode_storage_resource.go"
	)
	return []Mutation{
		{
			Name: "member is removed before it is fenced", Theme: theme, Breaks: []string{"M1"},
			Edits: []Edit{{others, "case s.Proof == x.Since:", "case true:"}},
		},
		{
			Name: "fencing proof for an earlier mark counts", Theme: theme, Breaks: []string{"M1"},
			Edits: []Edit{{others, "case s.Proof == x.Since:", "case s.Proof != 0:"}},
		},
		{
			Name: "failed fencing counts", First: 19, Theme: theme, Breaks: []string{"M4", "M7"},
			Edits: []Edit{{own,
				"if o.Result == ResultDone {",
				"if o.Result != ResultUncertain {"}},
		},
		{
			Name: "host is fenced before that is recorded", Theme: theme, Breaks: []string{"M2"},
			Edits: []Edit{{others,
				"case !x.Fencing:",
				"case !x.Fencing && s.Proof == x.Since:"}},
		},
		{
			Name: "member is removed although its manager has returned", Theme: theme, Breaks: []string{"M1"},
			Edits: []Edit{{others, "		txn.If = append(txn.If, d.sameManager(lost.Name))\n", ""}},
		},
		{
			Name: "member that is being fenced learns that it has the lock", Theme: theme, Breaks: []string{"M4", "M7"},
			Play: "M4-fenced-member-does-not-learn-that-it-has-the-lock",
			Edits: []Edit{
				{others,
					"if err := l.put(x.Name, x.ID-DMSOffset, ResourceOffline, x.Member, true); err == nil {",
					"if err := l.put(x.Name, x.ID-DMSOffset, ResourceOnline, x.Member, true); err == nil {"},
				{records,
					"return x != nil && x.Fencing",
					"return x != nil && x.Fencing && lock == \"\""}, // an offline member also delays reforms
			},
		},
		{
			Name: "one version number for two lists", Theme: theme, Breaks: []string{"M3"},
			Edits: []Edit{{records, "r.Version = max(old.Version+1, uint64(now)+1)", "r.Version = max(old.Version, 1)"}},
		},
		{
			Name: "lists are not written conditionally on each other", Theme: theme, Breaks: []string{"M3"},
			Edits: []Edit{{others,
				"{Key: k.Resource(ResourceDSS), Modified: d.c.DSSRev}, {Key: k.Resource(ResourceDMS), Modified: d.c.DMSRev},",
				"{Key: k.Resource(ResourceDSS), Modified: d.c.DSSRev}, {Key: k.settings(), Modified: d.c.SettingsRev},"}},
		},
		{
			Name: "database primary keeps its term without its lock", First: 5827, Theme: theme, Breaks: []string{"M4"},
			Edits: []Edit{{own,
				"return d.server.responds() && o.Writable && d.chosen()",
				"return d.server.responds() && o.Writable"}},
		},
		{
			Name: "lock is taken during a pause", Theme: theme, Breaks: []string{"M4"},
			Edits: []Edit{{others,
				"held := (d.c.holdsRoles() && !d.resumesAfterStop()) || d.inDowntime()",
				"held := d.inDowntime()"}},
		},
		{
			Name: "server is restarted with its old registration", Theme: theme, Breaks: []string{"M5"},
			Edits: []Edit{{joining,
				"s.Mine = 0\n\t\ts.Begun = false",
				"s.Begun = false"}},
		},
		{
			Name: "server is started with any registration", Theme: theme, Breaks: []string{"M5"},
			Edits: []Edit{{joining, "case x == nil, s.Mine == 0, x.Since != s.Mine, x.Fencing:", "case x == nil:"}},
		},
		{
			Name: "server is started while an earlier start may still run", Theme: theme, Breaks: []string{"M5"},
			Edits: []Edit{{joining,
				"if !d.stopper.stopped {",
				"if !d.stopper.stopped && (o.Running || !d.server.fresh()) {"}},
		},
		{
			Name: "server is started by a manager whose lease may have expired", First: 17, Theme: theme, Breaks: []string{"M5"},
			Edits: []Edit{{joining,
				"case d.engine.mustNotStartServer(), !d.leaseSure(), !d.engine.ready():",
				"case d.engine.mustNotStartServer(), !d.engine.ready():"}},
		},
		{
			Name: "member deregisters while its server runs", Theme: theme, Breaks: []string{"M1"},
			Edits: []Edit{
				{joining,
					"if !d.stopper.stopped && !d.server.otherDatabase() {",
					"if !d.stopper.stopped && !d.server.otherDatabase() && d.place() == nil {"},
				{joining,
					"if d.server.fresh() && !d.in.View.Obs.Running {",
					"if d.server.fresh() {"},
			},
		},
		{
			Name: "fenced server is left running", First: 69, Theme: theme, Breaks: []string{"recovery"},
			Edits: []Edit{{own,
				"if d.server.fresh() && (!o.Running || o.Storage.fenced()) {",
				"if d.server.fresh() && !o.Running {"}},
		},
		{
			Name: "standby requests leadership without a reason", Theme: theme, Breaks: []string{"M0"},
			Edits: []Edit{{own,
				"		d.considerLead(GroupStatus{})\n",
				"		d.considerLead(GroupStatus{})\n		if d.c.GrantRev == 0 && d.engine.ready() {\n			d.engine.promote(Action{Term: d.c.Reign.Term + 1, Limit: d.set.PromoteLimit})\n		}\n"}},
		},
	}
}

// reformBugs returns bugs that overlook one of two startup constraints: a server must wait for its
// first reform, and no server can start while a dead storage master is still registered.
func reformBugs() []Mutation {
	const (
		theme   = int(hatest.ThemeStorage)
		own     = "ha/mode_storage.go"
		others  = "ha/mode_storage_lists.go"
		reforms = "ha/mode_storage_reform.go"
	)
	return []Mutation{
		{
			Name: "silence counts before the first response", Theme: theme, Breaks: []string{"M6"},
			Edits: []Edit{
				{reforms,
					"if !s.Answered {",
					"if !s.Answered && limit == 0 {"},
				{reforms,
					"if !s.Answered || s.Chosen != 0 || since < s.Stirred.Add(d.reformLimit()) {",
					"if s.Answered && since < s.Stirred.Add(d.reformLimit()) {"},
			},
		},
		{
			Name: "server waits for only one reform", First: 180, Theme: theme, Breaks: []string{"M6"},
			Edits: []Edit{{reforms,
				"if d.storageMemory.Answered {",
				"if false {"}},
		},
		{
			Name: "reform gets no more time than a query", Theme: theme, Breaks: []string{"M6"},
			Edits: []Edit{{reforms,
				"return d.set.PromoteLimit << min(max(d.storageMemory.Starts-1, 0), 4)",
				"return d.set.HangLimit / 2 << min(max(d.storageMemory.Starts-1, 0), 4)"}},
		},
		{
			Name: "reforms wait for members that are starting", Theme: theme, Breaks: []string{"M6"},
			Edits: []Edit{{others, "status, status == ResourceOnline || d.chosen(), false)", "status, true, false)"}},
		},
		{
			Name: "starting member never removes a lost one", Theme: theme, Breaks: []string{"recovery"}, Play: "M6-primary-dies-while-the-only-other-member-starts",
			Edits: []Edit{{joining,
				"lost := d.blockingMember()",
				"lost := (*ResourceInstance)(nil)"}},
		},
		{
			Name: "list is created with a member on it", Theme: theme, Breaks: []string{"M3"},
			Edits: []Edit{{others,
				"if d.c.DSSRev == 0 || d.c.DMSRev == 0 {",
				"if d.c.DSSRev < 0 {"}},
		},
	}
}

// storageFollowBugs are bugs in how a cluster on shared storage starts and stops following another.
func storageFollowBugs() []Mutation {
	const (
		theme = int(hatest.ThemeStorage)
		turn  = "ha/mode_storage_switch.go"
	)
	return []Mutation{
		{
			Name: "cluster follows another while a lost host may still start a server", Theme: theme, Breaks: []string{"F8"}, First: 1850,
			Edits: []Edit{{turn, "m.Status.Halted != d.c.Request.ID", "m.Status.Halted == \"?\""}},
		},
		{
			Name: "standby cluster's server is started in the role of a primary cluster", Theme: theme, Breaks: []string{"F8"},
			Edits: []Edit{{joining,
				"d.engine.start(Action{Mode: StartStandby, Following: d.isStandbyCluster(), Limit: d.set.PromoteLimit})",
				"d.engine.start(Action{Mode: StartStandby, Limit: d.set.PromoteLimit})"}},
		},
		{
			Name: "shared-storage site restarts writable beside its promoted partner", Theme: theme, Breaks: []string{"F7"},
			Play: "F7-lost-site-with-a-storage-comes-back-and-stays-without-writes",
			Edits: []Edit{{joining,
				"case first && d.remote.source.Best.Writable:",
				"case false:"}},
		},
		{
			Name: "primary cluster's server is started on storage that another tool has made a replica", Theme: theme, Breaks: []string{"F8"},
			Play: "F8-replica-storage-of-another-tool-is-left-alone",
			Edits: []Edit{{turn,
				"return !d.isStandbyCluster() && !d.c.Reign.Main && d.in.View.Obs.Storage.follows()",
				"return false && d.in.View.Obs.Storage.follows()"}},
		},
		{
			Name: "shared storage follows another before its WAL is closed", First: 429, Theme: theme, Breaks: []string{"F2"},
			Edits: []Edit{{turn,
				"if follow && !o.Clean {",
				"if follow && !o.Clean && o.Running {"}},
		},
		{
			Name: "primary that a delayed start made the main standby does not report it", Play: "F8-server-that-comes-up-late-does-not-end-the-writes", Breaks: []string{"recovery"},
			Edits: []Edit{{"ha/mode_storage_switch.go",
				"startedAsPrimary := !d.isStandbyCluster() && !r.Main && (d.storageMemory.Begun || r.Promoted)",
				"startedAsPrimary := !d.isStandbyCluster() && r.Main && (d.storageMemory.Begun || r.Promoted)"}},
		},
	}
}
