// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package startcheck finds the combinations of valid values with which openGauss does not start.
// "gaussdb -C" exits before the server tests them (postmaster.cpp: CheckGUCConflicts). The lint command
// and the engine share these rules, and the tests of package lint compare them with a real server.
// Package dms has the rules for shared storage.
package startcheck
