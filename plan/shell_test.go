// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package plan_test

import (
	"bytes"
	"errors"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/testkit"
	"github.com/gausskit/gausskit/plan"
)

var update = flag.Bool("update", false, "rewrite golden files")

// golden compares the result with a file in testdata.
func golden(t *testing.T, name, got string) {
	t.Helper()
	testkit.Golden(t, *update, filepath.Join("testdata", name), got)
}

func TestPrintedPlan(t *testing.T) {
	p := sampleAt("/srv/x")
	golden(t, "sample.txt", p.String())
	script, err := p.Shell()
	if err != nil {
		t.Fatal(err)
	}
	first, rest, _ := strings.Cut(script, "\n")
	if first != "#!/bin/sh" {
		t.Errorf("the script begins with %q", first)
	}
	golden(t, "sample.sh.golden", rest)
}

// script writes a plan's script and returns a function that runs it.
func script(t *testing.T, p plan.Plan, shell string) func(env ...string) (string, error) {
	t.Helper()
	text, err := p.Shell()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	path, secret := filepath.Join(dir, "plan.sh"), filepath.Join(dir, "secret")
	if err := errors.Join(os.WriteFile(path, []byte(text), 0o700), os.WriteFile(secret, []byte(password+"\n"), 0o600)); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.Command(shell, "-n", path).CombinedOutput(); err != nil {
		t.Fatalf("%s rejects the script's syntax: %v\n%s", shell, err, out)
	}
	return func(env ...string) (string, error) {
		cmd := exec.CommandContext(t.Context(), shell, path)
		cmd.Dir = dir
		cmd.Env = append([]string{"PATH=/usr/bin:/bin", "GAUSSKIT_LOCAL=yes", "GAUSSKIT_SECRET_first_password=" + secret}, env...)
		cmd.Stdin = strings.NewReader("yes\n")
		out, err := cmd.CombinedOutput()
		return string(out), err
	}
}

// shells lists the shells installed on this machine.
func shells(t *testing.T) []string {
	var found []string
	for _, name := range []string{"dash", "bash", "sh"} {
		if path, err := exec.LookPath(name); err == nil {
			found = append(found, path)
		}
	}
	if len(found) == 0 {
		t.Skip("no shell on this machine")
	}
	return found
}

// TestScriptMatchesTheRunner verifies that a plan's shell script produces the same result as a
// Runner, and that a second run skips all steps.
func TestScriptMatchesTheRunner(t *testing.T) {
	t.Parallel()
	whole := want(t)
	for _, shell := range shells(t) {
		t.Run(filepath.Base(shell), func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			run := script(t, sample(t, dir), shell)
			if out, err := run(); err != nil {
				t.Fatalf("the script failed: %v\n%s", err, out)
			}
			if got := tree(t, dir); got != whole {
				t.Errorf("got\n%s\nwant\n%s", got, whole)
			}
			out, err := run()
			if err != nil || strings.Count(out, ": done before") != 6 {
				t.Errorf("second run: %v\n%s", err, out)
			}
		})
	}
}

// TestScriptResumesAfterAFailedStep makes a program in each step fail once, and verifies that the script can be
// resumed.
func TestScriptResumesAfterAFailedStep(t *testing.T) {
	t.Parallel()
	whole := want(t)
	for _, broken := range []string{"make-db", "serve", "count"} {
		t.Run(broken, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			p := sample(t, dir)
			p.Steps[4].After[0].Within = time.Second
			run := script(t, p, "sh")
			file := filepath.Join(dir, "bin", broken)
			// This program does part of its work and then fails.
			half := "#!/bin/sh\n[ " + broken + " != make-db ] || mkdir \"$1\"\nexit 1\n"
			if err := os.WriteFile(file, []byte(half), 0o700); err != nil {
				t.Fatal(err)
			}
			if out, err := run(); err == nil {
				t.Fatalf("no failure:\n%s", out)
			}
			if err := os.WriteFile(file, []byte(programs[broken]), 0o700); err != nil {
				t.Fatal(err)
			}
			out, err := run()
			if broken == "count" {
				if err == nil || !strings.Contains(out, "was started earlier and did not finish") {
					t.Errorf("script = %v, want a failure for the unfinished step:\n%s", err, out)
				}
				return
			}
			if err != nil {
				t.Fatalf("the script failed: %v\n%s", err, out)
			}
			if got := tree(t, dir); got != whole {
				t.Errorf("got\n%s\nwant\n%s", got, whole)
			}
		})
	}
}

func TestScriptNeedsTheSecretAndConfirmation(t *testing.T) {
	dir := t.TempDir()
	run := script(t, sample(t, dir), "sh")
	if out, err := run("GAUSSKIT_SECRET_first_password="); err == nil || !strings.Contains(out, "name the file that holds the secret first-password") {
		t.Errorf("script = %v, want a failure that asks for the secret's file:\n%s", err, out)
	}
}

func TestCheckReportsAllProblems(t *testing.T) {
	p := plan.Plan{Steps: []plan.Step{
		{Name: "a", Host: "-oProxyCommand=x", Env: []string{"1=2"}, Do: []plan.Op{
			plan.Dir{Path: "rel"}, plan.File{Path: "/f", Text: "no end"}, plan.Edit{Path: "/e"}, plan.Run{}, plan.Ask{Question: "late?"},
			plan.Run{Args: []string{"x"}, SecretOption: "-p"}, plan.Start{Args: []string{"x"}, Log: "log"}, nil,
		}, Before: []plan.Check{{}, {What: "x"}, {What: "x", Look: plan.Prints{}}}, Undo: []plan.Op{plan.Ask{Question: "sure?"}}},
		{Name: "a", Again: plan.AgainUndo},
		{Name: "b", Again: 9},
	}}
	err := p.Check()
	if !errors.Is(err, plan.ErrInvalid) {
		t.Fatal(err)
	}
	const lines = 18
	if got := strings.Split(err.Error(), "\n"); len(got) != lines {
		t.Errorf("%d problems, want %d:\n%v", len(got), lines, err)
	}
	if _, err := p.Shell(); err == nil {
		t.Error("a script of an invalid plan")
	}
}

// FuzzQuote checks that a shell reads back what Quote writes.
func FuzzQuote(f *testing.F) {
	for _, s := range []string{"", "a", "it's", "$HOME `id` \\", "a\nb", "*", "~", "-n", "é"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		if strings.ContainsRune(s, 0) {
			t.Skip("an argument cannot contain a zero byte")
		}
		out, err := exec.Command("sh", "-c", "printf '%s.' "+plan.Quote(s, s)).Output()
		if err != nil || !bytes.Equal(out, []byte(s+"."+s+".")) {
			t.Errorf("%q is read as %q, %v", s, out, err)
		}
	})
}

// TestSSH runs commands through a program that stands in for ssh: it runs the
// remote command with a shell, as sshd does.
func TestSSH(t *testing.T) {
	dir := t.TempDir()
	fake := filepath.Join(dir, "ssh")
	text := "#!/bin/sh\nset -eu\nwhile [ \"$1\" != -- ]; do shift; done\n[ \"$2\" != down ] || { echo 'ssh: no route' >&2; exit 255; }\nexec sh -c \"$3\"\n"
	if err := os.WriteFile(fake, []byte(text), 0o700); err != nil {
		t.Fatal(err)
	}
	s := plan.SSH{Path: fake, Options: []string{"-p", "22"}}
	run := func(host string, args ...string) (plan.Result, error) {
		return s.Run(t.Context(), host, plan.Command{Args: args, Env: []string{"GREETING=it's", "PATH=/usr/bin:/bin"}, Stdin: []byte("in")})
	}
	r, err := run("n1", "sh", "-c", `cat; echo "$GREETING $1" >&2; exit 3`, "sh", "a b")
	if err != nil || r.Exit != 3 || string(r.Stdout) != "in" || string(r.Stderr) != "it's a b\n" {
		t.Errorf("result = %+v, %v; want exit status 3 and both outputs", r, err)
	}
	if r, err := run("n1", "sh", "-c", "echo no >&2; exit 255"); err != nil || r.Exit != 255 || string(r.Stderr) != "no\n" {
		t.Errorf("status 255: got %+v, %v; want r.Exit = 255, string(r.Stderr) = \"no\\n\" and no error", r, err)
	}
	if _, err := run("down", "true"); err == nil || !strings.Contains(err.Error(), "no route") {
		t.Errorf("no connection: %v; want an error with \"no route\"", err)
	}
	if r, err := run("", "pwd"); err != nil || r.Exit != 0 {
		t.Errorf("this machine: %+v, %v; want r.Exit = 0 and no error", r, err)
	}
	if _, err := (plan.Local{}).Run(t.Context(), "n1", plan.Command{Args: []string{"true"}}); err == nil {
		t.Error("a local executor ran something elsewhere")
	}
}
