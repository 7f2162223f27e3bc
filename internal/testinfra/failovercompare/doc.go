// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package failovercompare has a benchmark that lets gausskit's monitor and Percona's Orchestrator
// repair the same MySQL cluster. See docs/measurements.md.
package failovercompare
