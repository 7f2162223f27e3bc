// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build !race

package ha_test

// raceEnabled is false because the race detector is off.
const raceEnabled = false
