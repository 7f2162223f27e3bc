// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package dssdb gives backups and restores access to an openGauss database on shared storage.
//
// A [Storage] reads the volumes directly, so it needs no server. A [Server] is a dssserver that runs outside of any
// cluster, on a pool's volumes or on scratch files. It changes the volumes, and lets a temporary gaussdb use them.
package dssdb
