// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/message/remedy"
)

func (l *lab) status() ha.ClusterStatus {
	l.t.Helper()
	s, err := ha.NewAdmin(l.store, "orders", "test").Status(l.t.Context())
	if err != nil {
		l.t.Fatal(err)
	}
	return s
}

// wants fails the test unless the result has the given exit code and contains all given texts.
func (a answer) wants(t *testing.T, code exitCode, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if !strings.Contains(a.out+a.errOut, text) {
			t.Errorf("want %q:\n%v", text, a)
		}
	}
	if a.code != code {
		t.Errorf("want code %d:\n%v", code, a)
	}
}

func TestRefusalIsFollowedByTheRemedies(t *testing.T) {
	l := newLab(t, "m1", "m2", "m3")
	l.run("stop", "--yes").wants(t, exitDone)
	l.run("switchover", "--yes").wants(t, exitRefused, "refused: the cluster is stopped\n", "Alarms: cluster-stopped", `run "gausskit start"`)
	if got := l.run("start"); strings.Contains(got.errOut, "Alarms:") {
		t.Errorf("an operation that was not confirmed prints remedies, want none:\n%v", got)
	}
}

// TestOperationsRequireConfirmation verifies that an operation runs only after its plan is confirmed.
func TestOperationsRequireConfirmation(t *testing.T) {
	l := newLab(t, "m1", "m2", "m3")
	first := l.status().Primary
	l.run("switchover", "--dry-run").wants(t, exitDone, "switchover of orders from "+string(first), "\n  1. ")
	l.run("switchover").wants(t, exitRefused, "--yes to accept the plan")
	l.answer("n\n", "switchover").wants(t, exitRefused, "Go ahead? [y/N]", "nothing was changed")
	l.answer("", "switchover").wants(t, exitRefused, "nothing was changed")
	if now := l.status(); now.Primary != first || now.Term != 1 {
		t.Fatalf("%s was primary, now %s in term %d", first, now.Primary, now.Term)
	}
	l.answer("y\n", "switchover").wants(t, exitDone, "is the primary, term 2")
	if now := l.status().Primary; now == first {
		t.Errorf("%s is primary still", now)
	}
	var answer ha.Answer
	got := l.run("switchover", string(first), "--yes", "-o", "json", "--reason", "back again")
	if err := json.Unmarshal([]byte(got.out), &answer); err != nil || answer.Code != ha.AnswerDone || answer.Primary != first {
		t.Errorf("switchover -o json = %v (decoding error %v), want AnswerDone with primary %s", got, err, first)
	}
	l.run("history").wants(t, exitDone, "switchover (anna: back again)")
}

// TestWaitingReportsAnOutageOfTheStore verifies that an operation reports the beginning and the end of an outage once, also to a script.
func TestWaitingReportsAnOutageOfTheStore(t *testing.T) {
	var errOut strings.Builder
	watches := [][]error{{nil, dcs.ErrUnavailable, dcs.ErrUnavailable, dcs.ErrWentBack}, {nil, nil}}
	watch := func() <-chan dcs.Update {
		updates := make(chan dcs.Update, len(watches[0]))
		for _, err := range watches[0] {
			updates <- dcs.Update{Err: err}
		}
		close(updates)
		watches = watches[1:]
		return updates
	}
	(&program{errOut: &errOut}).printProgress(t.Context(), nil, watch)
	lines := strings.Split(strings.TrimSpace(errOut.String()), "\n")
	if len(lines) != 3 || !strings.HasSuffix(lines[0], dcs.ErrUnavailable.Error()) ||
		!strings.Contains(lines[1], "earlier state") || !strings.HasSuffix(lines[2], "available again") {
		t.Errorf("the progress is %q, want the outage with its cause, the restore, and the end of the outage", lines)
	}
}

// TestRefusalsHaveTheirCode verifies that a refused operation prints the reason from package ha and
// changes nothing.
func TestRefusalsHaveTheirCode(t *testing.T) {
	l := newLab(t, "m1", "m2")
	primary := l.status().Primary
	admin := ha.NewAdmin(l.store, "orders", "test")
	for args, order := range map[string]ha.Order{
		"switchover m9":               {Kind: ha.OrderSwitchover, To: "m9"},
		"failover " + string(primary): {Kind: ha.OrderFailover, To: primary},
		"resume":                      {Kind: ha.OrderResume},
		"reinit " + string(primary):   {Kind: ha.OrderReinit, Member: primary},
		"restart " + string(primary):  {Kind: ha.OrderRestart, Member: primary, Force: true},
		"approve":                     {Kind: ha.OrderApprove},
		"cancel":                      {Kind: ha.OrderCancel},
		"run-mode normal":             {Kind: ha.OrderRunMode},
		"remove m1":                   {Kind: ha.OrderRemove, Member: "m1"},
		"downtime m1 --end":           {Kind: ha.OrderEndDowntime, Member: "m1"},
		"pause":                       {Kind: ha.OrderPause},
		"promote-cluster":             {Kind: ha.OrderPromoteCluster},
		"forget orders":               {Kind: ha.OrderForget, Confirm: "orders"},
		"take-over om --force":        {Kind: ha.OrderTakeOver, Manager: "om", Force: true},
		"take-over patroni":           {Kind: ha.OrderTakeOver, Manager: "patroni"},
		"group leave --member m1":     {Kind: ha.OrderGroup, Change: &ha.GroupChange{Kind: ha.NodeLeaves, Member: "m1"}},
	} {
		plan, err := admin.Plan(t.Context(), order)
		if err != nil || plan.Refused == "" {
			t.Errorf("%s: want a refusal: %+v, %v", args, plan, err)
		}
		l.run(append(strings.Fields(args), "--yes")...).wants(t, exitRefused, " refused: ", remedy.Shell(plan.Refused))
		var answer ha.Answer
		got := l.run(append(strings.Fields(args), "--yes", "-o", "json")...)
		if err := json.Unmarshal([]byte(got.out), &answer); err != nil || answer.Code != ha.AnswerRefused || answer.Why != plan.Refused {
			t.Errorf("%s -o json = %v (decoding error %v), want AnswerRefused with %q", args, got, err, plan.Refused)
		}
	}
	l.run("switchover", "orders").wants(t, exitRefused, "gausskit list to see the members")
}

func TestRefusalPrintsEachVerdictOnce(t *testing.T) {
	var out strings.Builder
	p := &program{errOut: &out}
	p.explainRefusal(&ha.RefusedError{Ineligible: "m2", Verdicts: []ha.Verdict{{Member: "m2", Reason: ha.ReasonDead}, {Member: "m3", Reason: ha.ReasonDead}}})
	if got := out.String(); strings.Contains(got, "m2") || !strings.Contains(got, "m3") {
		t.Errorf("the verdicts after a refusal because of m2 are %q, want only that of m3", got)
	}
}

func TestPauseHasAReason(t *testing.T) {
	l := newLab(t, "m1", "m2")
	l.answer("new \x1b[31mkernel\ny\n", "pause", "--until", "2h").wants(t, exitDone, "Reason: ", "done")
	l.run("status").wants(t, exitDone, `by anna since`, `new \x1b[31mkernel`)
	if s := l.status(); s.Pause == nil || s.Pause.Until == 0 {
		t.Errorf("pause = %+v, want one that expires", s.Pause)
	}
	l.run("switchover", "--at", "2h", "-y").wants(t, exitDone, "to cancel it, run gausskit cancel")
	l.run("cancel", "-y").wants(t, exitDone)
	l.run("resume", "-y").wants(t, exitDone)
	l.run("pause", "-y").wants(t, exitRefused, "needs a reason", "--reason")
	l.run("pause", "--until", "tomorrow", "--reason", "x").wants(t, exitUsage, `invalid time "tomorrow"`)
}

func TestDowntimeBeginsAndEnds(t *testing.T) {
	l := newLab(t, "m1", "m2", "m3")
	standby := "m1"
	if l.status().Primary == "m1" {
		standby = "m2"
	}
	l.run("downtime", standby, "--reason", "new disk", "-y").wants(t, exitDone, "downtime of orders")
	l.run("status").wants(t, exitDone, standby+", by anna since", "new disk")
	l.run("downtime", standby, "--end", "--until", "1h").wants(t, exitUsage)
	l.run("downtime", standby, "--end", "-y").wants(t, exitDone, "done")
	if s := l.eventually(func(*ha.ClusterStatus) bool { return true }); len(s.Alarms()) > 0 {
		t.Errorf("alarms after the downtime = %q, want none", s.Alarms())
	}
}

func TestRestartPending(t *testing.T) {
	l := newLab(t, "m1", "m2", "m3")
	l.run("restart", "--pending", "-y").wants(t, exitDone, "no server needs a restart")
	l.run("restart").wants(t, exitUsage, "restart needs member names or --pending")
	for _, m := range []ha.MemberID{"m1", "m2", "m3"} {
		l.servers.Server(m).ChangeSetting()
	}
	l.eventually(func(s *ha.ClusterStatus) bool { return len(s.RestartOrder()) == 3 })
	primary := string(l.status().Primary)
	l.run("restart", "--pending", "-y").wants(t, exitDone, "2 servers restarted; the primary, "+primary+", still needs a restart")
	l.run("restart", "--pending", "--primary", "-y").wants(t, exitDone, "1 servers restarted\n")
}

func TestSettingsAreEdited(t *testing.T) {
	l := newLab(t, "m1", "m2")
	l.run("edit-config", "--set", "TTL=8s", "--set", "durability.quorum=false", "--set", "Durability.K=0", "-y").wants(t, exitDone, "ttl: 5s -> 8s", "durability.k: 1 -> 0", "fewer copies")
	l.run("edit-config", "--set", "ttl=8s", "-y").wants(t, exitRefused, "the cluster already has these settings")
	l.run("edit-config", "--set", "ttl=", "-y", "--reason", "the default will do").wants(t, exitDone, "ttl: 8s -> 5s")
	l.run("history", "--settings").wants(t, exitDone, "change 1", "change 2", "the default will do", "ttl: 5s -> 8s")
	l.run("edit-config", "--undo", "1", "-y").wants(t, exitDone, "restore the settings from before change 1")
	l.run("edit-config", "--set", "tll=8s", "-y").wants(t, exitUsage, "tll: unknown setting")
	l.run("edit-config", "--set", "ttl=-8s", "-y").wants(t, exitUsage, "TTL")
	l.run("edit-config").wants(t, exitUsage, "use --set or --file")

	// Test two editors: the first makes a valid change, and the second an invalid one.
	l.env["EDITOR"] = "sed -i 's/k: 1/k: 1\\n    spread: true/'"
	l.run("edit-config", "-y").wants(t, exitDone, "durability.spread: false -> true")
	l.env["EDITOR"] = "sed -i 's/spread/sprad/'"
	l.answer("n\n", "edit-config", "-y").wants(t, exitRefused, "sprad", "Edit them again? [Y/n]", "nothing was changed")
	l.env["EDITOR"] = "false"
	l.run("edit-config", "-y").wants(t, exitError, "editor false failed")

	shown := l.run("show-config")
	shown.wants(t, exitDone, "spread: true", "# ttl: 5s")
	file := filepath.Join(t.TempDir(), "s.yaml")
	if err := os.WriteFile(file, []byte(strings.Replace(shown.out, "# ttl: 5s", "ttl: 7s", 1)), 0o600); err != nil {
		t.Fatal(err)
	}
	l.run("edit-config", "--file", file, "-y").wants(t, exitDone, "ttl: 5s -> 7s")
	if s := l.status().Settings; !s.Durability.Spread || s.TTL.String() != "7s" {
		t.Errorf("settings after edit-config = %+v, want Spread and a TTL of 7s", s)
	}
}

// TestEditorLosesNoChange verifies that concurrent changes made while the editor is open are kept.
func TestEditorLosesNoChange(t *testing.T) {
	l := newLab(t, "m1")
	admin := ha.NewAdmin(l.store, "orders", "bob")
	p := configCommands{program: &program{env: func(string) string { return "" }}}
	p.options.cluster = "orders"
	before, err := p.settings(t.Context(), l.store)
	if err != nil {
		t.Fatal(err)
	}
	mine := before
	mine.FailoverLimit = 5
	file := filepath.Join(t.TempDir(), "mine.yaml")
	text, err := settingsText("orders", mine)
	if err == nil {
		err = os.WriteFile(file, []byte(text), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	e := settingsEdit{p: &p, store: l.store, admin: admin}
	if err := e.fromText(t.Context(), file); err != nil {
		t.Fatal(err)
	}
	if err := admin.SetConfig(t.Context(), func(s *ha.Settings) { s.Approve = true }); err != nil {
		t.Fatal(err)
	}
	if plan, err := e.plan(t.Context()); codeOf(err) != exitRefused || !strings.Contains(err.Error(), "the settings were modified while you were editing") {
		t.Errorf("plan after a concurrent change = %+v, %v; want a refusal because the settings were modified", plan, err)
	}
}

func TestForgetRequiresTheClusterName(t *testing.T) {
	l := newLab(t, "m1")
	if err := l.nodes["m1"].Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	l.run("forget", "order", "-y").wants(t, exitRefused, `it is "orders", not "order"`)
	l.run("forget", "orders", "-y").wants(t, exitDone, "delete all records of orders")
	l.run("show-config").wants(t, exitError, `no cluster "orders"`)
	l.run("status").wants(t, exitDone, "! "+l.status().Alarms()[0])
	l.run("status", "--check").wants(t, exitFound)
	l.run("explain").wants(t, exitDone, "start the first manager")
	l.run("explain", "the", "coffee", "is", "cold").wants(t, exitError, "give an alarm code")
}
