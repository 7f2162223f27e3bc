// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package gate applies the rules of package custody to one member. It turns the evidence of an engine and its manager
// into permits, holds and the fields of an observation; see docs/internals/architecture.md#the-gate.
//
// It uses no clock and no goroutine, and reaches files only through a ledger, so the simulator runs the same code as
// both engines.
package gate
