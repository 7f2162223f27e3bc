// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package plan

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strconv"
	"strings"
)

// functions defines the POSIX shell functions that implement the operations. Both the runner and
// the generated script use these definitions. Files are written under a temporary name and renamed,
// so a reader sees either the old or the new content.
const functions = `fail() { printf '%s\n' "$*" >&2; exit 1; }
missing() {
	if [ -d "$1" ]; then [ -z "$(ls -A "$1")" ]; else [ ! -e "$1" ] && [ ! -L "$1" ]; fi
}
make_dir() { mkdir -p -m "$2" -- "$1"; }
put() { # temporary file, file: on disk, then in its place
	sync "$1" 2>/dev/null || sync
	mv -f "$1" "$2"
	sync "$(dirname "$2")" 2>/dev/null || sync
}
write_file() { # file, mode, keep or replace; the content comes on standard input
	t=$1.gausskit.$$
	trap 'rm -f "$t"' EXIT
	(umask 077; cat >"$t")
	if [ -e "$1" ] || [ -L "$1" ]; then
		if cmp -s "$t" "$1"; then rm -f "$t"; return 0; fi
		[ "$3" = replace ] || fail "$1 exists with different content"
	fi
	chmod "$2" "$t"
	put "$t" "$1"
}
replace_file() { # file, SHA-256 of what it has; the content comes on standard input
	t=$1.gausskit.$$
	trap 'rm -f "$t"' EXIT
	cp -p "$1" "$t"
	cat >"$t"
	sum=$(sha256sum <"$1")
	[ "${sum%% *}" = "$2" ] || fail "$1 was modified concurrently"
	put "$t" "$1"
}
edit_file() { # file, shell script that prints the new content of "$1"
	t=$1.gausskit.$$
	trap 'rm -f "$t"' EXIT
	cp -p "$1" "$t"
	sh -euc "$2" sh "$1" >"$t"
	if cmp -s "$t" "$1"; then rm -f "$t"; else put "$t" "$1"; fi
}
start() { # log file, program and arguments
	l=$1
	shift
	setsid "$@" >>"$l" 2>&1 </dev/null &
}
secret_file() { # option, program and arguments; the secret comes on standard input
	umask 077
	t=$(mktemp)
	trap 'rm -f "$t"' EXIT
	trap 'exit 1' HUP INT TERM
	cat >"$t"
	o=$1$t
	shift
	"$@" "$o" </dev/null
}
`

// script builds the shell script of one step.
type script struct{ strings.Builder }

func (s *script) line(format string, args ...any) { fmt.Fprintf(s, format+"\n", args...) }

// document appends a command to the script and passes text to it as a here-document.
func (s *script) document(command, text string) {
	end := delimiter("TEXT", text)
	s.line("%s <<'%s'", command, end)
	s.WriteString(text)
	s.line("%s", end)
}

// delimiter returns a here-document delimiter that does not match any line of the given text.
func delimiter(word, text string) string {
	for slices.Contains(strings.Split(text, "\n"), word) {
		word += "_"
	}
	return word
}

func octal(m fs.FileMode) string { return fmt.Sprintf("%04o", m.Perm()) }

func keepOrReplace(replace bool) string {
	if replace {
		return "replace"
	}
	return "keep"
}

func (d Dir) shell(s *script) { s.line("make_dir %s %s", Quote(d.Path), octal(d.Perm)) }

func (f File) shell(s *script) {
	s.document(fmt.Sprintf("write_file %s %s %s", Quote(f.Path), octal(f.Perm), keepOrReplace(f.Replace)), f.Text)
}

func (e Edit) shell(s *script) { s.line("edit_file %s %s", Quote(e.Path), Quote(e.Shell)) }

func (r Run) shell(s *script) {
	command := Quote(r.Args...)
	switch {
	case r.SecretOption != "":
		command = "secret_file " + Quote(r.SecretOption) + " " + command
	case r.Secret == "":
		command += " </dev/null"
	}
	if len(r.Exit) == 0 || slices.Equal(r.Exit, []int{0}) {
		s.line("%s", command)
		return
	}
	s.line("s=0; %s || s=$?", command)
	s.line("%s || fail %s\": exit status $s\"", exitTest(r.Exit), Quote(r.Args[0]))
}

// exitTest returns a shell condition that checks whether $s is an accepted exit status.
func exitTest(exits []int) string {
	if len(exits) == 0 {
		return "[ $s -eq 0 ]"
	}
	if slices.Contains(exits, AnyExit) {
		return "true"
	}
	words := make([]string, len(exits))
	for i, e := range exits {
		words[i] = strconv.Itoa(e)
	}
	return "case $s in " + strings.Join(words, "|") + ") true ;; *) false ;; esac"
}

func (s Start) shell(b *script) { b.line("start %s %s", Quote(s.Log), Quote(s.Args...)) }

func (a Ask) shell(*script) {} // the script's preamble (frame) asks the question

func (e Exists) shellTest() string  { return "[ -e " + Quote(e.Path) + " ]" }
func (m Missing) shellTest() string { return "missing " + Quote(m.Path) }

func (p Prints) shellTest() string {
	test := "s=0; out=$(" + Quote(p.Args...) + " 2>&1 </dev/null) || s=$?; " + exitTest(p.Exit)
	for _, h := range p.Has {
		test += " && case $out in *" + Quote(h) + "*) true ;; *) false ;; esac"
	}
	for _, l := range p.Lacks {
		test += " && case $out in *" + Quote(l) + "*) false ;; *) true ;; esac"
	}
	return test
}

// frame is the preamble of every script. It records progress and runs step bodies on hosts. Its
// function q quotes an argument for a shell.
const frame = `set -eu
# GAUSSKIT_PROGRESS names the file that keeps what is done; GAUSSKIT_LOCAL=yes
# runs everything on this machine; GAUSSKIT_SECRET_<name> names the file, of one
# line, that holds a secret.
progress=${GAUSSKIT_PROGRESS:-./gausskit-%[1]s.progress}
touch "$progress"
exec 9>>"$progress.lock"
flock -n 9 || { echo "another process is running this plan" >&2; exit 1; }
q() { printf "'"; printf '%%s\n' "$1" | sed "s/'/'\\\\''/g"; printf "'"; }
on() { # host, body; standard input is for the body
	if [ -z "$1" ] || [ "${GAUSSKIT_LOCAL:-}" = yes ]; then
		sh -euc "$functions
$2" 9>&-
	else
		ssh -o BatchMode=yes -- "$1" "exec sh -euc $(q "$functions
$2")" 9>&-
	fi
}
record() { printf '%%s %%s\n' "$1" "$2" >>"$progress"; sync "$progress" 2>/dev/null || sync; }
last() { sed -n "s/^\([a-z]*\) $1\$/\1/p" "$progress" | tail -n 1; }
run_step() { # number, name, host, again, file of the secret; uses look, before, work, after, undo, proof, ask
	if [ "$(last "$1")" = "done" ]; then echo "$1. $2: done before"; return 0; fi
	echo "$1. $2"
	s=0
	on "$3" "$look" </dev/null || s=$?
	case $s in
	0) ;;
	10) echo "   found done"; record "done" "$1"; return 0 ;;
	*) echo "$1. $2: cannot be started" >&2; exit 1 ;;
	esac
	if [ "$(last "$1")" = begun ]; then
		# What was begun may still be on its way: a server that starts.
		if [ -n "$proof" ] && on "$3" "$after" </dev/null; then record "done" "$1"; return 0; fi
		case $4 in
		ask) echo "$1. $2: was started earlier and did not finish: check its state, then add a line 'done $1' or 'gone $1' to $progress" >&2; exit 1 ;;
		undo) on "$3" "$undo" </dev/null ;;
		esac
	fi
	on "$3" "$before" </dev/null
	if [ -n "$ask" ]; then
		printf '%%s [yes/no] ' "$ask"
		read -r answer
		[ "$answer" = yes ] || { echo "not confirmed" >&2; exit 1; }
	fi
	record begun "$1"
	on "$3" "$work" <"$5"
	on "$3" "$after" </dev/null
	record "done" "$1"
}
`

// Shell returns a POSIX shell script that does what a [Runner] would do. The script records its
// progress in its own file and resumes when it is started again. The machine that runs the script
// needs flock, and also ssh if any step names a host. Every machine needs setsid, mktemp and
// sha256sum. Secrets are read from files. Shell returns [ErrNoScript] if the plan uses [Call],
// [Consent] or [Holds].
func (p Plan) Shell() (string, error) {
	if err := errors.Join(p.Check(), p.scriptable()); err != nil {
		return "", err
	}
	var b script
	b.line("#!/bin/sh\n# %s", p.Name)
	for _, n := range p.Notes {
		b.line("# %s", n)
	}
	b.line("# Plan %s, %d steps.", p.Fingerprint(), len(p.Steps))
	fmt.Fprintf(&b, frame, p.Fingerprint())
	b.variable("functions", functions)
	for i, s := range p.Steps {
		b.step(i+1, s)
	}
	b.line("\necho 'all steps are done'")
	return b.String(), nil
}

// variable writes an assignment of text to a shell variable.
func (b *script) variable(name, text string) {
	if text == "" {
		b.line("%s=''", name)
		return
	}
	end := delimiter("STEP", text)
	b.line("%s=$(cat <<'%s'", name, end)
	b.WriteString(text)
	b.line("%s\n)", end)
}

func (b *script) step(n int, s Step) {
	b.line("\n# %d. %s", n, s.Name)
	if s.Why != "" {
		b.line("# %s", s.Why)
	}
	var look, before, work, after, undo script
	for _, part := range []*script{&look, &before, &work, &after, &undo} {
		for _, e := range s.Env {
			name, value, _ := strings.Cut(e, "=")
			part.line("export %s=%s", name, Quote(value))
		}
	}
	var tests []string
	for _, c := range s.After {
		tests = append(tests, "{ "+c.Look.shellTest()+"; }")
	}
	if len(tests) > 0 {
		look.line("if %s; then exit 10; fi", strings.Join(tests, " &&\n   "))
	}
	for _, c := range s.Before {
		before.check(c)
	}
	var asks []string
	secret := "/dev/null"
	for _, op := range s.Do {
		op.shell(&work)
		switch op := op.(type) {
		case Ask:
			asks = append(asks, op.Question)
		case Run:
			if op.Secret != "" {
				name := "GAUSSKIT_SECRET_" + strings.ReplaceAll(op.Secret, "-", "_")
				secret = "${" + name + ":?name the file that holds the secret " + op.Secret + "}"
			}
		}
	}
	for _, c := range s.After {
		after.check(c)
	}
	for _, op := range s.Undo {
		op.shell(&undo)
	}
	b.variable("look", look.String())
	b.variable("before", before.String())
	b.variable("work", work.String())
	b.variable("after", after.String())
	b.variable("undo", undo.String())
	proof := ""
	if len(s.After) > 0 {
		proof = "yes"
	}
	b.line("proof=%s", proof)
	b.line("ask=%s", Quote(strings.Join(asks, " ")))
	b.line("run_step %d %s %s %s \"%s\"", n, Quote(s.Name), Quote(s.Host), s.Again, secret)
}

// check appends shell code that aborts the step if c does not pass in time.
func (b *script) check(c Check) {
	b.line("test_it() { %s; }", c.Look.shellTest())
	tries := int(c.Within.Seconds()) + 1
	b.line("n=%d\nuntil test_it; do n=$((n - 1)); [ $n -gt 0 ] || fail %s; sleep 1; done", tries, Quote("does not hold: "+c.What))
}
