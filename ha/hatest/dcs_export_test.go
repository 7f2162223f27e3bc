// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

// TestDCSLaw runs one case of TestDCS, with a timeout for each wait.
var TestDCSLaw = testDCS
