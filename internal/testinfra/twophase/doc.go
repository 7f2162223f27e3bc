// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package twophase writes a history of two-phase commits, for the tests of both engines that restore to a time.
package twophase
