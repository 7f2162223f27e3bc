// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/dcf"
	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/datadir"
)

// newGroup starts a DCF group.
func newGroup(t *testing.T, n int) cluster {
	t.Helper()
	c := configureGroup(t, n)
	for _, m := range c {
		if err := m.engine.Start(t.Context(), ha.StartSpec{Mode: ha.StartStandby}); err != nil {
			t.Fatal(err)
		}
	}
	return c
}

// configureGroup creates the members of a DCF group, each with a copy of the database.
func configureGroup(t *testing.T, n int) cluster {
	t.Helper()
	c := newMembers(t, n)
	c.list(n)
	return c
}

// list configures the member list of a DCF group. The founders argument is the number of members
// that create the group. Every other member lists the founders and itself.
func (c cluster) list(founders int) {
	node := func(i int) string {
		return fmt.Sprintf(`{"stream_id":1,"node_id":%d,"ip":"127.0.0.1","port":%d,"role":"FOLLOWER"}`, i+1, c[i].cfg.Port+aboveDCF)
	}
	var nodes []string
	for i := range founders {
		nodes = append(nodes, node(i))
	}
	patience := "1"
	if !shared.simulated {
		patience = "5" // a real server on a busy machine can stall for over a second
	}
	for i, m := range c {
		known := slices.Clone(nodes)
		if i >= founders {
			known = append(known, node(i))
		}
		m.makePaxosFiles()
		m.cfg.DCF = true
		m.cfg.Parameters = map[string]string{
			"dcf_node_id": strconv.Itoa(i + 1), "dcf_config": "[" + strings.Join(known, ",") + "]", "dcf_election_timeout": patience, "dcf_ssl": "off",
			"dcf_data_path": filepath.Join(m.cfg.DataDir, "dcf_data"), "dcf_log_path": filepath.Join(m.cfg.DataDir, "dcf_log"),
			// Several real servers must fit on one machine.
			"shared_buffers": "64MB", "max_process_memory": "2GB", "cstore_buffers": "16MB", "enable_thread_pool": "off",
		}
		m.engine = m.newEngine()
	}
}

// makePaxosFiles creates the files that gs_initdb -c would create.
func (m *member) makePaxosFiles() {
	m.t.Helper()
	info, err := os.Stat(m.cfg.DataDir)
	if err != nil {
		m.t.Fatal(err)
	}
	for _, name := range datadir.PaxosFiles() {
		if err := atomicfile.Write(filepath.Join(m.cfg.DataDir, name), datadir.PaxosIndex(0), 0o600, ownerOf(info)); err != nil {
			m.t.Fatal(err)
		}
	}
}

// elected waits until the group has elected a primary and returns that member.
func (c cluster) elected(t *testing.T, among ...int) int {
	t.Helper()
	found := -1
	awaitGroup(t, "an elected leader", func() bool {
		for _, i := range among {
			if g, err := c[i].engine.Group(t.Context()); err == nil && g.Elected() {
				found = i
				return true
			}
		}
		return false
	})
	return found
}

// TestDCFGroup verifies that the engine reports the leader that the database elects, that a failed
// leader is replaced, and that leadership can be transferred on request.
func TestDCFGroup(t *testing.T) {
	c := newGroup(t, 3)
	ctx := t.Context()
	first := c.elected(t, 0, 1, 2)
	g, err := c[first].engine.Group(ctx)
	if err != nil || g.Leader != c[first].cfg.Member || len(g.Paxos.Info.Nodes) != 3 {
		t.Errorf("Group = %+v, %v; want leader %s and 3 nodes", g, err, c[first].cfg.Member)
	}
	if o, err := c[first].engine.Observe(ctx); err != nil || o.Role != ha.RolePrimary || !o.Writable || o.LSN == 0 {
		t.Errorf("leader: %+v, %v; want a writable primary with a position", o, err)
	}
	next := (first + 1) % 3
	awaitGroup(t, "a follower that streams", func() bool {
		o, err := c[next].engine.Observe(ctx)
		return err == nil && o.Role == ha.RoleStandby && o.Streaming && o.Problem == ""
	})
	noError(t, conf.Edit(ctx, c[next].path("postgresql.conf"), func(f *conf.File) error { // as the leader does
		return errors.Join(f.Set("unix_socket_directory", c[first].cfg.DataDir), f.Set("shared_buffers", "96MB"))
	}))
	if o, err := c[next].engine.Observe(ctx); err != nil || o.PendingRestart {
		t.Errorf("follower with the leader's settings: %+v, %v; want no pending restart", o, err)
	}
	_, client := c[first].native()
	awaitGroup(t, "followers that have all log", func() bool {
		all, err := client.Followers(ctx)
		if err != nil {
			t.Fatal(err)
		}
		return len(all) == 2 && all[0].PeerFlush == all[0].Flush && all[1].PeerFlush == all[1].Flush && all[0].PeerNode == dcf.RoleFollower
	})
	if err := c[next].engine.SetSync(ctx, ha.SyncSet{}); err == nil {
		t.Error("SetSync succeeds under DCF, want an error")
	}
	if err := c[next].engine.Promote(ctx, ha.PromoteSpec{Term: 2}); err != nil {
		t.Fatal(err)
	}
	if now := c.elected(t, next); now != next {
		t.Errorf("%d leads, want %d", now, next)
	}
	if err := c[next].Write(ctx, "a"); err != nil {
		t.Error(err)
	}
}

// TestDCFMinority verifies that a survivor without a majority accepts no writes until it is set to
// minority mode, and that it then continues the group's log.
func TestDCFMinority(t *testing.T) {
	c := newGroup(t, 3)
	ctx := t.Context()
	first := c.elected(t, 0, 1, 2)
	if err := c[first].Write(ctx, "before"); err != nil {
		t.Fatal(err)
	}
	for i, m := range c {
		if i != first {
			if err := m.Kill(); err != nil {
				t.Fatal(err)
			}
		}
	}
	awaitGroup(t, "the leader to end without its majority", func() bool {
		o, err := c[first].engine.Observe(ctx)
		return err == nil && !o.Running
	})
	e := c[first].engine
	if err := e.Start(ctx, ha.StartSpec{Mode: ha.StartStandby}); err != nil {
		t.Fatal(err)
	}
	awaitGroup(t, "the survivor to answer", func() bool { // a real server reads its log first
		_, err := e.Group(ctx)
		return err == nil
	})
	if g, err := e.Group(ctx); err != nil || g.Elected() || g.Paxos.Info.RunMode != dcf.RunNormal {
		t.Errorf("survivor: %+v, %v; want no leader, in normal mode", g, err)
	}
	if err := e.SetRunMode(ctx, ha.RunMinority, 0); err == nil {
		t.Error("SetRunMode accepts minority mode with 0 votes")
	}
	if err := e.SetRunMode(ctx, ha.RunMinority, 1); err != nil {
		t.Fatal(err)
	}
	c.elected(t, first)
	awaitGroup(t, "minority mode", func() bool {
		g, err := e.Group(ctx)
		return err == nil && g.Paxos.Info.RunMode == dcf.RunMinority
	})
	if err := c[first].Write(ctx, "alone"); err != nil {
		t.Error(err)
	}
	if found, err := c[first].Has(ctx, "before"); err != nil || !found {
		t.Errorf("acknowledged before: %v, %v", found, err)
	}
}

// TestDCFRejoinReplacesAnUnusedDatabase covers a member that has lost its claim while it created the first database.
func TestDCFRejoinReplacesAnUnusedDatabase(t *testing.T) {
	c := newGroup(t, 3)
	ctx := t.Context()
	first := c.elected(t, 0, 1, 2)
	late := c[(first+1)%3]
	noError(t, c[first].Write(ctx, "before"))
	noError(t, late.engine.Stop(ctx, ha.StopKill))
	noError(t, late.Wipe())
	noError(t, late.engine.Init(ctx))
	noError(t, late.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: c[first].Upstream()}))
	late.awaitRow(t, "before")
}

// TestDCFMembers verifies that only the leader can add and remove nodes, and that the leader's own
// role cannot be changed.
func TestDCFMembers(t *testing.T) {
	c := newGroup(t, 3)
	ctx := t.Context()
	first := c.elected(t, 0, 1, 2)
	leader, follower := c[first].engine, c[(first+1)%3].engine
	nodes := func() int {
		g, err := leader.Group(ctx)
		if err != nil {
			return -1
		}
		return len(g.Paxos.Info.Nodes)
	}
	fourth := opengauss.DCFMember{ID: 4, Addr: netip.MustParseAddr("127.0.0.1"), Port: uint16(freePort(t))}
	if err := follower.Native().AddMember(ctx, fourth); !errors.Is(err, opengauss.ErrRefused) {
		t.Errorf("added by a follower: %v; want ErrRefused", err)
	}
	if err := leader.Native().ChangeRole(ctx, dcf.RolePassive); !errors.Is(err, opengauss.ErrRefused) {
		t.Errorf("the leader's role: %v; want ErrRefused", err)
	}
	if err := leader.Native().AddMember(ctx, fourth); err != nil {
		t.Fatal(err)
	}
	awaitGroup(t, "the fourth node", func() bool { return nodes() == 4 })
	if err := leader.Native().RemoveMember(ctx, fourth.ID); err != nil {
		t.Fatal(err)
	}
	awaitGroup(t, "three nodes", func() bool { return nodes() == 3 })
	if err := follower.Native().ChangeElection(ctx, 0, 5); err != nil {
		t.Errorf("priority: %v; want no error", err)
	}
}

func TestDCFOperationsNeedDCFConfig(t *testing.T) {
	e := newMembers(t, 1)[0].engine
	if _, err := e.Group(context.Background()); err == nil {
		t.Error("a group without DCF")
	}
	if err := e.SetRunMode(t.Context(), ha.RunNormal, 0); err == nil || errors.Is(err, opengauss.ErrRefused) {
		t.Errorf("run mode without DCF: %v", err)
	}
}

// TestSingleNodeGroupIsRejected verifies that the engine rejects a single-node group, both before
// and after a database is created. openGauss never promotes the only node of a group.
func TestSingleNodeGroupIsRejected(t *testing.T) {
	m := newGroup(t, 1)[0]
	const why = "its DCF group has only one node"
	awaitGroup(t, "the library to run", func() bool {
		o, err := m.engine.Observe(t.Context())
		return err == nil && o.Group != nil && o.Group.Role == ha.GroupLeader && !o.Writable && !o.Streaming && strings.Contains(o.Problem, why)
	})
	if err := errors.Join(m.engine.Stop(t.Context(), ha.StopFast), m.Wipe()); err != nil {
		t.Fatal(err)
	}
	if _, err := m.engine.Observe(t.Context()); err == nil || !strings.Contains(err.Error(), why) {
		t.Errorf("without data: %v", err)
	}
}
