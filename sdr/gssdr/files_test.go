// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gssdr_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/quick"
	"time"

	"github.com/gausskit/gausskit/sdr/gssdr"
)

func TestSteps(t *testing.T) {
	for _, tt := range []struct {
		text string
		want gssdr.Step
	}{
		{"2_check_cluster_step", gssdr.Step{Number: 2, Name: "check_cluster_step"}},
		{"0_check_cluster_status_done_for_failover\n", gssdr.Step{Name: "check_cluster_status_done_for_failover"}},
		{"6_build_dn_instance_step, type: dorado", gssdr.Step{Number: 6, Name: "build_dn_instance_step", Type: "dorado"}},
		{"", gssdr.Step{}},
	} {
		got, err := gssdr.ParseStep(tt.text)
		if err != nil || got != tt.want || got.String() != strings.TrimSpace(tt.text) {
			t.Errorf("%q is read as %+v, %v, and written as %q", tt.text, got, err, got)
		}
	}
	for _, text := range []string{"check", "-1_check", "x_check", "2", "2_a\n3_b"} {
		if got, err := gssdr.ParseStep(text); !errors.Is(err, gssdr.ErrInvalid) {
			t.Errorf("%q is read as %+v, %v; want ErrInvalid", text, got, err)
		}
	}
}

// TestStepNumbersIncrease verifies that each step has its own number, which is required for
// resuming a task.
func TestStepNumbersIncrease(t *testing.T) {
	files := map[string]bool{}
	for _, tool := range []gssdr.Tool{gssdr.SDR, gssdr.DDR} {
		for _, task := range gssdr.Tasks() {
			files[tool.StepFile(task)] = true
			steps := tool.Steps(task)
			up := slices.IsSortedFunc(steps, func(a, b gssdr.Step) int { return a.Number - b.Number })
			if len(steps) < 2 || !up {
				t.Errorf("steps of %s for %s = %v, want at least 2, in increasing order", tool, task, steps)
			}
			for _, s := range steps {
				if back, err := gssdr.ParseStep(s.String()); err != nil || back != s {
					t.Errorf("%s, %s: %q comes back as %q, %v", tool, task, s, back, err)
				}
			}
		}
	}
	if len(files) != 12 || !files[".streaming_switchover_standby.step"] || !files[".ddr_failover.step"] {
		t.Errorf("the files are %v", files)
	}
	if task, mode := gssdr.TaskSwitchoverStandby.Words(); task != "switchover" || mode != gssdr.ModeStandby {
		t.Errorf("a switchover is -t %s -m %s; want task = \"switchover\" and mode = ModeStandby", task, mode)
	}
}

func TestStatus(t *testing.T) {
	for _, s := range gssdr.Statuses() {
		if got, err := gssdr.ParseStatus(string(s) + "\n"); err != nil || got != s {
			t.Errorf("%q is read as %q, %v", s, got, err)
		}
	}
	if s, err := gssdr.ParseStatus(""); s != gssdr.StatusNormal || err != nil {
		t.Errorf("no status is %q, %v; want s = StatusNormal and no error", s, err)
	}
	if _, err := gssdr.ParseStatus("archiv"); !errors.Is(err, gssdr.ErrInvalid) || !strings.HasSuffix(err.Error(), "perhaps archive") {
		t.Errorf("half a word: %v", err)
	}
	if !gssdr.StatusRecoveryFail.Failed() || gssdr.StatusRecovery.Failed() {
		t.Error("Failed mistakes a word")
	}
}

func TestPercent(t *testing.T) {
	for n := range 101 {
		p, err := gssdr.ParsePercent(string(gssdr.PercentOf(n)) + "\n")
		if got, ok := p.Number(); err != nil || !ok || got != n {
			t.Errorf("%d%% is read as %q, %v", n, p, err)
		}
	}
	for _, text := range []string{"101%", "30", "-1%", "%", "3 0%"} {
		if p, err := gssdr.ParsePercent(text); err == nil {
			t.Errorf("%q is read as %q; want an error", text, p)
		}
	}
}

// TestTraceID parses the trace ID from the banner of a real run.
func TestTraceID(t *testing.T) {
	id, err := gssdr.ParseTraceID("cd7eef1a2c1f11ee92b208002716c96f")
	if err != nil {
		t.Fatal(err)
	}
	at, ok := id.Time()
	if want := "2023-07-27 01:49:19"; !ok || at.Format(time.DateTime) != want || id.Node() != "08:00:27:16:c9:6f" {
		t.Errorf("the ID has time %v and node %s, want %s and 08:00:27:16:c9:6f", at, id.Node(), want)
	}
	back := gssdr.NewTraceID(at, [6]byte(id[10:]), 0x12b2)
	if back != id {
		t.Errorf("made again it is %s, want %s", back, id)
	}
	for _, text := range []string{"", "cd7eef1a2c1f11ee92b208002716c96", "cd7eef1a2c1f11ee92b208002716c96fff", "gd7eef1a2c1f11ee92b208002716c96f"} {
		if _, err := gssdr.ParseTraceID(text); !errors.Is(err, gssdr.ErrInvalid) {
			t.Errorf("%q is an id: %v; want ErrInvalid", text, err)
		}
	}
	random, _ := gssdr.ParseTraceID("cd7eef1a2c1f41ee92b208002716c96f") // version 4
	if at, ok := random.Time(); ok || random.Node() != "" {
		t.Errorf("a random ID has time %v and node %s, want neither", at, random.Node())
	}
}

func TestTraceIDKeepsItsTime(t *testing.T) {
	check := func(ns int64, node [6]byte, clock uint16) bool {
		want := time.Unix(0, ns/4).Truncate(100 * time.Nanosecond) // years 1897 to 2043
		got, ok := gssdr.NewTraceID(want, node, clock).Time()
		return ok && got.Equal(want)
	}
	if err := quick.Check(check, nil); err != nil {
		t.Error(err)
	}
}

func TestLock(t *testing.T) {
	const name = "streaming_lock_cd7eef1a2c1f11ee92b208002716c96f"
	l, ok := gssdr.ParseLock("/opt/omm/tmp/" + name)
	if !ok || l.Name() != name || l.Tool != gssdr.SDR {
		t.Fatalf("read %+v, %v; want the lock of gs_sdr named %s", l, ok, name)
	}
	for _, other := range []string{"streaming_lock_", "streaming_cabin", "ddr_lock_1", ".s.PGSQL.26000"} {
		if l, ok := gssdr.ParseLock(other); ok {
			t.Errorf("%s is the lock %+v", other, l)
		}
	}
	at, _ := l.Run.Time()
	for _, tt := range []struct {
		after   time.Duration
		running bool
		stale   bool
		why     string
	}{
		{time.Hour, false, true, "the lock is dated 2023-07-27T01:49:19Z, and no gs_sdr is running"},
		{time.Hour, true, false, "gs_sdr is running"},
		{2 * time.Second, false, false, "the lock is 2s old"},
		{-time.Hour, false, false, "the lock is dated 2023-07-27T01:49:19Z, which is in the future: compare the machines' clocks"},
	} {
		if stale, why := l.IsStale(at.Add(tt.after), tt.running); stale != tt.stale || why != tt.why {
			t.Errorf("after %v, running %v: stale %v, %s", tt.after, tt.running, stale, why)
		}
	}
}

// TestFirstValueWins verifies that the saved original settings survive a second start task. They
// must not be overwritten with the values that the first start task set.
func TestFirstValueWins(t *testing.T) {
	const run = "cd7eef1a2c1f11ee92b208002716c96f"
	id, _ := gssdr.ParseTraceID(run)
	saved, err := gssdr.ParseSaved("synchronous_commit,remote_apply," + run + "\nmost_available_sync,off," + run + "\nsynchronous_commit,on," + run + "\nmost")
	if err != nil || len(saved) != 3 {
		t.Fatalf("read %v, %v; want len(saved) = 3 and no error", saved, err)
	}
	saved = saved.With(gssdr.Setting{Name: "synchronous_commit", Value: "off", Run: id}).With(gssdr.Setting{Name: "synchronous_standby_names", Value: "ANY 1(a,b)", Run: id})
	want := "synchronous_commit,remote_apply," + run + "\nmost_available_sync,off," + run + "\nsynchronous_standby_names,ANY 1(a,b)," + run + "\n"
	if saved.String() != want {
		t.Errorf("written\n%s\nwant\n%s", saved, want)
	}
	if back, err := gssdr.ParseSaved(want); err != nil || back.String() != want {
		t.Errorf("comes back as %v, %v; want back.String() = %v and no error", back, err, want)
	}
	if _, err := gssdr.ParseSaved("synchronous_commit,on\n"); !errors.Is(err, gssdr.ErrInvalid) {
		t.Errorf("a line without id: %v; want ErrInvalid", err)
	}

	keep, err := gssdr.ParseKeep("6001:128\n6002:256\n6001:16384\n6003:1")
	if err != nil {
		t.Fatal(err)
	}
	if n, ok := keep.Get(6001); n != 128 || !ok {
		t.Errorf("6001 had %d, %v; want 128", n, ok)
	}
	if n, ok := keep.Get(6003); ok {
		t.Errorf("half a number is read as %d", n)
	}
	if got := fmt.Sprint(keep.With(gssdr.Kept{Instance: 6002, Segments: 1}).With(gssdr.Kept{Instance: 6004, Segments: 9})); got != "6001:128\n6002:256\n6004:9\n" {
		t.Errorf("written %q; want the earlier value of 6002 kept, and 6004 added", got)
	}
	if _, err := gssdr.ParseKeep("6001=128\n"); !errors.Is(err, gssdr.ErrInvalid) {
		t.Errorf("another line: %v; want ErrInvalid", err)
	}
}

func FuzzFiles(f *testing.F) {
	f.Add("2_check_cluster_step, type: dorado")
	f.Add("synchronous_commit,off,cd7eef1a2c1f11ee92b208002716c96f\n")
	f.Add("6001:128\n")
	f.Fuzz(func(t *testing.T, text string) {
		if s, err := gssdr.ParseStep(text); err == nil {
			if back, err := gssdr.ParseStep(s.String()); err != nil || back != s {
				t.Fatalf("step %+v comes back as %+v, %v", s, back, err)
			}
		}
		if s, err := gssdr.ParseSaved(text); err == nil {
			if back, err := gssdr.ParseSaved(s.String()); err != nil || back.String() != s.String() {
				t.Fatalf("%q comes back as %q, %v", s, back, err)
			}
		}
		if k, err := gssdr.ParseKeep(text); err == nil {
			if back, err := gssdr.ParseKeep(k.String()); err != nil || back.String() != k.String() {
				t.Fatalf("%q comes back as %q, %v", k, back, err)
			}
		}
		if l, ok := gssdr.ParseLock(text); ok && !strings.HasSuffix(strings.ToLower(text), l.Name()) {
			t.Fatalf("%q is the lock %s", text, l.Name())
		}
	})
}
