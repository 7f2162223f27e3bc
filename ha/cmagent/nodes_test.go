// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package cmagent_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/cmagent"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// This file tests nodes, agents and their sockets in real time. The servers are goroutines that
// query their agent as CM's library does, and write to one storage array that can fence hosts.

// array is the shared storage. Its mutex also guards the state of the servers.
type array struct {
	mu      sync.Mutex
	knows   map[int]bool
	servers []*server
	rows    int
	broken  string
}

// write records a write by a server that considers itself primary.
func (a *array) write(s *server) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if !a.knows[s.n] {
		return false
	}
	for _, o := range a.servers {
		if o != s && o.primary && a.knows[o.n] {
			a.broken = fmt.Sprintf("instances %d and %d write to one volume", s.n, o.n)
		}
	}
	a.rows++
	return true
}

// server simulates the two servers of one host and the engine that runs them.
type server struct {
	array   *array
	n       int
	path    string // path of the agent's socket
	link    *client
	primary bool
	handing int // incremented before and after a lock transfer, to detect stale responses
	stop    context.CancelFunc
	ended   chan struct{}
}

var errNever = errors.New("there is one copy, on the array")

func (s *server) Observe(context.Context) (ha.Observation, error) {
	s.array.mu.Lock()
	defer s.array.mu.Unlock()
	o := ha.Observation{Data: ha.DataPresent, SystemID: "731", Timeline: 1, Role: ha.RoleStandby, LSN: ha.LSN(s.array.rows),
		Storage: &ha.Attachment{Instance: s.n, Fenced: !s.array.knows[s.n]}}
	if o.Running = s.runs(); o.Running {
		if o.Answers, o.Writable = true, s.primary; s.primary {
			o.Role = ha.RolePrimary
		}
	}
	return o, nil
}

func (s *server) runs() bool {
	if s.ended == nil {
		return false
	}
	select {
	case <-s.ended:
		return false
	default:
		return true
	}
}

func (s *server) Start(_ context.Context, _ ha.StartSpec) error {
	s.array.mu.Lock()
	defer s.array.mu.Unlock()
	if s.runs() {
		return nil
	}
	link, err := dial(s.path, cmagent.ResourceDMS, uint32(s.n)+cmagent.DMSOffset, 50*time.Millisecond)
	if err != nil {
		return err // gaussdb also fails if it finds no agent
	}
	s.array.knows[s.n] = true
	ctx, cancel := context.WithCancel(context.Background())
	s.link, s.stop, s.ended, s.primary = link, cancel, make(chan struct{}), false
	go s.run(ctx, link, s.ended)
	return nil
}

// run polls the lock owner, and writes while this server owns the lock.
func (s *server) run(ctx context.Context, link *client, ended chan struct{}) {
	defer close(ended)
	defer link.close()
	tick := time.NewTicker(5 * time.Millisecond)
	defer tick.Stop()
	for ctx.Err() == nil {
		s.array.mu.Lock()
		handing := s.handing
		s.array.mu.Unlock()
		a, err := link.ask(2, 0, cmagent.LockReformer)
		mine := err == nil && a.code == cmagent.CodeDone && a.owner == uint32(s.n)+cmagent.DMSOffset
		s.array.mu.Lock()
		if mine && handing%2 == 0 && handing == s.handing && s.allOnline(link) {
			s.primary = true
		}
		writes := s.primary
		s.array.mu.Unlock()
		if writes && !s.array.write(s) {
			break // a storage error terminates both servers
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
		}
	}
	s.array.mu.Lock()
	s.primary = false
	s.array.mu.Unlock()
}

// allOnline reports whether this server is a member and all members are online. DMS requires both
// before it starts a reform (a cluster reconfiguration).
func (s *server) allOnline(link *client) bool {
	link.mu.Lock()
	defer link.mu.Unlock()
	me := false
	for _, x := range link.list {
		if x.Member && x.Status != cmagent.StatusOnline {
			return false
		}
		me = me || x.Member && x.ID == uint32(s.n)+cmagent.DMSOffset
	}
	return me
}

func (s *server) Stop(ctx context.Context, _ ha.StopMode) error {
	s.array.mu.Lock()
	stop, ended := s.stop, s.ended
	s.array.mu.Unlock()
	if ended == nil {
		return nil
	}
	stop()
	select {
	case <-ended:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Promote performs a switchover: the primary steps down and transfers the lock.
func (s *server) Promote(ctx context.Context, _ ha.PromoteSpec) error {
	s.array.mu.Lock()
	var old *server
	for _, o := range s.array.servers {
		if o != s && o.primary {
			old = o
		}
	}
	if old == nil {
		s.array.mu.Unlock()
		return errors.New("no primary to ask")
	}
	old.primary = false
	old.handing++
	link := old.link
	s.array.mu.Unlock()
	a, err := link.ask(3, uint32(s.n)+cmagent.DMSOffset, cmagent.LockReformer)
	s.array.mu.Lock()
	old.handing++
	s.array.mu.Unlock()
	if err != nil || a.code != cmagent.CodeDone {
		return fmt.Errorf("the lock was not handed over: %v, %w", a.code, err)
	}
	for ctx.Err() == nil {
		if o, _ := s.Observe(ctx); o.Writable {
			return nil
		}
		select {
		case <-time.After(5 * time.Millisecond):
		case <-ctx.Done():
		}
	}
	return ctx.Err()
}

func (s *server) FenceHost(_ context.Context, instance int) error {
	s.array.mu.Lock()
	defer s.array.mu.Unlock()
	if !s.array.knows[s.n] {
		return errors.New("this host is not registered itself")
	}
	s.array.knows[instance] = false
	return nil
}

func (*server) Follow(context.Context, ha.Upstream) error   { return errNever }
func (*server) Detach(context.Context) error                { return errNever }
func (*server) Rejoin(context.Context, ha.RejoinSpec) error { return errNever }

// TestAgentsNeverShowTwoPrimaries checks that there are never two primaries during startup, a
// switchover, and a failover after the primary's host loses its store connection. The nodes write
// the cluster state, and each server reads it only through its agent's socket.
func TestAgentsNeverShowTwoPrimaries(t *testing.T) {
	shared := newStore(t)
	volume := &array{knows: map[int]bool{}}
	hosts := map[ha.MemberID]*testkit.Severed{}
	for n := range 3 {
		dir, err := os.MkdirTemp("", "cm")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = os.RemoveAll(dir) })
		name := ha.MemberID(fmt.Sprintf("m%d", n+1))
		store := &testkit.Severed{Store: shared}
		hosts[name] = store
		locals, err := cmagent.Locals(store, "c", n)
		if err != nil {
			t.Fatal(err)
		}
		agent, err := cmagent.Listen(cmagent.Config{Path: filepath.Join(dir, "agent.socket"), Instances: locals})
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithCancel(context.Background())
		served := make(chan error, 1)
		go func() { served <- agent.Serve(ctx) }()
		s := &server{array: volume, n: n, path: filepath.Join(dir, "agent.socket")}
		volume.mu.Lock()
		volume.servers = append(volume.servers, s)
		volume.mu.Unlock()
		node, err := ha.Start(t.Context(), ha.Config{
			Cluster: "c", Name: name, Address: fmt.Sprintf("10.0.0.%d:5432", n+1), Engine: s, Store: store,
			Settings: ha.Settings{Arbitration: ha.ArbitrationStorage, TTL: 3 * time.Second, FailoverLimit: -1},
		})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			store.Off.Store(false)
			end, stop := context.WithTimeout(context.Background(), time.Minute)
			defer stop()
			if err := node.Close(end); err != nil {
				t.Errorf("close %s: %v; want no error", name, err)
			}
			cancel()
			if err := <-served; err != nil {
				t.Error(err)
			}
		})
	}
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	admin := ha.NewAdmin(shared, "c", "test")
	first, err := admin.AwaitPrimary(ctx)
	if err != nil {
		t.Fatal(err)
	}
	answer, err := admin.Switchover(ctx, "")
	if err != nil || answer.Primary == first.Primary {
		t.Fatalf("switchover from %s: %+v, %v", first.Primary, answer, err)
	}
	lost := answer.Primary
	hosts[lost].Off.Store(true)
	next := lost
	for next == lost || next == "" {
		status, err := admin.Status(ctx)
		if err != nil {
			t.Fatal(err)
		}
		if next = ""; status.Reign.Promoted {
			next = status.Reign.Holder
		}
		wait(ctx, t)
	}
	hosts[lost].Off.Store(false)
	for back := false; !back; wait(ctx, t) { // wait for the old primary to be fenced and rejoin as a standby
		volume.mu.Lock()
		back = volume.knows[int(lost[1]-'1')] && !volume.servers[lost[1]-'1'].primary
		volume.mu.Unlock()
	}
	volume.mu.Lock()
	defer volume.mu.Unlock()
	if volume.broken != "" || volume.rows == 0 {
		t.Errorf("%d rows; %s; want some rows, and no violation", volume.rows, volume.broken)
	}
}

func wait(ctx context.Context, t *testing.T) {
	t.Helper()
	select {
	case <-time.After(10 * time.Millisecond):
	case <-ctx.Done():
		t.Fatal(ctx.Err())
	}
}
