// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"errors"
	"slices"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss"
)

// TestFollowersOfTheSwitchoverTarget covers a member that follows a standby just before that
// standby is promoted. The member must become an ordinary standby of the new primary without a
// restart.
func TestFollowersOfTheSwitchoverTarget(t *testing.T) {
	c := newMembers(t, 3)
	c.pair(t)
	ctx := t.Context()
	heir, other := c[1].engine, c[2].engine
	if err := errors.Join(c[0].engine.Stop(ctx, ha.StopFast), heir.Detach(ctx),
		other.Start(ctx, ha.StartSpec{Mode: ha.StartStandby}), other.Follow(ctx, heir.Upstream())); err != nil {
		t.Fatal(err)
	}
	if err := heir.Promote(ctx, ha.PromoteSpec{Term: 2, Sync: ha.SyncSet{K: 1, Members: []ha.MemberID{"m-3"}}}); err != nil {
		t.Fatal(err)
	}
	if err := c[1].Write(ctx, "a"); err != nil { // returns only after m-3 confirms
		t.Fatal(err)
	}
	if s, err := other.Tool().Query(ctx); err != nil || s.HA.Role != ha.RoleStandby {
		t.Errorf("Query of the other member = %+v, %v; want a standby", s, err)
	}
}

// TestWrongKindOfStandbyIsObserved covers a change of the upstream's role, which requires a restart
// of the standby. The observation must show an empty address, so that the manager calls Follow
// again.
func TestWrongKindOfStandbyIsObserved(t *testing.T) {
	c := newMembers(t, 3)
	ctx := t.Context()
	parent, child := c[1].engine, c[2].engine
	if err := errors.Join(c[0].engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}),
		parent.Start(ctx, ha.StartSpec{Mode: ha.StartStandby}),
		child.Start(ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: parent.Upstream()}),
		parent.Follow(ctx, c[0].engine.Upstream())); err != nil {
		t.Fatal(err)
	}
	streams := func() bool {
		o, err := child.Observe(ctx)
		return err == nil && o.Streaming && o.Upstream == "m-2" && o.Address == parent.Upstream().Address
	}
	if streams() {
		t.Fatal("a standby streams from a standby")
	}
	lost := func() bool {
		o, err := child.Observe(ctx)
		return err == nil && o.Upstream == "m-2" && o.Address == "" && !o.Streaming
	}
	await(t, "the wrong kind to show", lost)
	await(t, "the parent to be fed", func() bool {
		o, err := parent.Observe(ctx)
		return err == nil && o.Streaming
	})
	if err := child.Follow(ctx, parent.Upstream()); err != nil {
		t.Fatal(err)
	}
	await(t, "a cascade standby", streams)
	if err := errors.Join(c[0].engine.Stop(ctx, ha.StopFast), parent.Promote(ctx, ha.PromoteSpec{Term: 2})); err != nil {
		t.Fatal(err)
	}
	await(t, "the wrong kind to show again", lost)
	if err := child.Follow(ctx, parent.Upstream()); err != nil {
		t.Fatal(err)
	}
	await(t, "a standby", streams)
}

// TestCascadeIsCopiedFromItsOwnCluster verifies that a cascade standby is copied from its own
// cluster. When asked to build from a standby, gs_ctl would use the other cluster if it found that
// one first.
func TestCascadeIsCopiedFromItsOwnCluster(t *testing.T) {
	c := newMembers(t, 4)
	ctx := t.Context()
	abroad, child := c[3], c[2]
	child.cfg.Peers = slices.DeleteFunc(child.cfg.Peers, func(p opengauss.Peer) bool { return p.Member == abroad.cfg.Member })
	child.cfg.OtherCluster = []string{abroad.Upstream().Address}
	child.engine = child.newEngine()
	c[:2].pair(t)
	if err := errors.Join(abroad.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}), abroad.Write(ctx, "abroad"), c[0].Write(ctx, "home")); err != nil {
		t.Fatal(err)
	}
	if err := child.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: c[1].Upstream(), Copy: true}); err != nil {
		t.Fatal(err)
	}
	await(t, "the row of home", func() bool {
		home, err := child.Has(ctx, "home")
		return err == nil && home
	})
	if foreign, err := child.Has(ctx, "abroad"); err != nil || foreign {
		t.Errorf("a row of the other cluster: %v, %v", foreign, err)
	}
}

// TestSourceIsUnreachable covers a main standby that is waiting for the other cluster's next
// primary. It must not be mistaken for a promotion candidate. Its follower remains a cascade
// standby and is not restarted.
func TestSourceIsUnreachable(t *testing.T) {
	c := newMembers(t, 3)
	ctx := t.Context()
	abroad := c[2]
	for i, m := range c[:2] {
		m.cfg.Peers = []opengauss.Peer{{Member: c[1-i].cfg.Member, Host: "127.0.0.1", Port: c[1-i].cfg.Port}}
		m.cfg.OtherCluster = []string{abroad.Upstream().Address}
		m.engine = m.newEngine()
	}
	lead, child := c[0].engine, c[1].engine
	streams := func(e *opengauss.Engine) func() bool {
		return func() bool {
			o, err := e.Observe(ctx)
			return err == nil && o.Streaming
		}
	}
	source := ha.Upstream{Address: abroad.Upstream().Address, As: "south/m-1"}
	if err := errors.Join(abroad.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}), lead.Start(ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: source})); err != nil {
		t.Fatal(err)
	}
	await(t, "the main standby to stream", streams(lead))
	if err := child.Start(ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: lead.Upstream()}); err != nil {
		t.Fatal(err)
	}
	await(t, "its cascade standby to stream", func() bool {
		o, err := child.Observe(ctx)
		if err == nil && o.Address == "" { // the upstream was too busy to report its role; retry
			if err := child.Follow(ctx, lead.Upstream()); err != nil {
				t.Fatal(err)
			}
		}
		return err == nil && o.Streaming
	})
	await(t, "the main standby to report that its standby has all WAL", func() bool {
		o, err := lead.Observe(ctx)
		return err == nil && len(o.Receivers) == 1 && o.Receivers[0].Member == c[1].cfg.Member && o.Receivers[0].Flushed >= o.LSN
	})
	pid, err := c[1].pid()
	if err := errors.Join(err, abroad.Kill()); err != nil {
		t.Fatal(err)
	}
	await(t, "the main standby to be alone", func() bool { return !streams(lead)() })
	if err := child.Follow(ctx, lead.Upstream()); err != nil {
		t.Fatal(err)
	}
	now, err := c[1].pid()
	if s, qerr := child.Tool().Query(ctx); err != nil || qerr != nil || s.HA.Role != ha.RoleCascade || now != pid {
		t.Errorf("process %d, and was %d: %+v, %v, %v", now, pid, s.HA, err, qerr)
	}
}
