// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import "testing"

// TestListenAddressesCoverTheBindAddress reflects the behaviour of real servers: a main standby
// that listens only on 127.0.0.13 cannot connect to itself at 0.0.0.0.
func TestListenAddressesCoverTheBindAddress(t *testing.T) {
	for _, x := range []struct {
		listens, address string
		want             bool
	}{
		{"localhost", "0.0.0.0", true},
		{"127.0.0.1", "0.0.0.0", true},
		{"*", "10.0.0.1", true},
		{"0.0.0.0", "10.0.0.1", true},
		{"localhost, 10.0.0.1", "10.0.0.1", true},
		{"localhost,db1", "10.0.0.1", true},
		{"localhost", "127.0.0.1", true},
		{"localhost", "10.0.0.1", false},
		{"10.0.0.1", "0.0.0.0", false},
		{"10.0.0.2", "10.0.0.1", false},
		{"", "10.0.0.1", false},
	} {
		if got := covers(x.listens, x.address); got != x.want {
			t.Errorf("listen_addresses '%s', local_bind_address %s: %t", x.listens, x.address, got)
		}
	}
}
