// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package scripts holds the shell scripts that package omsite runs on a cluster's machines, with
// "sh -euc". Package sitesim recognizes them.
package scripts
