// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import "testing"

// TestWithShortNapPreservesOptions verifies that withShortNap preserves the existing options in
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
		if got := withShortNap(value); got != want || withShortNap(got) != want {
			t.Errorf("%q: %q, want %q", value, got, want)
		}
	}
}
