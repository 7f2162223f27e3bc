// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package schedule_test

import (
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/backup/schedule"
)

func TestDue(t *testing.T) {
	last := time.Date(2026, 3, 14, 11, 0, 0, 0, time.FixedZone("", 9*3600)) // 02:00 UTC
	for text, wait := range map[string]time.Duration{
		"30 2 * * *": 30 * time.Minute, "0 2 * * *": 24 * time.Hour, "@daily": 22 * time.Hour, "@every 30s": 30 * time.Second, "0 0 * * mon": 46 * time.Hour,
	} {
		s, err := schedule.Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		early, onTime, late := s.Due(last, last.Add(wait-time.Second)), s.Due(last, last.Add(wait)), s.Due(last, last.AddDate(1, 0, 0))
		if early || !onTime || !late || !s.Due(time.Time{}, last) {
			t.Errorf("%q is due early %v, on time %v, late %v; want it due after %v, and without a last run", text, early, onTime, late, wait)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, text := range []string{"", "TZ=UTC", "* * * *", "0 0 30 2 *", "61 * * * *", "@every -1h", "@every 1ms", "@never"} {
		if _, err := schedule.Parse(text); err == nil {
			f.Errorf("Parse(%q) succeeded, want an error", text)
		}
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		now := time.Unix(1e9, 0)
		if s, err := schedule.Parse(text); err == nil && s.Due(now, now) {
			t.Errorf("%q is due again at once", text)
		}
	})
}
