// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestNoiseFilterKeepsErrors(t *testing.T) {
	const bar = "Progress: [=    ] 2% (48/2057, done_files/total_files). backup file \r"
	const failure = bar + "ERROR: Cannot write to file\n"
	text := "  \r[2027-01-02 04:16:54]: keepalive message is received\n" + bar + bar + "\nWARNING: Skip .recycle\n" + failure + "another line\n"
	var out strings.Builder
	filter := &noiseFilter{out: &out}
	for i := range len(text) {
		_, err := filter.Write([]byte(text[i : i+1]))
		testkit.Must(t, err)
	}
	if want := failure + "another line\n"; out.String() != want {
		t.Errorf("the output is %q, want %q", out.String(), want)
	}
}

type progressLog struct {
	strings.Builder
	reports []string
}

func (p *progressLog) Progress(text string) { p.reports = append(p.reports, text) }

func TestProgressBarsAreReportedBeforeTheirLineEnds(t *testing.T) {
	var out progressLog
	filter := &noiseFilter{out: &out}
	fmt.Fprint(filter, "Progress: [=    ] 20% (2/10, done_files/total_files). backup file \r")
	fmt.Fprint(filter, "Progress: [==   ] 40% (4/10, sync_files/total_files). Sync backup file \r")
	if got, want := strings.Join(out.reports, "; "), "2 of 10 files copied; 4 of 10 files synced"; got != want || out.Len() > 0 {
		t.Errorf("progress = %q with the output %q, want %q and no output", got, out.String(), want)
	}
}
