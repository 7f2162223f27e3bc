// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/embedded"
	"github.com/gausskit/gausskit/ha/guard"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

var update = flag.Bool("update", false, "rewrite golden files and the blocks of docs/reference/command.md")

func TestMain(m *testing.M) {
	guard.Helper()
	embedded.Helper()
	if os.Getenv(mainVariable) != "" {
		main() // exits
	}
	time.Local = time.UTC                    // the output shows local times
	os.Setenv("GAUSSKIT_DISK_ALARMS", "off") // no test may depend on the free space of this machine
	os.Exit(m.Run())
}

const page = "../../docs/reference/command.md"

// block compares got with the text between two markers in the page, or writes it there.
func block(t *testing.T, mark, got string) {
	t.Helper()
	text, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	begin, end := "<!-- "+mark+":begin -->\n", "<!-- "+mark+":end -->"
	head, rest, ok := strings.Cut(string(text), begin)
	there, tail, ok2 := strings.Cut(rest, end)
	switch {
	case !ok || !ok2:
		t.Fatalf("%s has no block %s", page, mark)
	case there == got:
	case *update:
		if err := os.WriteFile(page, []byte(head+begin+got+end+tail), 0o644); err != nil {
			t.Fatal(err)
		}
	default:
		t.Errorf("%s: the block %s differs; go test ./cmd/gausskit -run %s -update rewrites it", page, mark, t.Name())
	}
}

// TestPageHasTheCommands verifies that the documentation page contains the help of each command and
// lists each exit code.
func TestPageHasTheCommands(t *testing.T) {
	p := program{env: func(string) string { return "" }}
	root := p.root()
	var b strings.Builder
	row := func(c *cobra.Command) {
		use := strings.TrimPrefix(c.UseLine(), "gausskit ")
		use = strings.ReplaceAll(strings.TrimSuffix(use, " [flags]"), "|", `\|`)
		fmt.Fprintf(&b, "| `%s` | %s |\n", use, c.Short)
	}
	for i, group := range root.Groups() {
		if i > 0 {
			b.WriteByte('\n')
		}
		fmt.Fprintf(&b, "| %s | |\n|---|---|\n", strings.ToLower(strings.TrimSuffix(group.Title, ":")))
		for _, c := range root.Commands() {
			if c.GroupID != group.ID {
				continue
			}
			if !c.HasSubCommands() || c.Name() == "backup" || c.Name() == "monitor" { // the other parents only group their commands
				row(c)
			}
			for _, sub := range c.Commands() {
				row(sub)
			}
		}
	}
	block(t, "commands", b.String())

	b.Reset()
	b.WriteString("| code | meaning |\n|---|---|\n")
	for code := exitDone; code <= exitFound; code++ {
		fmt.Fprintf(&b, "| %d | %s |\n", code, code)
	}
	block(t, "codes", b.String())
}

// records stores a cluster's records as its managers would, at a fixed time. No managers run.
func (l *lab) records(records map[string]any) {
	l.t.Helper()
	keys := ha.KeysOf("orders")
	var txn dcs.Txn
	for name, value := range records {
		text, err := json.Marshal(value)
		if err != nil {
			l.t.Fatal(err)
		}
		key := keys.State() + name
		if term, ok := strings.CutPrefix(name, "term "); ok {
			key = keys.History() + term
		}
		txn.Then = append(txn.Then, dcs.Op{Key: key, Value: text})
	}
	slices.SortFunc(txn.Then, func(a, b dcs.Op) int { return strings.Compare(a.Key, b.Key) })
	if _, err := l.store.Commit(l.t.Context(), txn); err != nil {
		l.t.Fatal(err)
	}
}

// night returns the records of a cluster of three members, one of which needs attention.
func night() map[string]any {
	at := func(hour, minute int) int64 { return time.Date(2026, 12, 24, hour, minute, 7, 0, time.UTC).UnixNano() }
	standby := func(address string) ha.MemberStatus {
		return ha.MemberStatus{
			Instance: "i", Address: address, State: ha.StateStandby, Role: ha.RoleStandby, Data: ha.DataPresent, Running: true, Streaming: true,
			Upstream: "m1", SystemID: "7312", Timeline: 4, LSN: 0x3A4 << 24, Applied: 0x3A4 << 24,
			ServerProduct: "PostgreSQL", ServerVersion: "18.1", ManagerVersion: "1.2.0",
		}
	}
	primary := standby("10.0.0.1:5432")
	primary.State, primary.Role, primary.Writable, primary.Streaming, primary.Upstream, primary.SyncK = ha.StatePrimary, ha.RolePrimary, true, false, "", 1
	lost := standby("10.0.0.3:5432")
	lost.LSN -= 5 << 20
	reign := ha.Reign{Term: 3, Holder: "m1", Instance: "i", Promoted: true, Timeline: 4, Start: 0x300 << 24, Former: "m2", Cause: "primary lost", Quorum: true, Wall: at(2, 41)}
	session := ha.Session{Instance: "i"}
	return map[string]any{
		"config":      ha.Settings{Durability: ha.Durability{K: 1, Quorum: true}},
		"identity":    ha.Identity{SystemID: "7312", By: "m1", Timeline: 1},
		"grant":       ha.Grant{Holder: "m1", Term: 3, Instance: "i"},
		"reign":       reign,
		"sync":        []ha.SyncRule{{Primary: "m1", K: 1, Members: []ha.MemberID{"m2", "m3"}}},
		"members/m1":  primary,
		"members/m2":  standby("10.0.0.2:5432"),
		"members/m3":  lost,
		"sessions/m1": session,
		"sessions/m2": session,
		"term 001":    ha.TermEntry{Reign: ha.Reign{Term: 1, Holder: "m1", Cause: "first primary", Wall: at(0, 5)}, Phases: ha.TermPhases{Promoted: 640 * time.Millisecond}},
		"term 002": ha.TermEntry{
			Reign:  ha.Reign{Term: 2, Holder: "m2", Former: "m1", Cause: "switchover", Actor: "anna", Why: "new kernel", Wall: at(1, 12)},
			Phases: ha.TermPhases{Decided: 90 * time.Millisecond, Promoted: 180 * time.Millisecond},
		},
		"term 003": ha.TermEntry{Reign: reign, Phases: ha.TermPhases{Detected: time.Second, Decided: 140 * time.Millisecond, Promoted: 210 * time.Millisecond}},
	}
}

// shown returns the terminal output of a command line, without colors.
func (l *lab) shown(width int, args ...string) string {
	l.t.Helper()
	var screenful bytes.Buffer
	l.env["NO_COLOR"] = "1"
	p := l.program(screen{out: true, size: func() (int, int, bool) { return width, 24, true }}, "", &screenful, &screenful)
	p.run(l.t.Context(), args)
	return screenful.String()
}

// TestPageShowsRealOutput verifies that the examples in the documentation page match the program's
// output.
func TestPageShowsRealOutput(t *testing.T) {
	l := newLab(t)
	l.records(night())
	for mark, args := range map[string][]string{
		"explain":  {"explain"},
		"settings": {"edit-config", "--set", "ttl=8s", "--dry-run"},
	} {
		block(t, mark, "```\n$ gausskit "+strings.Join(args, " ")+"\n"+l.shown(100, args...)+"```\n")
	}
}

// TestStatusShowsLagBehindSource verifies that a standby cluster that cannot see its source does not
// appear to have caught up.
func TestStatusShowsLagBehindSource(t *testing.T) {
	for status, want := range map[ha.SourceStatus]string{
		{}:                  "the lag behind north is unknown",
		{LSN: 100, Lost: 1}: "the lag behind north is unknown",
		{LSN: 100}:          "0 B of WAL behind north",
	} {
		source := &ha.SourceReport{Following: ha.Following{Source: ha.Source{Cluster: "north"}}, Status: status}
		var out strings.Builder
		new(program).writeDetails(&out, &ha.ClusterStatus{Source: source})
		if got := out.String(); got != "source     "+want+"\n" {
			t.Errorf("%+v: got %q, want %q", status, got, want)
		}
	}
}

// TestOutputMatchesGoldenFiles compares the output with golden files, at 80 columns and with
// untrusted names and texts.
func TestOutputMatchesGoldenFiles(t *testing.T) {
	wild := night()
	wild["pause"] = ha.Pause{Reason: "look \x1b[2J here\nsecond line", By: "bo\rb", Wall: time.Date(2026, 12, 24, 3, 0, 0, 0, time.UTC).UnixNano()}
	problem := wild["members/m2"].(ha.MemberStatus)
	problem.Problem = "start: the server says \x07 that it needs more memory than this machine has, and that is a long text which a narrow terminal breaks"
	problem.PendingRestart, problem.Address = true, "standby-two.example.org:15432"
	problem.Copy = ha.CopyProgress{Done: 256 * ha.MiB, Total: 1024 * ha.MiB, Remaining: ha.Duration(90 * time.Second)}
	wild["members/m2"] = problem
	alone := night()
	for _, name := range []string{"members/m2", "members/m3"} { // no member can take over
		m := alone[name].(ha.MemberStatus)
		m.Tags.NeverPromote = true
		alone[name] = m
	}
	for name, test := range map[string]struct {
		records map[string]any
		width   int
		args    []string
	}{
		"status":        {night(), 100, []string{"status"}},
		"history":       {night(), 100, []string{"history"}},
		"switchover":    {night(), 100, []string{"switchover", "--dry-run"}},
		"list":          {night(), 80, []string{"list"}},
		"list_narrow":   {wild, 80, []string{"list"}},
		"list_clusters": {wild, 80, []string{"list", "--all"}},
		"status_wild":   {wild, 80, []string{"status"}},
		"show_config":   {night(), 80, []string{"show-config"}},
		"failover":      {night(), 80, []string{"failover", "--dry-run", "--force"}},
		"nobody":        {nil, 80, []string{"status"}},
		"refused":       {alone, 80, []string{"switchover"}},
		"no_member":     {night(), 80, []string{"switchover", "orders"}},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLab(t)
			if test.records != nil {
				l.records(test.records)
			}
			got := l.shown(test.width, test.args...)
			testkit.Golden(t, *update, filepath.Join("testdata", name+".txt"), got)
			for line := range strings.Lines(got) {
				if n := len([]rune(strings.TrimSuffix(line, "\n"))); n > test.width {
					t.Errorf("%d characters: %s; want at most %d", n, line, test.width)
				}
			}
		})
	}
}
