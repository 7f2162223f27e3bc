// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package sdr implements disaster recovery between two clusters at two sites. One cluster accepts
// writes; the other replicates its data and can take over.
//
// A [Site] is one of the two clusters, together with the software that operates it. Each site
// describes its share of a task as steps of package [github.com/gausskit/gausskit/plan], so a task
// can be reviewed before it runs, interrupted at any point, resumed by another process, and undone.
package sdr
