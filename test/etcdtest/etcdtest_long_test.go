// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package etcdtest_test

import (
	"fmt"
	"sync/atomic"
	"testing"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/etcd"
	"github.com/gausskit/gausskit/ha/hatest"
	"github.com/gausskit/gausskit/test/etcdtest"
)

func TestClusterConformance(t *testing.T) {
	cluster, err := etcdtest.StartCluster(bounded(t, patience), t.TempDir(), 3)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(cluster.Stop)
	var n atomic.Int32
	hatest.TestDCS(t, func(t testing.TB) dcs.Store {
		return open(t, etcd.Config{Endpoints: cluster.Endpoints(), Prefix: fmt.Sprintf("contract/%d", n.Add(1))})
	})
}
