// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgconf

import "testing"

func FuzzFilteredKeepsTheCommand(f *testing.F) {
	for _, command := range []string{"cp /wal/%f %p", "cp /wal/%f %p # comment", "( a ); exit", "( a # b ); exit", "exec a;"} {
		f.Add(command)
	}
	f.Fuzz(func(t *testing.T, command string) {
		if command == "" || unfiltered(command) != command {
			t.Skip("not a user's command")
		}
		want := filtered(command, true)
		if got := unfiltered(want); got != command {
			t.Errorf("unfiltered(%q) = %q, want %q", want, got, command)
		}
		for _, stored := range []string{want, historyFilter + command, historyFilter + forkFilter + barFilter + command} {
			if got := filtered(stored, true); got != want {
				t.Errorf("Filtered(%q) = %q, want %q", stored, got, want)
			}
		}
	})
}
