// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest_test

import (
	"context"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/hatest"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
)

var update = flag.Bool("update", false, "write the transcripts anew") // read-only

// TestTranscripts plays the transcripts in testdata. Each is named after the rule that it protects.
func TestTranscripts(t *testing.T) {
	files, err := filepath.Glob("testdata/*.txt")
	if err != nil || len(files) < 10 {
		t.Fatalf("found %d transcripts, %v; want at least 10", len(files), err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			script, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			got, err := hatest.Play(string(script))
			if err != nil {
				t.Fatal(err)
			}
			if strings.Contains(got, "BROKEN") || strings.Contains(got, "not settled") {
				t.Errorf("the cluster does not end well:\n%s", got)
			}
			if *update {
				if err := os.WriteFile(file, []byte(got), 0o644); err != nil {
					t.Fatal(err)
				}
			} else if got != string(script) {
				t.Errorf("the story has changed (-update accepts it):\n%s", difference(string(script), got))
			}
		})
	}
}

// difference shows the first line that differs, with the preceding lines as context.
func difference(want, got string) string {
	w, g := strings.Split(want, "\n"), strings.Split(got, "\n")
	for i := range min(len(w), len(g)) {
		if w[i] != g[i] {
			return fmt.Sprintf("%s\nwas: %s\nnow: %s", strings.Join(w[max(0, i-3):i], "\n"), w[i], g[i])
		}
	}
	return fmt.Sprintf("%d lines, %d now", len(w), len(g))
}

// TestSeeds runs random faults. To run more seeds, use go run ./internal/testinfra/cmd/hasim.
func TestSeeds(t *testing.T) {
	seeds := longtest.Size[uint64](20, 400)
	// The race detector adds little here, because each seed is single-threaded. The command hasim
	// runs more seeds without it.
	if raceEnabled {
		seeds = min(seeds, 60)
	}
	const parts = 4
	for part := range uint64(parts) {
		t.Run(fmt.Sprint(part), func(t *testing.T) {
			t.Parallel()
			for seed := 1 + part; seed <= seeds; seed += parts {
				if r := hatest.RunSeed(seed, 0); r.Broken != nil {
					t.Fatalf("a rule was broken:\n%s", r.String())
				}
			}
		})
	}
}

func TestSameSeedSameTrace(t *testing.T) {
	for seed := range longtest.Size[uint64](4, 12) {
		o := hatest.RandomOptions(seed, 0)
		s := hatest.RandomSchedule(seed, o, hatest.ThemeOf(seed))
		plain := hatest.RunSchedule(o, s)
		o.Trace = true
		a, b := hatest.RunSchedule(o, s), hatest.RunSchedule(o, s)
		if a.String() != b.String() {
			t.Fatalf("seed %d: two runs have different traces:\n%s", seed, difference(a.String(), b.String()))
		}
		if plain.Decisions != a.Decisions || plain.Acked != a.Acked {
			t.Errorf("seed %d: tracing changes what happens", seed)
		}
		if len(a.Story) < 50 {
			t.Errorf("seed %d: the story has %d lines", seed, len(a.Story))
		}
	}
}

func TestShrinkKeepsWhatBreaks(t *testing.T) {
	step := func(do string) hatest.Step { return hatest.Step{Do: do} }
	s := hatest.Schedule{step("a"), step("b"), step("c"), step("d"), step("e")}
	breaks := func(s hatest.Schedule) bool {
		return slices.Contains(s, step("b")) && slices.Contains(s, step("d"))
	}
	if got := hatest.Shrink(s, breaks); !reflect.DeepEqual(got, hatest.Schedule{step("b"), step("d")}) {
		t.Errorf("Shrink = %v, want the steps b and d", got)
	}
}

// TestFrozenManagerWithoutWatchdogBreaksARule demonstrates a limitation that package ha documents: without a watchdog,
// two servers can be writable for as long as the old primary's manager is frozen.
func TestFrozenManagerWithoutWatchdogBreaksARule(t *testing.T) {
	for _, without := range []bool{false, true} {
		c := hatest.NewCluster(hatest.Options{Seed: 1, NoWatchdog: without})
		if !c.Settle(20 * time.Second) {
			t.Fatalf("the cluster did not settle within 20s")
		}
		c.Freeze(c.Primary())
		c.Run(10 * time.Second)
		if got := c.Doubles() > 0; got != without {
			t.Errorf("NoWatchdog %v: two servers writable: %v", without, got)
		}
		if err := c.Broken(); err != nil {
			t.Error(err)
		}
	}
}

// TestReportIncludesTheTrace violates a rule on purpose, with a policy that prefers the member with
// the least WAL.
func TestReportIncludesTheTrace(t *testing.T) {
	o := hatest.Options{Seed: 3, Policy: func(a, b ha.Candidate) int { return int(int64(a.LSN) - int64(b.LSN)) }}
	o.Settings.MaxLag = ha.MiB
	s := hatest.Schedule{{At: 4 * time.Second, Do: "nonsense"}, {At: time.Second, Do: "kill-server m2"}}
	r := hatest.Explain(hatest.RunSchedule(o, s))
	if r.Broken == nil || len(r.Schedule) != 1 {
		t.Fatalf("broken rule %v with %d steps, want a broken rule and 1 step", r.Broken, len(r.Schedule))
	}
	text := r.String()
	for _, want := range []string{"seed 3: 3 members", hatest.StoryHeader, "promoted in term 1", "BROKEN", r.Broken.Error(), "\nrule script: every command in"} {
		if !strings.Contains(text, want) {
			t.Errorf("the report lacks %q:\n%s", want, text)
		}
	}
}

func TestInvalidCommandsAreRejected(t *testing.T) {
	c := hatest.NewCluster(hatest.Options{})
	for _, command := range []string{
		"explode m1", "crash", "crash m9", "crash m1 m2", "cut m1", "cut m1 m9", "partition m1,m9", "slow-store m1 soon",
		"fail m1 dance lost", "fail m1 start perhaps", "fail m1 start lost often", "store sideways", "sync many", "run far", "slow-disk m1 very", "ttl 5",
		"quiet-log m1 much", "in-step m1", "in-step m1 often",
		"pause soon", "schedule", "schedule soon", "schedule 0s m1", "downtime m9", "downtime m1 soon", "approve maybe", "limit many", "limit 2 soon", "remove m9", "clock m1 wrong",
	} {
		if err := c.Do(command); err == nil || !strings.HasPrefix(err.Error(), "hatest: command \"") {
			t.Errorf("Do(%q) = %v, want an error that names the command", command, err)
		}
	}
	for _, script := range []string{"cluster\nsnapshot m1", "cluster gate\nrestore m1 disk", "cluster gate\nstart-by-hand m1 -1", "settle 1s", "cluster colour=red", "cluster members=many", "cluster\nexplode m1"} {
		if _, err := hatest.Play(script); err == nil {
			t.Errorf("Play(%q) gives no error", script)
		}
	}
}

// TestPlayedRule checks that PlayedRule reports a violation if the cluster fails to settle, but
// ignores violation messages in the script's comments and old trace lines.
func TestPlayedRule(t *testing.T) {
	for script, want := range map[string]string{
		"# --- BROKEN: R1: no\ncluster members=3 seed=2\nsettle 20s\n\t 1.0  --- not settled after 20s\n": "",
		"cluster members=3 seed=2 never=m2,m3\nsettle 20s\ncrash m1\nsettle 30s\n":                        "recovery: not settled after 30s",
		"cluster members=3 seed=2 never=m2\nsettle 20s\ncrash m1\nrun 20s\nrestart m1\nsettle 30s\n":      "",
	} {
		broken, err := hatest.PlayedRule(script)
		if err != nil || (broken == nil) != (want == "") || broken != nil && !strings.HasSuffix(broken.Error(), want) {
			t.Errorf("%q breaks %v, want %q; %v", script, broken, want, err)
		}
	}
	if _, err := hatest.PlayedRule("explode"); err == nil {
		t.Error("no error from a script that makes no sense")
	}
}

// TestCustomHookAndPolicy checks that a cluster calls a custom hook and a custom policy.
func TestCustomHookAndPolicy(t *testing.T) {
	var asked []ha.HookPhase
	old := func(_ ha.MemberID, phase ha.HookPhase, _ ha.MemberID) error {
		asked = append(asked, phase)
		return nil
	}
	checkHook(t, hatest.Options{Hook: old}, &asked)
	var told []ha.HookInfo
	checkHook(t, hatest.Options{Hook: old, NodeHook: func(ctx context.Context, info ha.HookInfo) error {
		asked, told = append(asked, info.Phase), append(told, info)
		return ctx.Err()
	}}, &asked)
	if want := (ha.HookInfo{Phase: ha.HookSwitchover, Cluster: "sim", Member: "m3", Term: 1, To: "m1"}); len(told) != 3 || told[1] != want {
		t.Errorf("hook calls = %+v, want three, with %+v second", told, want)
	}
}

func checkHook(t *testing.T, o hatest.Options, asked *[]ha.HookPhase) {
	t.Helper()
	*asked = nil
	o.Policy = func(a, b ha.Candidate) int { return -strings.Compare(string(a.Member), string(b.Member)) }
	c := hatest.NewCluster(o)
	if !c.Settle(20*time.Second) || c.Primary() != "m3" {
		t.Fatalf("primary %q; the policy wants m3", c.Primary())
	}
	if refused := c.Switchover("m1"); refused != "" || !c.Settle(20*time.Second) || c.Primary() != "m1" {
		t.Fatalf("switchover: refusal %q, primary %q; want no refusal and m1", refused, c.Primary())
	}
	want := []ha.HookPhase{ha.HookPromote, ha.HookSwitchover, ha.HookPromote}
	if !slices.Equal(*asked, want) {
		t.Errorf("hook was asked before %v, want %v", *asked, want)
	}
}
