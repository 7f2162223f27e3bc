// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"context"
	"fmt"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"

	"github.com/gausskit/gausskit/ha/dcs"
)

var _ dcs.LeaseAger = (*Store)(nil)

// LeaseAge implements [dcs.LeaseAger]. A new etcd leader renews all leases, so their
// age restarts at zero.
func (s *Store) LeaseAge(ctx context.Context, id dcs.LeaseID) (time.Duration, error) {
	var resp *pb.LeaseTimeToLiveResponse
	err := s.do(ctx, "lease age", regardless, func(ctx context.Context, _ *callError) (err error) {
		resp, err = s.leases.LeaseTimeToLive(ctx, &pb.LeaseTimeToLiveRequest{ID: int64(id)}, grpc.WaitForReady(true))
		return err
	})
	switch {
	case err != nil:
		return 0, err
	case resp.TTL < 0:
		return 0, fmt.Errorf("dcs: lease age: lease %d: %w", id, dcs.ErrLeaseNotFound)
	}
	return time.Duration(max(resp.GrantedTTL-resp.TTL, 0)) * time.Second, nil
}
