// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package probe provides ready-made checks for ha.Config.Probes.
//
// [Disk] writes a small file, flushes it with fsync, and checks the free space:
//
//	disk, err := probe.Disk(probe.DiskConfig{Name: "data", Dir: "/srv/pg/probe"})
//	...
//	disk.Uses = ha.ProbeTriggers // a primary whose disk is dead steps down
//	ha.Start(ctx, ha.Config{..., Probes: []ha.Probe{disk}})
//
// Package ha/postgres has a probe that writes through the server (Engine.WriteProbe).
//
// A hung write is also detected. If a check exceeds its Limit, the node considers the disk dead.
// The check runs in its own goroutine, so it blocks nothing else.
package probe
