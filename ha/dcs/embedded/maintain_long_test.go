// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package embedded

import (
	"bytes"
	"flag"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

var days = flag.Int("days", 2, "days of status updates in TestSizeStaysFlat") // read-only

// TestSizeStaysFlat checks that the store does not keep growing. It simulates the status updates of
// three busy members with the default heartbeat, but writes them as fast as possible. Use -days 30
// to simulate a month.
func TestSizeStaysFlat(t *testing.T) {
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
