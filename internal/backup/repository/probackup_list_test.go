// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build linux

package repository

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestListSurvivesConcurrentChanges replaces sed with a script that first deletes its input, as another member might.
func TestListSurvivesConcurrentChanges(t *testing.T) {
	const deleteSecond = `case $2 in */2) rm "$2"; esac`
	for _, c := range []struct{ name, interference, wantError string }{
		{"a temporary file is not read", `case $2 in *.new) exit 1; esac`, ""},
		{"an archive is removed", deleteSecond, ""},
		{"a lasting error is reported", `echo the cause >&2; exit 1`, "the cause"},
	} {
		t.Run(c.name, func(t *testing.T) {
			bin := t.TempDir()
			p := probackup{Setup{Location: Location{Path: t.TempDir()}, Env: []string{"PATH=" + bin + ":/usr/bin:/bin"}}}
			sed := "#!/bin/sh\n" + c.interference + "\nPATH=/usr/bin:/bin exec sed \"$@\"\n"
			testkit.Must(t, os.WriteFile(filepath.Join(bin, "sed"), []byte(sed), 0o700))
			for _, name := range []string{"owners/1", "owners/1.new", "owners/2", "backups/1/pg_probackup.conf"} {
				testkit.Must(t, os.MkdirAll(filepath.Dir(p.path(name)), 0o700))
				testkit.Must(t, os.WriteFile(p.path(name), []byte("10.0.0.11\n"), 0o600))
			}
			all, err := p.List(t.Context())
			if c.wantError != "" {
				if !strings.Contains(fmt.Sprint(err), c.wantError) {
					t.Errorf("List = %v, want an error with %q", err, c.wantError)
				}
				return
			}
			if err != nil || len(all) != 1 || !slices.Equal(all[0].Owners, []string{"10.0.0.11"}) {
				t.Errorf("List = %+v, %v, want one archive with its owner", all, err)
			}
		})
	}
}
