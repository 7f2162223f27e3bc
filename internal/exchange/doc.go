// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package exchange carries a request and its answer through the store, for a caller that cannot reach a manager directly.
//
// The caller writes the request under a lease from [Within] or [Renewing], and waits with [Await]. The other side does its
// work in [WhileUnchanged], and writes the result with [Answer]. Both keys disappear with the lease, so a killed caller
// leaves nothing behind. Each protocol defines its own keys and values, which all releases must keep.
//
// A protocol belongs beside the code that it serves. One that serves several packages is below this one.
package exchange
