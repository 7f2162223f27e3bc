// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package params_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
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
	"github.com/gausskit/gausskit/ha/params"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// server adds parameters to a simulated server. The parameter "memory" needs a restart, and the server
// does not start if that value contains the member's name.
type server struct {
	*hatest.Server
	name      ha.MemberID
	node      *ha.Node
	stopAgent func()

	mu         sync.Mutex
	agent      *params.Agent
	configured params.Set
	stalled    bool     // the server does not stream
	running    string   // the value of "memory" at the last start
	seen       []string // every value of "memory" that was configured
}

func (s *server) Start(ctx context.Context, spec ha.StartSpec) error {
	s.mu.Lock()
	agent := s.agent
	s.mu.Unlock()
	return agent.Start(ctx, func() error {
		if o, err := s.Server.Observe(ctx); err == nil && o.Running {
			return s.Server.Start(ctx, spec)
		}
		s.mu.Lock()
		s.running = s.configured.Parameters["memory"]
		fails := strings.Contains(s.running, string(s.name)) || s.configured.Parameters["ciphers"] == "bad"
		file := s.configured.Parameters["file"]
		s.mu.Unlock()
		if file == "/gone" {
			return fmt.Errorf("could not load %q", file)
		}
		if fails {
			return errors.New("out of memory")
		}
		return s.Server.Start(ctx, spec)
	})
}

func (s *server) Observe(ctx context.Context) (ha.Observation, error) {
	o, err := s.Server.Observe(ctx)
	s.mu.Lock()
	defer s.mu.Unlock()
	o.Streaming = o.Streaming && !s.stalled
	o.PendingRestart = o.Running && s.running != s.configured.Parameters["memory"]
	return o, err
}

func (s *server) SetParameters(_ context.Context, p map[string]string) ([]string, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.configured.Parameters, s.seen = p, append(s.seen, p["memory"])
	return nil, nil
}

func (s *server) SetAccess(_ context.Context, rules []string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.configured.Access = rules
	return nil
}

func (s *server) Review(_ context.Context, set params.Set, changed []string) (r params.Review) {
	if set.Parameters["rejected_by"] == string(s.name) {
		r.Problems = []string{"not on this host"}
	}
	if need := set.Parameters["needs_memory"]; need != "" && need != set.Parameters["memory"] {
		r.Problems = []string{"needs other memory"}
	}
	if slices.Contains(changed, "memory") {
		r.Restart = []string{"memory"}
	}
	return r
}

// cluster has real managers and agents. m1 is its primary.
type cluster struct {
	*testing.T
	*params.Editor
	store   *memory.Store
	admin   *ha.Admin
	dir     string
	all     *hatest.Servers
	servers []*server
	allowed []string // the restricted parameters that all members accept
}

func withCluster(t *testing.T, test func(*cluster)) {
	synctest.Test(t, func(t *testing.T) {
		c := &cluster{T: t, store: memory.New(), dir: t.TempDir(), all: hatest.NewServers()}
		t.Cleanup(func() { testkit.Must(c, c.store.Close()) })
		c.Editor, c.admin = params.NewEditor(c.store, "orders", "test"), ha.NewAdmin(c.store, "orders", "test")
		for range 3 {
			c.join()
		}
		test(c)
	})
}

// rest lets virtual time pass.
func (c *cluster) rest() {
	<-time.After(5 * time.Second)
	synctest.Wait()
}

func (c *cluster) join() {
	name := ha.MemberID(fmt.Sprint("m", len(c.servers)+1))
	s := &server{Server: c.all.Server(name), name: name}
	c.servers = append(c.servers, s)
	c.startAgent(s)
	c.Cleanup(func() {
		s.stopAgent()
		_ = s.node.Close(context.Background()) // the test may have closed it
	})
}

// startAgent also starts the manager, the first time.
func (c *cluster) startAgent(s *server) {
	agent, err := params.NewAgent(params.AgentConfig{
		Cluster: "orders", Member: s.name, Store: c.store, Server: s, File: filepath.Join(c.dir, string(s.name)),
		Allow: func() []string { return c.allowed },
	})
	testkit.Must(c, err)
	s.mu.Lock()
	s.agent = agent
	s.mu.Unlock()
	if s.node == nil {
		s.node, err = ha.Start(c.Context(), ha.Config{Cluster: "orders", Name: s.name, Address: s.Address(), Engine: s, Store: c.store})
		testkit.Must(c, err)
	}
	ctx, cancel := context.WithCancel(c.Context())
	var running sync.WaitGroup
	running.Go(func() { agent.Run(ctx, s.node) })
	s.stopAgent = func() { cancel(); running.Wait() }
	c.rest()
}

func (c *cluster) plan(name, value string, restart bool) params.Plan {
	p, err := c.Plan(c.Context(), params.Request{Restart: restart, Edit: func(s *params.Set) error {
		s.Parameters[name] = value
		return nil
	}})
	testkit.Must(c, err)
	return p
}

func (c *cluster) apply(p params.Plan, want error, text string) {
	c.Helper()
	result, err := c.Apply(c.Context(), p, nil)
	if !errors.Is(err, want) || !strings.Contains(fmt.Sprint(err), text) {
		c.Fatalf("got %v, want %v and %q", err, want, text)
	}
	if err == nil && p.Restart && !slices.Equal(result.Restarted, p.Order) {
		c.Fatalf("restarted %v, but planned %v", result.Restarted, p.Order)
	}
}

// expect checks the value that each server uses. A member with an alarm is marked with "!".
func (c *cluster) expect(name string, want ...string) {
	c.Helper()
	c.rest()
	var got []string
	for _, s := range c.servers {
		s.mu.Lock()
		value := s.configured.Parameters[name]
		if name == "memory" {
			value = s.running
		} else if name == "rules" {
			value = strings.Join(s.configured.Access, "; ")
		}
		s.mu.Unlock()
		if _, raised := s.node.Status().Warnings.Get(ha.AlarmParametersNotApplied); raised {
			value += "!"
		}
		got = append(got, value)
	}
	if !slices.Equal(got, want) {
		c.Fatalf("%s is %q, want %q", name, got, want)
	}
}

func TestEveryMemberValidatesFirst(t *testing.T) {
	withCluster(t, func(c *cluster) {
		c.apply(c.plan("rejected_by", "m3", false), ha.ErrRefused, "m3: not on this host")
		c.expect("rejected_by", "", "", "")
		p := c.plan("archive_command", "x", false)
		c.apply(p, ha.ErrRefused, "m1, m2, m3: archive_command could be used")
		p.Refused = "" // the members enforce the restriction themselves
		c.apply(p, ha.ErrFailed, "allowFromCluster")
		c.expect("archive_command", "!", "!", "!")
		p, err := c.Plan(c.Context(), params.Request{Undo: 1})
		testkit.Must(c, err)
		c.apply(p, nil, "")
		c.expect("archive_command", "", "", "")
		c.servers[1].stopAgent()
		c.apply(c.plan("a", "1", false), ha.ErrRefused, "m2: the manager did not answer")
	})
}

func TestOverridesAndLateMembers(t *testing.T) {
	withCluster(t, func(c *cluster) {
		_, err := c.servers[1].agent.SetParameters(c.Context(), map[string]string{"a": "own"})
		testkit.Must(c, err)
		p, concurrent := c.plan("a", "1", false), c.plan("a", "2", false)
		if !strings.Contains(fmt.Sprint(p.Risks), "m2 keeps its own value of a") {
			c.Errorf("risks: %q; want the text \"m2 keeps its own value of a\"", p.Risks)
		}
		c.apply(p, nil, "")
		c.apply(concurrent, ha.ErrPlanStale, "")
		c.apply(c.plan("a", "1", false), ha.ErrRefused, "already has")
		c.join()
		c.expect("a", "1", "own", "1", "1")
	})
}

func TestValueThatFailsAStartReachesNoOtherMember(t *testing.T) {
	withCluster(t, func(c *cluster) {
		c.apply(c.plan("memory", "1", true), nil, "")
		c.apply(c.plan("memory", "m2", true), ha.ErrFailed, "rolled back")
		c.expect("memory", "1", "1", "1")

		// The rollback needs neither the editor nor the agent that received the change.
		c.apply(c.plan("memory", "m2", false), nil, "")
		c.servers[1].stopAgent()
		c.startAgent(c.servers[1])
		c.servers[1].Kill()
		c.expect("memory", "1", "1", "1")
		if r, err := c.Record(c.Context()); err != nil || r.Trial != nil || !strings.Contains(r.Changes[2].Failure, "out of memory") {
			c.Fatalf("Record = %+v, %v; want no trial, and \"out of memory\" as the failure of the third change", r, err)
		}
		if slices.Contains(slices.Concat(c.servers[0].seen, c.servers[2].seen), "m2") {
			c.Fatal("the value reached another member")
		}

		c.apply(c.plan("memory", "m3", true), ha.ErrFailed, "m3: the server did not start")
		c.expect("memory", "1", "m3", "1!")
		c.apply(c.plan("memory", "2", true), nil, "")
		c.expect("memory", "2", "2", "2")
	})
}

func TestInterruptedChangeContinues(t *testing.T) {
	withCluster(t, func(c *cluster) {
		c.apply(c.plan("memory", "1", false), nil, "")
		_, err := c.admin.Restart(c.Context(), "m2", false, false)
		testkit.Must(c, err)
		c.expect("memory", "", "1", "")
		c.apply(c.plan("memory", "1", true), nil, "")

		c.apply(c.plan("memory", "2", false), nil, "")
		c.servers[1].stopAgent()
		testkit.Must(c, c.servers[1].node.Close(c.Context()))
		c.apply(c.plan("memory", "2", true), nil, "")
		c.expect("memory", "2", "1", "2")
	})
}

func TestLostRecordIsRestored(t *testing.T) {
	withCluster(t, func(c *cluster) {
		const key = "orders/parameters/record"
		c.apply(c.plan("a", "1", false), nil, "")
		backup, err := c.store.Load(c.Context(), key)
		testkit.Must(c, err)
		c.apply(c.plan("a", "2", false), nil, "")
		for _, loss := range []dcs.Op{{Key: key, Delete: true}, {Key: key, Value: backup.Entries[0].Value}} {
			for _, s := range c.servers {
				s.stopAgent()
			}
			_, err = c.store.Commit(c.Context(), dcs.Txn{Then: []dcs.Op{loss}})
			testkit.Must(c, err)
			c.startAgent(c.servers[2])
			c.expect("a", "2", "2", "2")
			if r, err := c.Record(c.Context()); err != nil || len(r.Changes) != 2 {
				c.Fatalf("restored record = %+v, %v; want 2 changes", r, err)
			}
		}
	})
}

func TestRulesApplyDespiteARejectedParameter(t *testing.T) {
	withCluster(t, func(c *cluster) {
		want := params.Set{Parameters: map[string]string{"rejected_by": "m4"}, Access: []string{"host all all samenet md5"}}
		p, err := c.Plan(c.Context(), params.Request{Edit: func(s *params.Set) error { *s = want; return nil }})
		testkit.Must(c, err)
		c.apply(p, nil, "")
		c.join()
		if got, err := params.Saved(filepath.Join(c.dir, "m4")); !got.Equal(params.Set{Access: want.Access}) {
			c.Errorf("m4 applied %+v: %v", got, err)
		}
	})
}

// withDatabase is a manager that reports another system identifier.
type withDatabase struct {
	params.Manager
	id string
}

func (m withDatabase) Cluster() (ha.ClusterStatus, bool) {
	s, known := m.Manager.Cluster()
	s.SystemID = m.id
	return s, known
}

// The values are restored in a store that predates a major upgrade, and are set aside for an
// unrelated database.
func TestValuesBelongToTheirDatabase(t *testing.T) {
	withCluster(t, func(c *cluster) {
		c.apply(c.plan("a", "1", false), nil, "")
		for _, s := range c.servers {
			s.stopAgent()
		}
		for _, step := range []struct {
			id, want string
			lost     bool
		}{{"old", "1", false}, {"upgraded", "1", false}, {"old", "1", true}, {"unrelated", "", true}} {
			if step.lost {
				_, err := c.store.Commit(c.Context(), dcs.Txn{Then: []dcs.Op{{Key: "orders/parameters/record", Delete: true}}})
				testkit.Must(c, err)
			}
			ctx, cancel := context.WithTimeout(c.Context(), 5*time.Second)
			c.servers[0].agent.Run(ctx, withDatabase{c.servers[0].node, step.id})
			cancel()
			if r, err := c.Record(c.Context()); err != nil || r.Current.Parameters["a"] != step.want {
				c.Fatalf("step %+v: Record = %+v, %v; want a = %q", step, r, err, step.want)
			}
		}
		if text, err := os.ReadFile(filepath.Join(c.dir, "m1.previous")); !strings.Contains(string(text), `{"access":[],"parameters":{"a":"1"}}`) {
			c.Errorf("the values were not kept: %s, %v", text, err)
		}
	})
}
