// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package host groups the packages that use the local operating system: files, locks, processes, accounts, clocks and disks.
//
// They take no decision about a cluster. Code for connections belongs under internal/network.
package host
