// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

// mainVariable makes the test binary act as the gausskit command, so that the demo can start its
// members from that binary.
const mainVariable = "GAUSSKIT_TEST_MAIN"
