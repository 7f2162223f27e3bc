// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hasite

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/host/wait"
	"github.com/gausskit/gausskit/plan"
)

// progress saves the progress of a task in the cluster's store. One record holds the progress, and
// another, with a lease, names the lock holder.
type progress struct {
	store  dcs.Store
	prefix string
	actor  string
	run    string // from the Site; identifies one run of a program

	mu   sync.Mutex
	lock dcs.Revision // revision of the lock record while this run holds it; otherwise 0
}

const (
	// lockTTL is the duration of the lock's lease. If this process is killed, another process can
	// resume the task after this time.
	lockTTL = 10 * time.Second
	// lockTimeout is slightly longer than lockTTL, so that a task can be resumed on the first
	// attempt immediately after its process was killed.
	lockTimeout = lockTTL + 3*time.Second
	saveTimeout = 15 * time.Second
)

// holder identifies the process that is running a task.
type holder struct {
	By   string    `json:"by"`
	Run  string    `json:"run,omitempty"`
	Host string    `json:"host,omitempty"`
	PID  int       `json:"pid"`
	At   time.Time `json:"at"`
}

// Lock implements [plan.Store].
func (p *progress) Lock(ctx context.Context) (func() error, error) {
	host, _ := os.Hostname() // informational only
	text, err := json.Marshal(holder{By: p.actor, Run: p.run, Host: host, PID: os.Getpid(), At: time.Now().Round(0)})
	if err != nil {
		return nil, fmt.Errorf("hasite: lock: %w", err)
	}
	asked, cancel := context.WithTimeout(ctx, saveTimeout)
	defer cancel()
	lease, err := p.store.Grant(asked, lockTTL)
	if err != nil {
		return nil, fmt.Errorf("hasite: lock: %w", err)
	}
	alive, stop := context.WithCancel(context.WithoutCancel(ctx))
	ended := make(chan struct{})
	go func() { // renew the lease from now on, because acquiring the lock may take a while
		defer close(ended)
		p.keep(alive, lease)
	}()
	unlock := func() error {
		stop()
		<-ended
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), saveTimeout)
		defer cancel()
		return p.store.Revoke(ctx, lease)
	}
	key := p.prefix + "lock"
	at, err := p.acquire(ctx, dcs.Txn{If: []dcs.Cond{{Key: key}}, Then: []dcs.Op{{Key: key, Value: text, Lease: lease}}})
	if err != nil {
		return nil, errors.Join(err, unlock())
	}
	p.mu.Lock()
	p.lock = at
	p.mu.Unlock()
	return unlock, nil
}

// acquire takes the lock, waiting for the lease of a dead holder to expire.
func (p *progress) acquire(ctx context.Context, txn dcs.Txn) (dcs.Revision, error) {
	ctx, cancel := context.WithTimeout(ctx, lockTimeout)
	defer cancel()
	for u := range p.store.Watch(ctx, txn.If[0].Key) {
		if u.Err != nil {
			return 0, fmt.Errorf("hasite: lock: %w", u.Err)
		}
		if e, held := u.Snapshot.Get(txn.If[0].Key); held {
			// The lock is held by this run of the program, so the holder is alive. Comparing PIDs
			// would not be enough, because in a container every run can have the same PID.
			if other := new(holder); json.Unmarshal(e.Value, other) == nil && other.Run == p.run {
				return 0, busy(e.Value)
			}
			continue
		}
		at, err := p.store.Commit(ctx, txn)
		if !errors.Is(err, dcs.ErrConflict) {
			if err != nil {
				err = fmt.Errorf("hasite: lock: %w", err)
			}
			return at, err
		}
	}
	again, cancel := context.WithTimeout(context.WithoutCancel(ctx), saveTimeout)
	defer cancel()
	last, err := p.store.Load(again, txn.If[0].Key)
	if err != nil {
		return 0, fmt.Errorf("hasite: lock: %w", err)
	}
	e, _ := last.Get(txn.If[0].Key)
	return 0, busy(e.Value)
}

func busy(text []byte) error {
	h := holder{By: "an unknown user"}
	_ = json.Unmarshal(text, &h) // the holder's identity is informational only
	return fmt.Errorf("%w: %s (process %d on %s), since %s", plan.ErrBusy, h.By, h.PID, h.Host, h.At.Format(time.DateTime))
}

// keep renews the lock until ctx is done. If the lease expires first, the next Save reports it.
func (p *progress) keep(ctx context.Context, lease dcs.LeaseID) {
	tick := time.NewTicker(lockTTL / 4)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		one, cancel := context.WithTimeout(ctx, lockTTL/4)
		err := p.store.KeepAlive(one, lease)
		cancel()
		if errors.Is(err, dcs.ErrLeaseNotFound) {
			return
		}
	}
}

// Load implements [plan.Store].
func (p *progress) Load(ctx context.Context) (plan.Progress, error) {
	ctx, cancel := context.WithTimeout(ctx, saveTimeout)
	defer cancel()
	key := p.prefix + "progress"
	all, err := p.store.Load(ctx, key)
	if err != nil {
		return plan.Progress{}, fmt.Errorf("hasite: cannot load progress: %w", err)
	}
	e, ok := all.Get(key)
	if !ok {
		return plan.Progress{}, nil
	}
	return plan.ParseProgress(e.Value)
}

// Save implements [plan.Store]. The error matches [plan.ErrBusy] if another process may have taken
// over the task.
func (p *progress) Save(ctx context.Context, now plan.Progress) error {
	text, err := json.Marshal(now)
	if err != nil {
		return fmt.Errorf("hasite: cannot save progress: %w", err)
	}
	p.mu.Lock()
	lock := p.lock
	p.mu.Unlock()
	txn := dcs.Txn{If: []dcs.Cond{{Key: p.prefix + "lock", Modified: lock}}, Then: []dcs.Op{{Key: p.prefix + "progress", Value: text}}}
	ctx, cancel := context.WithTimeout(ctx, saveTimeout)
	defer cancel()
	for {
		one, cancel := context.WithTimeout(ctx, saveTimeout/3)
		_, err = p.store.Commit(one, txn)
		cancel()
		if !errors.Is(err, dcs.ErrUnavailable) || ctx.Err() != nil {
			break // otherwise retry: repeating the write is safe, because it does not change the lock record
		}
		wait.For(ctx, time.Second)
	}
	if errors.Is(err, dcs.ErrConflict) {
		return fmt.Errorf("%w: the lock has expired", plan.ErrBusy)
	}
	if err != nil {
		return fmt.Errorf("hasite: cannot save progress: %w", err)
	}
	return nil
}
