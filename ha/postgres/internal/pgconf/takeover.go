// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgconf

import (
	"fmt"
	"maps"
	"path/filepath"
	"strings"

	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// WriteAccess writes the engine's lines to pg_ident.conf and pg_hba.conf, and changes no setting.
func (cf *Files) WriteAccess() error {
	if err := cf.EditFile("pg_ident.conf", func(t string) string { return WithBlock(t, cf.identLines()) }); err != nil {
		return err
	}
	return cf.WriteRules()
}

// DropDefaultPaths removes hba_file and ident_file from postgresql.conf if they name the default
// files. Patroni writes both as absolute paths. A copy or a rewind would carry those paths to a
// member whose data directory is elsewhere.
func (cf *Files) DropDefaultPaths() error {
	defaults := map[string]string{"hba_file": "pg_hba.conf", "ident_file": "pg_ident.conf"}
	return cf.EditFile(MainFile, func(text string) string {
		text, _ = WithoutSettings(text, func(name string) bool {
			file, isPath := defaults[name]
			return isPath && filepath.Clean(cf.readSetting(name, MainFile)) == cf.dir.Path(file)
		})
		return text
	})
}

// Disown moves the managed settings into postgresql.conf, and removes the engine's lines from
// postgresql.auto.conf. It then calls reload. The managed file is deleted last, so its presence
// shows that an interrupted call must be repeated.
func (cf *Files) Disown(reload func() error) error {
	managed, err := cf.dir.ReadFile(cf.dir.Path(pgdata.ManagedFile))
	if err != nil {
		return fmt.Errorf("configuration: %w", err)
	}
	kept, err := disowned(string(managed))
	if err != nil {
		return fmt.Errorf("%s: %w", pgdata.ManagedFile, err)
	}
	if err := cf.EditFile(MainFile, func(t string) string { return strings.Replace(t, IncludeLine+"\n", kept, 1) }); err != nil {
		return err
	}
	if err := cf.PinSync(""); err != nil {
		return err
	}
	if err := atomicfile.Remove(cf.dir.Path(memberMarker)); err != nil {
		return err
	}
	if err := reload(); err != nil {
		return err
	}
	return atomicfile.Remove(cf.dir.Path(pgdata.ManagedFile))
}

// disowned returns the settings of a managed file in a form that lets the server run without a
// manager.
func disowned(managed string) (string, error) {
	s, err := Parse(managed)
	if err != nil {
		return "", err
	}
	set, err := ParseSync(s[SyncNames])
	if err != nil {
		return "", err
	}
	synchronous := set.K > 0 && s[SyncNames] != GuardNames
	s[SyncNames] = ""
	if synchronous {
		s[SyncNames] = fmt.Sprintf("ANY %d (*)", set.K)
	}
	maps.DeleteFunc(s, func(name, _ string) bool {
		return strings.HasPrefix(name, "gausskit.") || name == "synchronized_standby_slots"
	})
	text, err := Format(s)
	return "# These settings were in effect when gausskit handed the server back.\n" + text, err
}
