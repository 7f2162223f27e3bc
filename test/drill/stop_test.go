// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package drill

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/test/fixture"
)

func TestStopAndStartACluster(t *testing.T) {
	for _, mode := range []string{"quorum", "lease"} {
		t.Run(mode, func(t *testing.T) {
			if c := newFixedCluster(t, mode); c != nil {
				c.play(c.scenario("stop-start"))
			}
		})
	}
}

// stopAndStart follows docs/operate/stop-start.md. A fault strikes one of its two commands. Without a fault, the
// scenario plays the page's special cases.
func stopAndStart(c *cluster) {
	weak := c.others(c.primary())[0] // "start" waits for the primary's data
	switch {
	case c.pending == nil:
		stopInEveryWay(c)
	case c.rand.IntN(2) == 0:
		c.aim(weak)
		c.request("stop")
		c.operate(step{span: 3 * time.Second, weak: weak}, nil, "start")
	default:
		c.operate(step{span: 2 * time.Second, weak: weak}, nil, "stop")
		c.insist(nil, "start")
	}
}

func stopInEveryWay(c *cluster) {
	primary := c.primary()
	standbys := c.others(primary)
	a, b := standbys[0], standbys[1]
	start := c.starter(a)

	c.Expect(a.Host, 0, primary.Name+" is the primary", "start", "-y")
	c.Expect(a.Host, 0, "the cluster is stopped", "stop", "-y", "--reason", "power maintenance")
	c.checkStopped(c.members())
	c.Expect(a.Host, exitAlarm, "[cluster-stopped", "status", "--check")
	c.Expect(a.Host, exitRefused, `run "gausskit start"`, "resume", "-y")
	c.Expect(a.Host, exitRefused, `run "gausskit start"`, "failover", "-y")
	start("a stop")

	c.request("stop")
	c.checkStopped(c.members())
	powerCycle(c, nil)
	start("a power failure")

	// The managers finish a stop whose command has timed out. Then the hosts go down in different ways.
	c.SignalServer(syscall.SIGSTOP, primary.Host)
	c.AwaitOutput(a.Host, exitTimeout, "waiting for the servers", "stop", "-y", "--timeout", "1s")
	c.SignalServer(syscall.SIGCONT, primary.Host)
	c.Expect(b.Host, 0, "the cluster is stopped", "stop", "-y")
	bootPrimary := reboot(c, primary)
	c.powerOff(a)
	c.powerOff(b)
	c.boot(b)
	c.boot(a)
	c.AwaitOutput(a.Host, 0, "no manager is connected to the store on "+primary.Name, "stop", "-y")
	c.checkStopped(c.members())
	c.AwaitOutput(a.Host, exitTimeout, "waits for "+primary.Name, "start", "-y", "--timeout", "2s")
	bootPrimary()
	start("a reboot of all hosts")

	c.powerOff(b)
	c.AwaitOutput(a.Host, 0, "no manager is connected to the store on "+b.Name, "stop", "-y")
	c.checkStopped(fixture.Without(c.members(), b))
	start("a stop without a standby")
	c.boot(b)
}

// starter returns a function that runs "gausskit start" on a host. It checks that the present primary returns on the
// same timeline, and on PostgreSQL with the rows of an unlogged table.
func (c *cluster) starter(on *host) func(after string) {
	primary, timeline := c.primary(), c.awaitStatus().Reign.Timeline
	if c.engine.isPostgres() {
		c.query(primary, "DROP TABLE IF EXISTS cache; CREATE UNLOGGED TABLE cache AS SELECT generate_series(1, 100)")
	}
	return func(after string) {
		c.Helper()
		c.AwaitOutput(on.Host, 0, primary.Name+" is the primary", "start", "-y")
		c.awaitWrites()
		c.checkRows()
		s := c.awaitStatus()
		if c.primary() != primary || isPaused(s) || s.Reign.Timeline != timeline {
			c.Fatalf("after %s, %s is the primary on timeline %d, and paused is %t; want %s on timeline %d, and no pause",
				after, c.primary(), s.Reign.Timeline, isPaused(s), primary, timeline)
		}
		if !c.engine.isPostgres() {
			return
		}
		if rows := c.query(primary, "SELECT count(*) FROM cache"); rows != "100" {
			c.Fatalf("after %s, the unlogged table has %s rows, want 100", after, rows)
		}
	}
}

func (c *cluster) checkStopped(hosts []*host) {
	c.Helper()
	for _, h := range hosts {
		_, err := os.Stat(filepath.Join(h.Data, "postmaster.pid"))
		if err == nil || execute(c.Context(), h, "SELECT 1") == nil {
			c.Fatalf("gausskit stop succeeded, but the server of %s is running or was not shut down cleanly", h.Name)
		}
	}
}
