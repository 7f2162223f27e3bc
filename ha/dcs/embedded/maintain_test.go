// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package embedded

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/server/v3/etcdserver"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/internal/host/freeport"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

var days = flag.Int("days", 2, "days of status updates in TestSizeStaysFlat") // read-only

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

// TestSizeStaysFlat checks that the store does not keep growing. It simulates the status updates of
// three busy members with the default heartbeat, but writes them as fast as possible. Use -days 30
// to simulate a month.
func TestSizeStaysFlat(t *testing.T) {
	longtest.Skip(t, "writes the 155,000 status updates of a day")
	const writers, each, roundsPerDay = 120, 8, 162 // 3 members, each writing once every 1.67 s
	dir := t.TempDir()
	n, s := runInProcess(t, dir)
	status := bytes.Repeat([]byte("x"), 600)
	var sizes []int64
	for day := 1; day <= *days; day++ {
		for range roundsPerDay {
			var round sync.WaitGroup
			for w := range writers {
				round.Go(func() {
					for range each {
						if _, err := s.Put(t.Context(), &pb.PutRequest{Key: fmt.Append(nil, "/gausskit/orders/state/members/m", w%3), Value: status}); err != nil {
							t.Error(err)
						}
					}
				})
			}
			round.Wait()
			// Each round simulates nine minutes, so run the compaction that the node would have run
			// periodically in that time.
			_ = compact(t.Context(), s) // fails if the node's periodic compaction ran first
		}
		sizes = append(sizes, n.status().Size)
		t.Logf("day %2d: revision %8d, file %5d KiB, in use %5d KiB", day, n.status().Revision, sizes[day-1]>>10, n.status().SizeInUse>>10)
	}
	// Without compaction, one day would use 100 MiB.
	if largest := slices.Max(sizes); largest > 2*minReclaim {
		t.Errorf("the file grew to %d bytes", largest)
	}
	var total int64
	testkit.Await(t, 2*time.Minute, "old log segments are deleted", func() bool {
		total = 0
		_ = filepath.Walk(dir, func(_ string, info fs.FileInfo, err error) error { // files may disappear during the walk
			if err == nil {
				total += info.Size()
			}
			return nil
		})
		return total < 8*walSegment
	})
	t.Logf("directory: %d MiB", total>>20)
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
		t.Fatalf("snapshots: %v", files)
	}
	newest, err := os.ReadFile(files[keptSnapshots])
	check(t, err)
	check(t, control.VerifySnapshot(newest))
}
