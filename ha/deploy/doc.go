// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package deploy creates and changes a cluster on its hosts, as "gausskit apply" does.
//
// [Prepare] reads a cluster file, checks and locks all hosts, and returns the plan that removes the differences.
// docs/deploy/apply.md describes the file and the plan. After a crash at any point, prepare and run again, from
// any machine: the hosts keep the progress, so the new plan has the remaining steps.
//
// The hosts need Linux with systemd, and root or sudo. They run the gausskit command that [Options].Program names, which
// must be from the same release as this package. Package deploytest simulates hosts for tests.
package deploy
