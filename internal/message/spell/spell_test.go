// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package spell

import "testing"

func TestDistance(t *testing.T) {
	for _, tt := range []struct {
		a, b string
		want int
	}{
		{"", "", 0}, {"", "abc", 3}, {"store", "store", 0}, {"stroe", "store", 1}, {"endpoint", "endpoints", 1}, {"name", "lame", 1}, {"a", "bc", 2},
	} {
		if got, back := Distance(tt.a, tt.b), Distance(tt.b, tt.a); got != tt.want || back != tt.want {
			t.Errorf("from %q to %q it is %d, and back %d; want %d", tt.a, tt.b, got, back, tt.want)
		}
	}
}

func TestNearest(t *testing.T) {
	words := []string{"name", "address", "endpoints", "tls"}
	for word, want := range map[string]string{
		"adress": "address", "endpoint": "endpoints", "nmae": "name", "tsl": "tls", "watchdog": "", "": "",
	} {
		if got := Nearest(word, words); got != want {
			t.Errorf("%q is near %q, want %q", word, got, want)
		}
	}
}
