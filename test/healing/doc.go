// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package healing is the drill's second oracle. Package drill checks that no row is lost, and acts as
// an operator where a cluster needs one. This package checks that ordinary events need no operator.
//
// The clusters come from "gausskit init", keep its timing, and run without root. Before each event,
// up to two dependencies of a failover or a rejoin fail or hang. An event is a miss unless:
//
//  1. "gausskit status" names a successor, and writes resume within the bound that it predicted;
//  2. all members replicate again, and every alarm ends within 30 seconds of its cause;
//  3. a clean reboot of one host raises no critical alarm;
//  4. all members have the same data, and only a failover that status did not call lossless loses rows.
//
// TestHealing runs it.
package healing
