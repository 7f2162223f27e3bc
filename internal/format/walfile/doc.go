// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package walfile reads WAL segment files of PostgreSQL and openGauss without a server. It decodes
// page and record headers and verifies checksums, which is enough to find the end of the WAL,
// detect corruption and locate commit records. It never modifies the files.
package walfile
