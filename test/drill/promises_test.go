// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package drill

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/rowtest"
	"github.com/gausskit/gausskit/internal/testinfra/untidy"
)

// bounds are the times within which the status must explain blocked writes.
type bounds struct {
	blockedAfter   time.Duration // since the last acknowledgement
	leaseExtension time.Duration // since an event after which etcd extends all leases
}

// boundsFor derives the bounds from a cluster's timing. The status shows a lost member as running until its lease has expired.
func boundsFor(ttl, heartbeat time.Duration) bounds {
	const election = 4 * time.Second // etcd's election, plus the election timeout that etcd adds to each lease
	return bounds{blockedAfter: ttl + heartbeat, leaseExtension: ttl + election}
}

// watchStatus checks that "gausskit status --check" fails and names the cause whenever writes have
// been blocked for longer than a lease.
func (c *cluster) watchStatus(ctx context.Context) {
	effect := regexp.MustCompile(`(?i)blocked|no primary|(not|no|cannot) accept|the store has no (cluster|leader)|cluster-stopped`)
	reported := ""
	var leaderless time.Time // when status last found no store; the election that follows extends all leases
	for tick := time.NewTicker(2 * time.Second); next(ctx, tick); {
		before := c.app.acknowledged()
		blocked := c.app.blockedFor()
		if blocked < c.bounds.blockedAfter || c.store.extendsLeases() {
			continue
		}
		cause := c.cause.Load()
		out, code := c.gausskit("status", "--check")
		if c.store.extendsLeases() { // etcd started while the command was waiting for it
			continue
		}
		alarms := alarmsOf(out)
		if alarms != reported {
			c.logf("writes blocked for %.0fs; status exits with %d: %s", blocked.Seconds(), code, alarms)
			reported = alarms
		}
		explained := code == exitAlarm && effect.MatchString(alarms)
		if cause != nil && cause == c.cause.Load() {
			explained = explained && regexp.MustCompile(*cause).MatchString(alarms)
		}
		if code == exitNoStore || strings.Contains(alarms, "the store has no leader") {
			leaderless = time.Now()
		} else if !explained && time.Since(leaderless) < c.bounds.leaseExtension {
			continue
		}
		if !explained && code != exitNoStore && !c.writesResume(ctx, before) {
			c.Errorf("writes have been blocked for %v, but status --check exits with %d and does not name the cause:\n%s", blocked, code, out)
			return
		}
		c.blockedChecks.Add(1)
	}
}

// writesResume reports whether a write succeeds within the time that the application needs to
// notice a recovered server: one connection timeout and one retry.
func (c *cluster) writesResume(ctx context.Context, acknowledged int) bool {
	grace, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	for tick := time.NewTicker(100 * time.Millisecond); next(grace, tick); {
		if c.app.acknowledged() > acknowledged {
			return true
		}
	}
	return ctx.Err() != nil
}

// alarmsOf extracts the alarms from the output of "gausskit status" and joins them into one line.
func alarmsOf(status string) string {
	_, alarms, _ := strings.Cut("\n"+status, "\n!")
	return strings.Join(strings.Fields(alarms), " ")
}

// observe lets the application run under the current fault: until it has written for four
// seconds, or until writes are blocked and status has been checked a few times. If writes
// are blocked, the alarms must match the pattern in the cause argument.
func (c *cluster) observe(cause string) {
	c.Helper()
	c.cause.Store(&cause)
	defer c.cause.Store(nil)
	rows, checks := c.app.acknowledged()+4*rowsPerSecond, c.blockedChecks.Load()+1+c.rand.Int64N(3)
	c.Await("writes, or a check of the status", func() error {
		if c.app.acknowledged() < rows && c.blockedChecks.Load() < checks {
			return errors.New("neither happened")
		}
		return nil
	})
}

// awaitWrites waits until the cluster acknowledges writes although the fault persists.
func (c *cluster) awaitWrites() {
	c.Helper()
	c.awaitRows(rowsPerSecond / 2)
}

func (c *cluster) awaitRows(count int) {
	c.Helper()
	rows := c.app.acknowledged()
	c.Await("writes", func() error {
		if c.app.acknowledged() < rows+count {
			return fmt.Errorf("blocked for %v", c.app.blockedFor())
		}
		return nil
	})
}

// awaitAlarm waits until "status --check" fails with an alarm that matches the pattern.
func (c *cluster) awaitAlarm(pattern string) {
	c.Helper()
	c.Await("an alarm that matches "+pattern, func() error {
		out, code := c.gausskit("status", "--check")
		if code != exitAlarm || !regexp.MustCompile(pattern).MatchString(alarmsOf(out)) {
			return fmt.Errorf("exit code %d", code)
		}
		c.logf("alarm: %s", alarmsOf(out))
		return nil
	})
}

// awaitHealthy waits until all members replicate and "status --check" passes.
func (c *cluster) awaitHealthy() {
	c.Helper()
	c.Await("a healthy cluster", c.healthy)
}

// awaitStoreNodes waits until the embedded store can lose a node again. A replaced node has no vote for some
// seconds, which is too short for an alarm.
func (c *cluster) awaitStoreNodes() {
	c.Helper()
	if c.store.embedded {
		c.Await("three voters in the store", func() error {
			if out, code := c.gausskit("store", "status", "--check"); code != 0 || !strings.Contains(out, "3 of 3 voters") {
				return fmt.Errorf("exit code %d: %s", code, out)
			}
			return nil
		})
	}
}

func (c *cluster) healthy() error { return c.healthyExcept("") }

// healthyExcept is like healthy, but tolerates one alarm.
func (c *cluster) healthyExcept(alarm string) error {
	s, code := c.status()
	if code != 0 && !slices.Equal(s.alarms(), []string{alarm}) {
		return fmt.Errorf("status --check exits with %d", code)
	}
	streaming := 0
	for _, m := range s.Members {
		if m.Status.Streaming {
			streaming++
		}
	}
	if want := len(c.members()); len(s.Members) != want || streaming != want-1 {
		return fmt.Errorf("status --check passes with %d members of which %d stream; the cluster has %d", len(s.Members), streaming, want)
	}
	return nil
}

// primaryIdentity identifies the server that was primary at the start of a scenario.
type primaryIdentity struct {
	host      *host
	pid, acks int
}

// primaryStays declares that the primary must not be replaced or restarted during this scenario.
func (c *cluster) primaryStays() {
	h := c.primary()
	c.unchanged = &primaryIdentity{h, c.ServerPID(h.Host), c.app.acknowledged()}
}

// primaryStaysInQuorumMode expects the primary to keep running, but only in quorum mode. Use it for
// store faults, which stop a primary in lease mode.
func (c *cluster) primaryStaysInQuorumMode() {
	if c.inQuorumMode() {
		c.primaryStays()
	}
}

// inQuorumMode reports whether the cluster is currently in quorum mode. A single-member cluster
// never is, because it runs without synchronous replication.
func (c *cluster) inQuorumMode() bool { return c.quorumMode() && len(c.members()) > 1 }

// verify waits for the cluster to recover and checks that the documented guarantees held.
func (c *cluster) verify() {
	c.Helper()
	c.awaitWrites()
	c.checkRows() // check this first, so that a timeout while waiting for recovery cannot hide lost rows
	c.awaitHealthy()
	c.awaitStoreNodes()
	c.awaitWrites()
	c.checkPrimaryStayed()
	c.checkWAL()
	c.checkArchive()
	c.checkData()
}

// checkData pauses the application and compares all members.
func (c *cluster) checkData() {
	c.Helper()
	defer c.app.pause()()
	c.compareMembers()
}

// compareMembers compares all members with what the paused application was told.
func (c *cluster) compareMembers() {
	c.Helper()
	c.checkRows()
	if c.app.db != nil {
		var standbys []untidy.Server
		for _, h := range c.members() {
			if h != c.primary() {
				standbys = append(standbys, h.server())
			}
		}
		c.Must(c.WithTimeout(func(ctx context.Context) error { return c.app.db.Check(ctx, c.primary().server(), standbys...) }))
	}
	if c.app.gauss != nil {
		c.checkGaussTables(c.app.gauss)
	}
	c.checkTables()
}

func (c *cluster) checkRows() {
	c.Helper()
	var acks []rowtest.Ack
	var rows []int64
	c.Await("the rows of the primary", func() (err error) {
		acks = c.app.ledger.Snapshot()
		ctx, cancel := context.WithTimeout(c.Context(), time.Minute)
		defer cancel()
		rows, err = c.client(c.host(acks[len(acks)-1].Member), 3).Rows(ctx)
		return err
	})
	c.compared += int64(len(acks))
	lost := slices.DeleteFunc(c.app.ledger.Compare(acks, rows), func(a rowtest.Ack) bool {
		_, accepted := c.app.void[a.N]
		return accepted
	})
	if len(lost) > 0 {
		c.Fatalf("%d of %d acknowledged rows are missing on the primary %s; the first was acknowledged by %s at %s",
			len(lost), len(acks), c.primary().Name, lost[0].Member, c.timeOf(lost[0]))
	}
	if i := slices.IndexFunc(rows, func(n int64) bool { return c.app.void[n] }); i >= 0 {
		c.Fatalf("the primary %s has row %d, which the operator has discarded", c.primary().Name, rows[i])
	}
}

// timeOf returns the time of an acknowledgement as the logs show it.
func (c *cluster) timeOf(a rowtest.Ack) string {
	return time.Now().Add(a.When.To - c.Now()).Format("15:04:05.000")
}

func (c *cluster) checkTables() {
	c.Helper()
	primary := c.primary()
	for _, table := range c.engine.tables {
		c.Await("equal checksums of table "+table, func() error {
			want, err := checksum(c.Context(), primary, table)
			for _, h := range c.members() {
				if h == primary || err != nil {
					continue
				}
				var got string
				if got, err = checksum(c.Context(), h, table); err == nil && got != want {
					err = fmt.Errorf("%s has %s, the primary %s has %s", h.Name, got, primary.Name, want)
				}
			}
			return err
		})
	}
	if len(c.engine.churn) > 0 {
		c.Await("the unlogged table", func() error { return execute(c.Context(), primary, "SELECT count(*) FROM scratch") })
	}
}

func (c *cluster) checkPrimaryStayed() {
	c.Helper()
	was := c.unchanged
	c.unchanged = nil
	if was == nil {
		return
	}
	c.Must(c.compareWith(was))
}

func (c *cluster) compareWith(was *primaryIdentity) error {
	for _, a := range c.app.ledger.Snapshot()[was.acks:] {
		if a.Member != was.host.ID() {
			return fmt.Errorf("the healthy primary %s was replaced by %s at %s", was.host.Name, a.Member, c.timeOf(a))
		}
	}
	if pid, err := was.host.ReadPID(); err != nil || pid != was.pid {
		return errors.Join(fmt.Errorf("the server of the healthy primary %s was restarted", was.host.Name), err)
	}
	return nil
}

func (c *cluster) checkWAL() {
	c.Helper()
	for _, h := range c.members() {
		c.Await("bounded WAL on "+h.Name, func() error {
			entries, err := os.ReadDir(filepath.Join(h.Data, c.engine.walDir))
			var size int64
			for _, entry := range entries {
				if info, err := entry.Info(); err == nil { // segments are renamed all the time
					size += info.Size()
				}
			}
			if err != nil || size <= c.engine.maxWAL {
				return err
			}
			for _, statement := range c.engine.recycle {
				err = errors.Join(err, execute(c.Context(), c.primary(), statement))
			}
			return errors.Join(fmt.Errorf("%d MiB, at most %d allowed", size>>20, c.engine.maxWAL>>20), err, execute(c.Context(), h, "CHECKPOINT"))
		})
	}
}
