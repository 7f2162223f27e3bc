// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package datadir handles the files in the data directory of the simulated gaussdb, through which
// the server, gs_ctl, gs_guc and gs_initdb communicate. Files that a tool or a manager reads have
// their real names, sizes and contents. All others are omitted.
package datadir
