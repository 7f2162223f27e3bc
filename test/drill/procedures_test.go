// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package drill

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/untidy"
)

func (h *host) storeDir() string { return h.Data + ".store" }

func isStoreNode(pid int) bool {
	line, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
	return err == nil && bytes.HasPrefix(line, []byte("gausskit-store"))
}

// primaryLast returns the standbys in random order, followed by the primary.
func (c *cluster) primaryLast() []*host { return append(c.others(c.primary()), c.primary()) }

// moveStore follows docs/deploy/store.md#move-to-or-from-the-embedded-store.
func moveStore(c *cluster) {
	c.request("pause", "--reason", "moving to another etcd")
	c.primaryStaysInQuorumMode()
	old := store{c: c, embedded: c.store.embedded, process: c.store.process}
	oldDir := c.store.dir()
	c.store.choose(!old.embedded)
	c.restartManagers()
	c.insist(nil, "resume")
	c.awaitHealthy()
	c.insist(isPaused, "resume") // a member with newer saved records can have restored the pause
	if old.embedded {
		for _, h := range c.members() {
			c.Await("the removal of the store directory", func() error { return os.RemoveAll(h.storeDir()) }) // the node may still write
		}
		c.store.snapshot()
		return
	}
	old.kill()
	c.Must(os.RemoveAll(oldDir))
}

// awaitManager waits until a manager has started, as systemctl does.
func (c *cluster) awaitManager(h *host) {
	c.Helper()
	c.Await("the manager of "+h.Name, func() error {
		conn, err := net.DialTimeout("tcp", h.Addr+":8008", time.Second)
		if err != nil {
			return err
		}
		return conn.Close()
	})
}

// replaceHost loses a host for good, removes its member, and adds a member with another name and address. See
// docs/operate/members.md.
func replaceHost(c *cluster) {
	old, fresh := c.others(nil)[0], c.freeHost()
	c.powerOff(old)
	c.survive(old)
	old.member = false
	c.operate(step{span: quick}, func(s status) bool {
		if awaitsLostHost(s) { // the fault has erased the store; see loseStoreAndMember
			c.insist(awaitsLostHost, "failover", "--force", c.furthest(c.members()).Name)
		}
		return s.member(old).Name != "" || c.hasVote(old)
	}, "remove", old.Name)
	c.awaitWrites()
	fresh.member = true
	c.store.publish()
	c.updatePeers(fresh)
	c.formatDisk(fresh)
	c.configure(fresh)
	c.boot(fresh)
	for _, h := range c.others(fresh) {
		c.configure(h)
	}
}

// hasVote reports whether the embedded store lists a host as a member.
func (c *cluster) hasVote(h *host) bool {
	if !c.store.embedded {
		return false
	}
	var report struct{ Members []struct{ Name string } }
	out, _ := c.gausskit("store", "status", "-o", "json") // the exit code reports an unreachable node
	err := json.NewDecoder(strings.NewReader(out)).Decode(&report)
	return err == nil && slices.Contains(report.Members, struct{ Name string }{h.Name})
}

func awaitsLostHost(s status) bool {
	return s.Primary == "" && slices.Contains(s.alarms(), string(ha.AlarmStoreRecovery))
}

// changePassword changes the replication password by hand, as earlier releases require.
func changePassword(c *cluster) {
	c.primaryStays()
	c.request("pause", "--reason", "new password")
	secret := fmt.Sprint(password, c.played)
	c.Must(execute(c.Context(), c.primary(), "ALTER ROLE gausskit PASSWORD '"+secret+"'"))
	c.WriteFile(c.Path("replication-password"), secret, 0o600)
	for _, h := range c.others(nil) {
		c.restartManager(h)
		c.awaitManager(h)
	}
	c.insist(isPaused, "resume")
}

// setChecksums turns the data checksums of one standby on or off, as an operator does who converts a cluster one
// host at a time.
func (c *cluster) setChecksums(h *host, on bool) {
	if (c.query(h, "SHOW data_checksums") == "on") == on {
		return
	}
	c.stopManager(h, syscall.SIGTERM)
	c.logf("set the data checksums of %s to %t", h.Name, on)
	c.MustRun(c.onHost(h, untidy.ChecksumsCommand(h.programs, h.Data, on)...))
	c.boot(h)
	c.awaitHealthy()
}

// rewindWithoutChecksums fails over from a primary without data checksums to a standby that has them. A rewind
// would give the former primary a control file that does not match its pages.
func rewindWithoutChecksums(c *cluster) {
	h := c.candidate()
	c.setChecksums(h, false)
	c.request("switchover", h.Name)
	c.awaitHealthy()
	for _, other := range c.others(h) {
		c.setChecksums(other, true)
	}
	c.awaitWrites()
	c.rewriteHistory()
	cutOffPrimary(c)
}

// rewriteHistory gives every member pages that it has written under its present checksum setting, and that the
// workload does not touch afterwards.
func (c *cluster) rewriteHistory() {
	c.query(c.primary(), "VACUUM FULL untidy.history")
	c.query(c.primary(), "VACUUM FREEZE untidy.history")
	c.query(c.primary(), "CHECKPOINT")
	c.awaitWrites()
}
