// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package archivesetup compares the archive parameters of two members. A difference has no effect on
// replication, but can end archiving at the next change of primary.
package archivesetup
