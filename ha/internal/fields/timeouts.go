// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package fields

import (
	"fmt"
	"time"
)

// Faults collects validation messages.
type Faults []string

// Report appends a message if wrong is true.
func (f *Faults) Report(wrong bool, format string, args ...any) {
	if wrong {
		*f = append(*f, fmt.Sprintf(format, args...))
	}
}

// Timeouts has the fields of ha.Settings that limit each other.
type Timeouts struct {
	TTL, Margin, StopLimit, Heartbeat, StoreLimit, ElectionWait, MaxLagTime   time.Duration
	SuspectAfter, ParentSettle, PromoteLimit, FailoverWindow, SwitchoverLimit time.Duration
}

// OutOfProportion reports timeouts that are too short or too long relative to each other. Each message
// includes the values of all timeouts that it depends on. The drift is in parts per thousand.
func (s Timeouts) OutOfProportion(maxTTL, maxDrift time.Duration) []string {
	var f Faults
	f.Report(s.TTL < 500*time.Millisecond, "TTL %v: below 500ms", s.TTL)
	f.Report(s.TTL > maxTTL, "TTL %v: above 1h", s.TTL)
	f.Report(s.Margin < s.TTL*2*maxDrift/1000, "Margin %v: below 2%% of TTL %v, the allowance for clock drift", s.Margin, s.TTL)
	f.Report(s.Margin < 3*s.StopLimit, "Margin %v: below 3 x StopLimit %v, so a fast stop, an immediate stop and a kill together could outlast the lease", s.Margin, s.StopLimit)
	f.Report(s.Heartbeat+2*s.StoreLimit > s.TTL-s.Margin,
		"Heartbeat %v + 2 x StoreLimit %v: above TTL %v - Margin %v, so one lost renewal would demote a primary",
		s.Heartbeat, s.StoreLimit, s.TTL, s.Margin)
	f.Report(s.Heartbeat < 10*time.Millisecond, "Heartbeat %v: below 10ms", s.Heartbeat)
	f.Report(s.StoreLimit < 10*time.Millisecond, "StoreLimit %v: below 10ms", s.StoreLimit)
	f.Report(s.ElectionWait > s.TTL, "ElectionWait %v: above TTL %v", s.ElectionWait, s.TTL)
	f.Report(s.MaxLagTime > 0 && s.MaxLagTime < 2*s.Heartbeat, "MaxLagTime %v: below 2 x Heartbeat %v, the interval between the primary's position reports", s.MaxLagTime, s.Heartbeat)
	f.Report(s.SuspectAfter < 100*time.Millisecond, "SuspectAfter %v: below 100ms", s.SuspectAfter)
	f.Report(s.ParentSettle < 100*time.Millisecond, "ParentSettle %v: below 100ms", s.ParentSettle)
	f.Report(s.PromoteLimit < s.StoreLimit, "PromoteLimit %v: below StoreLimit %v", s.PromoteLimit, s.StoreLimit)
	f.Report(s.FailoverWindow < time.Second, "FailoverWindow %v: below 1s", s.FailoverWindow)
	f.Report(s.SwitchoverLimit < s.StoreLimit, "SwitchoverLimit %v: below StoreLimit %v", s.SwitchoverLimit, s.StoreLimit)
	return f
}
