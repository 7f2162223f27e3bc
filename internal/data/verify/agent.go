// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package verify

import (
	"context"
	"encoding/json"
	"errors"
	"sync"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/exchange"
)

const (
	leaseTTL   = 15 * time.Second // the members stop this long after the command is killed
	heartbeat  = 3 * time.Second
	retryDelay = 500 * time.Millisecond
)

// keys names the keys of a cluster's check. All of them expire with the command's lease.
type keys string

func (k keys) lock() string { return string(k) + "/verify/lock" }
func (k keys) request(member string) string {
	return string(k) + "/verify/members/" + member + "/request"
}
func (k keys) reply(member string) string { return string(k) + "/verify/members/" + member + "/reply" }

// Agent does one member's part of [Cluster]. All fields are required.
type Agent struct {
	Store   dcs.Store
	Cluster string
	Member  string
	Connect Connect
}

// Run serves checks until ctx is done. Between checks, it only watches one key.
func (a Agent) Run(ctx context.Context) {
	for a.watch(ctx); sleep(ctx, time.Second) == nil; {
		a.watch(ctx)
	}
}

// watch serves checks until the watch ends. A check is stopped, and its sessions are closed, when its
// key disappears or the store has been unreachable for as long as its lease lasts.
func (a Agent) watch(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	key := keys(a.Cluster).request(a.Member)
	var (
		current *service
		outage  <-chan time.Time
	)
	defer func() { current.stop() }()
	for updates := a.Store.Watch(ctx, key); ; {
		select {
		case <-outage:
			return
		case u, open := <-updates:
			if !open || errors.Is(u.Err, dcs.ErrWentBack) || errors.Is(u.Err, dcs.ErrClosed) {
				return
			}
			if u.Err != nil {
				if outage == nil && current != nil {
					outage = time.After(leaseTTL)
				}
				continue
			}
			outage = nil
			e, found := u.Snapshot.Get(key)
			if current != nil && current.lease != e.Lease {
				current.stop()
				current = nil
			}
			if found && current == nil {
				current = a.start(ctx, e.Lease)
			}
			if found {
				current.submit(e)
			}
		}
	}
}

// service runs the requests of one check, one at a time.
type service struct {
	lease    dcs.LeaseID
	requests chan dcs.Entry // holds the latest request that has not been started
	cancel   context.CancelFunc
	running  sync.WaitGroup
}

func (a Agent) start(ctx context.Context, lease dcs.LeaseID) *service {
	s := &service{lease: lease, requests: make(chan dcs.Entry, 1)}
	ctx, s.cancel = context.WithCancel(ctx)
	s.running.Go(func() {
		w := &worker{connect: a.Connect}
		defer w.close()
		for last := int64(0); ; {
			select {
			case <-ctx.Done():
				return
			case e := <-s.requests:
				var q request
				if json.Unmarshal(e.Value, &q) == nil && q.Number > last {
					last = q.Number
					a.answer(ctx, w, q, lease)
				}
			}
		}
	})
	return s
}

func (s *service) submit(e dcs.Entry) {
	select {
	case <-s.requests:
	default:
	}
	s.requests <- e
}

func (s *service) stop() {
	if s != nil {
		s.cancel()
		s.running.Wait()
	}
}

// answer runs a request, and writes signs of life until it has the reply.
func (a Agent) answer(ctx context.Context, w *worker, q request, lease dcs.LeaseID) {
	var running sync.WaitGroup
	defer running.Wait()
	done := make(chan reply, 1)
	running.Go(func() { done <- w.handle(ctx, q) })
	key := keys(a.Cluster).reply(a.Member)
	for {
		r := reply{Number: q.Number, Working: true}
		select {
		case r = <-done:
		case <-time.After(heartbeat):
		}
		_, _ = put(ctx, a.Store, key, lease, r) // the command reports a missing reply
		if !r.Working {
			return
		}
	}
}

// put writes a value as JSON and returns its size. It retries while the store is unavailable, for as
// long as a lease lasts.
func put(ctx context.Context, store dcs.Store, key string, lease dcs.LeaseID, value any) (int, error) {
	text, err := json.Marshal(value)
	if err != nil {
		return 0, err
	}
	ctx, cancel := context.WithTimeout(ctx, leaseTTL)
	defer cancel()
	for {
		_, err := exchange.Put(ctx, store, key, lease, json.RawMessage(text))
		if !errors.Is(err, dcs.ErrUnavailable) || sleep(ctx, retryDelay) != nil {
			return len(text), err
		}
	}
}
