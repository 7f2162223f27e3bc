// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package monitor

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// The keys in the store. Cluster names in keys end with a slash, so that a prefix read for one
// cluster never matches another cluster.
const (
	keyActive   = "active"
	keyClusters = "clusters/"
	keyHistory  = "history/"
	keyAudit    = "audit/"
	keyRequests = "requests/"
	keyAnswers  = "answers/"
)

// term is a period in which this instance is active.
type term struct {
	ctx      context.Context // canceled before the lease can expire
	end      context.CancelCauseFunc
	store    dcs.Store
	lease    dcs.LeaseID
	renewed  time.Time // time just before the last successful lease request
	revision dcs.Revision

	mu     sync.Mutex
	closed bool
	tasks  sync.WaitGroup
}

var errDeposed = errors.New("the lease has expired, or the store was emptied")

// spawn runs task in a goroutine that is waited for when the term ends. It returns false if the
// term has already ended.
func (t *term) spawn(task func()) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.closed {
		t.tasks.Go(task)
	}
	return !t.closed
}

// commit writes to the store only if this term still holds the lease. The write may be retried, so
// ops must be safe to apply more than once.
func (t *term) commit(ops ...dcs.Op) error {
	const attempts, timeout = 3, 2 * time.Second
	txn := dcs.Txn{If: []dcs.Cond{{Key: keyActive, Modified: t.revision}}, Then: ops}
	var err error
	for range attempts {
		ctx, cancel := context.WithTimeout(t.ctx, timeout)
		_, err = t.store.Commit(ctx, txn)
		cancel()
		if errors.Is(err, dcs.ErrConflict) {
			t.end(errDeposed)
			return fmt.Errorf("%w: %w", ErrNotActive, errDeposed)
		}
		if !errors.Is(err, dcs.ErrUnavailable) || !wait.For(t.ctx, timeout/20) {
			break
		}
	}
	return err
}

// active returns the current term, or nil.
func (m *Monitor) active() *term {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.term
}

// campaign tries to acquire the lease until it succeeds or ctx is done. Meanwhile, it loads the
// records that the active instance writes.
func (m *Monitor) campaign(ctx context.Context) *term {
	following, stop := context.WithCancel(ctx)
	var follower sync.WaitGroup
	defer follower.Wait()
	defer stop()
	follower.Go(func() {
		for ok := true; ok; ok = wait.For(following, time.Second) {
			m.follow(following)
		}
	})
	follower.Go(func() {
		for ok := true; ok; ok = wait.For(following, time.Second) {
			m.followSwitch(following)
		}
	})
	for ok := true; ok; ok = wait.For(ctx, m.cfg.Lease/15) {
		t, leader, err := m.tryLease(ctx)
		if ctx.Err() == nil {
			m.reportStore(leader, err)
		}
		if t != nil {
			return t
		}
	}
	return nil
}

func (m *Monitor) follow(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	seen := map[string]dcs.Revision{}
	for update := range m.cfg.Store.Watch(ctx, keyClusters) {
		if errors.Is(update.Err, dcs.ErrWentBack) || errors.Is(update.Err, dcs.ErrClosed) {
			cancel()
		}
		for _, e := range update.Snapshot.Entries {
			if seen[e.Key] != e.Modified {
				seen[e.Key] = e.Modified
				m.adopt(e)
			}
		}
	}
}

func (m *Monitor) reportStore(leader Instance, err error) {
	text, before := "", m.Status()
	if err != nil {
		text = err.Error()
	}
	switch {
	case err != nil && before.StoreError == "":
		m.log.Warn("cannot use the store; polling continues, but no operation can run", zap.Error(err))
	case err == nil && leader != before.Leader && leader.Name != "":
		m.log.Info("the active monitor instance has changed", zap.String("active", leader.Name))
	case text == before.StoreError && leader == before.Leader:
		return
	}
	m.notify(func(s *Status) { s.Leader, s.StoreError = leader, text })
}

// tryLease tries to make this instance active. On success, it returns the new term. Otherwise it
// returns the instance that holds the lease.
func (m *Monitor) tryLease(life context.Context) (*term, Instance, error) {
	ctx, cancel := context.WithTimeout(life, m.cfg.Lease)
	defer cancel()
	store, self := m.cfg.Store, Instance{m.cfg.Name, m.cfg.URL}
	if leader, err := activeInstance(ctx, store); !errors.Is(err, ErrNotActive) {
		return nil, leader, err
	}
	t := &term{store: store, renewed: time.Now()}
	var err error
	if t.lease, err = store.Grant(ctx, m.cfg.Lease); err != nil {
		return nil, Instance{}, err
	}
	value, _ := json.Marshal(self) // encoding strings cannot fail
	t.revision, err = store.Commit(ctx, dcs.Txn{If: []dcs.Cond{{Key: keyActive}}, Then: []dcs.Op{{Key: keyActive, Value: value, Lease: t.lease}}})
	if errors.Is(err, dcs.ErrConflict) {
		return nil, Instance{}, nil
	} else if err != nil {
		return nil, Instance{}, err
	}
	t.ctx, t.end = context.WithCancelCause(life)
	return t, self, nil
}

func activeInstance(ctx context.Context, store dcs.Store) (leader Instance, err error) {
	s, err := store.Load(ctx, keyActive)
	if err != nil {
		return leader, err
	}
	e, ok := s.Get(keyActive)
	if !ok {
		return leader, ErrNotActive
	}
	return leader, json.Unmarshal(e.Value, &leader)
}

// lead acts as the active instance until the term ends.
func (m *Monitor) lead(t *term) {
	t.spawn(func() { m.renew(t) })
	if err := m.load(t); err != nil {
		t.end(err)
	} else {
		m.mu.Lock()
		m.term = t
		m.mu.Unlock()
		m.notify(nil)
		t.spawn(func() { m.serveRequests(t) })
		t.spawn(func() { m.discoverSeeds(t) })
		for _, c := range m.all() {
			c.wake()
		}
	}
	<-t.ctx.Done()
	m.mu.Lock()
	m.term, m.status.Leader = nil, Instance{}
	stopping := m.life.Err() != nil
	m.mu.Unlock()
	m.notify(nil)
	if !stopping {
		m.log.Warn("this monitor instance is no longer active", zap.Error(context.Cause(t.ctx)))
	}
	t.mu.Lock()
	t.closed = true
	t.mu.Unlock()
	t.tasks.Wait()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(t.ctx), time.Second)
	defer cancel()
	_ = t.store.Revoke(ctx, t.lease) // if this fails, the lease expires by itself
}

// load reads the cluster records from the store at the start of a term. Any record that exists only
// in memory is written back to the store.
func (m *Monitor) load(t *term) error {
	s, err := t.store.Load(t.ctx, keyClusters)
	if err != nil {
		return err
	}
	for _, c := range m.all() {
		c.mu.Lock()
		c.dirty = true
		c.mu.Unlock()
	}
	for _, e := range s.Entries {
		m.adopt(e)
	}
	return m.restoreSwitch(t)
}

// renew renews the lease periodically. If renewal fails, it ends the term before the lease can
// expire.
func (m *Monitor) renew(t *term) {
	ttl := m.cfg.Lease
	valid := ttl - ttl/10
	expiry := time.AfterFunc(time.Until(t.renewed.Add(valid)), func() { t.end(errors.New("cannot renew the lease")) })
	defer expiry.Stop()
	for wait.For(t.ctx, ttl/6) {
		sent := time.Now()
		ctx, cancel := context.WithTimeout(t.ctx, ttl/3)
		err := t.store.KeepAlive(ctx, t.lease)
		if err == nil {
			expiry.Reset(time.Until(sent.Add(valid)))
			_, err = t.store.Commit(ctx, dcs.Txn{If: []dcs.Cond{{Key: keyActive, Modified: t.revision}}})
		}
		cancel()
		if errors.Is(err, dcs.ErrLeaseNotFound) || errors.Is(err, dcs.ErrConflict) {
			t.end(errDeposed)
		}
	}
}
