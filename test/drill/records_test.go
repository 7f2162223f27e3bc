// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package drill

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/gausskit/gausskit/ha"
)

// restoreStoreWithoutKeys follows docs/troubleshoot/store-recovery.md#restore-etcd-from-a-snapshot while the members are down.
func (c *cluster) restoreStoreWithoutKeys() {
	c.store.restore()
	c.store.start()
	c.store.mustCtl("del", "--prefix", "/gausskit/orders/state/")
	c.store.kill()
}

// loseEverything cuts the power of all members, and replaces etcd with an empty one.
func (c *cluster) loseEverything() {
	c.store.kill()
	c.powerOffAll()
	c.store.erase()
	c.store.start()
}

// loseStoreAndMember follows docs/troubleshoot/store-recovery.md#a-member-is-lost-for-good. One of the survivors has every
// acknowledged write, so the forced failover must lose none.
func loseStoreAndMember(c *cluster) {
	lost := c.others(nil)[0]
	c.loseEverything()
	c.formatDisk(lost)
	survivors := c.others(lost)
	for _, h := range survivors {
		c.boot(h)
	}
	c.awaitAlarm(lost.Name + "[^!]*store-recovery")
	best := c.furthest(survivors)
	c.observe("store-recovery")
	c.insist(func(s status) bool { return s.Primary == "" }, "failover", "--force", best.Name)
	c.awaitWrites()
	c.boot(lost)
}

// furthest waits for the WAL positions of the given members, and returns the one with the highest.
func (c *cluster) furthest(survivors []*host) (best *host) {
	c.Await("the WAL positions of the survivors", func() error {
		s, _ := c.status()
		var most ha.LSN
		for _, h := range survivors {
			switch m := s.member(h).Status; {
			case !m.Running || m.LSN == 0:
				return fmt.Errorf("%s has not reported a position", h.Name)
			case m.LSN > most:
				best, most = h, m.LSN
			}
		}
		return nil
	})
	return best
}

// createEmptyDatabase follows docs/troubleshoot/store-recovery.md#a-new-host-created-an-empty-database.
func createEmptyDatabase(c *cluster) {
	fresh := c.others(nil)[0]
	c.loseEverything()
	defer c.app.pause()() // the empty database has no tables
	c.formatDisk(fresh)
	archive := c.archive
	c.createArchive(fmt.Sprint("unused-archive-", c.played)) // a new database refuses the cluster's archive
	c.configure(fresh)
	c.archive = archive
	c.boot(fresh)
	c.awaitPrimary(fresh)
	for _, h := range c.others(fresh) {
		c.boot(h)
	}
	c.awaitAlarm("database-replaced")
	for _, h := range c.others(nil) {
		c.stopManager(h, syscall.SIGTERM)
	}
	c.request("forget", "orders")
	c.formatDisk(fresh)
	c.configure(fresh)
	for _, h := range c.others(fresh) {
		c.boot(h)
	}
	c.Await("the members with the original data", func() error {
		s, _ := c.status()
		if slices.ContainsFunc(c.others(fresh), func(h *host) bool { return s.member(h).Name == "" }) {
			return errors.New("not all have reported")
		}
		return nil
	})
	c.addEmptyHost(fresh)
	c.store.snapshot()
}

// addEmptyHost is the last step of the procedure for an empty database.
func (c *cluster) addEmptyHost(fresh *host) {
	c.boot(fresh)
	var s status
	c.Until("a primary, or the alarm about the missing data", func() bool {
		out, _ := c.gausskit("status")
		s, _ = c.status()
		return s.Primary != "" || strings.Contains(out, "the data of "+fresh.Name+" is missing")
	})
	if s.Primary == "" { // the new host replaces the last primary
		c.insist(awaitsLostHost, "failover", "--force", c.furthest(c.others(fresh)).Name)
	}
	c.awaitHealthy()
}

// createEmptyDatabaseInNewStore is createEmptyDatabase with the embedded store. That store is created
// only when all peers run, so the hosts with the original data start once without their volumes.
func createEmptyDatabaseInNewStore(c *cluster) {
	fresh := c.others(nil)[0]
	originals := c.others(fresh)
	c.powerOffAll()
	defer c.app.pause()() // the empty database has no tables
	archive := c.archive
	c.createArchive(fmt.Sprint("unused-archive-", c.played)) // a new database refuses the cluster's archive
	for _, h := range originals {
		c.Must(os.Rename(h.disk(), h.disk()+".unmounted"))
	}
	for _, h := range c.members() {
		c.formatDisk(h)
		c.configure(h)
		c.boot(h)
	}
	c.Await("the new database", func() error {
		if s, _ := c.status(); s.Primary == "" {
			return errors.New("there is no primary")
		}
		return nil
	})
	c.archive = archive
	for _, h := range originals {
		c.powerOff(h)
		store, _ := filepath.Rel(h.disk(), h.storeDir())
		kept := filepath.Join(h.disk()+".unmounted", store)
		c.Must(errors.Join(os.RemoveAll(kept), os.Rename(h.storeDir(), kept), os.RemoveAll(h.disk()), os.Rename(h.disk()+".unmounted", h.disk())))
		c.configure(h)
		c.boot(h)
	}
	c.awaitAlarm("database-replaced")

	for _, h := range c.others(nil) {
		c.stopManager(h, syscall.SIGTERM)
	}
	c.succeed(fresh.Host, "set-aside", "--yes")
	c.configure(fresh)
	for _, h := range originals {
		c.awaitStoreNodeExit(h)
	}
	for _, h := range originals {
		c.Must(os.RemoveAll(h.storeDir()))
		c.boot(h)
		c.awaitManager(h)
	}
	c.addEmptyHost(fresh)
	c.removeWhatWasSetAside(fresh)
}

// startOver follows docs/operate/start-over.md#start-over, and keeps the primary's data.
func startOver(c *cluster) {
	primary := c.primary()
	for _, h := range c.primaryLast() {
		c.stopManager(h, syscall.SIGTERM)
	}
	defer c.app.pause()()
	c.request("forget", "orders")
	c.boot(primary)
	c.awaitPrimary(primary)
	for _, h := range c.others(primary) {
		c.formatDisk(h)
		c.boot(h)
	}
	c.awaitHealthy()
	c.store.snapshot()
}

// awaitPrimary waits until the status shows a member as the primary.
func (c *cluster) awaitPrimary(h *host) {
	c.Helper()
	c.Await("the primary "+h.Name, func() error {
		if s, _ := c.status(); s.Primary != h.Name {
			return fmt.Errorf("the primary is %q", s.Primary)
		}
		return nil
	})
}

// awaitStoreNodeExit waits for a node of the embedded store that has outlived its manager.
func (c *cluster) awaitStoreNodeExit(h *host) {
	c.Helper()
	c.Await("the exit of the store node on "+h.Name, func() (running error) {
		h.Signal(c.T, 0, func(pid int) bool {
			if isStoreNode(pid) {
				running = fmt.Errorf("process %d is running", pid)
			}
			return false
		})
		return running
	})
}
