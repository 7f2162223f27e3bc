// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/ha/hatest"
	"github.com/gausskit/gausskit/internal/host/wait"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// The servers elect a leader, and commit while a majority of them runs. The example of [ha.Admin.SetRunMode]
// continues without a majority.
func ExampleNewGroup() {
	ctx := context.Background()
	store, servers := memory.New(), hatest.NewGroup("m1", "m2", "m3")
	for _, name := range []ha.MemberID{"m1", "m2", "m3"} {
		node, err := ha.Start(ctx, servers.Server(name).Config("orders", store))
		if err != nil {
			log.Fatal(err)
		}
		defer node.Close(ctx)
	}
	s := awaitStatus(ha.NewAdmin(store, "orders", "example"), func(s ha.ClusterStatus) bool { return s.Writable && s.Group.Minority == nil })
	fmt.Println(s.Group.Mode, servers.Server(s.Primary).Write(ctx, "row"))
	// Output: normal <nil>
}

// Two servers share one database, and swap their roles.
func ExampleNewPool() {
	ctx := context.Background()
	store, servers := memory.New(), hatest.NewPool("m1", "m2")
	for _, name := range []ha.MemberID{"m1", "m2"} {
		node, err := ha.Start(ctx, servers.Server(name).Config("orders", store))
		if err != nil {
			log.Fatal(err)
		}
		defer node.Close(ctx)
	}
	admin := ha.NewAdmin(store, "orders", "example")
	before := awaitStatus(admin, func(s ha.ClusterStatus) bool {
		return s.Writable && slices.ContainsFunc(s.Members, func(m ha.MemberReport) bool { return m.Status.Streaming })
	})
	fmt.Println(servers.Server(before.Primary).Write(ctx, "row"))

	answer, err := admin.Switchover(ctx, "")
	fmt.Println(answer.Primary != before.Primary, err, servers.Server(answer.Primary).Rows())
	// Output:
	// <nil>
	// true <nil> [row]
}

// closeAtOnce ends a node without a handover.
func closeAtOnce(node *ha.Node) {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	_ = node.Close(ctx) // reports the cancellation
}

// awaitStatus returns the first status that meets a condition, or the last one within a minute.
func awaitStatus(admin *ha.Admin, holds func(ha.ClusterStatus) bool) (s ha.ClusterStatus) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	for s = range admin.Watch(ctx) {
		if holds(s) {
			break
		}
	}
	return s
}

// serverCluster is three servers under real nodes.
type serverCluster struct {
	t       *testing.T
	servers *hatest.Servers
	store   *memory.Store
	admin   *ha.Admin
	nodes   map[ha.MemberID]*ha.Node
	edits   []func(*ha.Config)
	acked   []string
}

func threeNames() []ha.MemberID { return []ha.MemberID{"m1", "m2", "m3"} }

func startServers(t *testing.T, servers *hatest.Servers, edits ...func(*ha.Config)) *serverCluster {
	c := &serverCluster{t: t, edits: edits, servers: servers, store: memory.New(), nodes: map[ha.MemberID]*ha.Node{}}
	c.admin = ha.NewAdmin(c.store, "orders", "test")
	t.Cleanup(func() {
		for _, node := range c.nodes {
			closeAtOnce(node)
		}
		testkit.Must(t, c.store.Close())
	})
	for _, name := range threeNames() {
		c.startNode(name)
	}
	return c
}

func (c *serverCluster) startNode(name ha.MemberID) {
	c.t.Helper()
	cfg := c.servers.Server(name).Config("orders", c.store)
	if cfg.Settings.Arbitration == ha.ArbitrationGrant {
		cfg.Settings.Durability.K = 1
	}
	cfg.Settings.FailoverLimit = -1
	for _, edit := range c.edits {
		edit(&cfg)
	}
	node, err := ha.Start(c.t.Context(), cfg)
	testkit.Must(c.t, err)
	c.nodes[name] = node
}

// elapse lets time pass, while clients write to every server.
func (c *serverCluster) elapse(d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); wait.For(c.t.Context(), 500*time.Millisecond) {
		for _, name := range threeNames() {
			_ = c.write(name) // most servers refuse
		}
	}
}

func (c *serverCluster) write(name ha.MemberID) error {
	ctx, cancel := context.WithTimeout(c.t.Context(), 100*time.Millisecond)
	defer cancel()
	row := fmt.Sprint("row ", len(c.acked), " on ", name)
	err := c.servers.Server(name).Write(ctx, row)
	if err == nil {
		c.acked = append(c.acked, row)
	}
	return err
}

// healthy waits for a primary with two standbys, checks that all have every acknowledged row, and returns the primary.
func (c *serverCluster) healthy(after string) ha.MemberID {
	c.t.Helper()
	isHealthy := func(s ha.ClusterStatus) bool {
		standbys := slices.DeleteFunc(slices.Clone(s.Members), func(m ha.MemberReport) bool { return !m.Alive || !m.Status.Streaming })
		return s.Writable && len(standbys) == 2 && (s.Group == nil || s.Group.Minority == nil)
	}
	c.elapse(20 * time.Second)
	s := awaitStatus(c.admin, isHealthy)
	if !isHealthy(s) {
		c.t.Fatalf("the cluster is not healthy after %s:\n%s\n%q\n%+v", after, s.Tree(), s.Alarms(), s.Members)
	}
	if err := c.write(s.Primary); err != nil {
		c.t.Fatalf("the primary refuses a write after %s: %v", after, err)
	}
	for _, name := range threeNames() {
		rows := c.servers.Server(name).Rows()
		if i := slices.IndexFunc(c.acked, func(row string) bool { return !slices.Contains(rows, row) }); i >= 0 {
			c.t.Fatalf("%s lacks the acknowledged %q after %s", name, c.acked[i], after)
		}
	}
	return s.Primary
}

// serverEvent is a fault or an operation on one member, from which the cluster must recover.
type serverEvent struct {
	name string
	play func(c *serverCluster, member ha.MemberID, lasts time.Duration)
}

func serverEvents() []serverEvent {
	return []serverEvent{
		{"a kill", func(c *serverCluster, m ha.MemberID, _ time.Duration) { c.servers.Server(m).Kill() }},
		{"a freeze", func(c *serverCluster, m ha.MemberID, lasts time.Duration) {
			c.servers.Server(m).Freeze()
			c.elapse(lasts)
			c.servers.Server(m).Thaw()
		}},
		{"a power cut", func(c *serverCluster, m ha.MemberID, lasts time.Duration) {
			c.servers.Server(m).PowerOff()
			c.elapse(lasts)
			c.servers.Server(m).PowerOn()
		}},
		{"a reboot", func(c *serverCluster, m ha.MemberID, lasts time.Duration) {
			c.servers.Server(m).PowerOff()
			closeAtOnce(c.nodes[m])
			c.elapse(lasts)
			c.servers.Server(m).PowerOn()
			c.startNode(m)
		}},
		{"a shutdown", func(c *serverCluster, m ha.MemberID, lasts time.Duration) {
			testkit.Must(c.t, c.nodes[m].Close(c.t.Context()))
			c.elapse(lasts)
			c.startNode(m)
		}},
	}
}

func eachKindOfServers(t *testing.T, test func(*testing.T, *serverCluster)) {
	for name, create := range map[string]func(...ha.MemberID) *hatest.Servers{
		"streaming": func(...ha.MemberID) *hatest.Servers { return hatest.NewServers() }, "group": hatest.NewGroup, "pool": hatest.NewPool,
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { test(t, startServers(t, create(threeNames()...))) })
		})
	}
}

func TestServersRecoverFromEachFault(t *testing.T) {
	for seed := range longtest.Size[uint64](1, 10) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			eachKindOfServers(t, func(t *testing.T, c *serverCluster) {
				r := rand.New(rand.NewPCG(seed, 1))
				primary := c.healthy("the start")
				for _, event := range serverEvents() {
					for _, member := range []ha.MemberID{primary, threeNames()[r.IntN(3)]} {
						lasts := time.Duration(r.IntN(20000)) * time.Millisecond
						event.play(c, member, lasts)
						primary = c.healthy(fmt.Sprintf("%s of %s for %v", event.name, member, lasts))
					}
				}
			})
		})
	}
}

func TestServersSwitchOverAndRestart(t *testing.T) {
	eachKindOfServers(t, func(t *testing.T, c *serverCluster) {
		old := c.healthy("the start")
		next := threeNames()[(slices.Index(threeNames(), old)+2)%3]
		_, err := c.admin.Switchover(t.Context(), next)
		testkit.Must(t, err)
		if got := c.healthy("a switchover"); got != next {
			t.Errorf("the primary after a switchover is %s, want %s", got, next)
		}
		_, err = c.admin.Restart(t.Context(), old, true, false)
		testkit.Must(t, err)
		if got := c.healthy("a restart"); got != next {
			t.Errorf("the primary after the restart of a standby is %s, want %s", got, next)
		}
	})
}

// TestMinorityModeLosesWhatTheSurvivorLacks verifies that a test can see the cost of choosing a stale survivor.
func TestMinorityModeLosesWhatTheSurvivorLacks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startServers(t, hatest.NewGroup(threeNames()...))
		leader := c.healthy("the start")
		others := slices.DeleteFunc(threeNames(), func(m ha.MemberID) bool { return m == leader })
		survivor, lost := c.servers.Server(others[0]), []ha.MemberID{leader, others[1]}
		survivor.PowerOff()
		testkit.Must(t, c.servers.Server(leader).Write(t.Context(), "only on the majority"))
		for _, name := range lost {
			c.servers.Server(name).PowerOff()
		}
		survivor.PowerOn()
		before := len(c.acked)
		if c.elapse(20 * time.Second); len(c.acked) != before {
			t.Fatalf("a single server has acknowledged %q", c.acked[before:])
		}
		_, err := c.admin.SetRunMode(t.Context(), ha.RunModeSpec{Mode: ha.RunMinority})
		if !errors.As(err, new(*ha.RefusedError)) {
			t.Fatalf("SetRunMode without a list of stopped servers = %v, want a refusal", err)
		}
		_, err = c.admin.SetRunMode(t.Context(), ha.RunModeSpec{Mode: ha.RunMinority, Stopped: lost})
		testkit.Must(t, err)
		for _, name := range lost {
			c.servers.Server(name).PowerOn()
		}
		c.healthy("minority mode")
		if rows := c.servers.Server(leader).Rows(); slices.Contains(rows, "only on the majority") {
			t.Errorf("the rebuilt %s still has the row that the survivor lacked", leader)
		}
	})
}

// TestSetRunModeSucceedsAtTheFirstCall calls it before, during and after the exit and the restart of the old leader.
func TestSetRunModeSucceedsAtTheFirstCall(t *testing.T) {
	for delay := time.Duration(0); delay < 3*time.Second; delay += 250 * time.Millisecond {
		synctest.Test(t, func(t *testing.T) {
			servers := hatest.NewGroup(threeNames()...)
			c := startServers(t, servers, func(cfg *ha.Config) { cfg.Engine = slowGroupEngine{cfg.Engine.(groupEngine)} })
			leader := c.healthy("the start")
			lost := slices.DeleteFunc(threeNames(), func(m ha.MemberID) bool { return m == leader })
			for _, name := range lost {
				servers.Server(name).PowerOff()
			}
			awaitStatus(c.admin, func(s ha.ClusterStatus) bool { return !s.Group.Majority })
			wait.For(t.Context(), delay)
			answer, err := c.admin.SetRunMode(t.Context(), ha.RunModeSpec{Mode: ha.RunMinority, Stopped: lost})
			if err != nil || answer.Primary != leader {
				t.Errorf("SetRunMode %v after the alarm = %s, %v; want %s", delay, answer.Primary, err, leader)
			}
		})
	}
}

// slowGroupEngine takes a second to start its server.
type slowGroupEngine struct{ groupEngine }

type groupEngine interface {
	ha.Engine
	ha.GroupMember
	ha.Initialiser
	ha.Notifier
}

func (e slowGroupEngine) Start(ctx context.Context, spec ha.StartSpec) error {
	wait.For(ctx, time.Second)
	return e.groupEngine.Start(ctx, spec)
}

func TestPoolCommitsWaitForAReform(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startServers(t, hatest.NewPool(threeNames()...))
		primary := c.healthy("the start")
		c.servers.Server(threeNames()[(slices.Index(threeNames(), primary)+1)%3]).PowerOff()
		began := time.Now()
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if err := c.servers.Server(primary).Write(ctx, "row"); err != nil || time.Since(began) < ha.DefaultTTL/2 {
			t.Errorf("Write without a standby's host = %v after %v, want success once its lease has expired", err, time.Since(began))
		}
	})
}

func TestOnlyMembersGetAnEngineForTheMode(t *testing.T) {
	store := memory.New()
	defer store.Close()
	for _, cfg := range []ha.Config{
		hatest.NewGroup("m1").Server("m9").Config("orders", store),
		hatest.NewPool("m1").Server("m9").Config("orders", store),
		hatest.NewPool("m1").Server("m1").Config("orders", nil),
	} {
		if _, err := ha.Start(t.Context(), cfg); !errors.Is(err, ha.ErrConfig) {
			t.Errorf("Start of %s with %v = %v, want ErrConfig", cfg.Name, cfg.Settings.Arbitration, err)
		}
	}
}

// TestExampleOfTheManual is the test in docs/sdk/testing.md#a-cluster.
func TestExampleOfTheManual(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		store, servers := memory.New(), hatest.NewPool("m1", "m2")
		defer store.Close()
		for _, name := range []ha.MemberID{"m1", "m2"} {
			node, err := ha.Start(ctx, servers.Server(name).Config("orders", store))
			if err != nil {
				t.Fatal(err)
			}
			defer node.Close(ctx)
		}
		admin := ha.NewAdmin(store, "orders", "test")
		before, err := admin.AwaitPrimary(ctx)
		if err != nil {
			t.Fatal(err)
		}
		servers.Server(before.Primary).PowerOff()
		defer servers.Server(before.Primary).PowerOn()
		for status := range admin.Watch(ctx) {
			if status.Writable && status.Primary != before.Primary {
				return
			}
		}
		t.Error("no other member took over")
	})
}
