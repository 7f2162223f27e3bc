// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package startcheck finds the combinations of valid values with which openGauss does not start.
// "gaussdb -C" exits before the server tests them (postmaster.cpp: CheckGUCConflicts). The lint command
// reports them, and its tests compare them with a real server. The engine uses them only as a [Doubt].
// Package dms has the rules for shared storage.
package startcheck
