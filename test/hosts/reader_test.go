// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/gausskit/gausskit/test/fixture"
)

// printed is a command of the manual, and the lines that the manual shows as its output.
type printed struct {
	command string
	output  []string
}

var (
	codeBlock   = regexp.MustCompile("(?s)```(\\w*)\n(.*?)```(?:\\s*```text\n(.*?)```)?") // with the output that may follow it
	codeSpan    = regexp.MustCompile("`([^`\n]+)`")
	lineComment = regexp.MustCompile(`\s+# .*`)
	programName = regexp.MustCompile(`(^|[ (])gausskit `)
	variable    = regexp.MustCompile(`\d|^(B|[KMG]iB|s|\.\.\.)\W*$`) // words that differ between runs
)

// examplesIn returns the commands of each code block in a text, and then each code span as an example of its own.
func examplesIn(text string) (examples [][]printed) {
	for _, block := range codeBlock.FindAllStringSubmatch(text, -1) {
		var steps []printed
		for line := range strings.Lines(block[2]) {
			command, prompted := strings.CutPrefix(strings.TrimSpace(line), "$ ")
			switch {
			case command == "":
			case prompted || block[1] == "sh":
				steps = append(steps, printed{command: lineComment.ReplaceAllString(command, "")})
			case steps != nil:
				steps[len(steps)-1].output = append(steps[len(steps)-1].output, line)
			}
		}
		if steps != nil {
			steps[len(steps)-1].output = slices.AppendSeq(steps[len(steps)-1].output, strings.Lines(block[3]))
			examples = append(examples, steps)
		}
	}
	for _, span := range codeSpan.FindAllStringSubmatch(codeBlock.ReplaceAllString(text, ""), -1) {
		examples = append(examples, []printed{{command: span[1]}})
	}
	return examples
}

// wording reduces output to the words that are the same in every run, with a space around each.
func wording(output string) string {
	return " " + strings.Join(append(slices.DeleteFunc(strings.Fields(output), variable.MatchString), ""), " ")
}

// reader is a newcomer at a terminal. It types the manual's commands without additional flags, confirms each
// plan, and compares the output with the manual's. It takes the place of systemd.
type reader struct {
	*newcomer
	page   string            // the open page or section
	values map[string]string // replaces placeholders and example values, in commands and output
}

// newReader is like newNewcomerOf, with a fourth host as a spare.
func newReader(t *testing.T, e fixture.Engine) *reader {
	n := newNewcomerOf(t, 4, e)
	if n == nil {
		return nil
	}
	n.Launch = func(h *host) *exec.Cmd { // a manager outlives the subtest that starts it
		return h.Command(context.Background(), "setpriv", "--reuid", e.User(), "--regid", e.User(), "--init-groups", n.Program, "member", "-c", h.File)
	}
	return &reader{newcomer: n, values: map[string]string{}}
}

// open turns to a page below docs, or with "#CODE" to the section of an alarm.
func (r *reader) open(link string) {
	r.Helper()
	name, code, isAlarm := strings.Cut(link, "#")
	r.page = fixture.Page(r, name)
	if isAlarm {
		_, rest, _ := strings.Cut(r.page, "\n### "+code+"\n")
		r.page, _, _ = strings.Cut(rest, "\n#")
	}
}

// find returns the rest of the first example on the open page that has a command, from that command on.
// A final * stands for the rest of the command.
func (r *reader) find(command string) []printed {
	r.Helper()
	begin, open := strings.CutSuffix(command, "*")
	matches := func(p printed) bool { return p.command == command || (open && strings.HasPrefix(p.command, begin)) }
	for _, steps := range examplesIn(r.page) {
		if i := slices.IndexFunc(steps, matches); i >= 0 {
			return steps[i:]
		}
	}
	r.Fatalf("the page has no command %q", command)
	return nil
}

// run runs one command of the open page, and returns its output.
func (r *reader) run(h *host, command string) string {
	r.Helper()
	return r.perform(h, r.find(command)[0])
}

// follow runs a command of the open page and the rest of its block, and returns their output.
func (r *reader) follow(h *host, command string) (output string) {
	r.Helper()
	for _, step := range r.find(command) {
		output += r.perform(h, step)
	}
	return output
}

func (r *reader) fill(text string) string {
	for placeholder, value := range r.values {
		text = strings.ReplaceAll(text, placeholder, value)
	}
	return text
}

func (r *reader) perform(h *host, step printed) string {
	r.Helper()
	command := r.fill(step.command)
	if action, isService := strings.CutPrefix(command, "systemctl "); isService {
		r.systemctl(h, action)
		return ""
	}
	output, code := r.typeIn(h, command)
	if code != 0 {
		r.Errorf("%q has the exit code %d, want 0", command, code)
	}
	for _, line := range step.output {
		if !strings.Contains(wording(output), wording(r.fill(line))) {
			r.Errorf("the output of %q lacks this line of the manual: %s", command, line)
		}
	}
	return output
}

func (r *reader) systemctl(h *host, action string) {
	r.Helper()
	r.Note("%s$ systemctl %s", h, action)
	switch strings.TrimSuffix(action, " gausskit-member") {
	case "enable --now", "start":
		r.Boot(h)
	case "disable --now", "stop":
		r.Stop(syscall.SIGTERM, h)
	case "restart":
		r.Restart(h)
	case "reload":
		r.Signal(syscall.SIGHUP, h)
	default:
		r.Fatalf("cannot simulate systemctl %s", action)
	}
}

// typeIn runs a shell command whose input is a terminal that answers "y". The output has the manual's paths and addresses.
func (r *reader) typeIn(h *host, command string) (output string, exitCode int) {
	r.Helper()
	keyboard, terminal := r.openTerminal()
	defer keyboard.Close()
	defer terminal.Close()
	_, err := keyboard.WriteString(strings.Repeat("y\n", len(r.Hosts))) // a rolling restart asks before each server
	r.Must(err)
	ctx, cancel := context.WithTimeout(r.Context(), r.Timeout)
	defer cancel()
	const alias = "the_program " // localize would add flags to some commands
	script := r.localize(h, programName.ReplaceAllString(command, "${1}"+alias))
	cmd := h.Command(ctx, "sh", "-ec", strings.ReplaceAll(script, alias, r.Program+" "))
	cmd.Dir, cmd.Stdin = "/", terminal
	cmd.WaitDelay = time.Second // the timeout kills only the shell
	cmd.Env = append(os.Environ(), "GAUSSKIT_CONFIG="+h.File)
	output, exitCode = fixture.Result(cmd)
	output = strings.NewReplacer("[y/N] ", "[y/N] y\n", "10.77.0.", "10.0.0.1",
		h.Dir+"/etc", "/etc/gausskit", h.Dir+"/lib", "/var/lib/gausskit", r.Path("backup"), "/mnt/backup").Replace(output)
	r.Note("%s$ %s\n%s", h, command, output)
	return output, exitCode
}

// openTerminal returns both ends of a new pseudoterminal; see pty(7).
func (r *reader) openTerminal() (keyboard, terminal *os.File) {
	keyboard, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	r.Must(err)
	r.Must(unix.IoctlSetPointerInt(int(keyboard.Fd()), unix.TIOCSPTLCK, 0))
	number, err := unix.IoctlGetUint32(int(keyboard.Fd()), unix.TIOCGPTN)
	r.Must(err)
	terminal, err = os.OpenFile(fmt.Sprint("/dev/pts/", number), os.O_RDWR|unix.O_NOCTTY, 0)
	r.Must(err)
	return keyboard, terminal
}

// wantIn checks that output contains a text, however its lines are wrapped.
func (r *reader) wantIn(output, want string) {
	r.Helper()
	if !strings.Contains(strings.Join(strings.Fields(output), " "), want) {
		r.Errorf("the output lacks %q", want)
	}
}
