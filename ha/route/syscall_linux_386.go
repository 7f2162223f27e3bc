// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package route

// sysGetsockopt is missing from package syscall, which uses socketcall(2) on this architecture.
const sysGetsockopt = 365
