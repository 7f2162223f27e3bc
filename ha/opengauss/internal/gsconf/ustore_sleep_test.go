// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gsconf

import "testing"

// TestWithShortNapPreservesOptions verifies that WithShortNap preserves the existing options in
// ustore_attr, including an explicit sleep time.
func TestWithShortNapPreservesOptions(t *testing.T) {
	for value, want := range map[string]string{
		"":                               "ustats_tracker_naptime=1",
		" ; ":                            "ustats_tracker_naptime=1",
		"ustore_verify_level=NONE":       "ustore_verify_level=NONE;ustats_tracker_naptime=1",
		"ustore_verify_level=NONE;":      "ustore_verify_level=NONE;ustats_tracker_naptime=1",
		"ustats_tracker_naptime=1":       "ustats_tracker_naptime=1",
		"a=b; UStats_Tracker_Naptime =7": "a=b; UStats_Tracker_Naptime =7",
	} {
		if got := WithShortNap(value); got != want || WithShortNap(got) != want {
			t.Errorf("%q: %q, want %q", value, got, want)
		}
	}
}
