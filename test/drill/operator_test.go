// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package drill

import (
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/test/fixture"
)

// The exit codes of docs/reference/command.md#in-scripts.
const (
	exitUsage   = 2 // also of a Go program that panics
	exitRefused = 3
	exitTimeout = 5
	exitNoStore = 6
	exitAlarm   = 7 // of "status --check"
)

// command returns the command as an operator runs it on a workstation.
func (c *cluster) command(args ...string) *exec.Cmd {
	cmd := c.Command(c.operator, args...)
	if c.desk == "" {
		return cmd
	}
	return exec.CommandContext(c.Context(), "nsenter", c.desk.enter(cmd.Args...)...)
}

// commandOn returns the command as root runs it on a member's host.
func (c *cluster) commandOn(h *host, args ...string) *exec.Cmd {
	return c.onHost(h, slices.Concat([]string{c.Program}, args, []string{"-c", h.File})...)
}

func (c *cluster) gausskit(args ...string) (output string, exitCode int) {
	return fixture.Result(c.command(args...))
}

// hasCommand reports whether the program has a command. The help of an unknown subcommand is its parent's.
func (c *cluster) hasCommand(name string) bool {
	out, _ := c.gausskit(append(strings.Fields(name), "--help")...)
	return strings.Contains(out, "Usage:\n  gausskit "+name+" ")
}

// request runs a command that changes the cluster, and retries it for as long as the cluster
// refuses it.
func (c *cluster) request(args ...string) {
	c.Helper()
	c.logf("gausskit %s", strings.Join(args, " "))
	c.Await("gausskit "+args[0], func() error {
		out, code := c.gausskit(append(slices.Clip(args), "--yes")...)
		return c.refusal(args[0], code, out)
	})
}

// succeed runs a command on a member's host, and returns its output. Like request, it retries a refusal. For example,
// set-aside refuses while a node of the embedded store runs, which stops only after the last member.
func (c *cluster) succeed(on *fixture.Host, args ...string) (output string) {
	c.Helper()
	c.logf("gausskit %s on %s", strings.Join(args, " "), on)
	c.Await("gausskit "+args[0], func() error {
		var code int
		output, code = fixture.Result(c.commandOn(c.host(on.ID()), args...))
		return c.refusal(args[0], code, output)
	})
	return output
}

// refusal returns an error if the cluster has refused a command. Any other failure ends the test.
func (c *cluster) refusal(name string, code int, out string) error {
	c.Helper()
	if code == exitRefused {
		return errors.New(out)
	}
	if code != 0 {
		c.Fatalf("gausskit %s: exit code %d: %s", name, code, out)
	}
	return nil
}

// insist is like request for a cluster that is recovering from a fault, where the command may also fail or
// time out. It repeats the command until it succeeds or is no longer needed. needed may be nil.
func (c *cluster) insist(needed func(status) bool, args ...string) {
	c.Helper()
	last := ""
	c.Await("gausskit "+args[0], func() error {
		if c.beforeAttempt != nil {
			c.beforeAttempt()
		}
		if needed != nil {
			if s, _ := c.status(); len(s.Members) == 0 {
				return errors.New("there is no status, or the store has not been refilled")
			} else if !needed(s) {
				return nil
			}
		}
		out, code := c.gausskit(append(slices.Clip(args), "--yes", commandTimeout)...)
		if c.checkExit(args[0], code, out); out != last {
			c.logf("gausskit %s exits with %d: %s", strings.Join(args, " "), code, lastLine(out))
		}
		if last = out; code != 0 {
			return fmt.Errorf("exit code %d: %s", code, out)
		}
		return nil
	})
}

// checkExit fails if a command crashed or rejected its arguments.
func (c *cluster) checkExit(name string, code int, out string) {
	c.Helper()
	if code < 0 || code == exitUsage || code > exitAlarm {
		c.Fatalf("gausskit %s: exit code %d: %s", name, code, out)
	}
}

func lastLine(text string) string {
	text = strings.TrimSpace(text)
	return text[strings.LastIndex(text, "\n")+1:]
}

// status holds the fields of "gausskit status -o json" that the drill reads.
type status struct {
	Cluster, Primary string
	Pause, Scheduled *struct{}
	NeedsApproval    bool
	Writable         bool
	Rules            []ha.SyncRule
	Settings         ha.Settings
	Reign            ha.Reign
	Failover         *forecast
	ActiveAlarms     []alarm
	Members          []memberStatus
}

type alarm struct{ Code, Severity, Text string }

type memberStatus struct {
	Name     string
	Downtime *struct{}
	Against  ha.Reason
	Status   struct {
		Running, Streaming, PendingRestart bool
		Upstream                           string
		LSN                                ha.LSN
	}
}

// alarms returns the codes of the active alarms that fail "status --check".
func (s status) alarms() (codes []string) {
	for _, a := range s.ActiveAlarms {
		if a.Code != "checksums-differ" && a.Code != "sync-restored" {
			codes = append(codes, a.Code)
		}
	}
	return slices.Compact(codes)
}

// member returns a member's status, whose name is empty if the cluster has no such member.
func (s status) member(h *host) memberStatus {
	if i := slices.IndexFunc(s.Members, func(m memberStatus) bool { return m.Name == h.Name }); i >= 0 {
		return s.Members[i]
	}
	return memberStatus{}
}

// status runs "status --check". The result is empty if the store does not answer.
func (c *cluster) status() (s status, exitCode int) {
	cmd := c.command("status", "--check", "-o", "json")
	out, _ := cmd.Output() // the exit code reports any failure
	if err := json.Unmarshal(out, &s); err != nil && cmd.ProcessState.Success() {
		c.Fatalf("status succeeds, but prints %q: %v", out, err)
	}
	return s, cmd.ProcessState.ExitCode()
}

// awaitStatus waits until the store answers, and returns the status.
func (c *cluster) awaitStatus() (s status) {
	c.Helper()
	c.Await("the status", func() error {
		var code int
		if s, code = c.status(); s.Cluster == "" {
			if c.beforeAttempt != nil {
				c.beforeAttempt()
			}
			return fmt.Errorf("exit code %d", code)
		}
		return nil
	})
	return s
}
