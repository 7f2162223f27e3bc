// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package drill

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/untidy"
)

// recordedRows is the number of writes after which the members' saved records show that they have moved on. It
// covers four heartbeats.
const recordedRows = 8 * rowsPerSecond

// agedRows is the number of writes after which a store node recognizes the data of a snapshot as old.
const agedRows = 25 * rowsPerSecond

func (h *host) snapshotDir() string { return filepath.Join(h.Dir, "snapshot") }

// snapshotHosts copies the disks of hosts while they are suspended, as a hypervisor does.
func (c *cluster) snapshotHosts(hosts ...*host) {
	for _, h := range hosts {
		c.Must(os.RemoveAll(h.snapshotDir()))
		thaw := c.freeze(h)
		c.MustRun(exec.Command("cp", "-a", h.disk(), h.snapshotDir()))
		thaw()
	}
}

// restoreHost returns the disk of a host that is powered off to its snapshot.
func (c *cluster) restoreHost(h *host) {
	c.logf("restore %s from its snapshot", h.Name)
	c.Must(os.RemoveAll(h.disk()))
	c.Must(os.Rename(h.snapshotDir(), h.disk()))
}

// A divergence is the state after two of three hosts were restored from snapshots and started first. They cannot
// know that their data is old.
type divergence struct {
	current        *host // was not restored
	restored       []*host
	wasPrimary     bool // current was the primary at the outage
	before, outage mark // the restored hosts lack the writes between these
}

// diverge cuts the power of all hosts, and then restores and boots all except one. The mark is that of the snapshots.
func (c *cluster) diverge(current *host, before mark) divergence {
	d := divergence{current: current, before: before, wasPrimary: current == c.primary()}
	if d.wasPrimary {
		if len(c.engine.recycle) > 0 && c.rand.IntN(2) == 0 {
			// The archive then takes the restored hosts past every recorded position, but not to the last write.
			c.logf("switch the WAL segment just before the outage")
			c.Must(execute(c.T.Context(), current, c.engine.recycle[0]))
			c.awaitRows(3)
		}
		c.powerOffAll()
	}
	resume := c.app.pause()
	if !d.wasPrimary {
		c.compareMembers() // otherwise the last acknowledged writes could be only on the disks that are restored
		c.powerOffAll()
	}
	d.outage = c.app.mark()
	resume()
	d.restored = c.others(current)
	for _, h := range d.restored {
		c.restoreHost(h)
		c.boot(h)
	}
	return d
}

// chooseSide stops the application, and discards the writes of one side.
func (c *cluster) chooseSide(d divergence, keepRestored bool) {
	defer c.app.pause()()
	// The restored nodes can have formed a majority, and find out only now that their directories are old.
	c.beforeAttempt = c.storeRecoverer()
	defer func() { c.beforeAttempt = nil }()
	if keepRestored {
		c.app.giveUp(d.before, d.outage, false)
		c.keepRestoredSide(d.current, d.restored)
	} else {
		c.app.giveUp(d.outage, c.app.mark(), true)
		c.insist(func(s status) bool { return s.Primary != d.current.Name }, "failover", "--force", d.current.Name)
	}
	c.emptyArchive()
}

// restoreHosts follows docs/troubleshoot/snapshots.md#most-hosts. When the third host returns, no acknowledged write
// may be discarded unless the operator has chosen so.
func restoreHosts(c *cluster, failOver bool) {
	before := c.app.mark()
	before.db = max(0, before.db-untidy.Mark(len(c.hosts))) // a write of each client may be in progress
	c.snapshotHosts(c.members()...)
	current := c.others(nil)[0]
	if failOver {
		first := c.primary()
		c.powerOff(first)
		c.survive(first)
		current = c.primary()
		c.boot(first)
	}
	c.awaitHealthy()
	c.awaitRows(recordedRows + c.rand.IntN(2)*agedRows)
	d := c.diverge(current, before)
	c.observe("")
	c.boot(current)
	if c.followAdvice(current, d.wasPrimary) {
		c.chooseSide(d, c.rand.IntN(3) == 0)
	}
	c.awaitWrites()
	c.checkRows()
	c.resubscribe()
	if c.needsBackup {
		c.backUp()
		c.needsBackup = false
	}
}

// TestHostsRestoredFromSnapshots plays the variants of restoreHosts in which both sides acknowledge writes. An
// operator must then choose, also after a restart of all hosts, and exactly the chosen side's rows remain.
func TestHostsRestoredFromSnapshots(t *testing.T) {
	for name, v := range map[string]struct {
		mode                   string
		failOver, keepRestored bool
		together               bool // the third host returns when the others restart, so the store needs a recovery
	}{
		"quorum-failover": {mode: "quorum", failOver: true, together: true},
		"lease":           {mode: "lease", keepRestored: true},
	} {
		t.Run(name, func(t *testing.T) {
			c := newFixedCluster(t, v.mode)
			if c == nil {
				return
			}
			before := c.snapshotAtRest()
			current := c.candidate()
			if v.failOver {
				c.request("switchover", current.Name)
				c.removeOldWAL(current) // only the store's records can then show where the sides have parted
			}
			c.awaitRows(agedRows)
			d := c.diverge(current, before)
			c.awaitRows(4 * rowsPerSecond)

			advice := `"gausskit failover --force ` + current.Name + `"`
			if !v.together {
				c.boot(current)
				c.RecoverUntil(current.Host, advice)
			}
			c.powerOffAll()
			for _, h := range append([]*host{current}, d.restored...) {
				c.boot(h)
			}
			c.logf("%s", c.RecoverUntil(current.Host, advice))
			c.checkNoPrimary()
			c.chooseSide(d, v.keepRestored)
			if v.keepRestored {
				c.app.voidRows(d.before, d.outage, true)
			}
			c.awaitWrites()
			c.resubscribe()
			c.verify()
			c.Expect(current.Host, 0, "lacks WAL of", "history")
		})
	}
}

// removeOldWAL switches segments until the primary has removed those that it has now.
func (c *cluster) removeOldWAL(primary *host) {
	const switches = 16 // twice the segments of wal_keep_size
	for range switches {
		c.awaitRows(1)
		for _, statement := range c.engine.recycle {
			c.Must(execute(c.Context(), primary, statement))
		}
	}
}

// snapshotAtRest takes snapshots of equal members while their power is off, and returns the mark of the snapshots.
func (c *cluster) snapshotAtRest() mark {
	resume := c.app.pause()
	c.compareMembers()
	boot := cutAllPower(c, nil)
	c.snapshotHosts(c.members()...)
	at := c.app.mark()
	boot()
	resume()
	c.awaitWrites()
	c.awaitHealthy()
	c.awaitStoreNodes()
	return at
}

func (c *cluster) checkNoPrimary() {
	c.Helper()
	for _, h := range c.members() {
		if conn, err := connect(c.Context(), h, "read-write"); err == nil {
			c.Must(conn.Close(c.Context()))
			c.Fatalf("%s accepts writes before an operator has chosen a side", h.Name)
		}
	}
}

// followAdvice runs "store recover" when the store asks for it. It returns true when an alarm asks the operator to
// choose between two histories, and false if the cluster has become healthy without asking.
func (c *cluster) followAdvice(current *host, wasPrimary bool) (mustChoose bool) {
	held, recoverStore := 0, c.storeRecoverer()
	c.Await("a healthy cluster, or the request to choose a side", func() error {
		out, code := c.gausskit("status", "--check")
		alarms := alarmsOf(out)
		if mustChoose = strings.Contains(alarms, "rejoin-held") || strings.Contains(alarms, "may have acknowledged"); mustChoose {
			c.logf("alarm: %s", alarms)
			return nil
		}
		if code != 0 {
			recoverStore()
		}
		// The store shows that the restored members have lost WAL, and one standby cannot prove that it has every write.
		if !regexp.MustCompile("too few members of the synchronous set|less WAL|has lost WAL").MatchString(alarms) {
			held = 0
		} else if held++; held >= 10 && !wasPrimary {
			c.insist(func(s status) bool { return s.Primary == "" }, "failover", "--force", current.Name)
		}
		if strings.Contains(alarms, "archive-failing") || strings.Contains(alarms, "foreign-timeline") {
			c.emptyArchive()
		}
		if c.app.blockedFor() > time.Second { // a store that was just recovered still shows the members as they were
			return errors.New("writes are blocked")
		}
		if c.needsBackup {
			return c.healthyExcept("archive-failing")
		}
		return c.healthy()
	})
	return mustChoose
}

// storeRecoverer returns a function for a polling loop that runs "store recover" when the embedded store asks for it.
func (c *cluster) storeRecoverer() func() {
	advised := 0
	return func() {
		if !c.store.embedded {
			return
		}
		// An election or a restart of a node takes a few seconds, so the advice has to persist.
		if report, _ := c.gausskit("store", "status"); !strings.Contains(report, "store recover") {
			advised = 0
		} else if advised++; advised >= 3 {
			c.store.mayElect()
			report, code := c.gausskit("store", "recover", "--yes")
			c.logf("gausskit store recover exits with %d: %s", code, lastLine(report))
		}
	}
}

// keepRestoredSide discards the data of the host that was not restored.
func (c *cluster) keepRestoredSide(current *host, restored []*host) {
	if s := c.awaitStatus(); slices.Contains(s.alarms(), "rejoin-held") && s.Primary != "" && s.Primary != current.Name {
		c.insist(nil, "reinit", current.Name)
		return
	}
	keep := c.primary()
	if keep == current {
		keep = restored[0]
	}
	c.insist(func(s status) bool { return s.Primary != keep.Name }, "failover", "--force", keep.Name)
}

// emptyArchive removes the WAL of both histories, as docs/troubleshoot/store-recovery.md advises after a divergence.
func (c *cluster) emptyArchive() {
	c.logf("empty the archive")
	c.needsBackup = true
	files, err := filepath.Glob(c.archive + "/*")
	for _, file := range files {
		err = errors.Join(err, os.RemoveAll(file))
	}
	c.Must(err)
}

// resubscribe copies the publisher's table again. The publisher does not repeat the changes that a discarded
// history has confirmed.
func (c *cluster) resubscribe() {
	c.Helper()
	c.logf("create the subscription again")
	c.Await("a new subscription", func() error {
		return c.WithTimeout(func(ctx context.Context) error { return c.app.db.Resubscribe(ctx, c.primary().server()) })
	})
}
