// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package failovercompare contains a benchmark that compares the failovers performed by gausskit's
// monitor and by Percona's Orchestrator on the same MySQL cluster. See docs/reference/measurements.md.
package failovercompare
