// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package cmagent_test

import (
	"context"
	"encoding/json"
	"errors"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"

	"golang.org/x/sync/errgroup"

	"github.com/gausskit/gausskit/ha/cmagent"
	"github.com/gausskit/gausskit/ha/dcs"
)

// TestRandomChangesKeepInvariants changes one group from many hosts. Every state that is read must
// satisfy the invariants, and a version must never identify two different lists, even if the record
// is deleted.
func TestRandomChangesKeepInvariants(t *testing.T) {
	store := newStore(t)
	lists := make(chan cmagent.State, 10000)
	var group errgroup.Group
	for host := range uint64(4) {
		g, err := cmagent.NewGroup(store, "c", cmagent.ResourceDSS)
		if err != nil {
			t.Fatal(err)
		}
		group.Go(func() error {
			r := rand.New(rand.NewPCG(1, host))
			for range 300 {
				if err := step(t.Context(), r, g, store); err != nil {
					return err
				}
				s, err := g.Load(t.Context())
				if err != nil {
					return err
				}
				lists <- s
			}
			return nil
		})
	}
	if err := group.Wait(); err != nil {
		t.Fatal(err)
	}
	close(lists)
	seen := map[uint64][]cmagent.Instance{}
	for s := range lists {
		if old, ok := seen[s.Version]; ok && !reflect.DeepEqual(old, s.Instances) && len(old)+len(s.Instances) > 0 {
			t.Fatalf("version %d is %v and %v", s.Version, old, s.Instances)
		}
		seen[s.Version] = s.Instances
		for _, l := range s.Locks {
			if x := s.Instance(l.Owner); x == nil || !x.Member {
				t.Fatalf("%+v: %d has a lock and is not a member", s, l.Owner)
			}
		}
	}
	if len(seen) < 100 {
		t.Errorf("only %d versions were seen", len(seen))
	}
}

// step performs one random operation.
func step(ctx context.Context, r *rand.Rand, g *cmagent.Group, store dcs.Store) error {
	id, lock := r.Uint32N(5), []string{"a", "b"}[r.IntN(2)]
	var err error
	switch r.IntN(12) {
	case 0, 1, 2:
		err = g.Admit(ctx, cmagent.Instance{ID: id, Status: cmagent.Status(r.IntN(3))})
	case 3:
		err = g.Report(ctx, id, cmagent.Status(r.IntN(3)))
	case 4:
		err = g.Expel(ctx, id, func(context.Context) error { return nil })
	case 5, 6, 7:
		_, err = g.Lock(ctx, lock, id)
	case 8:
		_, err = g.Unlock(ctx, lock, id)
	case 9, 10:
		_, err = g.Transfer(ctx, lock, id, r.Uint32N(5))
	default:
		_, err = store.Commit(ctx, dcs.Txn{Then: []dcs.Op{{Key: "c/state/resources/dss", Delete: true}}})
	}
	if errors.Is(err, cmagent.ErrNotMember) {
		return nil
	}
	return err
}

// TestRepeatedTransfersWriteNothing verifies that repeated transfer requests cause only one write.
// During a switchover, both databases request the transfer every 10 ms until they see the new
// owner.
func TestRepeatedTransfersWriteNothing(t *testing.T) {
	store := newStore(t)
	g, err := cmagent.NewGroup(store, "c", cmagent.ResourceDMS)
	if err != nil {
		t.Fatal(err)
	}
	const old, next = 6001, 6002
	for _, id := range []uint32{old, next} {
		if err := g.Admit(t.Context(), cmagent.Instance{ID: id, Status: cmagent.StatusOnline}); err != nil {
			t.Fatal(err)
		}
	}
	if code, err := g.Lock(t.Context(), cmagent.LockReformer, old); code != cmagent.CodeDone || err != nil {
		t.Fatalf("Lock by the first owner = %v, %v; want CodeDone", code, err)
	}
	revision := func() dcs.Revision {
		t.Helper()
		snap, err := store.Load(t.Context(), "")
		if err != nil {
			t.Fatal(err)
		}
		return snap.Revision
	}
	transfer := func(from uint32, want cmagent.Code) {
		t.Helper()
		if code, err := g.Transfer(t.Context(), cmagent.LockReformer, from, next); code != want || err != nil {
			t.Errorf("%d asks for the transfer: %v, %v; want %v", from, code, err, want)
		}
	}
	before := revision()
	transfer(next, cmagent.CodeCannot) // the new owner's request may arrive first
	transfer(old, cmagent.CodeDone)
	for range 20 {
		transfer(old, cmagent.CodeCannot)
		transfer(next, cmagent.CodeDone)
	}
	if after := revision(); after != before+1 {
		t.Errorf("%d writes for one transfer", after-before)
	}
}

func TestInvalidRecordsAreRejected(t *testing.T) {
	store := newStore(t)
	g, err := cmagent.NewGroup(store, "c", "dss")
	if err != nil {
		t.Fatal(err)
	}
	for record, want := range map[string]string{
		`{`: "unexpected end",
		`{"version":1,"instances":[{"id":2},{"id":1}]}`:                               "comes after",
		`{"version":1,"instances":[{"id":1,"status":3}]}`:                             "status 3",
		`{"version":1,"instances":[{"id":1}],"locks":[{"name":"a","owner":1}]}`:       "not a member",
		`{"instances":[{"id":1}]}`:                                                    "version 0",
		`{"version":1,"instances":[` + strings.Repeat(`{"id":0},`, 64) + `{"id":1}]}`: "at most 64",
	} {
		if _, err := store.Commit(t.Context(), dcs.Txn{Then: []dcs.Op{{Key: "c/state/resources/dss", Value: []byte(record)}}}); err != nil {
			t.Fatal(err)
		}
		if _, err := g.Load(t.Context()); err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "c/state/resources/dss") {
			t.Errorf("%s: %v, want %q and the record's name", record, err, want)
		}
		if code, err := g.Lock(t.Context(), "a", 1); code != cmagent.CodeTimeout || err == nil {
			t.Errorf("%s: Lock: %v, %v; want code = CodeTimeout and an error", record, code, err)
		}
	}
}

func TestGroupLimitsAreEnforced(t *testing.T) {
	g, err := cmagent.NewGroup(newStore(t), "c", "dss")
	if err != nil {
		t.Fatal(err)
	}
	for id := range uint32(cmagent.MaxInstances) {
		if err := g.Admit(t.Context(), cmagent.Instance{ID: id}); err != nil {
			t.Fatal(err)
		}
	}
	if err := g.Admit(t.Context(), cmagent.Instance{ID: 99}); err == nil {
		t.Error("Admit accepts a 65th instance")
	}
	if err := g.Admit(t.Context(), cmagent.Instance{ID: 3, Status: 7}); err == nil {
		t.Error("Admit accepts an unknown status")
	}
	for _, name := range []string{"", strings.Repeat("x", 32), "a\x00b"} {
		if _, err := cmagent.NewGroup(newStore(t), "c", name); err == nil {
			t.Errorf("NewGroup accepts the invalid resource %q", name)
		}
		if code, _ := g.Lock(t.Context(), name, 3); code != cmagent.CodeCannot {
			t.Errorf("lock %q: %v; want CodeCannot", name, code)
		}
	}
	if code, _ := g.Lock(t.Context(), strings.Repeat("x", 31), 3); code != cmagent.CodeDone {
		t.Errorf("the longest name: %v; want CodeDone", code)
	}
}

// TestStoredRecordFormat checks the stored format, which other programs and later releases read.
func TestStoredRecordFormat(t *testing.T) {
	store := newStore(t)
	g, err := cmagent.NewGroup(store, "c", "dss")
	if err != nil {
		t.Fatal(err)
	}
	if err := g.Admit(t.Context(), cmagent.Instance{Node: 1, CMInstance: 20001, ID: 0, Status: cmagent.StatusOnline}); err != nil {
		t.Fatal(err)
	}
	if _, err := g.Lock(t.Context(), cmagent.LockDSS, 0); err != nil {
		t.Fatal(err)
	}
	snap, err := store.Load(t.Context(), "c/")
	if err != nil {
		t.Fatal(err)
	}
	var got map[string]any
	if err := json.Unmarshal(snap.Entries[0].Value, &got); err != nil {
		t.Fatal(err)
	}
	version := got["version"]
	delete(got, "version")
	want := map[string]any{
		"instances": []any{map[string]any{"node": 1.0, "cmInstance": 20001.0, "id": 0.0, "member": true, "status": 1.0, "since": version}},
		"locks":     []any{map[string]any{"name": "dss cm lock", "owner": 0.0}},
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("stored record = %s, want %v", snap.Entries[0].Value, want)
	}
}

// lateStore holds back one commit and reports its outcome as uncertain, so that the test can apply
// it later.
type lateStore struct {
	dcs.Store
	hold bool
	held []dcs.Txn
}

func (s *lateStore) Commit(ctx context.Context, txn dcs.Txn) (dcs.Revision, error) {
	if s.hold {
		s.hold = false
		s.held = append(s.held, txn)
		return 0, &dcs.UnavailableError{Op: "commit", MayHave: true, Cause: context.DeadlineExceeded}
	}
	return s.Store.Commit(ctx, txn)
}

// TestDelayedTransferHasNoEffect covers a transfer whose outcome is unknown. Once the owner is told
// that it still holds the lock, the delayed transfer must not take effect. This also applies to a
// transfer requested before the program restarted.
func TestDelayedTransferHasNoEffect(t *testing.T) {
	for _, again := range []bool{false, true} {
		store := &lateStore{Store: newStore(t)}
		group := func() *cmagent.Group {
			g, err := cmagent.NewGroup(store, "c", cmagent.ResourceDMS)
			if err != nil {
				t.Fatal(err)
			}
			return g
		}
		g := group()
		for id := range uint32(2) {
			if err := g.Admit(t.Context(), cmagent.Instance{ID: 6001 + id, Status: cmagent.StatusOnline}); err != nil {
				t.Fatal(err)
			}
		}
		if code, err := g.Lock(t.Context(), cmagent.LockReformer, 6001); code != cmagent.CodeDone || err != nil {
			t.Fatalf("Lock by 6001 = %v, %v; want CodeDone", code, err)
		}
		if owner, code, err := g.Owner(t.Context(), cmagent.LockReformer); owner != 6001 || code != cmagent.CodeDone || err != nil {
			t.Fatalf("Owner = %v, %v, %v; want 6001 and CodeDone", owner, code, err)
		}
		store.hold = true
		if code, err := g.Transfer(t.Context(), cmagent.LockReformer, 6001, 6002); code != cmagent.CodeTimeout || err == nil {
			t.Fatalf("Transfer while the store holds the write = %v, %v; want CodeTimeout and an error", code, err)
		}
		if again {
			g = group() // simulate a restart of the program
		}
		if owner, code, err := g.Owner(t.Context(), cmagent.LockReformer); owner != 6001 || code != cmagent.CodeDone || err != nil {
			t.Fatalf("Owner after the timeout = %v, %v, %v; want 6001 and CodeDone", owner, code, err)
		}
		if _, err := store.Store.Commit(t.Context(), store.held[0]); !errors.Is(err, dcs.ErrConflict) {
			t.Errorf("commit of the delayed transfer = %v, want ErrConflict", err)
		}
	}
}
