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

// oldestGood is the first patch release of each minor one without the faults that a
// fence would rest on: linearizable reads that were stale (issue 20418), renewals
// of revoked leases that were confirmed (pull request 20615), deletions that a watch
// missed (19249), leases that ended early (issue 15247).
var oldestGood = map[[2]int]int{{3, 4}: 42, {3, 5}: 28, {3, 6}: 9} // read-only

// isOld reports whether a server of this version has one of them.
func isOld(version string) bool {
	var major, minor, patch int
	if _, err := fmt.Sscanf(version, "%d.%d.%d", &major, &minor, &patch); err != nil {
		return false
	}
	good, known := oldestGood[[2]int{major, minor}]
	return known && patch < good || major < 3 || major == 3 && minor < 4
}

// warnOfOld tells the logger of a server that is too old, when there is a connection. It
// costs one request, and nothing depends on the answer.
func (s *Store) warnOfOld(ctx context.Context, log *zap.Logger) {
	if log == nil {
		return
	}
	st, err := pb.NewMaintenanceClient(s.conn).Status(ctx, &pb.StatusRequest{}, grpc.WaitForReady(true))
	if err == nil && isOld(st.GetVersion()) {
		log.Warn("this etcd version has bugs that can expire leases early or return stale reads: use 3.4.42, 3.5.28, 3.6.9 or later", zap.String("version", st.GetVersion()))
	}
}
