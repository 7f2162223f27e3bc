// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package successor tells an engine which standby takes over from its primary.
//
// The information travels in the context of a checkpoint or a stop, so it also passes through types that
// wrap an engine. It only shortens the outage: an engine that ignores it is correct.
package successor
