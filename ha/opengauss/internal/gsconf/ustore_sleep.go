// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gsconf

import (
	"context"
	"strings"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
)

// The server's "global stats" thread notices a shutdown request only while it sleeps. It misses a
// request that arrives just before the sleep, while it is reading statistics (globalstats.cpp:
// GlobalStatsTrackerMain). A clean shutdown waits for that thread, so its sleep is set to the
// minimum instead of the default of 20 s.
const (
	NapParameter = "ustore_attr" // holds the sleep time among other options
	napKey       = "ustats_tracker_naptime"
	shortNap     = napKey + "=1"
	napSep       = ";"
)

// WithShortNap adds the minimum sleep time of the "global stats" thread to a ustore_attr value,
// unless the value already specifies a sleep time.
func WithShortNap(value string) string {
	value = strings.Trim(value, "; \t")
	for part := range strings.SplitSeq(value, napSep) {
		if key, _, _ := strings.Cut(part, "="); strings.EqualFold(strings.Trim(key, " \t\""), napKey) {
			return value
		}
	}
	if value == "" {
		return shortNap
	}
	return value + napSep + shortNap
}

// ShortenNap configures the minimum sleep time for the "global stats" thread. The thread reads the
// setting only at startup. Other parts of the setting's value are preserved.
func (c *Files) ShortenNap(ctx context.Context) error {
	return c.Edit(ctx, func(f *conf.File) error {
		old, _ := f.Get(NapParameter)
		if value := WithShortNap(old.Value); value != old.Value {
			return f.Set(NapParameter, value)
		}
		return nil
	})
}
