// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgconf

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"strings"

	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/backup/restore"
)

// BackupSetting returns the value of a setting in the files of a restored backup, including the
// managed file of the member that was backed up.
func (cf *Files) BackupSetting(name string) string {
	text, _ := cf.dir.ReadFile(cf.dir.Path(pgdata.ManagedFile)) // missing if gausskit did not manage the source
	managed, _ := Parse(string(text))
	return unfiltered(cmp.Or(cf.AutoSetting(name), managed[name], cf.readSetting(name, MainFile)))
}

// DropSourceSettings removes the settings that tie a restored backup to its source: paths,
// addresses, the archive and recovery targets. It also creates missing configuration files, because
// Debian keeps them outside the data directory.
func (cf *Files) DropSourceSettings() error {
	for _, name := range []string{MainFile, AutoFile, "pg_hba.conf", "pg_ident.conf"} {
		if _, err := os.Stat(cf.dir.Path(name)); errors.Is(err, fs.ErrNotExist) {
			if err := cf.dir.Write(name, ""); err != nil {
				return err
			}
		}
	}
	// A library's destination that was set with ALTER SYSTEM would override that of the new cluster.
	library := cf.BackupSetting("archive_library")
	drop := func(text string) string {
		text, _ = WithoutSettings(text, func(name string) bool {
			archive := restore.IsArchiveSetting(name) || (library != "" && strings.HasPrefix(name, restore.LibraryPrefix(library)))
			return archive || name == "recovery_min_apply_delay" || (IsManaged(name) && !strings.HasPrefix(name, "include"))
		})
		return text
	}
	if err := cf.EditFile(MainFile, drop); err != nil {
		return err
	}
	return cf.EditFile(AutoFile, drop)
}

// Isolate changes the content of the managed file so that a restored database does not use its
// source's archive. It leaves the settings of any other database unchanged.
func (cf *Files) Isolate(settings map[string]string) (map[string]string, error) {
	id, err := restore.ReadID(cf.dir.DataDir)
	if id == "" {
		return settings, err
	}
	settings = id.Isolate(settings)
	for _, name := range []string{"archive_command", "archive_library", RestoreSetting, "archive_cleanup_command", "recovery_end_command"} {
		if settings[name] == "" && cf.readSetting(name, MainFile) != "" {
			settings[name] = "" // overrides a file that postgresql.conf includes
		}
	}
	return settings, nil
}

// permitted returns a restore_command, or "" if the command might read the archive of the cluster
// from which this database was restored.
func (cf *Files) permitted(command string) string {
	if id, err := restore.ReadID(cf.dir.DataDir); err != nil || !id.Permits(command) {
		return ""
	}
	return command
}
