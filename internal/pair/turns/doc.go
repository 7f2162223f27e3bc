// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package turns has the schedule by which the two hosts of package pair request a power-off. The hosts take turns, because
// two requests that overlap can power off both. The forecast of a failover uses the same schedule.
package turns
