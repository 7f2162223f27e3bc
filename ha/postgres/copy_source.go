// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/internal/engine/copycheck"
)

// CheckReadable returns an error if the server cannot read a file that another member needs for a copy or a rewind.
// If ctx is done first, the result covers the files that were checked until then.
func (e *Engine) CheckReadable(ctx context.Context) error {
	return e.sendable.Unreadable(ctx, e.copySource())
}

func (e *Engine) copySource() copycheck.Source {
	version := "PG_" + strconv.Itoa(e.programs.dataMajor()) + "_"
	skips := func(name string) bool { return backupSkips(name, version) }
	return copycheck.Source{DataDir: e.cfg.DataDir, User: e.dir.User, Skips: skips, Rejects: backupRejects}
}

// unsentNames are excludeDirContents and excludeFiles of basebackup.c. They apply in every directory.
var unsentNames = []string{ // read-only
	"pg_stat_tmp", "pg_replslot", "pg_dynshmem", "pg_notify", "pg_serial", "pg_snapshots", "pg_subtrans",
	"postgresql.auto.conf.tmp", "current_logfiles.tmp", "backup_label", "tablespace_map", "backup_manifest", "postmaster.pid", "postmaster.opts",
}

// backupSkips reports whether the server leaves an entry out of a base backup (basebackup.c: sendDir). Of a
// tablespace it sends only the directory whose name begins with version.
func backupSkips(name, version string) bool {
	base := path.Base(name)
	if path.Dir(path.Dir(name)) == "pg_tblspc" {
		return !strings.HasPrefix(base, version)
	}
	temporary := strings.HasPrefix(base, "pgsql_tmp") || strings.HasPrefix(base, "pg_internal.init")
	return temporary || name == "pg_wal" || slices.Contains(unsentNames, base)
}

// databaseFile matches the names that pgdata.CheckNothingSkipped requires in a copy.
var databaseFile = regexp.MustCompile( // read-only
	`^(base|global|pg_xact|pg_multixact|pg_commit_ts|pg_twophase|pg_logical|pg_tblspc/\d+/PG_\w+/\d+)(/\w[\w.]*)*$`)

// backupRejects returns why pg_basebackup cannot copy a readable entry, or "".
func backupRejects(name string, mode fs.FileMode) string {
	const longest = 99 // tar.c: tarCreateHeader
	sent := mode.IsDir() || mode.IsRegular()
	switch {
	case mode&fs.ModeSymlink != 0 && databaseFile.MatchString(name):
		return "pg_basebackup skips symbolic links; replace the link with its target, or use a tablespace"
	case sent && len(name) > longest && !strings.HasPrefix(name, "pg_tblspc/"):
		return "pg_basebackup needs a path of at most 99 bytes below the data directory"
	}
	return ""
}
