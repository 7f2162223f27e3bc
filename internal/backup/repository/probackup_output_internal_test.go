// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository

import (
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
