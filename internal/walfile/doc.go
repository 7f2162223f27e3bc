// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package walfile reads WAL segment files of PostgreSQL and openGauss without a server. It
// decodes page and record headers and verifies checksums, which is enough to find the end
// of the WAL, damage inside it, and commit records. It never writes.
package walfile
