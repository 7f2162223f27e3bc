// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package hasite_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/hatest"
	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr"
)

// await waits until the cluster's status satisfies the given condition.
func (l *lab) await(c *cluster, holds func(ha.ClusterStatus) bool) {
	for st := range c.admin.Watch(l.Context()) {
		if holds(st) {
			return
		}
	}
}

// TestLossOfADeadSite verifies that the confirmation prompt estimates data loss from the last WAL
// position that the failed primary published. Rows that the standby site never received must still
// exist on the old site after the failover.
func TestLossOfADeadSite(t *testing.T) {
	t.Parallel()
	l, primary := related(t)
	for _, name := range l.south.names {
		l.abandon(l.south, name)
		l.servers.Server(name).Kill()
	}
	before, _ := l.north.Look(t.Context())
	if err := l.servers.Server(primary).Write(t.Context(), "only in north"); err != nil {
		t.Fatal(err)
	}
	l.await(l.north, func(st ha.ClusterStatus) bool {
		return slices.ContainsFunc(st.Members, func(m ha.MemberReport) bool { return m.Name == primary && m.Status.LSN > before.End })
	})
	for _, name := range l.north.names {
		l.abandon(l.north, name)
		l.servers.Server(name).Kill()
	}
	l.await(l.north, func(st ha.ClusterStatus) bool {
		return st.Primary == "" && !slices.ContainsFunc(st.Members, func(m ha.MemberReport) bool { return m.Alive })
	})
	for _, name := range l.south.names {
		l.again(l.south, name)
	}
	l.await(l.south, func(st ha.ClusterStatus) bool {
		return st.Source.Has != 0 && !slices.ContainsFunc(st.Members, func(m ha.MemberReport) bool { return !m.Alive || m.Status.Unfit != "" })
	})

	task, err := sdr.Failover(l.south, sdr.Lost("north"))
	if err != nil {
		t.Fatal(err)
	}
	r, question := task.Runner(), ""
	r.Confirm = func(_ context.Context, q string) (bool, error) { question = q; return false, nil }
	if err := r.Run(t.Context()); !errors.Is(err, plan.ErrRefused) || !strings.Contains(question, "south lacked an unknown amount") {
		t.Errorf("without north's store: asked %q: %v", question, err)
	}
	if asked := l.run(sdr.Failover(l.south, l.north)); len(asked) != 1 || !strings.Contains(asked[0], "south lacked at least") {
		t.Errorf("with north's store: asked %q", asked)
	}

	for _, name := range l.north.names {
		l.again(l.north, name)
	}
	l.await(l.north, func(st ha.ClusterStatus) bool { return st.Source.Main != "" && st.Source.Has != 0 })
	if asked := l.run(sdr.Return(l.south, l.north)); len(asked) != 1 || !strings.Contains(asked[0], "will be discarded") {
		t.Errorf("the return asked %q; want len(asked) = 1 and the text \"will be discarded\"", asked)
	}
}

// TestResumeDoesNotWait verifies that a resumed task continues immediately if the store shows no
// request in progress. Waiting would keep writes blocked.
func TestResumeDoesNotWait(t *testing.T) {
	t.Parallel()
	l, _ := related(t)
	task, err := sdr.Switchover(l.north, l.south)
	if err != nil {
		t.Fatal(err)
	}
	ctx, kill := context.WithCancel(t.Context())
	defer kill()
	r := task.Runner()
	r.Report = func(e plan.Event) {
		if e.Step == "south: take over" && e.Kind == plan.EventDo {
			kill()
		}
	}
	if err := r.Run(ctx); !errors.Is(err, context.Canceled) {
		t.Fatal(err)
	}

	looks := 0
	i := slices.IndexFunc(task.Plan.Steps, func(s plan.Step) bool { return s.Name == "south: take over" })
	proof := task.Plan.Steps[i].After[0].Look.(plan.Holds)
	task.Plan.Steps[i].After[0].Look = plan.Holds{What: proof.What, Ask: func(ctx context.Context) (string, error) { looks++; return proof.Ask(ctx) }}
	r.Report = func(e plan.Event) {
		if e.Step == "south: take over" && e.Kind == plan.EventDo && looks != 1 {
			t.Errorf("it looked %d times before it repeated the step", looks)
		}
	}
	if err := r.Run(t.Context()); err != nil {
		t.Fatal(err)
	}
	l.wants("south", "north")
}

// TestUnresponsiveSourceIsNotReportedAsWithoutPrimary verifies that the error for an unresponsive source does not claim that the
// source has no primary.
func TestUnresponsiveSourceIsNotReportedAsWithoutPrimary(t *testing.T) {
	t.Parallel()
	l := &lab{TB: t, servers: hatest.NewServers()}
	south := l.start("south", nil)
	if _, err := south.admin.AwaitPrimary(t.Context()); err != nil {
		t.Fatal(err)
	}
	north := ha.Source{Cluster: "north", Addresses: []string{l.servers.Server("north-1").Address()}} // never started
	_, err := south.admin.FollowCluster(t.Context(), ha.FollowSpec{Source: north, Force: true, Replace: true})
	if err == nil || !strings.Contains(err.Error(), "no server of north answers or accepts the login") {
		t.Errorf("got %v; want an error with \"no server of north answers or accepts the login\"", err)
	}
}

// TestYieldedSiteKeepsItsWrites stops site north for a switchover, and then promotes site south
// before it has received north's last row and without fencing north. North must keep that row until
// the operator confirms that north may return as the standby site.
func TestYieldedSiteKeepsItsWrites(t *testing.T) {
	t.Parallel()
	l, primary := related(t)
	const row = "only in north"
	stop := func(c *cluster) {
		for _, name := range c.names {
			l.abandon(c, name)
			l.servers.Server(name).Kill()
		}
	}
	start := func(c *cluster) {
		for _, name := range c.names {
			l.again(c, name)
		}
	}
	l.await(l.south, func(st ha.ClusterStatus) bool {
		return !slices.ContainsFunc(st.Members, func(m ha.MemberReport) bool { return !m.Status.Streaming || m.Status.State == ha.StateRebuilding })
	})
	for _, name := range l.south.names { // south's servers respond, but receive no WAL
		l.abandon(l.south, name)
		server := l.servers.Server(name) // its manager may have had time to stop it
		if err := errors.Join(server.Start(t.Context(), ha.StartSpec{Mode: ha.StartStandby}), server.Detach(t.Context())); err != nil {
			t.Fatal(err)
		}
	}
	if err := l.servers.Server(primary).Write(t.Context(), row); err != nil {
		t.Fatal(err)
	}
	yield, err := l.north.Steps(sdr.PartYield, l.south)
	if err == nil {
		err = yield[0].Do[0].(plan.Call).Do(t.Context(), func(plan.Advance) {})
	}
	if err != nil {
		t.Fatal(err)
	}
	stop(l.north)
	start(l.south)
	l.await(l.south, func(st ha.ClusterStatus) bool {
		return st.Source.Has != 0 && !slices.ContainsFunc(st.Members, func(m ha.MemberReport) bool { return !m.Alive || m.Status.Unfit != "" })
	})
	l.run(sdr.Failover(l.south, sdr.Lost("north")))

	start(l.north)
	kept := func(name ha.MemberID) bool { return slices.Contains(l.servers.Server(name).Rows(), row) }
	l.await(l.north, func(st ha.ClusterStatus) bool {
		return !kept(primary) || slices.ContainsFunc(st.Advice, func(r ha.Remedy) bool { return strings.Contains(r.Text, "sdr start -m disaster_standby") })
	})
	if !kept(primary) {
		t.Fatal("north discarded the row without a question")
	}
	if asked := l.run(sdr.Return(l.south, l.north)); len(asked) != 1 {
		t.Errorf("the return asked %q; want len(asked) = 1", asked)
	}
	if l.wants("south", "north"); slices.ContainsFunc(l.north.names, kept) {
		t.Error("north still has the row after the return")
	}
}
