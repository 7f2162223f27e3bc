// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package drill

import (
	"fmt"
	"os"
	"slices"
	"syscall"

	"github.com/gausskit/gausskit/internal/testinfra/hostlab"
)

// victim picks a random member. Half of the time it picks the primary. A fault of a standby must
// not affect the primary.
func (c *cluster) victim() *host {
	standbys := c.others(c.primary())
	if c.rand.IntN(2) == 0 || len(standbys) == 0 {
		return c.primary()
	}
	c.primaryStays()
	return standbys[0]
}

// survive observes a cluster that has lost one member. If the cluster had three or more members,
// writes must resume.
func (c *cluster) survive(lost *host) {
	c.observe(lost.Name + "|standby")
	if len(c.members()) > 2 {
		c.awaitWrites()
	}
}

func killServer(c *cluster) {
	h := c.victim()
	compare := c.foresee(h, false)
	c.logf("kill the server of %s", h.Name)
	c.SignalServer(syscall.SIGKILL, h.Host)
	c.observe(h.Name + "|standby")
	compare()
}

// freezePostmaster suspends only the postmaster. Existing sessions keep running, but new
// connections hang.
func freezePostmaster(c *cluster) {
	h := c.victim()
	compare := c.foresee(h, false)
	c.logf("freeze the postmaster of %s", h.Name)
	c.SignalServer(syscall.SIGSTOP, h.Host)
	c.observe(h.Name + "|standby")
	compare()
}

func loseHost(c *cluster) {
	h := c.victim()
	compare := c.foresee(h, true)
	c.powerOff(h)
	c.survive(h)
	compare()
	c.boot(h)
}

func loseStandbys(c *cluster) {
	if !c.store.embedded || c.inQuorumMode() { // the embedded store loses its majority
		c.primaryStays()
	}
	standbys := c.others(c.primary())
	for _, h := range standbys {
		c.powerOff(h)
	}
	c.observe("standby")
	for _, h := range standbys {
		c.boot(h)
	}
}

// isolate drops a host's packets to the other members and the store. The application and the
// spare host can still reach it.
func (c *cluster) isolate(h *host) (reconnect func()) {
	var addresses []string
	if c.store.host != nil {
		addresses = append(addresses, c.store.host.Addr)
	}
	for _, other := range c.withWitness(c.others(h)) {
		addresses = append(addresses, other.Addr)
	}
	c.store.mayElect()
	c.logf("cut off %s", h.Name)
	for _, address := range addresses {
		c.MustRun(h.Command(c.Context(), "ip", "route", "replace", "blackhole", address))
	}
	return func() {
		c.store.mayElect()
		c.logf("reconnect %s", h.Name)
		c.reconnect(h.Machine)
	}
}

func (c *cluster) reconnect(h *hostlab.Host) {
	c.MustRun(h.Command(c.Context(), "ip", "route", "flush", "type", "blackhole"))
}

func cutOffPrimary(c *cluster) {
	h := c.primary()
	compare := c.foresee(h, true)
	defer c.isolate(h)()
	c.survive(h)
	compare()
}

func replaceDisk(c *cluster) {
	h := c.victim()
	compare := c.foresee(h, true)
	c.powerOff(h)
	c.formatDisk(h)
	if c.rand.IntN(2) == 0 {
		c.survive(h)
		compare()
	}
	c.boot(h)
}

// blackout cuts the power of all hosts and boots them one by one in random order. With three
// members or more, one standby loses power early and often boots first, with stale data.
func blackout(c *cluster, damageStore func()) {
	order := c.others(nil)
	if len(order) > 2 {
		stale := c.others(c.primary())[0]
		c.powerOff(stale)
		c.survive(stale)
		if c.rand.IntN(2) == 0 {
			c.request("switchover") // the stale member misses a change of primary, too
			c.awaitWrites()
		}
		if c.rand.IntN(3) > 0 {
			order = slices.Insert(slices.DeleteFunc(order, func(h *host) bool { return h == stale }), 0, stale)
		}
	}
	c.store.kill()
	for _, h := range order {
		c.powerOff(h)
	}
	damageStore()
	storeAfter := c.rand.IntN(2)
	for i, h := range order {
		if i == storeAfter {
			c.store.start()
		}
		c.boot(h)
		c.observe("")
	}
	if storeAfter >= len(order) {
		c.store.start()
	}
}

func wipeStore(c *cluster) {
	c.primaryStaysInQuorumMode()
	c.store.kill()
	c.store.erase()
	c.store.start()
	c.observe("")
}

func restoreStore(c *cluster) {
	c.primaryStaysInQuorumMode()
	c.store.kill()
	c.store.restore()
	c.store.start()
	c.observe("")
}

func fillStore(c *cluster) {
	c.primaryStaysInQuorumMode()
	c.store.fill()
	c.awaitAlarm(`(?i)etcd.*(full|quota)`)
	c.observe("etcd")
	c.store.reclaim()
}

// replaceStore moves the members to an empty etcd one at a time, so that two stores are in use.
func replaceStore(c *cluster) {
	paused := c.rand.IntN(2) == 0
	if paused {
		c.request("pause", "--reason", "move to another etcd")
	}
	c.primaryStaysInQuorumMode()
	old := store{c: c, process: c.store.process}
	oldDir := c.store.dir()
	c.store.choose(false)
	for _, h := range c.others(nil) {
		c.restartManager(h)
		c.observe("")
	}
	old.kill()
	c.Must(os.RemoveAll(oldDir))
	if paused {
		out, code := c.gausskit("resume", "--yes") // the command is refused if the cluster is not paused in the new store
		c.logf("gausskit resume exits with %d: %s", code, out)
	}
}

// overwriteMemberFile reloads a manager after overwriting its member file, as an editor or a
// configuration tool might.
func overwriteMemberFile(c *cluster) {
	c.primaryStays()
	h := c.others(nil)[0]
	good := c.ReadFile(h.File)
	for _, text := range []string{"", good[:len(good)/2], "server: &a {<<: *a}\n", "{{ template }}\n"} {
		c.logf("reload %s with the file %.30q", h.Name, text)
		c.Configure(h.Host, text)
		c.Signal(syscall.SIGHUP, h.Host)
		c.awaitWrites()
	}
	c.observe("")
	if !h.Manager.IsRunning() {
		c.Fatalf("the manager of %s exited after a reload: %v", h.Name, h.Manager.ProcessState)
	}
	c.configure(h)
	c.Signal(syscall.SIGHUP, h.Host)
}

// updatePeers applies a change of membership to openGauss members, whose files list their peers.
func (c *cluster) updatePeers(except *host) {
	if c.engine.name != "opengauss" {
		return
	}
	for _, h := range c.others(except) {
		c.restartManager(h)
		c.observe("")
	}
}

func (c *cluster) setSynchronous(k int) {
	c.request("edit-config", "--set", fmt.Sprint("durability.k=", k), "--set", fmt.Sprint("durability.quorum=", k > 0 && c.quorumMode()))
}

func addMember(c *cluster) {
	c.primaryStaysInQuorumMode()
	h := c.freeHost()
	h.member = true
	c.updatePeers(h)
	c.formatDisk(h)
	c.configure(h)
	c.boot(h)
	if len(c.members()) == 2 {
		c.awaitHealthy()
		c.setSynchronous(1)
	}
}

// removeMember simulates an operator who removes the last standby without lowering durability.k.
// The operator lowers it only after the status reports that writes are blocked.
func removeMember(c *cluster) {
	c.primaryStays()
	h := c.others(c.primary())[0]
	c.stopManager(h, syscall.SIGTERM)
	c.powerOff(h)
	if len(c.members()) == 2 {
		c.observe("standby")
		c.setSynchronous(0)
		c.request("remove", h.Name, "--force") // --force is needed because this standby has the only replica of the rows that it confirmed
	} else {
		c.request("remove", h.Name)
	}
	h.member = false
	c.updatePeers(nil)
}

func shrink(c *cluster) {
	for size := 1 + c.rand.IntN(2); len(c.members()) > size; c.verify() {
		removeMember(c)
	}
}

func grow(c *cluster) {
	for ; len(c.members()) < 3; c.verify() {
		addMember(c)
	}
}
