// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package upgrade_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/ha/hatest"
	"github.com/gausskit/gausskit/ha/upgrade"
	"github.com/gausskit/gausskit/internal/engine/gausscatalog"
	"github.com/gausskit/gausskit/plan"
)

const oldCatalog, newCatalog = 92862, 92974

func releaseOf(catalog int) gausscatalog.Release {
	return gausscatalog.Release{Build: fmt.Sprintf("openGauss %d.0", catalog), Catalog: catalog}
}

// gaussCluster runs real managers and agents on simulated servers.
type gaussCluster struct {
	*testing.T
	upgrade.Client
	servers []*gaussServer

	mu       sync.Mutex // also guards the servers' fields
	outdated bool       // the catalogs need a repair
	broken   bool       // the new programs do not start
}

// gaussServer writes each action with scripts as a row, so that it replicates as the real result does.
type gaussServer struct {
	*hatest.Server
	c *gaussCluster
	gausscatalog.State
}

// stage returns the last action that has changed the catalogs.
func (g *gaussServer) stage() gausscatalog.Action {
	rows := append([]string{string(gausscatalog.Unprepare)}, g.Rows()...)
	return gausscatalog.Action(rows[len(rows)-1])
}

// launch applies the pin if the server is about to start.
func (g *gaussServer) launch(ctx context.Context) error {
	o, _ := g.Observe(ctx)
	g.c.mu.Lock()
	defer g.c.mu.Unlock()
	if o.Running {
		return nil
	}
	if g.Next.Catalog == newCatalog && g.c.broken {
		return errors.New("a library is missing")
	}
	g.Running, g.Working = g.Next.Build, max(g.Pin.Working, oldCatalog)
	return nil
}

func (g *gaussServer) Start(ctx context.Context, spec ha.StartSpec) error {
	if err := g.launch(ctx); err != nil {
		return err
	}
	return g.Server.Start(ctx, spec)
}

func (g *gaussServer) Rejoin(ctx context.Context, spec ha.RejoinSpec) error {
	if err := g.launch(ctx); err != nil {
		return err
	}
	return g.Server.Rejoin(ctx, spec)
}

func (g *gaussServer) Versions(context.Context) (running, installed string, err error) {
	g.c.mu.Lock()
	defer g.c.mu.Unlock()
	return g.Running, g.Next.Build, nil
}

func (g *gaussServer) ServeUpgrade(ctx context.Context, request []byte) ([]byte, error) {
	var r gausscatalog.Request
	if err := errors.Join(json.Unmarshal(request, &r), wait(ctx, 100*time.Millisecond)); err != nil {
		return nil, err
	}
	after := map[gausscatalog.Action][]gausscatalog.Action{
		gausscatalog.Prepare: {gausscatalog.Unprepare}, gausscatalog.Convert: {gausscatalog.Prepare, gausscatalog.Unconvert},
		gausscatalog.Unconvert: {gausscatalog.Convert}, gausscatalog.Unprepare: {gausscatalog.Prepare, gausscatalog.Unconvert},
	}
	if slices.Contains(after[r.Action], g.stage()) {
		if err := g.Write(ctx, string(r.Action)); err != nil {
			return nil, err
		}
	}
	g.c.mu.Lock()
	defer g.c.mu.Unlock()
	switch r.Action {
	case gausscatalog.SetPin:
		if r.Pin.Working < g.Pin.Working {
			g.c.Errorf("the pin %+v follows %+v, which was committed", r.Pin, g.Pin)
		}
		if !r.Pin.Upgrading && g.Running == releaseOf(newCatalog).Build && g.Working == oldCatalog {
			g.c.Error("a reload would give new sessions other formats than the open ones")
		}
		g.Pin, g.Next = r.Pin, releaseOf(r.Pin.Programs)
	case gausscatalog.Repair:
		g.c.outdated = false
	}
	if g.Writable() {
		g.c.checkOrder(g.stage())
	}
	s := g.State
	if g.c.outdated {
		s.Outdated = []string{"orders"}
	}
	return json.Marshal(s)
}

// checkOrder checks that no server runs, or would start with, programs that do not fit the primary's catalogs.
func (c *gaussCluster) checkOrder(stage gausscatalog.Action) {
	for _, g := range c.servers {
		uses := func(catalog int) bool { return g.Next.Catalog == catalog || g.Running == releaseOf(catalog).Build }
		wrong := map[gausscatalog.Action]int{gausscatalog.Convert: oldCatalog, gausscatalog.Unprepare: newCatalog}
		if uses(wrong[stage]) || (g.Pin.Working == newCatalog && stage != gausscatalog.Convert) {
			c.Errorf("after %s, a member has the state %+v", stage, g.State)
		}
	}
}

func inGaussCluster(t *testing.T, members int, test func(*gaussCluster)) {
	synctest.Test(t, func(t *testing.T) {
		c, servers := &gaussCluster{T: t, Client: upgrade.Client{Store: memory.New(), Cluster: "orders", Actor: "test"}}, hatest.NewServers()
		ctx, cancel := context.WithCancel(t.Context())
		var agents sync.WaitGroup
		defer agents.Wait()
		defer cancel()
		for i := range members {
			name := ha.MemberID(fmt.Sprint("m", i+1))
			g := &gaussServer{Server: servers.Server(name), c: c}
			g.Next, g.Installed = releaseOf(oldCatalog), []gausscatalog.Release{releaseOf(oldCatalog), releaseOf(newCatalog)}
			c.servers = append(c.servers, g)
			node, err := ha.Start(ctx, ha.Config{Cluster: c.Cluster, Name: name, Address: g.Address(), Engine: g, Store: c.Store})
			if err != nil {
				t.Fatal(err)
			}
			defer node.Close(ctx)
			agents.Go(func() {
				upgrade.Agent{Store: c.Store, Cluster: c.Cluster, Member: name, Engine: g, Status: node.Cluster}.Run(ctx)
			})
		}
		_ = wait(ctx, 10*time.Second)
		test(c)
	})
}

type planner func(context.Context) (plan.Plan, error)

// try plans and runs a command, and interrupts it after the timeout.
func (c *gaussCluster) try(command planner, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(c.Context(), timeout)
	defer cancel()
	p, err := command(ctx)
	if err != nil || len(p.Steps) == 0 {
		return err
	}
	return upgrade.Run(ctx, p, nil)
}

// reach runs a command, and checks the record and all members.
func (c *gaussCluster) reach(command planner, phase upgrade.Phase, programs, working int) {
	c.Helper()
	if err := c.try(command, 2*time.Minute); err != nil {
		c.Fatalf("on the way to the phase %s: %v", phase, err)
	}
	if r, err := c.Status(c.Context()); r.Phase != phase {
		c.Fatalf("Status = %+v, %v; want the phase %s", r, err, phase)
	}
	want := gausscatalog.Pin{Programs: programs, Working: working, Upgrading: programs != working}
	stage := map[int]gausscatalog.Action{oldCatalog: gausscatalog.Unprepare, newCatalog: gausscatalog.Convert}[programs]
	c.change(func() {
		for _, g := range c.servers {
			if g.Pin != want || !g.FollowsPin() || g.stage() != stage {
				c.Errorf("in the phase %s, a member has %+v after %s; want %+v after %s", phase, g.State, g.stage(), want, stage)
			}
		}
	})
}

func (c *gaussCluster) change(f func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	f()
}

func (c *gaussCluster) refuses(command planner, text string) {
	c.Helper()
	if _, err := command(c.Context()); !errors.Is(err, ha.ErrRefused) || !strings.Contains(err.Error(), text) {
		c.Errorf("got %v, want a refusal with %q", err, text)
	}
}

// Each command is interrupted at a random time, a server crashes, and the command runs again.
func TestDisturbedCatalogUpgrades(t *testing.T) {
	interrupted := map[upgrade.Phase]bool{}
	for seed := range uint64(12) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inGaussCluster(t, 3, func(c *gaussCluster) {
				random := rand.New(rand.NewPCG(seed, 0))
				disturb := func(command planner) {
					_ = c.try(command, time.Duration(500+random.IntN(3000))*time.Millisecond)
					r, _ := c.Status(c.Context())
					interrupted[r.Phase] = true
					c.servers[random.IntN(3)].Kill()
					_ = wait(c.Context(), 30*time.Second)
				}
				disturb(c.Minor)
				if seed%2 == 0 {
					c.reach(c.Minor, upgrade.Uncommitted, newCatalog, oldCatalog)
				}
				disturb(c.Revert)
				if seed%3 != 0 {
					c.reach(c.Revert, upgrade.Undone, oldCatalog, oldCatalog)
				}
				c.reach(c.Minor, upgrade.Uncommitted, newCatalog, oldCatalog)
				disturb(c.Commit)
				c.reach(c.Commit, upgrade.Done, newCatalog, newCatalog)
				c.refuses(c.Revert, "is committed")
			})
		})
	}
	for _, phase := range []upgrade.Phase{upgrade.Preparing, upgrade.Undoing, upgrade.Committed} {
		if !interrupted[phase] {
			t.Errorf("no command was interrupted in the phase %s", phase)
		}
	}
}

func TestCommitAndUndoExcludeEachOther(t *testing.T) {
	winners := map[bool]bool{}
	for delay := time.Duration(0); delay < 2*time.Second; delay += 370 * time.Millisecond {
		inGaussCluster(t, 2, func(c *gaussCluster) {
			c.reach(c.Minor, upgrade.Uncommitted, newCatalog, oldCatalog)
			result := make(chan error)
			go func() { result <- c.try(c.Commit, time.Minute) }()
			_ = wait(c.Context(), delay)
			undo := c.try(c.Revert, time.Minute)
			switch commit := <-result; {
			case (commit == nil) == (undo == nil):
				c.Errorf("after %v, the commit returned %v and the undo %v; want one error", delay, commit, undo)
			case commit == nil:
				c.reach(c.Commit, upgrade.Done, newCatalog, newCatalog)
			default:
				c.reach(c.Revert, upgrade.Undone, oldCatalog, oldCatalog)
			}
			winners[undo == nil] = true
		})
	}
	if len(winners) != 2 {
		t.Errorf("the same command always won: %v", winners)
	}
}

func TestUndoOfProgramsThatDoNotStart(t *testing.T) {
	for _, members := range []int{1, 3} {
		inGaussCluster(t, members, func(c *gaussCluster) {
			c.change(func() { c.broken = true })
			if err := c.try(c.Minor, 20*time.Second); err == nil {
				c.Fatal("the upgrade succeeded, want an error")
			}
			c.refuses(c.Commit, "ready for its commit")
			c.reach(c.Revert, upgrade.Undone, oldCatalog, oldCatalog)
		})
	}
}

func TestCatalogUpgradeAfterAStoreRecovery(t *testing.T) {
	inGaussCluster(t, 3, func(c *gaussCluster) {
		const key = "orders/upgrade/catalogs"
		restore := func(value []byte) {
			if _, err := c.Store.Commit(c.Context(), dcs.Txn{Then: []dcs.Op{{Key: key, Value: value, Delete: value == nil}}}); err != nil {
				c.Fatal(err)
			}
		}
		c.reach(c.Minor, upgrade.Uncommitted, newCatalog, oldCatalog)
		restore(nil)
		c.refuses(c.Revert, "has lost the record")
		c.reach(c.Minor, upgrade.Uncommitted, newCatalog, oldCatalog)
		snapshot, _ := c.Store.Load(c.Context(), key)
		c.reach(c.Revert, upgrade.Undone, oldCatalog, oldCatalog)
		restore(snapshot.Entries[0].Value)
		c.refuses(c.Commit, "ready for its commit")
		c.reach(c.Minor, upgrade.Uncommitted, newCatalog, oldCatalog)
		c.reach(c.Commit, upgrade.Done, newCatalog, newCatalog)
		restore(snapshot.Entries[0].Value)
		c.refuses(c.Revert, "is committed")
		c.reach(c.Minor, upgrade.Done, newCatalog, newCatalog)
	})
}

func TestRefusedCatalogUpgrades(t *testing.T) {
	for want, change := range map[string]func(*gaussServer){
		"on all members":            func(g *gaussServer) { g.Installed = g.Installed[:1] },
		"cannot read a database":    func(g *gaussServer) { g.Installed[1] = releaseOf(92848) },
		"another edition":           func(g *gaussServer) { g.Installed[1].Build = "openGauss-lite 6.0.2" },
		"do not report":             func(g *gaussServer) { g.Installed[1].Catalog = 0 },
		"different upgrade scripts": func(g *gaussServer) { g.Scripts = "other" },
		"upgrade gausskit first":    func(g *gaussServer) { g.Installed = nil },
	} {
		inGaussCluster(t, 2, func(c *gaussCluster) {
			c.change(func() { change(c.servers[1]) })
			c.refuses(c.Minor, want)
		})
	}
}

func TestOldCatalogsAreRepaired(t *testing.T) {
	inGaussCluster(t, 1, func(c *gaussCluster) {
		c.change(func() { c.outdated, c.servers[0].Installed = true, c.servers[0].Installed[:1] })
		c.reach(c.Minor, upgrade.Done, oldCatalog, oldCatalog)
		if p, err := c.Minor(c.Context()); err != nil || len(p.Steps) > 0 {
			c.Errorf("the plan after the repair is %+v, %v; want no steps", p, err)
		}
	})
}
