// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/dcs/embedded"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/test/testbed"
)

// TestEmbeddedClusterNeedsNoOperator runs a cluster with the embedded store, using only the
// gausskit command and the configuration file from the documentation.
func TestEmbeddedClusterNeedsNoOperator(t *testing.T) {
	l := newLab(t)
	if l == nil {
		return
	}
	l.create()
	l.healthy(l.Hosts...)
	l.Note("three members and three voters are running")

	lost := l.awaitFullRedundancy()
	l.PowerOff(lost)
	l.verify(lost.Name + " lost power")
	l.Boot(lost)
	l.healthy(l.Hosts...)

	cut := l.awaitFullRedundancy()
	cut.Unplug(t)
	l.verify(cut.Name + " was cut off")
	cut.Plug(t)
	l.healthy(l.Hosts...)

	for _, h := range l.Hosts { // in the end, none of the store's founders is left
		l.makePrimary(h)
		before := l.store(h)
		l.PowerOff(h)
		l.replaceDisk(h)
		l.Boot(h)
		l.verify(h.Name + " was replaced")
		l.healthy(l.Hosts...)
		if after := l.store(h); after.Member(h.Name).ID == before.Member(h.Name).ID || len(after.Members) != 3 {
			t.Fatalf("the members were %v, and are %v after %s was replaced", before.Members, after.Members, h.Name)
		}
	}

	l.PowerOff(l.Hosts...)
	l.Boot(l.Hosts...)
	l.verify("all lost power")
	l.healthy(l.Hosts...)
}

// makePrimary makes h the primary, so that the next fault hits a primary, and waits until the
// store's leader is on another host.
func (l *lab) makePrimary(h *host) {
	l.Helper()
	l.Await("the primary "+h.Name+", away from the store's leader", func() error {
		out := "the store's leader is on the primary's host"
		if l.primary() != h {
			out, _ = l.Gausskit(h, "switchover", h.Name, "--yes")
		} else if leader := l.store(h).Leader; leader != "" && leader != h.Name {
			return nil
		}
		testbed.Wait(l.Context(), time.Second)
		return errors.New(out)
	})
	l.healthy(l.Hosts...)
}

// TestEmbeddedMoveFromAndToEtcd moves a running cluster from an external etcd to the embedded store and back.
func TestEmbeddedMoveFromAndToEtcd(t *testing.T) {
	moveBetweenStores(t, "quorum", "{k: 1, quorum: true}")
}

// TestMoveInLeaseMode requires that the primary's server keeps running. That holds only if the primary moves within
// seconds of the first standby, before it changes its synchronous set.
func TestMoveInLeaseMode(t *testing.T) {
	longtest.Timed(t)
	moveBetweenStores(t, "lease", "{k: 1}")
}

func moveBetweenStores(t *testing.T, mode, durability string) {
	l := newLab(t)
	if l == nil {
		return
	}
	l.StartEtcd("etcd", "10.77.0.254:2379")
	external := func(prefix string) string { return `store: {endpoints: "10.77.0.254:2379", prefix: ` + prefix + "}" }
	l.create("{k: 1, quorum: true}", durability, l.storeLine(), external("/before"))

	for _, to := range []string{l.storeLine(), external("/after")} {
		primary := l.primary()
		before := l.ServerPID(primary)
		l.Expect(primary, 0, "", "pause", "--yes", "--reason", "moving to another etcd")
		standbys := l.Others(primary)
		for _, h := range append(standbys, primary) {
			l.write(h, l.memberFile(), "{k: 1, quorum: true}", durability, l.storeLine(), to)
			l.Restart(h)
			l.verify(h.Name + " moved")
		}
		l.AwaitOutput(primary, 0, "primary "+primary.Name, "status")
		l.Expect(primary, 0, "", "resume", "--yes")
		l.replicating(l.Hosts...)
		l.verify("moved to " + to)
		// In lease mode the primary waits for its standbys, which can reach the new store
		// only after the primary has moved.
		mayRestart := mode == "lease" && to == l.storeLine()
		if after := l.ServerPID(primary); after != before && !mayRestart {
			t.Errorf("the primary's server was process %d, and is %d after the move to %s", before, after, to)
		}
	}
	for _, h := range l.Hosts {
		dir := filepath.Join(h.Dir, "data.store")
		pid, err := embedded.ProcessID(dir)
		l.Must(err)
		l.Must(os.RemoveAll(dir))
		l.Until("the store node of "+h.Name+" to exit without its directory", func() bool { return !runs(pid) })
	}
	l.PowerOff(l.primary())
	l.verify("a failover in the external etcd")
}

// TestEmbeddedGrowsFromOneMember grows a cluster whose initial configuration file has no store settings.
func TestEmbeddedGrowsFromOneMember(t *testing.T) {
	l := newLab(t)
	if l == nil {
		return
	}
	first := l.Hosts[0]
	l.write(first, l.memberFile(), l.storeLine(), "", "{k: 1, quorum: true}", "{k: 0}")
	l.Boot(first)
	l.startWriter(l.Hosts...)
	l.Expect(first, 0, "127.0.0.1:7379", "store", "status", "--check")
	for _, h := range l.Hosts {
		l.write(h, l.memberFile())
	}
	l.Restart(first)
	l.Boot(l.Hosts[1:]...)
	l.AwaitOutput(first, 0, "3 of 3 voters", "store", "status", "--check")
	for _, h := range l.Hosts[1:] {
		l.Until(h.Name+" to become a standby", func() bool { return l.says(h, "/replica") })
	}
	l.AwaitOutput(first, 0, "", "edit-config", "--yes", "--set", "durability.k=1", "--set", "durability.quorum=true")
	l.healthy(l.Hosts...)
	l.PowerOff(l.primary())
	l.verify("a failover in the grown cluster")
}

// TestStoreRecoveredOnAnOutdatedMember recovers the store on a former primary that was down while its
// successor acknowledged writes. Its saved records are as old as the store's, so only the recovery
// itself can prevent it from resuming.
func TestStoreRecoveredOnAnOutdatedMember(t *testing.T) {
	l := newLab(t)
	if l == nil {
		return
	}
	l.create()
	l.healthy(l.Hosts...)
	outdated := l.primary()
	others := l.Others(outdated)
	l.PowerOff(outdated)
	l.verify("a failover")
	l.PowerOff(others...)

	l.Boot(outdated)
	l.AwaitOutput(outdated, 0, "recovered the store", "store", "recover", "--yes")
	l.RecoverUntil(outdated, "which may have newer data")
	l.Expect(outdated, 3, "refused", "failover", outdated.Name, "--yes")

	l.Boot(others...)
	l.healthy(l.Hosts...)
	l.verify("the other hosts returned")
}
