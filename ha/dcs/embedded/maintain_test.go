// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package embedded

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"

	"go.etcd.io/etcd/server/v3/etcdserver"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/internal/host/freeport"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// runInProcess runs a single-node store in the test process.
func runInProcess(t *testing.T, dir string) (*node, *etcdserver.EtcdServer) {
	ports, err := freeport.Take(1, 1, 2)
	check(t, err)
	cfg := control.Config{Cluster: "orders", Name: "m1", Dir: dir, Secret: "secret", Peers: []control.Peer{{Name: "m1", Host: "127.0.0.1", Port: ports[0]}}}
	creds, err := cfg.Credentials()
	check(t, err)
	cfg.Certificates, err = directory(dir).writeCredentials(creds)
	check(t, err)
	wal.SegmentSizeBytes = walSegment
	n, err := newNode(cfg, zap.NewNop())
	check(t, err)
	ctx, stop := context.WithCancel(context.Background())
	done := make(chan error)
	go func() { done <- n.run(ctx) }()
	t.Cleanup(func() {
		stop()
		check(t, <-done)
	})
	testkit.Await(t, 2*time.Minute, "a healthy node", func() bool { return n.status().Healthy })
	return n, n.running()
}

func TestPeriodicSnapshotsAreRotated(t *testing.T) {
	dir := directory(t.TempDir())
	check(t, os.Mkdir(dir.snapshots(), 0o700))
	name := func(hours int) string {
		return filepath.Join(dir.snapshots(), time.Date(2020, 1, 1, hours, 0, 0, 0, time.UTC).Format(snapshotName))
	}
	own := filepath.Join(dir.snapshots(), "0-before-upgrade.db")
	check(t, os.WriteFile(own, nil, 0o600))
	for i := range keptSnapshots {
		check(t, os.WriteFile(name(i), nil, 0o600))
	}
	n, s := runInProcess(t, string(dir))
	check(t, n.snapshotIfDue(s))
	check(t, n.snapshotIfDue(s))
	files, err := filepath.Glob(filepath.Join(dir.snapshots(), "*"))
	check(t, err)
	if len(files) != keptSnapshots+1 || files[0] != own || files[1] != name(1) {
		t.Fatalf("snapshots: %v; want the newest %d and the operator's own file", files, keptSnapshots)
	}
	newest, err := os.ReadFile(files[keptSnapshots])
	check(t, err)
	check(t, control.VerifySnapshot(newest))
}
