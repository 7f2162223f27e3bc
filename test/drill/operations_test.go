// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package drill

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/test/fixture"
)

// quick is about how long a command takes that only writes to the store.
const quick = 150 * time.Millisecond

// candidate returns a random standby that can be promoted.
func (c *cluster) candidate() *host {
	return slices.DeleteFunc(c.others(c.primary()), func(h *host) bool { return h.cascade })[0]
}

func switchover(c *cluster) {
	target := c.candidate()
	c.operate(step{span: 800 * time.Millisecond, foreseen: true}, func(s status) bool { return s.Primary != target.Name }, "switchover", target.Name)
}

func failover(c *cluster) {
	old := c.primary()
	c.operate(step{span: 800 * time.Millisecond, foreseen: true}, func(s status) bool { return s.Primary == old.Name }, "failover")
}

// schedule schedules a switchover, and cancels it.
func schedule(c *cluster) {
	isScheduled := func(s status) bool { return s.Scheduled != nil }
	release := c.maybeLater()
	c.operate(step{span: quick, foreseen: true}, func(s status) bool { return !isScheduled(s) }, "switchover", "--at", "2h")
	release()
	c.followUp(step{span: quick, foreseen: true}, isScheduled, "cancel")
}

func restart(c *cluster) {
	args := []string{"restart", "--primary"}
	for _, h := range c.members() {
		args = append(args, h.Name)
	}
	c.operate(step{span: 5 * time.Second}, nil, args...)
}

func reinit(c *cluster) {
	c.primaryStays()
	h := c.others(c.primary())[0]
	c.operate(step{span: 3 * time.Second, weak: h}, func(s status) bool { return s.Primary != h.Name }, "reinit", h.Name)
}

func isPaused(s status) bool { return s.Pause != nil }

func pause(c *cluster) {
	c.primaryStays()
	release := c.maybeLater()
	c.operate(step{span: quick}, func(s status) bool { return !isPaused(s) }, "pause", "--reason", "drill")
	release()
	c.followUp(step{span: quick}, isPaused, "resume")
}

func downtime(c *cluster) {
	c.primaryStays()
	h := c.others(c.primary())[0]
	isDown := func(s status) bool { return s.member(h).Downtime != nil }
	release := c.maybeLater()
	c.operate(step{span: quick, weak: h}, func(s status) bool { return !isDown(s) && s.Primary != h.Name }, "downtime", h.Name, "--reason", "drill")
	release()
	c.followUp(step{span: quick, weak: h}, isDown, "downtime", h.Name, "--end")
}

// approve changes a setting, so that a failover needs the operator's approval.
func approve(c *cluster) {
	needsApproval := func(s status) bool { return s.NeedsApproval }
	c.request("edit-config", "--set", "approve=true")
	h, release := c.primary(), c.maybeLater()
	c.aim(h)
	reconnect := c.isolate(h)
	c.awaitAlarm("approval-needed")
	c.operate(step{span: time.Second}, needsApproval, "approve")
	reconnect()
	c.Await("a healthy cluster", func() error {
		c.insist(needsApproval, "approve") // the fault may have caused another failover
		return c.healthy()
	})
	c.awaitWrites()
	release()
	c.operate(step{span: quick}, func(s status) bool { return s.Settings.Approve }, "edit-config", "--set", "approve=false")
}

// changeParameters raises a limit that the standbys must get first, and undoes that. The fault strikes one of the two
// commands that restart the servers.
func changeParameters(c *cluster) {
	change := fixture.ParameterChange{
		Lab: c.Lab, Members: c.labHosts(), Parameter: "max_locks_per_transaction", Value: "80", Method: "scram-sha-256",
		Run: c.succeed, Show: c.show, Disturb: c.editWithRestart,
	}
	change.WithReload()
	release := c.maybeLater()
	change.WithRestart()
	c.awaitWrites()
	release()
	change.Undo()
}

// editWithRestart runs edit-config with the pending fault, and does what remains to be done after that fault.
func (c *cluster) editWithRestart(args []string, isApplied func(*fixture.Host) bool) {
	disturbed := c.pending != nil
	isBehind := func(h *host) bool { return !isApplied(h.Host) }
	// A fault that restarts the servers can complete the change, and the command then refuses to repeat it.
	c.operate(step{span: 8 * time.Second}, func(status) bool { return slices.ContainsFunc(c.members(), isBehind) }, args...)
	c.awaitHealthy()
	if !disturbed {
		return
	}
	for _, h := range fixture.Without(c.members(), c.primary()) {
		// A member that returns with older WAL needs the former limit to replay it.
		pending := false
		c.Until("the change or a pending restart on "+h.Name, func() bool {
			if !isBehind(h) {
				return true
			}
			pending = c.awaitStatus().member(h).Status.PendingRestart
			return pending
		})
		if pending {
			c.insist(nil, "restart", "--pending")
			c.awaitHealthy()
		}
	}
}

// show returns the value of a parameter on a member's server.
func (c *cluster) show(on *fixture.Host, name string) (value string, err error) {
	err = c.WithTimeout(func(ctx context.Context) (err error) {
		value, err = c.host(on.ID()).server().Query(ctx, "SHOW "+name)
		return err
	})
	return value, err
}

// query returns the first value of a query's result. It waits for a server that is restarting.
func (c *cluster) query(h *host, sql string) (value string) {
	c.Helper()
	c.Await("a query on "+h.Name, func() error {
		return c.WithTimeout(func(ctx context.Context) (err error) {
			value, err = h.server().Query(ctx, sql)
			return err
		})
	})
	return value
}

// verifyData runs "gausskit verify" beside the workload. The oracle finds the data intact afterwards, so any
// damage that the command reports is a false report.
func verifyData(c *cluster) {
	if c.pending != nil {
		out, _ := c.disturb(step{cmd: c.command("verify", "-o", "json"), span: 3 * time.Second, foreseen: true})
		var report struct{ Findings []struct{ Kind string } }
		if i := strings.Index(out, "{"); i >= 0 && json.NewDecoder(strings.NewReader(out[i:])).Decode(&report) == nil {
			for _, finding := range report.Findings {
				if finding.Kind != "unchecked" {
					c.verify()
					c.Fatalf("gausskit verify reports damage that the oracle does not find:\n%s", out)
				}
			}
		}
		c.verify()
	}
	c.primaryStays()
	if out, code := c.runVerify(); code != 0 {
		c.Fatalf("gausskit verify exits with %d on a healthy cluster:\n%s", code, out)
	}
}

// runVerify runs "gausskit verify". It retries a refusal, because an interrupted check keeps its lock until that expires.
func (c *cluster) runVerify() (output string, exitCode int) {
	c.Helper()
	c.Await("gausskit verify", func() error {
		if output, exitCode = c.gausskit("verify"); exitCode == exitRefused {
			return errors.New(output)
		}
		return nil
	})
	c.logf("gausskit verify exits with %d: %s", exitCode, lastLine(output))
	return output, exitCode
}
