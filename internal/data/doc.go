// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package data groups the packages that decide whether a member's data is intact, and whether it may be discarded.
//
// Every rewind and copy needs a permit from package gate, which judges with custody and history. Packages datacheck and
// verify look for damage. Backups and restores are not here, but under internal/backup.
package data
