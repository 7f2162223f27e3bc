// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package frozen

// Parts of the causes in data-checked.json, from the releases that stored no kind of evidence.
const (
	DamageFromFuture   = ", but the server"
	DamageThroughIndex = "cannot fetch rows through the index: "
	DamageMissingFile  = " does not exist"
)
