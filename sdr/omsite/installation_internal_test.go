// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"strings"
	"testing"
)

// TestSSHConnectionsAreShared verifies that ssh shares connections only if it can create the socket.
func TestSSHConnectionsAreShared(t *testing.T) {
	for dir, want := range map[string]string{
		"/tmp/gausskit1":              "-p 2222 -o ControlMaster=auto -o ControlPersist=10 -o ControlPath=/tmp/gausskit1/%C",
		"":                            "-p 2222",
		"/my tmp/gausskit1":           "-p 2222",
		"/" + strings.Repeat("x", 44): "-p 2222",
	} {
		if got := strings.Join(sshHosts{map[string]uint16{"db1": 2222}, dir}.options("db1"), " "); got != want {
			t.Errorf("options with the directory %q = %q, want %q", dir, got, want)
		}
	}
}
