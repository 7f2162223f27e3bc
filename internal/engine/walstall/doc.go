// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package walstall detects a standby that is connected to its upstream, but receives none of the WAL that it lacks.
package walstall
