// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package restore

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/command"
)

// CheckManifest compares the files of pg_basebackup with their checksums, which finds damage in pages that
// the quick check does not sample. Other tools check their files while they restore them. The programs
// argument is the directory of the server's programs.
func (j *Job) CheckManifest(ctx context.Context, programs string) error {
	const tail = 16 << 10 // the WAL ranges are at the end
	manifest := filepath.Join(j.DataDir, "backup_manifest")
	info, err := os.Stat(manifest)
	backup, berr := readBackup(j.DataDir)
	if err != nil || berr != nil {
		return nil // the caller reports a missing database
	}
	// A data directory can contain the manifest of the copy that once created it.
	if !strings.Contains(engine.ReadLogEnd(manifest, max(0, info.Size()-tail)), `"Start-LSN": "`+backup.label+`"`) {
		return nil
	}
	program := filepath.Join(programs, "pg_verifybackup")
	if _, err := os.Stat(program); errors.Is(err, fs.ErrNotExist) && j.scratch == "" {
		j.Log.Warn("cannot compare the backup with its manifest, because the program is not installed", zap.String("program", program))
		return nil
	}
	unlink, err := j.linkMappedTablespaces()
	if err != nil {
		return err
	}
	j.begin("comparing the files with the backup's manifest")
	out, err := command.Cmd{Path: program, Args: []string{"--no-parse-wal", "--quiet", j.DataDir}, Env: j.Environment, User: j.Account.User}.Run(ctx)
	if exit, ok := errors.AsType[*command.ExitError](err); ok && exit.Signal == "" {
		err = j.manifestDifference(string(out.Stderr))
	}
	return errors.Join(err, unlink())
}

// linkMappedTablespaces creates the links in pg_tblspc that the tool has left to the server, and returns a
// function that removes them.
func (j *Job) linkMappedTablespaces() (unlink func() error, err error) {
	mapped, err := j.mappedTablespaces()
	if err != nil {
		return nil, err
	}
	var links []string
	for id, dir := range mapped {
		link := filepath.Join(j.DataDir, "pg_tblspc", id)
		if err := os.Symlink(dir, link); err == nil {
			links = append(links, link)
		} else if !errors.Is(err, fs.ErrExist) {
			return nil, err
		}
	}
	return func() (err error) {
		for _, link := range links {
			err = errors.Join(err, os.Remove(link))
		}
		return err
	}, nil
}

// firstDirectory matches the first element of the relative path that pg_verifybackup quotes in a message.
var firstDirectory = regexp.MustCompile(`"([^"/]+)[^"]*"`) // read-only

// manifestDifference returns the first difference in the output of pg_verifybackup that matters. The command
// of a restore may adapt the configuration and the tablespace map to the new host.
func (j *Job) manifestDifference(output string) error {
	for line := range strings.Lines(output) {
		if strings.Contains(line, "is present on disk but not in the manifest") {
			continue
		}
		line = strings.TrimSpace(line)
		if j.scratch != "" {
			return fmt.Errorf("%.300s", line)
		}
		if name := firstDirectory.FindStringSubmatch(line); name == nil || holdsData(name[1]) {
			return fmt.Errorf("%.300s; restore another backup, or accept the damage by deleting backup_manifest in the restore command", line)
		}
	}
	return nil
}

// holdsData reports whether an entry of the data directory is part of the database, unlike configuration
// files, certificates and logs.
func holdsData(name string) bool {
	auxiliary := name == "pg_log" || filepath.Ext(name) == ".conf"
	return name == "base" || name == "global" || (strings.HasPrefix(name, "pg_") && !auxiliary)
}
