// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"context"
	"errors"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
)

var errServerOff = errors.New("its host is powered off")

// Config returns the configuration of this server's manager, for [ha.Start]. It has the engine and
// the Settings.Arbitration for the kind of the set, and a connection to the store that [Server.PowerOff]
// cuts. Callers may set the other fields.
func (v *Server) Config(cluster string, store dcs.Store) ha.Config {
	cfg := ha.Config{Cluster: cluster, Name: v.name, Address: v.Address(), Engine: v}
	if store != nil { // otherwise ha.Start reports the mistake
		cfg.Store = hostStore{store, v}
	}
	if v.set.mode != nil {
		v.set.mode.configure(v, &cfg)
	}
	return cfg
}

// PowerOff simulates the loss of the server's host. It kills the server, and disconnects a manager
// that uses [Server.Config] from the store, so that its lease expires. To end that manager too, close
// it with a cancelled context before PowerOn.
func (v *Server) PowerOff() {
	v.set.mu.Lock()
	defer v.set.mu.Unlock()
	v.off = true
	v.exitLocked()
	v.set.changedLocked()
}

// PowerOn lets a manager reach the store and start the server again.
func (v *Server) PowerOn() {
	v.set.mu.Lock()
	defer v.set.mu.Unlock()
	v.off = false
	v.set.changedLocked()
}

// awaitPower blocks while the host is powered off.
func (v *Server) awaitPower(ctx context.Context, op string) error {
	for {
		v.set.mu.Lock()
		off, changed := v.off, v.set.mu.changed
		v.set.mu.Unlock()
		if !off {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return &dcs.UnavailableError{Op: op, Cause: ctx.Err()}
		}
	}
}

// hostStore is a host's connection to the store.
type hostStore struct {
	store dcs.Store
	host  *Server
}

// Load implements dcs.Store.
func (s hostStore) Load(ctx context.Context, prefix string) (dcs.Snapshot, error) {
	if err := s.host.awaitPower(ctx, "load"); err != nil {
		return dcs.Snapshot{}, err
	}
	return s.store.Load(ctx, prefix)
}

// Commit implements dcs.Store.
func (s hostStore) Commit(ctx context.Context, txn dcs.Txn) (dcs.Revision, error) {
	if err := s.host.awaitPower(ctx, "commit"); err != nil {
		return 0, err
	}
	return s.store.Commit(ctx, txn)
}

// Watch implements dcs.Store.
func (s hostStore) Watch(ctx context.Context, prefix string) <-chan dcs.Update {
	updates, out := s.store.Watch(ctx, prefix), make(chan dcs.Update)
	go func() {
		defer close(out)
		for u := range updates {
			if s.host.awaitPower(ctx, "watch") != nil {
				return
			}
			select {
			case out <- u:
			case <-ctx.Done():
				return
			}
		}
	}()
	return out
}

// Grant implements dcs.Store.
func (s hostStore) Grant(ctx context.Context, ttl time.Duration) (dcs.LeaseID, error) {
	if err := s.host.awaitPower(ctx, "grant"); err != nil {
		return 0, err
	}
	return s.store.Grant(ctx, ttl)
}

// KeepAlive implements dcs.Store.
func (s hostStore) KeepAlive(ctx context.Context, id dcs.LeaseID) error {
	if err := s.host.awaitPower(ctx, "keep alive"); err != nil {
		return err
	}
	return s.store.KeepAlive(ctx, id)
}

// Revoke implements dcs.Store.
func (s hostStore) Revoke(ctx context.Context, id dcs.LeaseID) error {
	if err := s.host.awaitPower(ctx, "revoke"); err != nil {
		return err
	}
	return s.store.Revoke(ctx, id)
}
