// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package cmagent

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
)

// Names of the resources that DSS and DMS use, and of the locks that they use for leader election.
const (
	ResourceDSS  = ha.ResourceDSS
	ResourceDMS  = ha.ResourceDMS
	LockDSS      = ha.LockDSS
	LockReformer = ha.LockReformer // the instance that holds this lock is the primary
	// DMSOffset is added to a database's instance number to form its DMS instance ID.
	DMSOffset = ha.DMSOffset
)

// ErrNotMember means that the instance is not in the list.
var ErrNotMember = errors.New("cmagent: the instance is not in the member list")

// Group is one resource in the store, with its list of instances and its locks. It is safe for
// concurrent use by several goroutines and hosts.
//
// The group is a single store entry, and every change is a compare-and-swap. Two callers therefore
// never take the same lock, and removing a member releases its locks in the same atomic change.
type Group struct {
	store    dcs.Store
	key      string
	resource string

	// open is the base revision of a write that got no response and may still be applied. It is
	// anyRevision if such a write may be pending from an earlier process.
	mu   sync.Mutex
	open dcs.Revision
}

const anyRevision dcs.Revision = 1<<63 - 1

// NewGroup returns the group for a resource of a cluster. It does not contact the store.
func NewGroup(store dcs.Store, cluster, resource string) (*Group, error) {
	if err := checkName("resource", resource); err != nil {
		return nil, err
	}
	if store == nil || cluster == "" {
		return nil, fmt.Errorf("cmagent: resource %s: a store and a cluster name are required", resource)
	}
	return &Group{store: store, key: ha.KeysOf(cluster).Resource(resource), resource: resource, open: anyRevision}, nil
}

// Resource is the name of the resource.
func (g *Group) Resource() string { return g.resource }

// Load reads the current state.
func (g *Group) Load(ctx context.Context) (State, error) {
	s, _, _, err := g.load(ctx)
	return s, err
}

// load is like Load, but also returns the entry's revision (0 if it does not exist) and the store's
// revision.
func (g *Group) load(ctx context.Context) (State, dcs.Revision, dcs.Revision, error) {
	snap, err := g.store.Load(ctx, g.key)
	if err != nil {
		return State{}, 0, 0, fmt.Errorf("cmagent: %s: load: %w", g.resource, err)
	}
	s, err := g.decode(snap)
	e, _ := snap.Get(g.key)
	return s, e.Modified, snap.Revision, err
}

func (g *Group) decode(snap dcs.Snapshot) (State, error) {
	e, ok := snap.Get(g.key)
	if !ok {
		return State{}, nil
	}
	var s State
	if err := json.Unmarshal(e.Value, &s); err != nil {
		return State{}, fmt.Errorf("cmagent: %s: record %s: %w", g.resource, g.key, err)
	}
	if err := s.Check(); err != nil {
		return State{}, fmt.Errorf("cmagent: %s: record %s: %w", g.resource, g.key, err)
	}
	return s, nil
}

// change applies f to the state, and retries after a concurrent change. It writes nothing if f
// fails or leaves the state unchanged. If the outcome is unknown, the error says so; see
// [dcs.Uncertain].
func (g *Group) change(ctx context.Context, f func(*State) error) (State, error) {
	for {
		old, modified, now, err := g.load(ctx)
		if err != nil {
			return State{}, err
		}
		next := old.Clone()
		if err := f(&next); err != nil {
			return old, err
		}
		if !next.Seal(&old, now) {
			return old, nil
		}
		if modified == 0 {
			if err := g.found(ctx); err != nil {
				return State{}, err
			}
			continue
		}
		value, err := json.Marshal(next)
		if err != nil {
			return State{}, fmt.Errorf("cmagent: %s: %w", g.resource, err)
		}
		_, err = g.store.Commit(ctx, dcs.Txn{
			If:   []dcs.Cond{{Key: g.key, Modified: modified}},
			Then: []dcs.Op{{Key: g.key, Value: value}},
		})
		switch {
		case errors.Is(err, dcs.ErrConflict):
			continue
		case err != nil:
			if dcs.Uncertain(err) {
				g.mu.Lock()
				g.open = max(g.open, modified)
				g.mu.Unlock()
			}
			return State{}, fmt.Errorf("cmagent: %s: change: %w", g.resource, err)
		}
		return next, nil
	}
}

// found initializes the group's record in the store if it is missing, so that every change can be
// conditional on an existing version. The condition "the record does not exist" is not safe,
// because it becomes true again after a deletion. Two pending changes could then both succeed and
// write the same version.
func (g *Group) found(ctx context.Context) error {
	value, err := json.Marshal(State{})
	if err != nil {
		return fmt.Errorf("cmagent: %s: %w", g.resource, err)
	}
	_, err = g.store.Commit(ctx, dcs.Txn{
		If:   []dcs.Cond{{Key: g.key}},
		Then: []dcs.Op{{Key: g.key, Value: value}},
	})
	if err != nil && !errors.Is(err, dcs.ErrConflict) { // a conflict means that another process created it
		return fmt.Errorf("cmagent: %s: cannot create the record: %w", g.resource, err)
	}
	return nil
}

// settled returns the state once no pending write from this host can take effect anymore. If the
// record is still at the revision that a pending write expects, settled rewrites the record so that
// the write fails. Without this, a client could be told that it still holds a lock just before its
// delayed transfer of that lock is applied.
func (g *Group) settled(ctx context.Context) (State, error) {
	for {
		snap, err := g.store.Load(ctx, g.key)
		if err != nil {
			return State{}, fmt.Errorf("cmagent: %s: load: %w", g.resource, err)
		}
		s, err := g.decode(snap)
		if err != nil {
			return State{}, err
		}
		e, _ := snap.Get(g.key)
		g.mu.Lock()
		open := g.open
		g.mu.Unlock()
		if e.Modified == 0 || e.Modified > open {
			return s, nil
		}
		rev, err := g.store.Commit(ctx, dcs.Txn{
			If:   []dcs.Cond{{Key: g.key, Modified: e.Modified}},
			Then: []dcs.Op{{Key: g.key, Value: e.Value}},
		})
		switch {
		case errors.Is(err, dcs.ErrConflict):
			continue
		case err != nil:
			return State{}, fmt.Errorf("cmagent: %s: settle: %w", g.resource, err)
		}
		g.mu.Lock()
		if g.open == open {
			g.open = rev - 1
		}
		g.mu.Unlock()
		return s, nil
	}
}

// Admit adds an instance to the list as a member, or updates its entry. The caller must ensure that
// the instance is registered with the shared storage. A DMS instance must not still be running
// under an earlier membership.
func (g *Group) Admit(ctx context.Context, x Instance) error {
	x.Member = true
	_, err := g.change(ctx, func(s *State) error { return s.Put(x) })
	return err
}

// Report changes the status of an instance on the list.
func (g *Group) Report(ctx context.Context, id uint32, status Status) error {
	_, err := g.change(ctx, func(s *State) error {
		x := s.Instance(id)
		if x == nil {
			return fmt.Errorf("%w: %s: instance %d", ErrNotMember, g.resource, id)
		}
		next := *x
		next.Status = status
		return s.Put(next)
	})
	return err
}

// Expel removes an instance from the list after the fence function has confirmed that the instance
// can no longer write to the shared storage. The instance is first marked offline, so that no
// reform starts while it may still write. If fence fails, the instance stays offline and keeps its
// locks, and the caller should retry. If the instance is not in the list, Expel returns nil without
// fencing it.
func (g *Group) Expel(ctx context.Context, id uint32, fence func(context.Context) error) error {
	s, err := g.change(ctx, func(s *State) error {
		if x := s.Instance(id); x != nil {
			next := *x
			next.Status, next.Fencing = StatusOffline, true
			return s.Put(next)
		}
		return nil
	})
	if err != nil || s.Instance(id) == nil {
		return err
	}
	if err := fence(ctx); err != nil {
		return fmt.Errorf("cmagent: %s: instance %d stays in the member list because its fencing is not confirmed: %w", g.resource, id, err)
	}
	_, err = g.change(ctx, func(s *State) error {
		s.Remove(id)
		return nil
	})
	return err
}

// errRefused passes a result code from the callback of Group.change to the caller.
type errRefused Code

// Error implements error. The text is never shown.
func (e errRefused) Error() string { return Code(e).String() }

// Lock takes a lock for a member. It returns CodeCannot if the lock is already held (even by the
// same member) or if the requesting instance is not a member. It returns CodeTimeout and the cause
// if the store did not respond, in which case the lock may have been taken.
func (g *Group) Lock(ctx context.Context, lock string, who uint32) (Code, error) {
	return g.do(ctx, lock, func(s *State) Code { return codeOf(s.Take(lock, who)) })
}

// Unlock releases a lock that the instance holds.
func (g *Group) Unlock(ctx context.Context, lock string, who uint32) (Code, error) {
	return g.do(ctx, lock, func(s *State) Code { return codeOf(s.Free(lock, who)) })
}

// Transfer moves a lock from its owner to another member.
func (g *Group) Transfer(ctx context.Context, lock string, from, to uint32) (Code, error) {
	return g.do(ctx, lock, func(s *State) Code { return codeOf(s.Transfer(lock, from, to)) })
}

// Owner returns the holder of a lock and CodeDone, or CodeNoOwner if the lock is free. If the store
// did not respond, it returns CodeTimeout and an error. While the owner is being fenced, it returns
// CodeTimeout and a nil error. During that time, the current primary may continue until it is
// fenced, and no other instance becomes primary.
func (g *Group) Owner(ctx context.Context, lock string) (uint32, Code, error) {
	s, err := g.settled(ctx)
	if err != nil {
		return 0, CodeTimeout, err
	}
	if s.Doubtful(lock) {
		return 0, CodeTimeout, nil
	}
	if owner, held := s.Owner(lock); held {
		return owner, CodeDone, nil
	}
	return 0, CodeNoOwner, nil
}

func (g *Group) do(ctx context.Context, lock string, f func(*State) Code) (Code, error) {
	if checkName("lock", lock) != nil {
		return CodeCannot, nil // the library itself rejects invalid lock names
	}
	_, err := g.change(ctx, func(s *State) error {
		if code := f(s); code != CodeDone {
			return errRefused(code)
		}
		return nil
	})
	var refused errRefused
	switch {
	case errors.As(err, &refused):
		return Code(refused), nil
	case err != nil:
		return CodeTimeout, err
	}
	return CodeDone, nil
}

// watch sends the current state and every change until ctx is done.
func (g *Group) watch(ctx context.Context) <-chan groupUpdate {
	in, out := g.store.Watch(ctx, g.key), make(chan groupUpdate)
	go func() {
		defer close(out)
		for u := range in {
			var up groupUpdate
			up.err = u.Err
			if up.err == nil {
				up.state, up.err = g.decode(u.Snapshot)
			}
			select {
			case out <- up:
			case <-ctx.Done():
			}
		}
	}()
	return out
}

type groupUpdate struct {
	state State
	err   error
}
