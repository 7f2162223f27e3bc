// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build linux

package hosts

import (
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"go.etcd.io/etcd/server/v3/embed"

	"github.com/gausskit/gausskit/ha/dcs/embedded"
	"github.com/gausskit/gausskit/test/etcdtest"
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
	l.healthy(l.hosts...)
	l.note("three members and three voters are running")

	for _, h := range l.hosts {
		l.makePrimary(h)
		l.powerOff(h)
		l.verify(h.name + " lost power")
		l.boot(h)
		l.healthy(l.hosts...)

		l.makePrimary(h)
		h.Unplug(t)
		l.verify(h.name + " was cut off")
		h.Plug(t)
		l.healthy(l.hosts...)

		l.makePrimary(h)
		before := l.store(h)
		l.powerOff(h)
		l.replaceDisk(h)
		l.boot(h)
		l.verify(h.name + " was replaced")
		l.healthy(l.hosts...)
		if after := l.store(h); after.Member(h.name).ID == before.Member(h.name).ID || len(after.Members) != 3 {
			t.Fatalf("the members were %v, and are %v after %s was replaced", before.Members, after.Members, h.name)
		}
	}

	l.powerOff(l.hosts...)
	l.boot(l.hosts...)
	l.verify("all lost power")
	l.healthy(l.hosts...)
}

// makePrimary makes h the primary, so that the next fault hits a primary, and waits until the
// store's leader is on another host.
func (l *lab) makePrimary(h *host) {
	l.Helper()
	for until := time.Now().Add(patience); ; testbed.Wait(l.Context(), time.Second) {
		out := "the store's leader is on the primary's host"
		if l.primary() != h {
			out, _ = l.run(h, "switchover", h.name, "--yes")
		} else if leader := l.store(h).Leader; leader != "" && leader != h.name {
			break
		}
		if time.Now().After(until) {
			l.Fatalf("timed out moving the primary to %s, away from the store's leader: %s", h.name, out)
		}
	}
	l.healthy(l.hosts...)
}

func TestEmbeddedWitness(t *testing.T) {
	l := newLab(t)
	if l == nil {
		return
	}
	members, witness := l.hosts[:2], l.hosts[2]
	witness.name = "w1"
	l.write(witness, l.block("witness: true\n"))
	for _, h := range members {
		l.write(h, l.memberFile(), "m3=", "w1=", "settings:\n  durability: {k: 1, quorum: true}\n", l.block("settings:\n  durability: {k: 1, degrade"))
	}
	l.boot(l.hosts...)
	l.healthy(members...)
	l.startWriter(members...)

	for _, lost := range []string{"the primary", "the standby", "the witness"} {
		h := witness
		if lost != "the witness" {
			primary := slices.Index(members, l.primary())
			h = map[string]*host{"the primary": members[primary], "the standby": members[1-primary]}[lost]
		}
		l.powerOff(h)
		l.verify(lost + " lost power")
		if h == witness {
			l.await(members[0], 7, "store node w1 is unreachable", "status", "--check")
			l.verify("the witness stayed down")
		}
		l.boot(h)
		l.healthy(members...)
	}

	l.expect(members[0], 3, "stop that member first", "remove", "w1", "--yes")
	must(t, witness.end(syscall.SIGTERM))
	l.expect(members[0], 0, "Removed w1 from the store", "remove", "w1", "--yes")
	l.await(members[0], 0, "2 of 2 voters", "store", "status", "--check")
}

// TestEmbeddedMove moves a running cluster from an external etcd to the embedded store and back.
func TestEmbeddedMove(t *testing.T) {
	for mode, durability := range map[string]string{"quorum": "{k: 1, quorum: true}", "lease": "{k: 1}"} {
		t.Run(mode, func(t *testing.T) {
			l := newLab(t)
			if l == nil {
				return
			}
			server, err := etcdtest.Start(t.Context(), l.dir, func(c *embed.Config) {
				c.ListenClientUrls = []url.URL{{Scheme: "http", Host: "10.77.0.254:2379"}}
				c.AdvertiseClientUrls = c.ListenClientUrls
			})
			must(t, err)
			t.Cleanup(server.Stop)
			external := func(prefix string) string { return `store: {endpoints: "10.77.0.254:2379", prefix: ` + prefix + "}" }
			l.create("{k: 1, quorum: true}", durability, l.storeLine(), external("/before"))

			for _, to := range []string{l.storeLine(), external("/after")} {
				primary := l.primary()
				postmaster := func() string {
					text, _ := os.ReadFile(filepath.Join(primary.dir, "data", "postmaster.pid")) // empty if the server stopped
					pid, _, _ := strings.Cut(string(text), "\n")
					return pid
				}
				before := postmaster()
				l.expect(primary, 0, "", "pause", "--yes", "--reason", "moving to another etcd")
				standbys := slices.DeleteFunc(slices.Clone(l.hosts), func(h *host) bool { return h == primary })
				for _, h := range append(standbys, primary) {
					l.write(h, l.memberFile(), "{k: 1, quorum: true}", durability, l.storeLine(), to)
					l.restartManager(h)
					l.verify(h.name + " moved")
				}
				l.await(primary, 0, "primary "+primary.name, "status")
				l.expect(primary, 0, "", "resume", "--yes")
				l.replicating(l.hosts...)
				l.verify("moved to " + to)
				// In lease mode the primary waits for its standbys, which can reach the new store
				// only after the primary has moved.
				mayRestart := mode == "lease" && to == l.storeLine()
				if after := postmaster(); after != before && !mayRestart {
					t.Errorf("the primary's server was process %s, and is %s after the move to %s", before, after, to)
				}
			}
			for _, h := range l.hosts {
				dir := filepath.Join(h.dir, "data.store")
				pid, err := embedded.ProcessID(dir)
				must(t, err)
				must(t, os.RemoveAll(dir))
				for until := time.Now().Add(patience); runs(pid); testbed.Wait(t.Context(), lookPause) {
					if time.Now().After(until) {
						t.Fatalf("the store node of %s outlives its directory", h.name)
					}
				}
			}
			l.powerOff(l.primary())
			l.verify("a failover in the external etcd")
		})
	}
}

// TestEmbeddedRecover tests recovery from the loss of two of three hosts. One is replaced, and the
// other returns with its old disk.
func TestEmbeddedRecover(t *testing.T) {
	l := newLab(t)
	if l == nil {
		return
	}
	l.create()
	l.healthy(l.hosts...)
	survivor := l.primary()
	lost := slices.DeleteFunc(slices.Clone(l.hosts), func(h *host) bool { return h == survivor })
	l.expect(survivor, 0, "saved", "store", "snapshot", filepath.Join(l.dir, "store.db"))
	l.expect(survivor, 3, "already exists", "store", "snapshot", filepath.Join(l.dir, "store.db"))
	l.expect(survivor, 3, "has a majority", "store", "recover", "--yes")

	l.powerOff(lost...)
	l.await(survivor, 7, "no leader", "store", "status", "--check")
	l.replaceDisk(lost[0])
	l.boot(lost[0])
	l.await(survivor, 7, "waiting to join", "store", "status", "--check")
	l.expect(survivor, 6, "gausskit store status", "status")
	l.expect(survivor, 3, "not confirmed", "store", "recover")
	l.expect(survivor, 2, "not a complete etcd snapshot", "store", "recover", "--yes", "--from", survivor.file)
	l.expect(survivor, 0, "Make sure that these hosts are down: "+lost[1].name, "store", "recover", "--dry-run")
	l.expect(survivor, 0, "recovered the store on "+survivor.name, "store", "recover", "--yes")
	l.recoverUntil(survivor, "which may have newer data")
	l.await(survivor, 0, "", "failover", "--force", survivor.name, "--yes") // its manager may still be reconnecting
	l.verify("the store was recovered")
	l.boot(lost[1])
	l.healthy(l.hosts...)
	l.verify("an old host returned")

	l.powerOff(survivor)
	l.verify("a failover in the recovered store")
	l.await(lost[0], 0, "Removed "+survivor.name+" from the store", "remove", survivor.name, "--yes", "--force")
	l.await(lost[0], 0, "2 of 2 voters", "store", "status", "--check")
}

// TestEmbeddedGrows grows a cluster whose initial configuration file has no store settings.
func TestEmbeddedGrows(t *testing.T) {
	l := newLab(t)
	if l == nil {
		return
	}
	first := l.hosts[0]
	l.write(first, l.memberFile(), l.storeLine(), "", "{k: 1, quorum: true}", "{k: 0}")
	l.boot(first)
	l.startWriter(l.hosts...)
	l.expect(first, 0, "127.0.0.1:7379", "store", "status", "--check")
	for _, h := range l.hosts {
		l.write(h, l.memberFile())
	}
	l.restartManager(first)
	l.boot(l.hosts[1:]...)
	l.await(first, 0, "3 of 3 voters", "store", "status", "--check")
	for _, h := range l.hosts[1:] {
		for until := time.Now().Add(patience); !l.says(h, "/replica"); testbed.Wait(t.Context(), lookPause) {
			if time.Now().After(until) {
				t.Fatalf("%s does not become a standby", h.name)
			}
		}
	}
	l.await(first, 0, "", "edit-config", "--yes", "--set", "durability.k=1", "--set", "durability.quorum=true")
	l.healthy(l.hosts...)
	l.powerOff(l.primary())
	l.verify("a failover in the grown cluster")
}
