// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package sqlstate classifies the errors that a server returns through pgx.
package sqlstate
