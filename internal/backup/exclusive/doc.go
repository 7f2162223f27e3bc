// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package exclusive removes the files that an exclusive backup leaves in an openGauss data directory.
//
// While gs_probackup runs, the server's own directory has a backup_label and a tablespace_map. A server that
// starts with them takes its data for a restored backup. Removing them from a real backup would corrupt it, so
// each function needs evidence that the data is not one.
package exclusive
