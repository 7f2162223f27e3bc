// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package drill

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"
)

// TestEmbeddedRecoversFromALostMajority recovers the store while a replacement waits, and then checks that the
// recovered store can lose the member from which it came.
func TestEmbeddedRecoversFromALostMajority(t *testing.T) {
	c := newFixedCluster(t, "quorum")
	if c == nil {
		return
	}
	survivor := c.primary()
	c.play(scenario{name: "recover-store", run: recovery{oldDisk: true}.play})

	c.powerOff(survivor)
	c.awaitWrites()
	c.checkRows()
	other := c.others(survivor)[0].Host
	c.AwaitOutput(other, 0, "Removed "+survivor.Name+" from the store", "remove", survivor.Name, "--yes", "--force")
	c.AwaitOutput(other, 0, "2 of 2 voters", "store", "status", "--check")
}

// A recovery is a variant of docs/troubleshoot/store-recovery.md#the-majority-is-lost, after the loss of both standbys.
type recovery struct {
	fromSnapshot bool
	// oldDisk means that one lost host is replaced before the recovery, and that the other returns with its disk
	// afterwards. Otherwise both are replaced afterwards.
	oldDisk bool
}

func recoverStore(c *cluster) { recovery{fromSnapshot: c.rand.IntN(2) == 0}.play(c) }

func (r recovery) play(c *cluster) {
	survivor, lost := c.primary(), c.others(c.primary())
	on, file := survivor.Host, c.Path(fmt.Sprintf("store-%d.db", c.played))
	c.Expect(on, 0, "saved", "store", "snapshot", file)
	c.Expect(on, exitRefused, "already exists", "store", "snapshot", file)
	c.Expect(on, exitRefused, "has a majority", "store", "recover", "--yes")

	for _, h := range lost {
		c.powerOff(h)
	}
	c.AwaitOutput(on, exitAlarm, "no leader", "store", "status", "--check")
	c.formatDisk(lost[0])
	if r.oldDisk {
		c.boot(lost[0])
		c.AwaitOutput(on, exitAlarm, "waiting to join", "store", "status", "--check")
		c.Expect(on, 0, "Make sure that these hosts are down: "+lost[1].Name, "store", "recover", "--dry-run")
	} else {
		c.formatDisk(lost[1])
	}
	c.observe("")
	c.Expect(on, exitNoStore, `"gausskit store recover" on `+survivor.Name, "status")
	c.Expect(on, exitRefused, "not confirmed", "store", "recover")
	c.Expect(on, exitUsage, "not a complete etcd snapshot", "store", "recover", "--yes", "--from", survivor.File)

	args := []string{"store", "recover", "--yes"}
	if r.fromSnapshot {
		args = append(args, "--from", file)
	}
	c.rebuildStore(survivor, args)
	if r.oldDisk {
		c.RecoverUntil(on, "which may have newer data")
	}
	c.restorePrimary(survivor)
	if r.oldDisk {
		c.awaitWrites()
		c.checkRows()
	}
	for _, h := range lost {
		c.boot(h)
	}
}

// rebuildStore runs "store recover", with the pending fault if there is one.
func (c *cluster) rebuildStore(survivor *host, args []string) {
	c.store.mayElect()
	if c.pending == nil {
		c.Expect(survivor.Host, 0, "recovered the store on "+survivor.Name, args...)
		return
	}
	c.target = survivor
	c.disturb(step{cmd: c.command(args...), span: 3 * time.Second})
	c.Await("gausskit store recover", func() error {
		if s, _ := c.status(); s.Cluster != "" {
			return nil
		}
		c.store.mayElect()
		out, code := c.gausskit(args...)
		c.checkExit("store recover", code, out)
		return fmt.Errorf("there is no status; the command exits with %d: %s", code, out)
	})
}

// restorePrimary forces a failover to the survivor if the status advises that.
func (c *cluster) restorePrimary(survivor *host) {
	c.Await("a primary, or the advice to force a failover", func() error {
		out, _ := c.gausskit("status")
		switch {
		case strings.Contains(out, "orders: primary "+survivor.Name):
		case strings.Contains(alarmsOf(out), "failover --force"):
			c.insist(func(s status) bool { return s.Primary == "" }, "failover", "--force", survivor.Name)
		default:
			return errors.New("neither")
		}
		return nil
	})
}
