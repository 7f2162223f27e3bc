// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package drill

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// newPair returns nil in the process that only starts the test's network. The caller defers reportFailure.
func newPair(t *testing.T, o fencedOptions) *pair {
	r := newRun(t, "two-hosts", 0)
	if r == nil {
		return nil
	}
	c := newFencedCluster(t, r, 2, o)
	primary := c.host(ha.MemberID(c.awaitStatus().Primary))
	return &pair{c, primary, c.others(primary)[0]}
}

// continueByHand runs the commands of docs/deploy/two-hosts.md#continue-without-a-confirmation.
func (p pair) continueByHand(h *host) {
	p.Helper()
	p.store.mayElect()
	for _, command := range []string{
		"store recover", "edit-config --set fencing=none", "failover --force " + h.Name, "edit-config --set fencing=device",
	} {
		p.logf("gausskit %s:\n%s", command, p.MustRun(p.commandOn(h, append(strings.Fields(command), "--yes")...)))
	}
}

// TestTwoHostsWithoutAConfirmation follows the manual after the primary's host has lost power together with its device.
func TestTwoHostsWithoutAConfirmation(t *testing.T) {
	p := newPair(t, fencedOptions{})
	if p == nil {
		return
	}
	defer p.reportFailure()
	restore := p.power[p.first].Silence()
	defer restore()
	p.losePower(p.first)
	p.awaitReason(p.second, "its device does not confirm that the host is off")
	p.continueByHand(p.second)
	p.awaitSurvivor(p.first)
}

// loseSurvivorAndContinue leaves the primary's host off as the only voter of the old store, and the link cut. The other host
// then runs a recovered store.
func (p pair) loseSurvivorAndContinue() (restoreLink func()) {
	restoreLink = p.cutLink()
	alone := p.app.mark()
	p.awaitSurvivorOfFencing(p.second)
	p.losePower(p.first)
	p.app.giveUp(alone, p.app.mark(), false)
	p.powerOn(p.second)
	p.awaitReason(p.second, "its device reports that the host is off")
	p.continueByHand(p.second)
	p.awaitSurvivor(p.first)
	return restoreLink
}

// The former survivor boots while the link is still cut. It must not serve beside the host on which the operator has continued.
func TestTwoHostsAfterTheManualSteps(t *testing.T) {
	p := newPair(t, fencedOptions{})
	if p == nil {
		return
	}
	defer p.reportFailure()
	restoreLink := p.loseSurvivorAndContinue()
	checkOffs := p.limitOffs(map[*host]int{p.first: 0, p.second: 0})
	p.powerOn(p.first)
	p.awaitReason(p.first, "an operator may have continued")
	p.keepWriting(fencingWindow)
	p.checkWrites()
	restoreLink()
	p.verifyFenced()
	if out := p.MustRun(p.commandOn(p.second, "history")); !strings.Contains(out, "lacks WAL of "+p.first.Name) {
		t.Errorf("the history does not name the saved WAL of %s:\n%s", p.first, out)
	}
	checkOffs()
}

// The former survivor boots while the other host is off, so it serves its own history. When that host boots too, only one may write.
func TestTwoHostsWithTwoHistories(t *testing.T) {
	p := newPair(t, fencedOptions{})
	if p == nil {
		return
	}
	defer p.reportFailure()
	restoreLink := p.loseSurvivorAndContinue()
	p.losePower(p.second)
	restoreLink()
	p.powerOn(p.first)
	p.Until("writes on "+p.first.Name, func() bool { return p.primary() == p.first })
	known := p.app.acknowledged()
	p.powerOn(p.second)
	p.awaitAlarm("store-recovery|rejoin-held")
	p.logf("%s", p.Explain())
	end := time.Now().Add(10 * time.Second)
	p.Until("the end of the observation", func() bool { return time.Now().After(end) })
	for _, a := range p.app.ledger.Snapshot()[known:] {
		if a.Member != p.first.ID() {
			p.Fatalf("%s acknowledged a row at %s, although %s has served another history", a.Member, p.timeOf(a), p.first)
		}
	}
}

// The host on which the operator has continued is suspended, so the former survivor finds it off, and starts. After the resumption,
// the suspended host must give way.
func TestTwoHostsSuspendedAfterTheManualSteps(t *testing.T) {
	p := newPair(t, fencedOptions{})
	if p == nil {
		return
	}
	defer p.reportFailure()
	p.loseSurvivorAndContinue()
	p.powerOn(p.first)
	p.awaitReason(p.first, "an operator may have continued")
	resume := p.power[p.second].Suspend()
	p.Until("writes on "+p.first.Name, func() bool { return p.primary() == p.first })
	resume()
	p.awaitReason(p.second, "an operator may have continued")
	p.Await("the end of the writes on "+p.second.Name, func() error {
		if execute(p.Context(), p.second, "CREATE TEMP TABLE probe (n int)") == nil {
			return errors.New("it accepts writes")
		}
		return nil
	})
}

// Both hosts are on one device that allows one login at a time. The standby's queries must not cost the primary its turn.
func TestTwoHostsOnOneDevice(t *testing.T) {
	p := newPair(t, fencedOptions{outlets: true})
	if p == nil {
		return
	}
	defer p.reportFailure()
	for range 2 {
		p.playPair(pairEvent{name: "cut-link", play: func(p pair) { p.primaryWins(p.cutLink()) }, standbyOffs: 1, keepsPrimary: true})
	}
	if p.outlets.Refused() == 0 {
		t.Error("the device has refused no login, so the hosts have not competed for it")
	}
}
