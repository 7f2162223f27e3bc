// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package metrics

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gausskit/gausskit/ha"
)

// ageOf returns a metric with the time since an event in the cluster's backups. The function returns
// Unix nanoseconds, or 0 if the event has not happened. An event in the future has a negative age, unless the clocks differ only slightly.
func ageOf(name, help string, when func(*ha.Backups) int64) family {
	return family{name: name, help: help, kind: prometheus.GaugeValue, collect: func(s *sample, add adder) {
		if wall := when(&s.cluster.Backups); wall != 0 {
			age := time.Since(time.Unix(0, wall))
			if age > -time.Minute {
				age = max(0, age)
			}
			add(age.Seconds())
		}
	}}
}

func verifiedData(b *ha.Backups) int64 { return max(b.Verified.Taken, b.Verified.End.LastCommit) }

func collectVerifyDuration(s *sample, add adder) {
	if v := s.cluster.Backups.Verified; v.At != 0 {
		add(time.Duration(v.Took).Seconds())
	}
}
