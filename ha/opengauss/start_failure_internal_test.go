// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import "testing"

func TestFailedStartQuotesTheCollectorsLog(t *testing.T) {
	const (
		warning  = "0 [BACKEND] WARNING:  could not create any HA TCP/IP sockets\n"
		harmless = "0 [BACKEND] WARNING:  failed to open feature control file, please check whether it exists: FileName=gaussdb.version\n"
		early    = "0 [BACKEND] FATAL:  could not create shared memory segment: Cannot allocate memory\n"
		panicked = "2027-01-04 13:00:00.000 [BACKEND] PANIC:  could not locate a valid checkpoint record\n"
		session  = "2027-01-04 13:00:00.100 [BACKEND] FATAL:  the database system is starting up\n"
	)
	for _, c := range []struct{ output, collected, want string }{
		{warning, panicked + session, "PANIC: could not locate a valid checkpoint record"},
		{harmless, session, "its log has no error, only a warning, which may be unrelated: " + whyFailed(harmless)},
		{warning + early, "", whyFailed(early)},
		{early, "", whyFailed(early)},
		{early, session, whyFailed(early)},
	} {
		if got := whyExited(c.output, c.collected); got != c.want {
			t.Errorf("whyExited(%q, %q) = %q, want %q", c.output, c.collected, got, c.want)
		}
	}
}
