// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package clocks

import (
	"fmt"
	"testing"
	"time"
)

const day = 24 * time.Hour

// readings returns the readings of m2, m3 and so on, each one second wide.
func readings(offsets ...time.Duration) (list []Reading) {
	for i, d := range offsets {
		list = append(list, Reading{fmt.Sprint("m", i+2), d - time.Second/2, d + time.Second/2})
	}
	return list
}

func TestVerdictAndAlarm(t *testing.T) {
	const others = " the other hosts' clocks"
	for name, tt := range map[string]struct {
		facts            Facts
		state            State
		schedule, expire bool
		alarm            string
	}{
		"all agree":            {Facts{Readings: readings(0, time.Second)}, Confirmed, true, true, ""},
		"slow responses":       {Facts{Readings: []Reading{{"m2", -time.Second, 9 * time.Second}, {"m3", -9 * time.Second, 0}}}, Confirmed, true, true, ""},
		"ahead":                {Facts{Readings: readings(-30*day, -30*day)}, Wrong, false, false, "the clock of m1 is 30 days ahead of" + others},
		"steady, but outvoted": {Facts{Readings: readings(time.Hour, time.Hour), Steady: true}, Wrong, false, false, "the clock of m1 is 1h0m0s behind" + others},
		"slightly behind":      {Facts{Readings: readings(9*time.Second, 9*time.Second)}, Confirmed, true, true, "the clock of m1 is 9s behind" + others},
		"another is wrong":     {Facts{Readings: readings(0, -time.Hour)}, Confirmed, true, true, "the clock of m3 is 1h0m0s behind" + others},
		"two differ":           {Facts{Readings: readings(time.Hour), Alone: day}, Disputed, false, false, "the clock of m1 is 1h0m0s behind the clock of m2"},
		"the other jumped":     {Facts{Readings: readings(time.Hour), Steady: true}, Confirmed, true, true, "the clock of m2 is 1h0m0s ahead of the clock of m1"},
		"two against two": {Facts{Readings: readings(0, 3*day, 3*day)}, Disputed, false, false,
			"the clock of m3 is 3 days ahead of the clock of m2; the clock of m4 is 3 days ahead of the clock of m2"},
		"extremes": {Facts{Readings: readings(maxOffset, -maxOffset), Steady: true}, Confirmed, true, true,
			"the clock of m2 is 36500 days ahead of the clock of m1; the clock of m3 is 36500 days behind the clock of m1"},
		"only host":         {Facts{Single: true}, Single, true, true, ""},
		"the others died":   {Facts{Steady: true}, Confirmed, true, true, ""},
		"booted alone":      {Facts{Alone: time.Minute}, Unconfirmed, false, false, ""},
		"alone for minutes": {Facts{Alone: 5 * time.Minute}, Unconfirmed, true, false, ""},
		"alone for an hour": {Facts{Alone: time.Hour}, Unconfirmed, true, true, ""},
	} {
		tt.facts.Self = "m1"
		if v := Judge(tt.facts); v.State != tt.state || v.MaySchedule() != tt.schedule || v.MayExpire() != tt.expire {
			t.Errorf("%s: Judge() = %#v, want state %d, schedules %t, expiry %t", name, v, tt.state, tt.schedule, tt.expire)
		}
		if got := Describe(Outliers(tt.facts, nil)); got != tt.alarm {
			t.Errorf("%s: alarm = %q, want %q", name, got, tt.alarm)
		}
	}
}

// Each change of the alarm is a write to the store.
func TestAlarmDoesNotFollowTheRounding(t *testing.T) {
	for offset := time.Duration(0); offset < 20*time.Second; offset += 100 * time.Millisecond {
		var outliers []Outlier
		changes := 0
		for i := range time.Duration(100) {
			before, rounding := Describe(outliers), i*370*time.Millisecond%time.Second-time.Second/2
			outliers = Outliers(Facts{Self: "m1", Steady: true, Readings: readings(-rounding, offset+rounding)}, outliers)
			if Describe(outliers) != before {
				changes++
			}
		}
		if changes > 1 || (offset > 5*time.Second && changes == 0) || (offset < 2*time.Second && changes != 0) {
			t.Errorf("with an offset of %v, the alarm changed %d times, and is now %q", offset, changes, Describe(outliers))
		}
	}
}
