// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log"
	"log/slog"
	"os"
	"slices"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/ha/hatest"
)

// A control plane records each new primary. To route writes, use LocalStatus.TakesWrites instead,
// because events can arrive late.
func ExampleEvents() {
	ctx := context.Background()
	promoted := make(chan ha.StateChange, 1)
	node, err := ha.Start(ctx, ha.Config{
		Cluster: "orders", Name: "m1", Engine: hatest.NewServers().Server("m1"), Store: memory.New(),
		Events: ha.Events{
			StateChanged: func(c ha.StateChange) {
				if c.To == ha.StatePrimary {
					promoted <- c
				}
			},
		},
	})
	if err != nil {
		log.Fatal(err)
	}
	defer node.Close(ctx)

	c := <-promoted
	fmt.Println(c.Member, "is the primary in term", c.Term)
	// Output: m1 is the primary in term 1
}

// This hook vetoes switchovers, and allows the promotions of a failover.
func ExampleHook() {
	hook := func(_ context.Context, info ha.HookInfo) error {
		if info.Phase == ha.HookSwitchover {
			return errors.New("month-end closing is running")
		}
		return nil
	}

	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	store, servers := memory.New(), hatest.NewServers()
	for _, name := range []ha.MemberID{"m1", "m2"} {
		server := servers.Server(name)
		node, err := ha.Start(ctx, ha.Config{Cluster: "orders", Name: name, Address: server.Address(), Engine: server, Store: store, Hook: hook})
		if err != nil {
			log.Fatal(err)
		}
		defer node.Close(ctx)
	}
	admin := ha.NewAdmin(store, "orders", "example")
	for status := range admin.Watch(ctx) {
		if status.Writable && len(status.Members) == 2 {
			break
		}
	}

	answer, err := admin.Switchover(ctx, "")
	fmt.Println(errors.Is(err, ha.ErrRefused), answer.Why)
	// Output: true hook: month-end closing is running
}

// This policy prefers one zone among the members that have the most WAL. Set it as Config.Policy on
// all members.
func ExamplePolicy() {
	distance := func(c ha.Candidate) int {
		if c.Tags.Zone == "east" {
			return 0
		}
		return 1
	}
	policy := ha.Policy(func(a, b ha.Candidate) int {
		if a.Timeline != b.Timeline || a.LSN != b.LSN || a.Failed != b.Failed {
			return ha.DefaultPolicy(a, b)
		}
		return cmp.Or(cmp.Compare(distance(a), distance(b)), ha.DefaultPolicy(a, b))
	})

	best := slices.MinFunc([]ha.Candidate{
		{Member: "m1", LSN: 0x900, Tags: ha.Tags{Zone: "west"}},
		{Member: "m2", LSN: 0x500, Tags: ha.Tags{Zone: "east"}},
		{Member: "m3", LSN: 0x900, Tags: ha.Tags{Zone: "east"}},
	}, policy)
	fmt.Println(best.Member)
	// Output: m3
}

// These are the calls with which two managers create a cluster and then switch over. The module's
// examples/ownengine implements the interface.
func ExampleEngine() {
	ctx, servers := context.Background(), hatest.NewServers()
	var m1, m2 ha.Engine = servers.Server("m1"), servers.Server("m2")
	step := func(name string, err error) {
		if err != nil {
			log.Fatal(err)
		}
		a, _ := m1.Observe(ctx)
		b, _ := m2.Observe(ctx)
		fmt.Printf("%-11s writable: m1 %t, m2 %t\n", name, a.Writable, b.Writable)
	}

	step("init m1", m1.(ha.Initialiser).Init(ctx))
	step("start m1", m1.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary, Term: 1}))
	step("copy to m2", m2.Rejoin(ctx, ha.RejoinSpec{Upstream: ha.Upstream{Member: "m1", Address: "m1:5432"}, Term: 1}))
	step("stop m1", m1.Stop(ctx, ha.StopFast))
	step("promote m2", m2.Promote(ctx, ha.PromoteSpec{Term: 2}))
	step("start m1", m1.Start(ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: ha.Upstream{Member: "m2", Address: "m2:5432"}}))
	// Output:
	// init m1     writable: m1 false, m2 false
	// start m1    writable: m1 true, m2 false
	// copy to m2  writable: m1 true, m2 false
	// stop m1     writable: m1 false, m2 false
	// promote m2  writable: m1 false, m2 true
	// start m1    writable: m1 false, m2 true
}

// Every member runs this loop, and the job runs only on the primary.
func ExampleNode_PrimaryContext() {
	ctx := context.Background()
	node, err := ha.Start(ctx, ha.Config{Cluster: "orders", Name: "m1", Engine: hatest.NewServers().Server("m1"), Store: memory.New()})
	if err != nil {
		log.Fatal(err)
	}
	job := func(ctx context.Context) {
		fmt.Println("the job has started")
		go node.Close(context.Background()) // in this example, the member now shuts down
		<-ctx.Done()
		fmt.Println("the job has stopped:", context.Cause(ctx))
	}

	for status := range node.Watch(ctx) { // until the node is closed
		primary, cancel := node.PrimaryContext(ctx)
		if status.TakesWrites && primary.Err() == nil {
			job(primary)
		}
		cancel()
	}
	// Output:
	// the job has started
	// the job has stopped: ha: not the primary
}

func ExampleSlogLogger() {
	withoutTime := func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == slog.TimeKey {
			return slog.Attr{}
		}
		return a
	}
	handler := slog.NewTextHandler(os.Stdout, &slog.HandlerOptions{ReplaceAttr: withoutTime})

	cfg := ha.Config{Logger: ha.SlogLogger(slog.New(handler).With("tenant", "acme"))}
	cfg.Logger.Warn("the store is unavailable") // as a manager does
	// Output: level=WARN msg="the store is unavailable" tenant=acme
}
