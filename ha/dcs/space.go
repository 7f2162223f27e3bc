// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dcs

import "context"

// Space describes how much of its quota a store uses.
type Space struct {
	// Full is set when the store rejects writes for lack of space. It may still serve
	// reads and renew leases.
	Full bool `json:"full,omitempty"`
	// Size is the size of the database in bytes, or 0 if it is unknown.
	Size int64 `json:"size,omitempty"`
	// Quota is the size at which the store becomes full, or 0 if it is unknown.
	Quota int64 `json:"quota,omitempty"`
}

// NearlyFull reports whether the store has used 80% of its quota or more.
func (s Space) NearlyFull() bool { return s.Quota > 0 && s.Size >= s.Quota-s.Quota/5 }

// SpaceReporter is an optional interface of a [Store] that has a quota.
type SpaceReporter interface {
	// Space reports how much of its quota the store uses. It does not write to the store. The result
	// may be a few seconds old.
	Space(ctx context.Context) (Space, error)
}
