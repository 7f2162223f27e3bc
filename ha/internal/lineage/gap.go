// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package lineage

// ClusterGap is the number of timelines that a promoted cluster skips. The skipped numbers are left
// for its former source, which may keep running. If both clusters created the same timeline, their
// WAL could not be told apart. The number depends on the cluster's name, and ranges from 16 to 31.
func ClusterGap(cluster string) uint32 {
	sum := uint32(0)
	for i := range len(cluster) {
		sum = sum*31 + uint32(cluster[i])
	}
	return 16 + sum%16
}
