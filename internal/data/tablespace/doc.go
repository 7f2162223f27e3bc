// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package tablespace keeps a copy or a rewind from destroying the files of other database instances.
//
// Several instances can have files in one tablespace directory, and no file shows its owner. Only the
// catalog of the data that is being replaced proves that a file belongs to it. The other files cannot stay,
// because the server would take them for its own when it reuses their names, so they are moved aside.
package tablespace
