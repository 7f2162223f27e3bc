// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestPeriodSelectsLines(t *testing.T) {
	during, err := parsePeriod("2h", "11:00", time.Date(2027, 1, 4, 12, 0, 0, 0, time.UTC))
	testkit.Must(t, err)
	const within = "2027-01-04 10:00:00.123 UTC [7] LOG:  first\n\tits detail\n" +
		`{"level":"info","ts":"2027-01-04T18:30:00.5+08:00","msg":"second"}` + "\n2027-01-04 05:40:00 -05 third\n2027-01-04T16:15:00.000+0530\tfourth\n"
	log := "no time\n2027-01-04T09:59:59Z early\n\tits detail\n" + within + "2027-01-04T11:00:01Z late\n\tits detail"
	if got, err := during.lines(strings.NewReader(log), 1<<20); got != within || err != nil {
		t.Errorf("lines = %q, %v; want %q", got, err, within)
	}
	for _, wrong := range [][2]string{{"yesterday", ""}, {"1h", "2h"}, {"2099-01-01 00:00", ""}} {
		if _, err := parsePeriod(wrong[0], wrong[1], time.Now()); err == nil {
			t.Errorf("parsePeriod(%q) succeeded, want an error", wrong)
		}
	}
}
