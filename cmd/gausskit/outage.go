// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"strings"

	"github.com/gausskit/gausskit/ha"
)

// forecastText describes what would happen if the primary failed now.
func forecastText(f *ha.FailoverForecast) string {
	if f.Successor == "" {
		return "no member would be promoted: " + f.Obstacle
	}
	text := string(f.Successor) + " would be promoted"
	if len(f.Candidates) > 0 {
		text = anyOf(f.Candidates) + " would be promoted by the managers' custom policy"
	}
	if f.LastResort {
		text += " as a last resort despite damaged indexes"
	}
	if f.Despite != "" {
		text += " as a last resort although " + f.Despite
	}
	if f.DelaySeconds > 0 {
		text += fmt.Sprintf(" after a delay of %.0f s for repeated failovers", f.DelaySeconds)
	}
	if f.Lossless {
		text += ", and lose no acknowledged write"
	} else {
		text += fmt.Sprintf(", and could lose the latest writes (%s, %s behind)", f.LossReason, f.Behind)
	}
	if f.HostLostSeconds == 0 {
		text += "; commits would then wait for another standby"
	}
	if len(f.Blockers) > 0 {
		text += "; the failover needs an operator if " + anyOf(f.Blockers) + ", which cannot be promoted, has received more WAL"
	}
	return text
}

func anyOf(members []ha.MemberID) string {
	names := make([]string, len(members))
	for i, m := range members {
		names[i] = string(m)
	}
	return strings.Join(names, " or ")
}

// outageText describes how long writes would stop if the primary failed now: usually, and at worst. It
// returns "" if neither is known.
func outageText(s *ha.ClusterStatus) string {
	about := func(seconds float64) string {
		if seconds == 0 {
			return "no estimate"
		}
		return fmt.Sprintf("about %.1f s", seconds)
	}
	var parts []string
	if o := s.ExpectedOutage; o != nil {
		host := about(o.HostLostSeconds) + " if the primary's host is lost, "
		if o.HostHungSeconds != 0 {
			host = about(o.HostLostSeconds) + " if the primary's host loses power, " + about(o.HostHungSeconds) + " if it hangs, "
		}
		parts = append(parts, host+about(o.ServerKilledSeconds)+" if its server crashes")
	}
	if f := s.Failover; f != nil && f.HostLostSeconds > 0 {
		parts = append(parts, fmt.Sprintf("at worst %.0f s, if every step takes its full timeout (promoteLimit alone is %g s)",
			max(f.HostLostSeconds, f.ServerKilledSeconds), s.Settings.PromoteLimit.Seconds()))
	}
	return strings.Join(parts, "; ")
}
