// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package commitmode determines whether a session may lower synchronous_commit.
package commitmode
