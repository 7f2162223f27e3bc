// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package diskspace measures the free space on the volumes that a member uses, and words the alarms
// about it.
package diskspace
