// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package prewarm loads the blocks that another server has in its shared buffers into the page cache of this
// host. The list of blocks is the file autoprewarm.blocks (contrib/pg_prewarm/autoprewarm.c in PostgreSQL), or a
// query result in that format. A physical standby has the same blocks in the same files as its primary.
package prewarm
