// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"

	"github.com/gausskit/gausskit/ha/dcs"
)

// KeepAlive implements dcs.Store. It sends one message on a stream that stays open between calls.
// If the lease has expired but etcd has not yet removed its entries, the response arrives after
// they are removed.
func (s *Store) KeepAlive(ctx context.Context, id dcs.LeaseID) error {
	err := s.do(ctx, "keepalive", regardless, func(ctx context.Context, v *callError) error {
		return s.renew(ctx, id, v)
	})
	if errors.Is(err, dcs.ErrLeaseNotFound) {
		return fmt.Errorf("dcs: keepalive: lease %d: %w", id, dcs.ErrLeaseNotFound)
	}
	return err
}

// renew sends one renewal. An idle stream may have broken unnoticed, so after a failure renew tries
// the other idle streams and then a new one.
func (s *Store) renew(ctx context.Context, id dcs.LeaseID, v *callError) error {
	for tokens := 0; ; {
		r := s.renewals.take()
		used := r != nil
		if !used {
			var err error
			if r, err = s.openRenewal(ctx); err != nil {
				return err
			}
		}
		ttl, healthy, err := r.ask(ctx, id)
		if healthy {
			s.renewals.put(r)
		} else {
			r.cancel()
		}
		switch {
		case err == nil && ttl <= 0:
			return rpctypes.ErrLeaseNotFound
		case err == nil:
			return nil
		}
		v.uncertain = v.uncertain || classify(err) == lost
		if oldToken(err) {
			tokens++
		}
		newToken := oldToken(err) && tokens < maxTokens
		if (!used && !newToken) || ctx.Err() != nil {
			return err
		}
	}
}

// renewal is a stream for renewing leases. It can serve any lease, but handles one request at a
// time.
type renewal struct {
	stream pb.Lease_LeaseKeepAliveClient
	cancel context.CancelFunc
}

// openRenewal opens a stream that lives as long as the store. ctx applies only while the stream is
// being opened.
func (s *Store) openRenewal(ctx context.Context) (*renewal, error) {
	life, cancel := context.WithCancel(clientv3.WithRequireLeader(s.life))
	stop := context.AfterFunc(ctx, cancel)
	defer stop()
	stream, err := s.leases.LeaseKeepAlive(life, grpc.WaitForReady(true))
	if err != nil {
		cancel()
		return nil, err
	}
	return &renewal{stream: stream, cancel: cancel}, nil
}

// ask renews a lease. It returns the time to live in seconds (0 if the lease has expired), and
// whether the stream can be reused. If ctx is done, the stream is closed, so that a late response
// is not mistaken for the next one.
func (r *renewal) ask(ctx context.Context, id dcs.LeaseID) (ttl int64, healthy bool, err error) {
	stop := context.AfterFunc(ctx, r.cancel)
	err = r.stream.Send(&pb.LeaseKeepAliveRequest{ID: int64(id)})
	var resp *pb.LeaseKeepAliveResponse
	if err == nil || errors.Is(err, io.EOF) { // on EOF, Recv returns the real error
		resp, err = r.stream.Recv()
	}
	healthy = stop() && err == nil
	if errors.Is(err, io.EOF) {
		err = errEmpty("a renewal")
	}
	if err != nil {
		return 0, false, err
	}
	if resp.GetID() != int64(id) {
		return 0, false, fmt.Errorf("etcd: requested renewal of lease %d, but the response is for lease %d", id, resp.GetID())
	}
	return resp.GetTTL(), healthy, nil
}

// maxIdle is how many idle renewal streams a store keeps. A member renews one or two leases, so
// more streams are needed only if slow renewals overlap.
const maxIdle = 4

// renewals is the pool of idle streams.
type renewals struct {
	mu struct {
		sync.Mutex
		idle   []*renewal
		closed bool
	}
}

// take returns the most recently used idle stream, or nil.
func (p *renewals) take() *renewal {
	p.mu.Lock()
	defer p.mu.Unlock()
	n := len(p.mu.idle)
	if n == 0 {
		return nil
	}
	r := p.mu.idle[n-1]
	p.mu.idle = p.mu.idle[:n-1]
	return r
}

// put returns a stream to the pool, or closes it if the pool is full.
func (p *renewals) put(r *renewal) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.mu.closed || len(p.mu.idle) >= maxIdle {
		r.cancel()
		return
	}
	p.mu.idle = append(p.mu.idle, r)
}

// close closes the idle streams. Streams in use are closed when the store's context is canceled.
func (p *renewals) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.mu.closed = true
	for _, r := range p.mu.idle {
		r.cancel()
	}
	p.mu.idle = nil
}
