// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package hostcache resolves host names, and falls back to their last addresses while the name service fails.
package hostcache
