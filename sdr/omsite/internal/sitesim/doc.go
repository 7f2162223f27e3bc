// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package sitesim simulates the machines of two openGauss clusters in memory: their files, their
// servers, CM, and the programs that package omsite runs there. Replication is instantaneous.
//
// The tests of omsite inject faults into it, and package omsitetest offers it to other programs.
// Nothing in it is safe for concurrent use.
package sitesim
