// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"context"
	"fmt"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.uber.org/zap"
	"google.golang.org/grpc"
)

// minVersion maps each etcd minor version to its first patch release that is safe for fencing.
// Earlier releases have these bugs: stale linearizable reads (issue 20418), confirmed renewals of
// revoked leases (pull request 20615), deletions missed by a watch (19249), and leases that expired
// early (issue 15247).
var minVersion = map[[2]int]int{{3, 4}: 42, {3, 5}: 28, {3, 6}: 9} // read-only

// isOld reports whether this etcd version has one of the bugs listed in the comment on minVersion.
func isOld(version string) bool {
	var major, minor, patch int
	if _, err := fmt.Sscanf(version, "%d.%d.%d", &major, &minor, &patch); err != nil {
		return false
	}
	good, known := minVersion[[2]int{major, minor}]
	return known && patch < good || major < 3 || major == 3 && minor < 4
}

// warnIfOld waits for a connection and logs a warning if the etcd version is too old. It sends one
// request and has no other effect.
func (s *Store) warnIfOld(ctx context.Context, log *zap.Logger) {
	if log == nil {
		return
	}
	st, err := pb.NewMaintenanceClient(s.conn).Status(ctx, &pb.StatusRequest{}, grpc.WaitForReady(true))
	if err == nil && isOld(st.GetVersion()) {
		log.Warn("this etcd version has bugs that can expire leases early or return stale reads: use 3.4.42, 3.5.28, 3.6.9 or later",
			zap.String("version", st.GetVersion()))
	}
}
