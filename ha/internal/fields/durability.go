// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package fields

import "time"

// Durability has the fields of ha.Durability.
type Durability struct {
	K       int
	Quorum  bool
	Degrade time.Duration
	Spread  bool
}

// Check returns the faults of the settings.
func (d Durability) Check(longest time.Duration) []string {
	var f Faults
	f.Report(d.K < 0, "Durability.K %d: negative", d.K)
	f.Report(d.Quorum && d.K == 0, "Durability.Quorum: needs Durability.K of 1 or more, so that standbys know every acknowledged write")
	f.Report(d.Spread && d.K == 0, "Durability.Spread: needs Durability.K of 1 or more")
	f = append(f, CheckDuration("Durability.Degrade", d.Degrade, longest)...)
	f.Report(d.Degrade > 0 && d.Degrade < 100*time.Millisecond, "Durability.Degrade %v: below 100ms", d.Degrade)
	f.Report(d.Degrade != 0 && d.K == 0, "Durability.Degrade %v: needs Durability.K of 1 or more", d.Degrade)
	return f
}

// FailoverLimit returns the check of that setting for a store that keeps the given number of failovers.
func FailoverLimit(kept int) func(int) []string {
	return func(n int) []string {
		var f Faults
		f.Report(n < -1, "FailoverLimit %d: below -1, which means no limit", n)
		f.Report(n > kept, "FailoverLimit %d: above %d, the number of failovers that the store keeps", n, kept)
		return f
	}
}
