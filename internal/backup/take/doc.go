// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package take takes one backup, with the tool of backupRepository or with the operator's program. It confirms before and
// afterwards that a primary has not been replaced, and records the result.
package take
