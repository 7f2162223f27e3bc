// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package drill

import (
	"errors"
	"math"
	"regexp"
	"strings"
	"syscall"
	"time"

	"github.com/gausskit/gausskit/test/fixture"
	"github.com/gausskit/gausskit/test/testbed"
)

// A pairEvent happens to two hosts. It ends with both hosts running, and the drill then awaits their recovery.
type pairEvent struct {
	name string
	play func(pair)
	// The number of requests to power off that the switch of each host may receive.
	primaryOffs, standbyOffs int
	keepsPrimary             bool // its server is neither replaced nor restarted
}

// fencingWindow is longer than a member waits before it fences a silent host, even as the standby, and even if
// that host's kernel still responds.
const fencingWindow = fenceTimeout + 18*time.Second

func pairEvents() []pairEvent {
	return []pairEvent{
		{name: "lose-primary", play: func(p pair) { p.survivePowerLoss(p.first) }},
		{name: "lose-standby", play: func(p pair) { p.survivePowerLoss(p.second) }, keepsPrimary: true},
		{name: "hang-primary", play: func(p pair) { p.surviveHang(p.first) }, primaryOffs: 1},
		{name: "hang-standby", play: func(p pair) { p.surviveHang(p.second) }, standbyOffs: 1, keepsPrimary: true},
		{name: "cut-link", play: func(p pair) { p.primaryWins(p.cutLink()) }, standbyOffs: 1, keepsPrimary: true},
		{name: "drop-to-standby", play: func(p pair) { p.primaryWins(p.drop(p.first)) }, standbyOffs: 1, keepsPrimary: true},
		{name: "drop-to-primary", play: func(p pair) { p.primaryWins(p.drop(p.second)) }, standbyOffs: 1, keepsPrimary: true},
		{name: "return-without-link", play: pair.returnWithoutLink, standbyOffs: 1, keepsPrimary: true},
		{name: "slow-devices", play: pair.slowDevices, standbyOffs: 1, keepsPrimary: true},
		{name: "jammed-devices", play: pair.jammedDevices, primaryOffs: math.MaxInt, standbyOffs: math.MaxInt},
		{name: "silent-device", play: pair.silentDevice},
		{name: "network-devices", play: pair.networkDevices, standbyOffs: 1, keepsPrimary: true},
		{name: "suspend-primary", play: func(p pair) { p.resumeWithoutLink(p.first) }},
		{name: "suspend-standby", play: func(p pair) { p.resumeWithoutLink(p.second) }, keepsPrimary: true},
		{name: "survivor-boots-beside-a-host", play: pair.bootBesideAHost},
		{name: "survivor-boots-without-a-device", play: pair.bootWithoutADevice},
		{name: "blackout", play: pair.blackout},
		{name: "boot-alone", play: pair.bootAlone},
		{name: "last-survivor", play: pair.lastSurvivor},
		{name: "stop-primary", play: func(p pair) { p.stopForAWhile(p.first) }},
		{name: "stop-standby", play: func(p pair) { p.stopForAWhile(p.second) }, keepsPrimary: true},
		{name: "reboot-primary", play: func(p pair) { p.reboot(p.first) }},
		{name: "reboot-standby", play: func(p pair) { p.reboot(p.second) }, keepsPrimary: true},
		{name: "reboot-both", play: pair.rebootBoth},
		{name: "restart-managers", play: pair.restartManagers, keepsPrimary: true},
		{name: "switchover", play: func(p pair) { switchOver(p.cluster, p.first) }},
	}
}

func (p pair) peerOf(h *host) *host {
	if h == p.first {
		return p.second
	}
	return p.first
}

// shuffled returns both hosts in random order.
func (p pair) shuffled() (a, b *host) {
	hosts := p.others(nil)
	return hosts[0], hosts[1]
}

// awaitSurvivor waits until the peer of a host acknowledges writes, and checks that it has all rows.
func (p pair) awaitSurvivor(lost *host) {
	p.Helper()
	p.awaitWrites()
	p.Until("writes on "+p.peerOf(lost).Name, func() bool { return p.primary() != lost })
	p.checkWrites()
}

func (p pair) survivePowerLoss(h *host) {
	p.losePower(h)
	p.awaitSurvivor(h)
	gap, _ := p.app.gaps.Measured(p.Now())
	device := p.deviceTime(h)
	p.logf("writes resumed after %.1f s; the device takes %.1f s", gap.Seconds(), device.Seconds())
	if gap > *resumeFlag+device {
		p.Fatalf("writes resumed after %.1f s, want at most %v plus the device's %.1f s", gap.Seconds(), *resumeFlag, device.Seconds())
	}
	p.awaitHistory(h)
	p.powerOn(h)
}

// awaitHistory waits until the last power-off in the history is that of a host that has not returned. Other
// paragraphs can follow it, such as one about WAL that an earlier failover discarded.
func (p pair) awaitHistory(h *host) {
	p.Helper()
	powerOff := regexp.MustCompile(`(?m)(\S+) (?:had|found) the host of (\S+) (?:powered )?off\.(.*)$`)
	p.Await("the power-off in the history", func() error {
		out, _ := fixture.Result(p.commandOn(p.peerOf(h), "history"))
		all := powerOff.FindAllStringSubmatch(out, -1)
		if len(all) == 0 {
			return errors.New(out)
		}
		last := all[len(all)-1]
		if by, host, returned := last[1], last[2], last[3]; by != p.peerOf(h).Name || host != h.Name || returned != "" {
			return errors.New(out)
		}
		return nil
	})
}

// surviveHang stops a host whose switch still reports "on", as after a kernel panic.
func (p pair) surviveHang(h *host) {
	p.powerOff(h)
	p.awaitSurvivorOfFencing(h)
	p.powerOn(h)
}

// awaitSurvivorOfFencing is like awaitSurvivor for a host that has power, and must lose it before its peer writes alone.
func (p pair) awaitSurvivorOfFencing(h *host) {
	p.Helper()
	began, known := p.Now(), p.app.acknowledged()
	p.Until("the power-off of "+h.Name, func() bool {
		acks := p.app.ledger.Snapshot()[known:]
		on := p.power[h].IsOn()
		for _, a := range acks {
			if on && a.When.From > began {
				p.Fatalf("%s acknowledged a row at %s, before %s was powered off", a.Member, p.timeOf(a), h)
			}
		}
		return !on
	})
	p.store.mayElect()
	p.awaitSurvivor(h)
}

// drop loses the packets that a host sends to its peer.
func (p pair) drop(from *host) (restore func()) {
	p.logf("drop the packets from %s to %s", from, p.peerOf(from))
	p.store.mayElect()
	return from.DropTo(p.T, p.peerOf(from).Machine)
}

func (p pair) cutLink() (restore func()) {
	one, other := p.drop(p.first), p.drop(p.second)
	return func() {
		p.logf("restore the link")
		p.store.mayElect()
		one()
		other()
	}
}

func (p pair) primaryWins(restoreLink func()) {
	p.awaitSurvivorOfFencing(p.second)
	p.awaitHistory(p.second)
	restoreLink()
	p.powerOn(p.second)
}

// returnWithoutLink starts the fenced host while it cannot reach its peer.
func (p pair) returnWithoutLink() {
	restore := p.cutLink()
	p.awaitSurvivorOfFencing(p.second)
	p.powerOn(p.second)
	p.keepWriting(fencingWindow)
	restore()
}

// keepWriting lets the application write for the given time.
func (p pair) keepWriting(d time.Duration) {
	for began := time.Now(); time.Since(began) < d; {
		p.awaitWrites()
	}
}

func (p pair) slowDevices() {
	for _, power := range p.power {
		power.SetDelay(2 * time.Second)
		defer power.SetDelay(0)
	}
	p.primaryWins(p.cutLink())
}

// jammedDevices cuts the link while neither host can be powered off.
func (p pair) jammedDevices() {
	for _, power := range p.power {
		defer power.Jam()()
	}
	restore := p.cutLink()
	p.forbidWrites(fencingWindow, "neither host could be powered off")
	restore()
	p.awaitReadiness()
}

// silentDevice loses the primary's host while its device cannot confirm that. The forecast must have predicted the result.
func (p pair) silentDevice() {
	restore := p.power[p.first].Silence()
	p.awaitFenceBlocked()
	p.losePower(p.first)
	p.forbidWrites(fencingWindow, "the device has not confirmed that the primary's host is off")
	restore()
	p.awaitSurvivor(p.first)
	p.powerOn(p.first)
}

// networkDevices cuts the link between hosts whose devices only close a port, and are not known for that.
func (p pair) networkDevices() {
	for _, power := range p.power {
		defer power.CutOnlyNetwork(func() {})() // the link is cut already, and the clients are on the hosts
	}
	restore := p.cutLink()
	p.awaitSurvivorOfFencing(p.second)
	p.keepWriting(fencingWindow)
	p.checkWrites()
	p.awaitReason(p.second, "own device reports it as off")
	p.losePower(p.second)
	restore()
	p.powerOn(p.second)
}

// resumeWithoutLink suspends a host until its peer writes alone. It then reaches its peer's device, but not its peer.
func (p pair) resumeWithoutLink(h *host) {
	p.logf("suspend %s", h)
	p.store.mayElect()
	resume := p.power[h].Suspend()
	p.awaitSurvivor(h)
	p.keepWriting(3 * time.Second)
	restore := p.cutLink()
	p.logf("resume %s", h)
	resume()
	p.keepWriting(fencingWindow)
	p.checkWrites()
	p.awaitReason(h, "may have newer data")
	restore()
}

// awaitReason waits until "gausskit status" on a host without a store gives a reason.
func (p pair) awaitReason(h *host, reason string) {
	p.Helper()
	var out string
	p.Await("a status that says: "+reason, func() error {
		out, _ = fixture.Result(p.commandOn(h, "status"))
		text := strings.Join(strings.Fields(out), " ")
		hidesLoss := strings.Contains(text, "gausskit store recover") && !strings.Contains(text, "which can lose")
		if !strings.Contains(text, reason) || hidesLoss {
			return errors.New(out)
		}
		return nil
	})
	p.logf("gausskit status on %s:\n%s", h, out)
}

// loseBothInTurn returns the host that was lost first, and the last survivor.
func (p pair) loseBothInTurn() (stale, survivor *host) {
	stale, survivor = p.shuffled()
	p.losePower(stale)
	p.awaitSurvivor(stale)
	p.losePower(survivor)
	return stale, survivor
}

// bootBesideAHost starts the last survivor while the other host has power, and is unreachable.
func (p pair) bootBesideAHost() {
	stale, survivor := p.loseBothInTurn()
	p.power[stale].PressOn()
	stale.Unplug(p.T)
	p.powerOn(survivor)
	p.awaitReason(survivor, "its device reports that the host is on")
	if out, code := fixture.Result(p.commandOn(survivor, "store", "recover", "--yes")); code == 0 || !strings.Contains(out, "--force") {
		p.Fatalf("store recover beside a host that is on exits with %d, want a refusal that names --force:\n%s", code, out)
	}
	p.forbidWrites(5*time.Second, stale.Name+" could run a recovered store")
	p.losePower(stale)
	p.awaitSurvivor(stale)
	p.powerOn(stale)
}

// bootWithoutADevice starts the last survivor while the other host's device is silent. One command replaces the confirmation.
func (p pair) bootWithoutADevice() {
	stale, survivor := p.loseBothInTurn()
	restore := p.power[stale].Silence()
	p.powerOn(survivor)
	p.awaitReason(survivor, "repair its device")
	p.logf("%s", p.MustRun(p.commandOn(survivor, "store", "recover", "--yes")))
	p.awaitSurvivor(stale)
	restore()
	p.powerOn(stale)
}

func (p pair) blackout() {
	a, b := p.shuffled()
	p.losePower(a, b)
	p.powerOn(a)
	p.powerOn(b)
}

// bootAlone starts one host after a blackout. The other is off, or has power and does not boot.
func (p pair) bootAlone() {
	a, b := p.shuffled()
	p.losePower(a, b)
	if p.rand.IntN(2) == 0 {
		p.logf("%s has power, but does not boot", b)
		p.power[b].PressOn()
		b.Unplug(p.T)
	}
	p.powerOn(a)
	p.forbidWrites(fencingWindow, a.Name+" has booted alone, and was not the last survivor")
	p.powerOn(b)
}

// lastSurvivor loses one host after the other. Only the second one has all rows, and may continue alone.
func (p pair) lastSurvivor() {
	stale, survivor := p.loseBothInTurn()
	p.powerOn(stale)
	p.forbidWrites(fencingWindow, stale.Name+" lacks the rows of the last survivor")
	p.losePower(stale)
	p.powerOn(survivor)
	p.awaitSurvivor(stale)
	p.powerOn(stale)
}

// stopForAWhile stops a member on a host that keeps running.
func (p pair) stopForAWhile(h *host) {
	p.logf("stop %s", h)
	p.store.mayElect()
	p.Stop(syscall.SIGTERM, h.Host)
	p.awaitSurvivor(h)
	p.keepWriting(fencingWindow)
	p.boot(h)
}

// reboot leaves the power on, so that the switch would notice an attempt to fence the host.
func (p pair) reboot(h *host) {
	boot := reboot(p.cluster, h)
	p.awaitSurvivor(h)
	p.keepWriting(5 * time.Second)
	boot()
}

func (p pair) rebootBoth() {
	a, b := p.shuffled()
	p.logf("shut down both hosts")
	p.Stop(syscall.SIGTERM, a.Host, b.Host)
	p.powerOffAll()
	p.boot(a)
	testbed.Wait(p.Context(), time.Duration(p.rand.IntN(5))*time.Second)
	p.boot(b)
}

func (p pair) restartManagers() {
	for _, h := range p.others(nil) {
		p.stopManager(h, syscall.SIGUSR1)
		p.boot(h)
		p.awaitWrites()
		p.awaitReadiness()
	}
}
