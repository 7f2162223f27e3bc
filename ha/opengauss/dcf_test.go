// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss_test

// aboveDCF is the offset of the DCF port within a member's block of ports.
const aboveDCF = 2
