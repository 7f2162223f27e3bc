// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build !long

package longtest

// Enabled reports whether the program was built with the tag "long".
const Enabled = false
