// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package cmagent_test

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
	"golang.org/x/sync/errgroup"

	"github.com/gausskit/gausskit/ha/cmagent"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/memory"
)

const beat = 50 * time.Millisecond

// cut wraps a store so that a test can simulate a network partition between it and one host.
type cut struct {
	dcs.Store
	off atomic.Bool
}

var errCut = &dcs.UnavailableError{Op: "load", Cause: errors.New("cut off")}

func (s *cut) Load(ctx context.Context, prefix string) (dcs.Snapshot, error) {
	if s.off.Load() {
		<-ctx.Done() // no response, as in a network partition
		return dcs.Snapshot{}, errCut
	}
	return s.Store.Load(ctx, prefix)
}

// host is an agent with its own connection to the store.
type host struct {
	t     *testing.T
	path  string
	store *cut
	group *cmagent.Group
	agent *cmagent.Agent
	log   *zap.Logger
	stop  func()
}

func newStore(t *testing.T) dcs.Store {
	s := memory.New()
	t.Cleanup(func() { _ = s.Close() })
	return s
}

func newHost(t *testing.T, store dcs.Store, ids ...uint32) *host {
	t.Helper()
	dir, err := os.MkdirTemp("", "cm") // socket paths must be short
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	h := &host{t: t, path: filepath.Join(dir, "agent.socket"), store: &cut{Store: store}}
	if h.group, err = cmagent.NewGroup(h.store, "c", cmagent.ResourceDMS); err != nil {
		t.Fatal(err)
	}
	h.start(ids...)
	t.Cleanup(func() { h.stop() })
	return h
}

func (h *host) start(ids ...uint32) {
	h.t.Helper()
	cfg := cmagent.Config{Path: h.path, AnswerLimit: time.Second, Logger: h.log} // enough for a busy machine
	for _, id := range ids {
		cfg.Instances = append(cfg.Instances, cmagent.Local{Group: h.group, ID: id})
	}
	a, err := cmagent.Listen(cfg)
	if err != nil {
		h.t.Fatal(err)
	}
	a.SetSilence(3 * time.Second)
	h.agent = a
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- a.Serve(ctx) }()
	h.stop = func() {
		cancel()
		if err := <-done; err != nil {
			h.t.Errorf("Serve: %v; want no error", err)
		}
		h.stop = func() {}
	}
}

func (h *host) dial(id uint32) *client {
	h.t.Helper()
	c, err := dial(h.path, cmagent.ResourceDMS, id, beat)
	if err != nil {
		h.t.Fatal(err)
	}
	h.t.Cleanup(c.close)
	return c
}

func (h *host) admit(ids ...uint32) {
	h.t.Helper()
	for _, id := range ids {
		if err := h.group.Admit(h.t.Context(), cmagent.Instance{Node: id, CMInstance: 20000 + id, ID: id, Status: cmagent.StatusOnline}); err != nil {
			h.t.Fatal(err)
		}
	}
}

func soon(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	t.Cleanup(cancel)
	return ctx
}

// expect sends one request and checks the response.
func expect(t *testing.T, c *client, op, target uint32, want cmagent.Code, owner uint32) {
	t.Helper()
	a, err := c.ask(op, target, cmagent.LockReformer)
	if err != nil {
		t.Fatal(err)
	}
	if a.code != want || a.owner != owner {
		t.Fatalf("operation %d: %v, owner %d; want %v, owner %d", op, a.code, a.owner, want, owner)
	}
	if a.code != cmagent.CodeConnection && a.lock != cmagent.LockReformer {
		t.Fatalf("the answer is about lock %q", a.lock)
	}
}

const (
	lock = iota
	unlock
	owner
	transfer
)

func TestLocksBehaveAsInCM(t *testing.T) {
	store := newStore(t)
	one, two := newHost(t, store, 6001), newHost(t, store, 6002, 6003)
	one.admit(6001, 6002)
	a, b, stranger := one.dial(6001), two.dial(6002), two.dial(6003)

	expect(t, a, owner, 0, cmagent.CodeNoOwner, 0)
	expect(t, stranger, lock, 0, cmagent.CodeCannot, 0) // not a member
	expect(t, a, lock, 77, cmagent.CodeDone, 0)         // the target is ignored
	expect(t, a, lock, 0, cmagent.CodeCannot, 0)        // already held by the same client
	expect(t, b, lock, 0, cmagent.CodeCannot, 0)
	expect(t, b, owner, 0, cmagent.CodeDone, 6001)
	expect(t, b, unlock, 0, cmagent.CodeCannot, 0)
	expect(t, b, transfer, 6002, cmagent.CodeCannot, 0)
	expect(t, a, transfer, 6003, cmagent.CodeCannot, 0) // not a member
	expect(t, a, transfer, 6002, cmagent.CodeDone, 0)
	expect(t, a, owner, 0, cmagent.CodeDone, 6002)
	expect(t, b, unlock, 0, cmagent.CodeDone, 0)
	expect(t, b, 9, 0, cmagent.CodeCannot, 0) // no such operation
	expect(t, b, owner, 0, cmagent.CodeNoOwner, 0)
}

// TestTwoProcessesContend verifies mutual exclusion when two clients, each connected to a different
// agent, repeatedly acquire and release the same lock.
func TestTwoProcessesContend(t *testing.T) {
	store := newStore(t)
	one, two := newHost(t, store, 6001), newHost(t, store, 6002)
	one.admit(6001, 6002)
	var holders, limit atomic.Int32
	var group errgroup.Group
	for _, c := range []*client{one.dial(6001), two.dial(6002)} {
		group.Go(func() error {
			for got := 0; got < 100; {
				a, err := c.ask(lock, 0, cmagent.LockReformer)
				if err != nil {
					return err
				}
				if a.code == cmagent.CodeTimeout { // contention caused the request to time out
					continue
				}
				if a.code != cmagent.CodeDone {
					continue
				}
				got++
				if n := holders.Add(1); n > limit.Load() {
					limit.Store(n)
				}
				holders.Add(-1)
				if a, err = c.ask(unlock, 0, cmagent.LockReformer); err != nil || a.code != cmagent.CodeDone {
					return errors.Join(err, errors.New("the holder cannot unlock: "+a.code.String()))
				}
			}
			return nil
		})
	}
	if err := group.Wait(); err != nil {
		t.Fatal(err)
	}
	if limit.Load() != 1 {
		t.Errorf("%d held the lock at once", limit.Load())
	}
}

func TestListsReachTheClients(t *testing.T) {
	store := newStore(t)
	one, two := newHost(t, store, 6001), newHost(t, store, 6002)
	a, b := one.dial(6001), two.dial(6002)
	if a.version != 0 {
		t.Errorf("a list of version %d before there is one", a.version)
	}
	one.admit(6001, 6002)
	both := func(_ uint64, list []cmagent.Instance) bool { return len(list) == 2 }
	for _, c := range []*client{a, b} {
		if err := c.until(soon(t), both); err != nil {
			t.Fatal(err)
		}
	}
	a.mu.Lock()
	before, reported := a.version, a.changes
	a.mu.Unlock()
	if reported == 0 {
		t.Error("the change came with a heartbeat only")
	}
	if err := two.group.Report(t.Context(), 6002, cmagent.StatusOffline); err != nil {
		t.Fatal(err)
	}
	offline := func(v uint64, list []cmagent.Instance) bool {
		return v > before && list[1].Status == cmagent.StatusOffline
	}
	if err := a.until(soon(t), offline); err != nil {
		t.Fatal(err)
	}

	// A restarted agent must not give reconnecting clients an older list, and must deliver the
	// changes that they missed.
	one.stop()
	if err := two.group.Report(t.Context(), 6002, cmagent.StatusOnline); err != nil {
		t.Fatal(err)
	}
	one.start(6001)
	again := one.dial(6001)
	if err := again.until(soon(t), func(v uint64, list []cmagent.Instance) bool {
		return v > before && len(list) == 2 && list[1].Status == cmagent.StatusOnline
	}); err != nil {
		t.Fatal(err)
	}
}

// TestStoreIsUnreachable verifies that an agent without access to the store never reports a lock as
// free, and that heartbeats continue.
func TestStoreIsUnreachable(t *testing.T) {
	store := newStore(t)
	one, two := newHost(t, store, 6001), newHost(t, store, 6002)
	one.admit(6001, 6002)
	a, b := one.dial(6001), two.dial(6002)
	expect(t, a, owner, 0, cmagent.CodeNoOwner, 0)
	two.store.off.Store(true)
	for _, op := range []uint32{owner, lock, unlock, transfer} {
		expect(t, b, op, 6001, cmagent.CodeTimeout, 0)
	}
	expect(t, a, lock, 0, cmagent.CodeDone, 0) // the other host is unaffected
	if err := b.heartbeat(); err != nil {
		t.Fatal(err)
	}
	two.store.off.Store(false)
	expect(t, b, owner, 0, cmagent.CodeDone, 6001)
}

// TestExpelFencesBeforeRemoval verifies that an expelled member is fenced first, and then loses its
// membership and its lock in a single step.
func TestExpelFencesBeforeRemoval(t *testing.T) {
	store := newStore(t)
	one, two := newHost(t, store, 6001), newHost(t, store, 6002)
	one.admit(6001, 6002)
	a, b := one.dial(6001), two.dial(6002)
	expect(t, b, lock, 0, cmagent.CodeDone, 0)

	broken := errors.New("no answer from the storage")
	err := one.group.Expel(t.Context(), 6002, func(context.Context) error { return broken })
	if !errors.Is(err, broken) {
		t.Fatalf("Expel: %v; want %v", err, broken)
	}
	expect(t, a, owner, 0, cmagent.CodeTimeout, 0) // the holder may still be active, so no other member may take over
	expect(t, b, owner, 0, cmagent.CodeTimeout, 0)
	expect(t, a, lock, 0, cmagent.CodeCannot, 0)
	if err := a.until(soon(t), func(_ uint64, list []cmagent.Instance) bool {
		return len(list) == 2 && list[1].Status == cmagent.StatusOffline
	}); err != nil {
		t.Fatal(err)
	}

	err = one.group.Expel(t.Context(), 6002, func(ctx context.Context) error {
		s, err := one.group.Load(ctx)
		if who, held := s.Owner(cmagent.LockReformer); err == nil && (!held || who != 6002) {
			err = errors.New("the lock is free before the instance is fenced")
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	expect(t, a, owner, 0, cmagent.CodeNoOwner, 0)
	expect(t, b, lock, 0, cmagent.CodeCannot, 0) // an expelled member cannot lock
	expect(t, a, lock, 0, cmagent.CodeDone, 0)
	if err := one.group.Expel(t.Context(), 6002, nil); err != nil {
		t.Errorf("an instance that is gone: %v", err)
	}
	if err := one.group.Report(t.Context(), 6002, cmagent.StatusOnline); !errors.Is(err, cmagent.ErrNotMember) {
		t.Errorf("Report of an instance that is gone: %v", err)
	}
}

func TestSilentClientsAreDropped(t *testing.T) {
	h := newHost(t, newStore(t), 6001)
	h.admit(6001)
	mute, err := dial(h.path, cmagent.ResourceDMS, 6001, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer mute.close()
	select {
	case <-mute.done:
	case <-soon(t).Done():
		t.Fatal("a client that says nothing is kept")
	}
	loud := h.dial(6001)
	if got := h.agent.Clients(); len(got) != 1 || got[0] != (cmagent.Client{Resource: cmagent.ResourceDMS, ID: 6001}) {
		t.Errorf("Clients: %v; want only DMS instance 6001", got)
	}
	expect(t, loud, owner, 0, cmagent.CodeNoOwner, 0)
}

func TestAgentAnnouncesItsShutdown(t *testing.T) {
	h := newHost(t, newStore(t), 6001)
	h.admit(6001)
	c := h.dial(6001)
	h.store.off.Store(true)
	var group errgroup.Group
	group.Go(func() error {
		a, err := c.ask(lock, 0, cmagent.LockReformer)
		if err == nil && a.code != cmagent.CodeConnection && a.code != cmagent.CodeTimeout {
			err = errors.New(a.code.String())
		}
		return err
	})
	h.stop()
	if err := group.Wait(); err != nil {
		t.Error(err)
	}
	if _, err := os.Stat(h.path); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the socket is left: %v", err)
	}
}

func TestInvalidClientsAreRejected(t *testing.T) {
	h := newHost(t, newStore(t), 6001)
	for _, x := range []struct {
		resource string
		id       uint32
	}{{cmagent.ResourceDMS, 6002}, {cmagent.ResourceDSS, 6001}, {"", 6001}} {
		if _, err := dial(h.path, x.resource, x.id, 0); !errors.Is(err, errSaidNo) {
			t.Errorf("dial as resource %q, instance %d = %v; want a rejection", x.resource, x.id, err)
		}
	}
	var all []*client
	for range cmagent.MaxClients {
		all = append(all, h.dialSoon()) // rejected clients may still occupy slots
	}
	if _, err := dial(h.path, cmagent.ResourceDMS, 6001, 0); !errors.Is(err, errClosed) {
		t.Errorf("client %d: %v; want errClosed", len(all)+1, err)
	}
	strange := h.dialAfter(all[0])
	if err := strange.send(999, nil); err != nil {
		t.Fatal(err)
	}
	select {
	case <-strange.done:
	case <-soon(t).Done():
		t.Error("a client that speaks something else is kept")
	}
}

// dialAfter closes a client's connection and connects again as soon as its slot is free.
func (h *host) dialAfter(old *client) *client {
	h.t.Helper()
	old.close()
	return h.dialSoon()
}

// dialSoon connects as soon as a client slot is free.
func (h *host) dialSoon() *client {
	h.t.Helper()
	for {
		c, err := dial(h.path, cmagent.ResourceDMS, 6001, beat)
		if err == nil {
			h.t.Cleanup(c.close)
			return c
		}
		if !errors.Is(err, errClosed) {
			h.t.Fatal(err)
		}
	}
}

func TestOneAgentPerSocket(t *testing.T) {
	h := newHost(t, newStore(t), 6001)
	cfg := cmagent.Config{Path: h.path, Instances: []cmagent.Local{{Group: h.group, ID: 6001}}}
	if _, err := cmagent.Listen(cfg); !errors.Is(err, cmagent.ErrInUse) {
		t.Errorf("Listen: %v; want ErrInUse", err)
	}
	if err := os.Remove(h.path + ".lock"); err != nil { // the real CM agent creates no such lock file
		t.Fatal(err)
	}
	if _, err := cmagent.Listen(cfg); !errors.Is(err, cmagent.ErrInUse) {
		t.Errorf("Listen beside an agent without our lock: %v", err)
	}
	h.stop()
	a, err := cmagent.Listen(cfg)
	if err != nil {
		t.Fatal(err)
	}
	if err := a.Close(); err != nil {
		t.Error(err)
	}
}

func TestConfigIsValidated(t *testing.T) {
	for _, cfg := range []cmagent.Config{
		{},
		{Path: "/x", AnswerLimit: time.Minute, Instances: []cmagent.Local{{ID: 1}}},
		{Path: string(make([]byte, 120))},
	} {
		if _, err := cmagent.Listen(cfg); err == nil {
			t.Errorf("Listen accepts the invalid configuration %+v", cfg)
		}
	}
}

// TestRequestsQueuedBeforeAReconnect covers requests that the library queues while it is disconnected. After
// reconnecting, the library sends them before it identifies itself. A response to such a request
// must not be mistaken for the response to a later one.
func TestRequestsQueuedBeforeAReconnect(t *testing.T) {
	h := newHost(t, newStore(t), 6001)
	h.admit(6001, 6002)
	if code, err := h.group.Lock(t.Context(), cmagent.LockReformer, 6002); code != cmagent.CodeDone {
		t.Fatalf("Lock by 6002 = %v, %v; want CodeDone", code, err)
	}
	c, err := dialWith(h.path, cmagent.ResourceDMS, 6001, beat, func(c *client) error {
		return c.send(160, append([]byte{owner, 0, 0, 0, 0, 0, 0, 0}, name32(cmagent.LockReformer)...))
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.close)
	expect(t, c, lock, 0, cmagent.CodeCannot, 0) // not "done, 6002"
	expect(t, c, owner, 0, cmagent.CodeDone, 6002)
}

// TestExpiredRequestsAreIgnored stalls the agent for longer than the request timeout. The delayed
// request must get no response and have no effect.
func TestExpiredRequestsAreIgnored(t *testing.T) {
	h := newHost(t, newStore(t), 6001)
	h.admit(6001)
	h.stop()
	late := make(chan struct{}, 1)
	encoder := zapcore.NewJSONEncoder(zap.NewProductionEncoderConfig())
	h.log = zap.New(zapcore.NewCore(encoder, zapcore.AddSync(io.Discard), zap.WarnLevel), zap.Hooks(func(e zapcore.Entry) error {
		if strings.Contains(e.Message, "deadline has passed") {
			late <- struct{}{}
		}
		return nil
	}))
	h.start(6001)
	h.agent.SetPatience(0)
	c := h.dial(6001)
	if err := c.send(160, append(make([]byte, 8), name32(cmagent.LockReformer)...)); err != nil {
		t.Fatal(err)
	}
	select {
	case <-late:
	case a := <-c.answers:
		t.Errorf("answered: %+v; want no answer yet", a)
	case <-soon(t).Done():
		t.Error("the question is lost")
	}
	if s, err := h.group.Load(t.Context()); err != nil || len(s.Locks) > 0 {
		t.Errorf("Load = %+v, %v; want no lock for the expired request", s, err)
	}
}
