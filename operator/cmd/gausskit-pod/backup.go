// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/gausskit/gausskit/operator/internal/endpoints"
	"github.com/gausskit/gausskit/operator/internal/podfs"
	"github.com/gausskit/gausskit/operator/internal/repository"
)

// ownDatabase returns the directory of the database in this Pod. A Pod that was created before
// backups were enabled lacks the volume, and must not write to its own file system instead.
func (o options) ownDatabase() (repository.Database, error) {
	if _, err := os.Stat(podfs.Backups); err != nil {
		return "", errors.New("this Pod does not have the backup volume yet")
	}
	return repository.Of(o.repository, o.idFile)
}

// archive is the archive_command. Its arguments are %p and %f.
func archive(_ context.Context, o options) error {
	if len(o.args) != 2 {
		return errors.New("archive: want a path and a file name")
	}
	database, err := o.ownDatabase()
	if err != nil {
		return err
	}
	term, err := o.primaryTerm(o.args[0], o.args[1])
	if err != nil {
		return err
	}
	return database.Archive(o.args[0], o.args[1], term)
}

// primaryTerm returns the term of an openGauss primary that archives a file. Only a primary's server archives the files in its
// WAL directory. A manager passes copies, also on a standby, whose term can be from a failed promotion.
func (o options) primaryTerm(path, name string) (repository.Term, error) {
	dataDir := filepath.Dir(o.idFile)
	byServer := isSameFile(path, filepath.Join(dataDir, "pg_xlog", name))
	if !o.isOpenGauss() || (!byServer && os.Getenv("GAUSSKIT_ON_PRIMARY") != "true") {
		return repository.NoTerm, nil
	}
	return repository.ReadTerm(dataDir)
}

func isSameFile(a, b string) bool {
	first, firstErr := os.Stat(a)
	second, secondErr := os.Stat(b)
	return firstErr == nil && secondErr == nil && os.SameFile(first, second)
}

// fetch is the restore_command. Its arguments are %f and %p. Without -repository it reads the archive
// that restore has chosen.
func fetch(_ context.Context, o options) error {
	if len(o.args) != 2 {
		return errors.New("fetch: want a file name and a path")
	}
	if o.repository == "" {
		chosen, err := os.ReadFile(podfs.RestoreSource)
		if err != nil {
			return err
		}
		return repository.Database(chosen).Fetch(o.args[0], o.args[1])
	}
	database, err := o.ownDatabase()
	if err != nil {
		return err
	}
	return database.Fetch(o.args[0], o.args[1])
}

// backup is backup.run of the member file, which provides the connection in the environment.
func backup(ctx context.Context, o options) error {
	database, err := o.ownDatabase()
	if err != nil {
		return err
	}
	err = database.Take(time.Now, func(dir string) error {
		tool := exec.CommandContext(ctx, "pg_basebackup", "--format=tar", "--gzip", "--compress=1", "--checkpoint=fast", "--pgdata", dir)
		if o.isOpenGauss() {
			tool = exec.CommandContext(ctx, "gs_basebackup", "-h", os.Getenv("PGHOST"), "-p", os.Getenv("PGPORT"), "-Ft", "-z", "-X", "fetch", "-c", "fast", "-D", dir)
		}
		if out, err := tool.CombinedOutput(); err != nil {
			return fmt.Errorf("%s: %w: %s", tool.Args[0], err, out)
		}
		return confirmRole(ctx)
	})
	if err != nil {
		return err
	}
	return database.Prune(o.keep)
}

// confirmRole fails on a primary that may have been replaced. Its backup could end in WAL that the cluster
// has abandoned, and must not displace a good one.
func confirmRole(ctx context.Context) error {
	for range 10 { // the manager may be restarting
		if endpoints.Passes(ctx, localManager(), "/read-only") {
			return nil
		}
		time.Sleep(time.Second / 2)
	}
	return errors.New("this member is no longer the primary or a working standby")
}

// restore copies a backup into the working directory, where gausskit unpacks it. With -source it is
// setup.restore.run, and otherwise backupVerify.run.
func restore(_ context.Context, o options) error {
	backups, err := o.restorable()
	if err != nil {
		return err
	}
	chosen, err := repository.Choose(backups, o.time)
	if err != nil {
		return err
	}
	if o.source != "" {
		if err := os.WriteFile(podfs.RestoreSource, []byte(chosen.Database), 0o600); err != nil {
			return err
		}
	}
	fmt.Println("restoring", chosen.Dir)
	return copyTree(chosen.Dir, ".")
}

func (o options) restorable() ([]repository.Backup, error) {
	if o.source != "" {
		return repository.All(o.source)
	}
	database, err := o.ownDatabase()
	if err != nil {
		return nil, err
	}
	return database.Backups()
}
