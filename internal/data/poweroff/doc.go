// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package poweroff records in the store which hosts the managers have powered off, or have found off.
package poweroff
