// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package remedy_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/message/cause"
	"github.com/gausskit/gausskit/internal/message/remedy"
)

// healthy returns the records of a primary and two synchronous standbys.
func healthy() *ha.Cluster {
	c := &ha.Cluster{
		Grant: ha.Grant{Holder: "db-1", Term: 3}, GrantRev: 1, Reign: ha.Reign{Holder: "db-1", Term: 3, Timeline: 1, Promoted: true}, ReignRev: 1,
		Settings: ha.Settings{Durability: ha.Durability{K: 1}},
		Rules:    []ha.SyncRule{{Primary: "db-1", K: 1, Members: []ha.MemberID{"db-2", "db-3"}}},
	}
	for _, name := range []ha.MemberID{"db-1", "db-2", "db-3"} {
		status := ha.MemberStatus{State: ha.StateStandby, Role: ha.RoleStandby, Data: ha.DataPresent, Running: true, Streaming: true, Upstream: "db-1", Timeline: 1}
		c.Members = append(c.Members, ha.Member{Name: name, Known: true, SessionRev: 1, Status: status})
	}
	c.Members[0].Status = ha.MemberStatus{State: ha.StatePrimary, Role: ha.RolePrimary, Data: ha.DataPresent, Running: true, Writable: true, Timeline: 1, SyncK: 1}
	return c
}

// adviceOn returns the remedies for a warning of db-2.
func adviceOn(code ha.AlarmCode, problem string) []ha.Remedy {
	c := healthy()
	status := &c.Members[1].Status
	if code == ha.AlarmMemberProblem {
		status.Problem, status.ProblemCode = "text", problem
	} else {
		status.Warnings = status.Warnings.Put(ha.Warning{Code: code, ProblemCode: problem, Text: "text"})
	}
	return ha.StatusOf("shop", c).Advice
}

// TestOnlyStepsHaveCommands checks that no text of the manual brings an unchecked command into a remedy.
func TestOnlyStepsHaveCommands(t *testing.T) {
	command := regexp.MustCompile(`gausskit (store status|upgrade --status|[a-z][a-z-]+)`)
	harmless := []string{"store status", "upgrade --status", "status", "list", "history"}
	check := func(code ha.AlarmCode, problem string) {
		for _, r := range adviceOn(code, problem) {
			for _, step := range r.Steps {
				for _, m := range command.FindAllStringSubmatch(step.Text, -1) {
					if step.Action != ha.RemedyRun && !slices.Contains(harmless, m[1]) {
						t.Errorf("the advice for %s %s has %q in its text, want a rule in package ha that offers the command as a step", code, problem, m[0])
					}
				}
			}
		}
	}
	for _, code := range ha.AlarmCodes() {
		check(code, "")
	}
	for _, problem := range remedy.Causes() {
		if !slices.Contains([]string{"sites", "held"}, cause.Kind(problem)) { // no member reports these as its problem
			check(ha.AlarmMemberProblem, problem)
		}
	}
}

func TestAdviceFitsTheCause(t *testing.T) {
	for _, c := range []struct {
		code                    ha.AlarmCode
		problem, want, unwanted string
	}{
		{ha.AlarmRejoinHeld, cause.HeldOverwritten, "Do not restart its server", "failover --force"},
		{ha.AlarmRejoinHeld, cause.HeldCommits, `"gausskit reinit db-2", which can lose the commits that only db-2 has`, "reinit --force"},
		{ha.AlarmMemberProblem, cause.Collation, "REINDEX", "password"},
		{ha.AlarmMemberProblem, cause.RestoreLacksCommits, "set-aside --undo", "DROP"},
		{ha.AlarmMemberProblem, cause.RestoreUnsafeCopy, "Restore a backup", "DROP"},
		{ha.AlarmMemberProblem, cause.UnfinishedDrop, "DROP DATABASE", "set-aside"},
		{ha.AlarmMemberProblem, cause.ReplayPaused, "SELECT pg_wal_replay_resume() on db-2", "MEMBER"},
		{ha.AlarmMemberProblem, cause.Other, "On db-2, fix the cause", "leader"},
		{ha.AlarmDataDamaged, cause.DamagedIndex, "Run REINDEX INDEX", "reinit"},
		{"rejoin-blocked", cause.NeedsRestart, `Run "gausskit restart db-2"`, "If "},
		{"rejoin-blocked", cause.CatalogVersion, "server.upgradePrograms", "gausskit restart"},
		{"rejoin-blocked", "", "Fix the directory", "gausskit restart"},
		{"durability-lowered", cause.FormerDurability(2, false), "edit-config --set durability.k=2 --set durability.quorum=false", "enough standbys"},
		{"durability-lowered", "", "enough standbys", "edit-config"},
		{ha.AlarmForeignTimeline, cause.LaterTimeline, "remove the history files", "new backup"},
		{ha.AlarmForeignTimeline, "", "Stop the restored copy", "the history files"},
		{ha.AlarmNoNewConnections, "", "gausskit restart db-2", "over"},
		{ha.AlarmStoreDegraded, "", "store status", "gausskit remove"},
		{"archive-not-owned", "", `"gausskit backup --take-over" on db-1`, "primary's host"},
	} {
		var texts []string
		for _, r := range adviceOn(c.code, c.problem) {
			texts = append(texts, r.Text)
		}
		if got := strings.Join(texts, "\n"); !strings.Contains(got, c.want) || strings.Contains(got, c.unwanted) {
			t.Errorf("advice for %s %s = %s, want %q and not %q", c.code, c.problem, got, c.want, c.unwanted)
		}
	}
}

func TestRestartForArchivingIsOfferedOnlyIfPending(t *testing.T) {
	for _, pending := range []bool{false, true} {
		c := healthy()
		c.Members[0].Status.PendingRestart = pending
		c.Members[0].Status.Warnings = c.Members[0].Status.Warnings.With("backup-failed", "the server does not archive WAL yet")
		advice := ha.StatusOf("shop", c).Advice
		if got := slices.ContainsFunc(advice, func(r ha.Remedy) bool { return strings.Contains(r.Text, "restart --pending --primary") }); got != pending {
			t.Errorf("with a pending restart: %t, the advice %+v offers the restart: %t", pending, advice, got)
		}
	}
}

func TestNoRequestIsOfferedWhileTheStoreIsUnreachable(t *testing.T) {
	c := healthy()
	c.Pause, c.PauseRev = ha.Pause{Automatic: true, Reason: "too many failovers"}, 1
	s := ha.StatusOf("shop", c)
	requests := func(advice []ha.Remedy) bool {
		return slices.ContainsFunc(advice, func(r ha.Remedy) bool { return r.Steps[len(r.Steps)-1].Order != nil })
	}
	if !requests(s.Advice) {
		t.Fatalf("advice for an automatic pause = %+v, want a request", s.Advice)
	}
	s.Warnings = s.Warnings.With(ha.AlarmStoreUnreachable, "timeout")
	if got := ha.Advise(c, s); requests(got) {
		t.Errorf("advice without the store = %+v, want no request", got)
	}
}

func TestStandbyThatCannotStartIsOfferedACopy(t *testing.T) {
	for _, state := range []ha.State{ha.StateStarting, ha.StateStandby, ha.StateRebuilding} {
		for _, problem := range []string{"", cause.UpstreamFailed, cause.ActionFailed, cause.NeedsBuild, cause.ServerUnfit, cause.ControlFile, cause.Other} {
			for _, warning := range []ha.AlarmCode{"", ha.AlarmCrashLoop, ha.AlarmFilesMissing} {
				if state == ha.StateRebuilding && problem == "" && warning == "" {
					continue // its rejoin has not failed
				}
				c := healthy()
				status := &c.Members[1].Status
				*status = ha.MemberStatus{State: state, Role: ha.RoleStandby, Data: ha.DataPresent, Problem: problem, ProblemCode: problem}
				status.Warnings = status.Warnings.With(warning, "text")
				advice := ha.StatusOf("shop", c).Advice
				if !slices.ContainsFunc(advice, func(r ha.Remedy) bool { return r.Steps[0].Order != nil && r.Steps[0].Order.Kind == ha.OrderReinit }) {
					t.Errorf("state %v, problem %q, warning %q: advice = %+v, want a reinit", state, problem, warning, advice)
				}
			}
		}
	}
}

// TestTwoHistoriesNeedNoRepair has members that have lost WAL, because their hosts were restored from snapshots.
func TestTwoHistoriesNeedNoRepair(t *testing.T) {
	c := healthy()
	c.Grant, c.GrantRev = ha.Grant{}, 0
	c.Recovery, c.RecoveryRev = ha.Recovery{Term: c.Reign.Term, Fork: ha.Fork{Primary: "db-3", Acknowledged: true}}, 1
	for i := range c.Members {
		c.Members[i].StatusRev = 2
		c.Members[i].Status = ha.MemberStatus{State: ha.StateElecting, Role: ha.RoleStandby, Data: ha.DataPresent, Running: true, Timeline: 1, Unfit: "it has lost WAL"}
	}
	c.Members[2].Status.Running = false
	var inspected []ha.MemberID
	for _, r := range ha.StatusOf("shop", c).Advice {
		if strings.Contains(r.Text, "check its disk") {
			inspected = append(inspected, r.Steps[0].Host)
		}
	}
	if !slices.Equal(inspected, []ha.MemberID{"db-3"}) {
		t.Errorf("the advice is to inspect %v, want only the member whose server is down", inspected)
	}
}
