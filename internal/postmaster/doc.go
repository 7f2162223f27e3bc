// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package postmaster contains code shared by engines whose database runs as a postmaster and its
// children in one data directory. It finds those processes, waits for them to exit, serializes
// operations while letting a stop preempt them, locks a directory, and keeps the session that
// queries other members.
package postmaster
