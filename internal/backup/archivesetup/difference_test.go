// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package archivesetup_test

import (
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/backup/archivesetup"
)

func TestDifference(t *testing.T) {
	const push, get = "KEY=hunter2 pgbackrest --stanza=orders archive-push %p", "KEY=hunter2 pgbackrest --stanza=orders archive-get %f %p"
	m1 := archivesetup.Setup{Mode: "on", Command: push, Restore: get}
	for name, c := range map[string]struct {
		m2   archivesetup.Setup
		want string
	}{
		"same":              {m1, ""},
		"paths of the host": {archivesetup.Setup{Mode: "on", Command: "/opt/bin/pgbackrest --pg1-path=/m2 --stanza 'orders' archive-push %p", Restore: get}, ""},
		"wrapper":           {archivesetup.Setup{Mode: "on", Command: "/usr/local/bin/push %p", Restore: "/usr/local/bin/get %f %p"}, ""},
		"library":           {archivesetup.Setup{Mode: "always", Library: "basic_archive", Restore: get}, ""},
		"directory":         {archivesetup.Setup{Mode: "on", Dest: "/mnt/wal", Command: "wal-g wal-push %p", Restore: get}, ""},
		"suspended restore": {archivesetup.Setup{Mode: "on", Command: push, RestoreSuspended: true}, ""},
		"mode":              {archivesetup.Setup{Mode: "off", Command: "(disabled)"}, "on for m1, but off for m2"},
		"no command":        {archivesetup.Setup{Mode: "on", Restore: get}, "does nothing for m2"},
		"placeholder":       {archivesetup.Setup{Mode: "always", Command: "/bin/true # later", Restore: get}, "does nothing for m2"},
		"no restore":        {archivesetup.Setup{Mode: "on", Command: push}, "set for m1, but not for m2"},
		"other stanza":      {archivesetup.Setup{Mode: "on", Command: "pgbackrest --stanza=sales archive-push %p", Restore: get}, "archive_command names different"},
		"other tool":        {archivesetup.Setup{Mode: "on", Command: push, Restore: "wal-g wal-fetch %f %p"}, "restore_command names different"},
	} {
		for _, got := range []string{archivesetup.Difference("m1", "m2", m1, c.m2), archivesetup.Difference("m2", "m1", c.m2, m1)} {
			if !strings.Contains(got, c.want) || (got == "") != (c.want == "") || strings.Contains(got, "hunter2") {
				t.Errorf("%s: Difference = %q, want %q and no part of a command", name, got, c.want)
			}
		}
	}
}
