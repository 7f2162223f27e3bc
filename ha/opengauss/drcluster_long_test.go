// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
)

// TestForeignStandbyClusterIsRejected verifies that a member of a disaster recovery standby cluster
// is neither started nor promoted. A member of the primary cluster keeps its channels to the other
// cluster, even across a build.
func TestForeignStandbyClusterIsRejected(t *testing.T) {
	c := newMembers(t, 2)
	channels := make([]string, len(c)) // each server listens on the port of its own channel
	for i := range c {
		port := freePort(t)
		channels[i] = fmt.Sprintf("localhost=127.0.0.1 localport=%d localheartbeatport=%d localservice=%d "+
			"remotehost=10.0.0.9 remoteport=6001 remoteheartbeatport=6005 remoteservice=6004", port+1, port+5, port+4)
	}
	ctx := t.Context()
	edit := func(m *member, name, value string) {
		t.Helper()
		if err := conf.Edit(ctx, m.path("postgresql.conf"), func(f *conf.File) error { return f.Set(name, value) }); err != nil {
			t.Fatal(err)
		}
	}
	for i, m := range c {
		edit(m, "cross_cluster_replconninfo1", channels[i])
		edit(m, "stream_cluster_run_mode", "cluster_primary")
	}
	c.pair(t)
	if err := c[1].engine.Rejoin(ctx, ha.RejoinSpec{Upstream: c[0].Upstream(), Copy: true}); err != nil {
		t.Fatal(err)
	}
	for i, m := range c {
		f, err := conf.Open(m.path("postgresql.conf"))
		if err != nil {
			t.Fatal(err)
		}
		if s, _ := f.Get("cross_cluster_replconninfo1"); s.Value != channels[i] {
			t.Errorf("%s: channel %q; want %q", m.cfg.Member, s.Value, channels[i])
		}
	}
	edit(c[1], "stream_cluster_run_mode", "cluster_standby")
	refused := func(what string, err error) {
		t.Helper()
		if !errors.Is(err, opengauss.ErrStandbyCluster) || ha.Uncertain(err) || !strings.Contains(err.Error(), "stop disaster recovery") {
			t.Errorf("%s = %v, want a definite ErrStandbyCluster that advises to stop disaster recovery", what, err)
		}
	}
	refused("promote", c[1].engine.Promote(ctx, ha.PromoteSpec{Term: 2}))
	refused("follow", c[1].engine.Follow(ctx, c[0].Upstream()))
	refused("detach", c[1].engine.Detach(ctx))
	if o, err := c[1].engine.Observe(ctx); err != nil || !o.Untaken || o.Unfit == "" {
		t.Errorf("Observe = %+v, %v; want Untaken and a reason in Unfit", o, err)
	}
	if err := c[1].engine.Stop(ctx, ha.StopFast); err != nil {
		t.Fatal(err)
	}
	refused("start", c[1].engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: c[0].Upstream()}))
	refused("start as primary", c[1].engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}))
	refused("rejoin", c[1].engine.Rejoin(ctx, ha.RejoinSpec{Upstream: c[0].Upstream(), Copy: true}))
	if o, err := c[1].engine.Observe(ctx); err != nil || o.Running {
		t.Errorf("Observe after the rejected operations = %+v, %v; want a stopped server", o, err)
	}

	// If the cluster's records allow it, the member may be adopted, but not as a primary.
	up := c[0].Upstream()
	up.TakeOver = true
	refused("take over as primary", c[1].engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary, Upstream: up}))
	if err := c[1].engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: up}); err != nil {
		t.Fatal(err)
	}
	await(t, "streaming", func() bool {
		o, err := c[1].engine.Observe(ctx)
		return err == nil && o.Streaming && !o.Untaken && o.Unfit == "" && o.Upstream == up.Member
	})
	if f, err := conf.Open(c[1].path("postgresql.conf")); err != nil {
		t.Error(err)
	} else if s, ok := f.Get("stream_cluster_run_mode"); ok {
		t.Errorf("postgresql.conf still has %+v, want no stream_cluster_run_mode", s)
	}
	// A member that uses storage replication is never adopted.
	edit(c[1], "cluster_run_mode", "cluster_standby")
	refused("take over a member on shared storage", c[1].engine.Follow(ctx, up))
}

// TestMainStandbyIsTakenOver verifies that a running gs_sdr main standby becomes an ordinary
// standby of the same primary, provided that the primary has a channel to it.
func TestMainStandbyIsTakenOver(t *testing.T) {
	c := newMembers(t, 3)
	if !shared.simulated {
		t.Skip("needs the simulator: a real main standby needs a key and a user, which test/sites covers")
	}
	ctx := t.Context()
	c.pair(t)
	channel := func(from, to *member, flags string) string {
		return fmt.Sprintf("localhost=127.0.0.1 localport=%d remotehost=127.0.0.1 remoteport=%d %s", from.cfg.Port+1, to.cfg.Port+1, flags)
	}
	main := c[1]
	if err := main.engine.Stop(ctx, ha.StopFast); err != nil {
		t.Fatal(err)
	}
	err := conf.Edit(ctx, main.path("postgresql.conf"), func(f *conf.File) error {
		return errors.Join(f.Set("replconninfo1", channel(main, c[0], "iscascade=false iscrossregion=true")), f.Set("replconninfo2", ""), f.Set("stream_cluster_run_mode", "cluster_standby"))
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Remove(main.path(opengauss.ConnLockFile)); err != nil {
		t.Fatal(err)
	}
	if _, err := main.engine.Tool().Start(ctx, ha.RoleMainStandby, 0); err != nil {
		t.Fatal(err)
	}
	await(t, "a main standby that streams", func() bool {
		o, err := main.engine.Observe(ctx)
		return err == nil && o.Role == ha.RoleMainStandby && o.Streaming && o.Untaken && o.Address == c[0].Upstream().Address
	})
	up := ha.Upstream{Address: c[0].Upstream().Address, As: "south/m-2"}
	if err := main.engine.Follow(ctx, up); !errors.Is(err, opengauss.ErrStandbyCluster) {
		t.Errorf("without a right to: %v; want ErrStandbyCluster", err)
	}
	up.TakeOver = true
	if err := main.engine.Follow(ctx, up); err != nil {
		t.Fatal(err)
	}
	await(t, "a standby that streams", func() bool {
		o, err := main.engine.Observe(ctx)
		return err == nil && o.Role == ha.RoleStandby && o.Streaming && !o.Untaken && o.Address == up.Address
	})
	if err := c[0].Write(ctx, "after"); err != nil {
		t.Fatal(err)
	}
	await(t, "a row", func() bool { has, err := main.Has(ctx, "after"); return err == nil && has })
}

// TestManagersWithoutASource verifies that managers never promote a server that gs_sdr set up for a
// standby cluster, even on request, while their cluster has no recorded source. A request to follow
// the other cluster resolves this state.
func TestManagersWithoutASource(t *testing.T) {
	a, b := newSites(t, [2]string{"north", "south"}, [2]int{2, 2})
	a.start("m-1")
	a.primary()
	a.start("m-2")
	b.start("m-1", "m-2")
	main, other := b.follows(""), ha.MemberID("m-1")
	if main == other {
		other = "m-2"
	}
	for _, name := range []ha.MemberID{other, main} { // stop main last, or the other member would take over
		m := b.members[name]
		if err := b.nodes[name].Close(b.ctx); err != nil {
			t.Fatal(err)
		}
		delete(b.nodes, name)
		// Servers that gs_sdr set up have no saved records. Clear them, or they would restore the
		// source in the store.
		if err := m.engine.SaveRecords(b.ctx, ""); err != nil {
			t.Fatal(err)
		}
		as := ha.RoleCascade
		if name == main {
			as = ha.RoleStandby
		}
		err := errors.Join(m.engine.Stop(b.ctx, ha.StopFast),
			conf.Edit(b.ctx, m.path("postgresql.conf"), func(f *conf.File) error { return f.Set("stream_cluster_run_mode", "cluster_standby") }))
		if err == nil {
			_, err = m.engine.Tool().Start(b.ctx, as, 0)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	source := b.source
	b.store, b.source = memory.New(), nil
	b.admin = ha.NewAdmin(b.store, b.name, "test")
	b.start("m-1", "m-2")
	untaken := func(s ha.ClusterStatus) bool {
		return len(s.Members) == 2 && !slices.ContainsFunc(s.Members, func(m ha.MemberReport) bool { return !m.Status.Untaken || m.Status.Unfit == "" })
	}
	b.until("servers of another tool", untaken)
	soon, cancel := context.WithTimeout(b.ctx, 5*time.Second)
	defer cancel()
	order := ha.Order{Kind: ha.OrderFailover, To: "m-1", Force: true}
	plan, err := b.admin.Plan(soon, order)
	if err == nil {
		_, err = b.admin.Apply(soon, plan)
	}
	if err == nil {
		t.Error("a failover by force has succeeded")
	}
	b.until("no change", untaken)
	for name, m := range b.members {
		if err := m.Write(b.ctx, "refused"); err == nil {
			t.Errorf("%s accepts writes; want an error", name)
		}
	}
	a.reaches(b)
	b.until("the end of the order", func(s ha.ClusterStatus) bool { return s.Request == nil })
	if _, err := b.admin.FollowCluster(b.ctx, ha.FollowSpec{Source: *source, Force: true}); err != nil {
		t.Fatal(err)
	}
	b.follows("")
	a.reaches(b)
}
