// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package cmhosts_test

import (
	"context"
	"errors"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/gausskit/gausskit/ha/cmagent"
)

const lock = cmagent.LockReformer

func TestEachClientLibraryFunction(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	one, two := s.host(t, 0).gaussdb(), s.host(t, 1).gaussdb()

	one.expect("6 0", "owner", lock)
	one.expect("0", "lock", lock)
	one.expect("1", "lock", lock) // already held by this instance
	two.expect("1", "lock", lock)
	two.expect("0 6001", "owner", lock)
	two.expect("1", "unlock", lock)
	two.expect("1", "transfer", lock, "6002")
	one.expect("1", "transfer", lock, "6009")
	one.expect("0", "transfer", lock, "6002")
	one.expect("0 6002", "owner", lock)
	two.expect("0", "unlock", lock)
	two.expect("6 0", "owner", lock)

	l := one.until("two members", func(l list) bool { return l.Count == 2 })
	if x := l.Instances[1]; l.Resource != cmagent.ResourceDMS || x.Node != 2 || x.CM != 20002 || x.ID != 6002 || x.Member != 1 || x.Status != 1 {
		t.Errorf("list = %+v, want the DMS resource with instance 6002 (node 2, CM 20002) as an online member", l)
	}
}

func TestContention(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	path := filepath.Join(t.TempDir(), "held")
	var group errgroup.Group
	for _, m := range []*member{s.host(t, 0).gaussdb(), s.host(t, 1).gaussdb()} {
		done := m.tell("contend", lock, path, "50")
		group.Go(func() error {
			answer, err := done()
			if err == nil && answer != "done" {
				err = errors.New(answer)
			}
			return err
		})
	}
	if err := group.Wait(); err != nil {
		t.Fatal(err)
	}
}

// unsure returns the replies that mean "unknown", after which callers keep their previous state.
// "No owner" (6) and "not permitted" (1) are excluded, because both would let callers take the
// lock.
func unsure() []string { return []string{"5 0", "4 0"} }

// TestAgentIsKilled kills and restarts the lock owner's agent. If a request is made while the agent
// is down, the library sends it after reconnecting but before registering again.
func TestAgentIsKilled(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	host, other := s.host(t, 0), s.host(t, 1)
	one, two := host.gaussdb(), other.gaussdb()
	one.expect("0", "lock", lock)
	version := one.list().Version

	host.agent.kill()
	two.expect("0 6001", "owner", lock)
	two.expect("1", "lock", lock)
	for range 2 { // each request times out after 5 s
		if got := one.ask("owner", lock); got != "5 0" && got != "4 0" {
			t.Fatalf("owner without an agent: %s", got)
		}
	}
	if l := one.list(); l.Version != version {
		t.Errorf("the list without an agent: %+v, before %d", l, version)
	}
	asked := one.tell("owner", lock)
	host.start()
	if got, err := asked(); err != nil || got != "0 6001" && got != "5 0" && got != "4 0" {
		t.Fatalf("owner, asked before the agent was back: %s, %v", got, err)
	}
	one.eventually("0 6001", unsure(), "owner", lock)
	one.expect("0", "unlock", lock)
	two.expect("0", "lock", lock)
	one.expect("0 6002", "owner", lock)
}

// TestStaleRequests covers requests that timed out while the agent was down. The library still
// sends them when the agent returns, and could mistake their replies for the reply to the next
// request. For example, it could read "the lock has an owner" as "lock acquired".
func TestStaleRequests(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	host, other := s.host(t, 0), s.host(t, 1)
	one, two := host.gaussdb(), other.gaussdb()
	two.expect("0", "lock", lock)

	host.agent.kill()
	for range 2 { // the first request may still use the old connection
		if got := one.ask("owner", lock); got != "5 0" && got != "4 0" {
			t.Fatalf("owner without an agent: %s", got)
		}
	}
	asked := one.tell("lock", lock)
	host.start()
	if got, err := asked(); err != nil || got != "1" && got != "5" && got != "4" {
		t.Fatalf("lock, which another has: %s, %v", got, err)
	}
	one.eventually("0 6002", unsure(), "owner", lock)
	one.expect("1", "lock", lock)
}

// TestEtcdIsUnreachable disconnects one of two hosts from etcd. That host must receive no updates
// and must never see a lock as free. The other host must keep working.
func TestEtcdIsUnreachable(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	host, other := s.host(t, 0), s.host(t, 1)
	one, two := host.gaussdb(), other.gaussdb()
	one.expect("0", "lock", lock)
	one.expect("0", "lock", "another")
	version := one.list().Version

	host.network.Freeze()
	one.expect("5 0", "owner", lock)
	one.expect("5", "unlock", "another") // the outcome is unknown
	two.expect("0 6001", "owner", lock)
	two.expect("1", "lock", lock)
	if err := s.dms.Report(t.Context(), 6002, cmagent.StatusUnknown); err != nil {
		t.Fatal(err)
	}
	two.until("newer list", func(l list) bool { return l.Version > version })
	one.expect("5 0", "owner", lock)
	if l := one.list(); l.Version != version {
		t.Errorf("%+v came through a cut network", l)
	}

	host.network.Heal()
	one.eventually("0 6001", unsure(), "owner", lock)
	one.until("newer list", func(l list) bool { return l.Version > version })
}

// TestFrozenAgent verifies that replies are never matched to the wrong request after an agent
// freezes. It tests one freeze longer than the library's timeout and one slightly shorter.
func TestFrozenAgent(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	host, other := s.host(t, 0), s.host(t, 1)
	one, two := host.gaussdb(), other.gaussdb()
	one.expect("0", "lock", "mine")
	two.expect("0", "lock", "other's")
	owners := [][2]string{{"mine", "0 6001"}, {"other's", "0 6002"}}

	for _, pause := range []time.Duration{4800 * time.Millisecond, 7 * time.Second} {
		host.agent.freeze(t)
		thaw := time.AfterFunc(pause, func() { _ = host.agent.cmd.Process.Signal(syscall.SIGCONT) })
		t.Cleanup(func() { thaw.Stop() })
		for i, right := 0, 0; right < 20; i++ {
			o := owners[i%2]
			switch got := one.ask("owner", o[0]); got {
			case o[1]:
				right++
			case "5 0", "4 0":
				right = 0
			default:
				t.Fatalf("after a pause of %v: the owner of %q: %s, want %s", pause, o[0], got, o[1])
			}
		}
	}
}

// TestFrozenProgram verifies that a program that resumes after a freeze still holds its lock and
// sees the changes that it missed.
func TestFrozenProgram(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	one, two := s.host(t, 0).gaussdb(), s.host(t, 1).gaussdb()
	one.expect("0", "lock", lock)
	version := one.list().Version
	one.freeze(t)
	two.until("", func(list) bool { return two.ask("owner", "nobody's") == "6 0" })
	if err := s.dms.Report(t.Context(), 6002, cmagent.StatusUnknown); err != nil {
		t.Fatal(err)
	}
	thawed := make(chan struct{})
	time.AfterFunc(6*time.Second, func() { one.thaw(t); close(thawed) })
	<-thawed
	one.eventually("0 6001", unsure(), "owner", lock)
	one.until("newer list", func(l list) bool { return l.Version > version })
	two.expect("1", "lock", lock)
}

// TestLeavingWithALock verifies that an expelled instance loses its lock only after it has been
// fenced.
func TestLeavingWithALock(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	one, two := s.host(t, 0).gaussdb(), s.host(t, 1).gaussdb()
	one.expect("0", "lock", lock)
	one.freeze(t)
	err := s.dms.Expel(t.Context(), 6001, func(context.Context) error {
		two.until("offline member", func(l list) bool { return l.Count == 2 && l.Instances[0].Status == uint32(cmagent.StatusOffline) })
		two.expect("5 0", "owner", lock) // the owner is not reported during fencing
		two.expect("1", "lock", lock)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	two.expect("0", "lock", lock)
	two.until("list without it", func(l list) bool { return l.Count == 1 })
	one.thaw(t)
	one.eventually("0 6002", unsure(), "owner", lock)
	one.expect("1", "lock", lock)
	one.expect("1", "unlock", lock)
	one.until("list without it", func(l list) bool { return l.Count == 1 && l.Instances[0].ID == 6002 })
}
