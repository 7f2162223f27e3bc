// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package plan_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gausskit/gausskit/plan"
)

func TestRunExecutesThePlan(t *testing.T) {
	got := want(t)
	for _, line := range []string{
		"drwxr-x--- log", "-rw------- data/a b's.ini: x = 'y'\nTEXT\n$HOME `id` \\\n", "-rw-r--r-- data/empty: \n",
		"data/db/conf: port = 2\nkeep = me\n", "data/count: once\n", "log/server.log: serving DIR/data/db\n",
	} {
		if !strings.Contains(got, line) {
			t.Errorf("no %q in\n%s", line, got)
		}
	}
}

// TestInterruptedAtEveryCall interrupts a run before, during and after each call of the executor,
// resumes it with another runner that shares only the store, and expects the same result.
func TestInterruptedAtEveryCall(t *testing.T) {
	// A resumed run waits for the interrupted step to take effect. Use synctest so that these waits
	// take no real time.
	synctest.Test(t, func(t *testing.T) {
		p := sampleAt("/srv/x")
		whole := &memory{files: map[string]string{}}
		if err := runner(p, new(plan.MemoryStore), whole).Run(t.Context()); err != nil {
			t.Fatal(err)
		}
		ends := map[string]int{}
		for _, when := range []moment{before, midway, after} {
			for at := 1; at <= whole.calls; at++ {
				m := &memory{files: map[string]string{}, failAt: at, when: when}
				store := new(plan.MemoryStore)
				first := runner(p, store, m).Run(t.Context())
				m.failAt = 0
				again := runner(p, store, m)
				err := again.Run(t.Context())
				var failed *plan.StepError
				if errors.Is(err, plan.ErrOutcome) && errors.As(err, &failed) && failed.Step == "count" {
					ends["asked"]++
					err = errors.Join(again.Settle(t.Context(), "count", false), again.Run(t.Context()))
				}
				if err != nil {
					t.Fatalf("cut at %d (moment %d) with %v: %v", at, when, first, err)
				}
				if m.String() != whole.String() {
					t.Errorf("cut at %d (moment %d) with %v: got\n%s\nwant\n%s", at, when, first, m, whole)
				}
				if first != nil {
					ends["cut"]++
				}
			}
		}
		if ends["cut"] < whole.calls || ends["asked"] == 0 {
			t.Errorf("the test cuts too little: %v of %d calls", ends, whole.calls)
		}
	})
}

func TestUndoRunsInReverseOrder(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	p := sample(t, dir)
	empty := tree(t, dir)
	r := runner(p, new(plan.MemoryStore))
	if err := r.Run(t.Context()); err != nil {
		t.Fatal(err)
	}
	var undone []string
	r.Report = func(e plan.Event) {
		if e.Kind == plan.EventGone {
			undone = append(undone, e.Step)
		}
	}
	if err := r.Undo(t.Context()); err != nil {
		t.Fatal(err)
	}
	if want := []string{"count", "server", "settings", "database", "files", "directories"}; !slices.Equal(undone, want) {
		t.Errorf("took back %v, want %v", undone, want)
	}
	if got := tree(t, dir); got != empty {
		t.Errorf("after undo there is\n%s", got)
	}
	if err := r.Run(t.Context()); err != nil {
		t.Errorf("run after undo: %v; want no error", err)
	}
}

// TestUndoKeepsPreexistingState verifies that the plan does not undo what existed before it ran.
func TestUndoKeepsPreexistingState(t *testing.T) {
	dir := t.TempDir()
	p := sample(t, dir)
	for _, d := range []string{"data", "log"} {
		if err := os.Mkdir(filepath.Join(dir, d), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	mine := filepath.Join(dir, "data", "mine")
	if err := os.WriteFile(mine, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	store := new(plan.MemoryStore)
	r := runner(p, store)
	if err := errors.Join(r.Run(t.Context()), r.Undo(t.Context())); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(mine); err != nil {
		t.Error(err)
	}
	if left, err := store.Load(t.Context()); err != nil || len(left.Steps) != 0 {
		t.Errorf("nothing is under way any more, and on record is %v, %v", left.Steps, err)
	}
}

func TestRunStopsAtFailures(t *testing.T) {
	t.Parallel()
	no := func(context.Context, string) (bool, error) { return false, nil }
	tests := []struct {
		name    string
		prepare func(dir string, p *plan.Plan, r *plan.Runner) error
		step    string
		phase   plan.Phase
		err     error
		state   plan.State // the step's stored state
	}{
		{"other content", func(dir string, _ *plan.Plan, _ *plan.Runner) error {
			return errors.Join(os.Mkdir(filepath.Join(dir, "data"), 0o700), os.WriteFile(filepath.Join(dir, "data/empty"), []byte("x"), 0o600))
		}, "files", plan.PhaseDo, nil, plan.StateBegun},
		{"precondition", func(dir string, _ *plan.Plan, _ *plan.Runner) error {
			return os.MkdirAll(filepath.Join(dir, "data/db/old"), 0o700)
		}, "database", plan.PhaseBefore, plan.ErrBefore, ""},
		{"not confirmed", func(_ string, _ *plan.Plan, r *plan.Runner) error { r.Confirm = no; return nil }, "count", plan.PhaseDo, plan.ErrRefused, ""},
		{"nobody to confirm", func(_ string, _ *plan.Plan, r *plan.Runner) error { r.Confirm = nil; return nil }, "count", plan.PhaseDo, plan.ErrRefused, ""},
		{"no secret", func(_ string, _ *plan.Plan, r *plan.Runner) error { r.Secret = nil; return nil }, "database", plan.PhaseDo, plan.ErrSecret, plan.StateBegun},
		{"verification", func(_ string, p *plan.Plan, _ *plan.Runner) error {
			p.Steps[4].Do = nil
			p.Steps[4].After[0].Look = plan.Prints{Args: []string{"echo", "closed"}, Has: []string{"open"}}
			p.Steps[4].After[0].Within = 5 * time.Millisecond
			return nil
		}, "server", plan.PhaseAfter, plan.ErrAfter, plan.StateBegun},
		{"exit status", func(_ string, p *plan.Plan, _ *plan.Runner) error {
			p.Steps[4].Do[0] = plan.Run{Args: []string{"sh", "-c", "echo no >&2; exit 7"}, Exit: []int{0, 5}}
			return nil
		}, "server", plan.PhaseDo, nil, plan.StateBegun},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			p := sample(t, dir)
			store := new(plan.MemoryStore)
			r := runner(p, store)
			if err := tt.prepare(dir, &r.Plan, r); err != nil {
				t.Fatal(err)
			}
			err := r.Run(t.Context())
			var failed *plan.StepError
			if !errors.As(err, &failed) || failed.Step != tt.step || failed.Phase != tt.phase || tt.err != nil && !errors.Is(err, tt.err) {
				t.Fatalf("got %v, want %s of step %s, %v", err, tt.phase, tt.step, tt.err)
			}
			if progress, _ := store.Load(t.Context()); progress.Steps[tt.step].State != tt.state {
				t.Errorf("on record: %q, want %q", progress.Steps[tt.step].State, tt.state)
			}
		})
	}
}

func TestStoppedByTheContext(t *testing.T) {
	dir := t.TempDir()
	p := sample(t, dir)
	p.Steps[4].Do = []plan.Op{plan.Run{Args: []string{"sleep", "600"}}}
	store := new(plan.MemoryStore)
	ctx, cancel := context.WithCancel(t.Context())
	r := runner(p, store)
	r.Report = func(e plan.Event) {
		if e.Step == "server" && e.Kind == plan.EventDo {
			cancel()
		}
	}
	if err := r.Run(ctx); !errors.Is(err, context.Canceled) {
		t.Fatalf("Run = %v, want context.Canceled", err)
	}
	if progress, _ := store.Load(t.Context()); progress.Steps["server"].State != plan.StateBegun {
		t.Errorf("on record: %+v", progress.Steps["server"])
	}
}

// TestOneRunAtATime verifies that a store allows only one run of one plan at a time.
func TestOneRunAtATime(t *testing.T) {
	dir := t.TempDir()
	p := sample(t, dir)
	store := plan.FileStore{Path: filepath.Join(dir, "progress")}
	r := runner(p, store)
	var inside error
	r.Confirm = func(ctx context.Context, _ string) (bool, error) {
		inside = runner(p, store).Run(ctx)
		return true, nil
	}
	if err := r.Run(t.Context()); err != nil {
		t.Fatal(err)
	}
	if !errors.Is(inside, plan.ErrBusy) {
		t.Errorf("a second run: %v; want ErrBusy", inside)
	}
	other := p
	other.Name = "another"
	if err := runner(other, store).Run(t.Context()); !errors.Is(err, plan.ErrOtherPlan) {
		t.Errorf("another plan: %v; want ErrOtherPlan", err)
	}
	if err := os.WriteFile(store.Path, []byte("{}"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := r.Run(t.Context()); err == nil || !strings.Contains(err.Error(), "no fingerprint") {
		t.Errorf("damaged progress: %v; want an error with \"no fingerprint\"", err)
	}
}

// spy records all commands that an executor receives, without their standard input.
type spy struct {
	plan.Local
	told strings.Builder
}

func (s *spy) Run(ctx context.Context, host string, c plan.Command) (plan.Result, error) {
	fmt.Fprintln(&s.told, c.Args, c.Env)
	return s.Local.Run(ctx, host, c)
}

func TestSecretsStaySecret(t *testing.T) {
	dir := t.TempDir()
	p := sample(t, dir)
	// A program that prints the secret when it fails.
	p.Steps[5].Do = []plan.Op{plan.Run{Args: []string{"sh", "-c", "read x; echo \"bad password $x\" >&2; exit 1"}, Secret: "first-password"}}
	store := plan.FileStore{Path: filepath.Join(dir, "progress")}
	r := runner(p, store)
	watch := &spy{Local: plan.Local{AnyHost: true}}
	r.Exec = watch
	r.Report = func(e plan.Event) { fmt.Fprintln(&watch.told, e) }
	err := r.Run(t.Context())
	if err == nil {
		t.Fatal("no error")
	}
	progress, rerr := os.ReadFile(store.Path)
	script, serr := p.Shell()
	if err := errors.Join(rerr, serr); err != nil {
		t.Fatal(err)
	}
	for what, text := range map[string]string{
		"error": err.Error(), "arguments or events": watch.told.String(), "progress": string(progress), "script": script, "print": p.String(),
	} {
		if strings.Contains(text, password) {
			t.Errorf("the secret is in the %s", what)
		}
	}
	if got := tree(t, dir); !strings.Contains(got, "password 2312957820 11") {
		t.Errorf("the program did not get the secret:\n%s", got)
	}
}

func TestDryRunChangesNothing(t *testing.T) {
	dir := t.TempDir()
	p := sample(t, dir)
	store := new(plan.MemoryStore)
	r := runner(p, store)
	before := tree(t, dir)
	look := func() string {
		t.Helper()
		all, err := r.DryRun(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		var lines []string
		for _, one := range all {
			lines = append(lines, strings.ReplaceAll(one.String(), dir, "DIR"))
		}
		return strings.Join(lines, "\n")
	}
	const first = `directories: would do 2 operations
files (on n1): would do 2 operations
database (on n1): would do 1 operations
settings (on n1): would do 1 operations
server (on n2): preconditions not met yet: the database is made: DIR/data/db/made does not exist
count: would do 2 operations`
	if got := look(); got != first {
		t.Errorf("state:\n%s\nwant:\n%s", got, first)
	}
	if progress, _ := store.Load(t.Context()); len(progress.Steps) != 0 || tree(t, dir) != before {
		t.Error("a dry run changed something")
	}
	if err := os.MkdirAll(filepath.Join(dir, "log"), 0o700); err != nil {
		t.Fatal(err)
	}
	r.Confirm = nil
	if err := r.Run(t.Context()); !errors.Is(err, plan.ErrRefused) {
		t.Fatal(err)
	}
	if got := look(); !strings.HasPrefix(got, "directories: done before\n") || !strings.HasSuffix(got, "\ncount: would do 2 operations") {
		t.Errorf("half way: got\n%s", got)
	}
}

func FuzzParseProgress(f *testing.F) {
	f.Add([]byte(`{"plan":"p","fingerprint":"1","steps":{"a":{"state":"done","at":"2026-01-02T03:04:05Z"}}}`))
	f.Add([]byte(`{"fingerprint":"1","steps":{"a":{"state":"?"}}}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		p, err := plan.ParseProgress(text)
		if err != nil {
			return
		}
		out, err := json.Marshal(p)
		if err != nil {
			return // the progress contains a timestamp that cannot be encoded as JSON
		}
		again, err := plan.ParseProgress(out)
		if err != nil || again.Fingerprint != p.Fingerprint || len(again.Steps) != len(p.Steps) {
			t.Errorf("%s: read back as %+v, %v", out, again, err)
		}
	})
}
