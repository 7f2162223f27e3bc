// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/gausskit/gausskit/operator/internal/podfs"
)

// setUp is setup.program of the member file, which provides the connection in the environment. Its argument is a database.
func setUp(ctx context.Context, o options) error {
	if len(o.args) != 1 {
		return errors.New("setup: want the name of a database")
	}
	psql := exec.CommandContext(ctx, "psql", "--no-psqlrc", "--set=ON_ERROR_STOP=1",
		"--set=VERBOSITY=terse", "--file="+filepath.Join(podfs.Config, podfs.SetupSQL))
	psql.Env = append(os.Environ(), "PGDATABASE="+o.args[0], "PGCLIENTENCODING=UTF8")
	_, err := output(psql)
	return err
}

// output runs a program. Its error ends with the program's messages, whose last line the member reports.
func output(cmd *exec.Cmd) ([]byte, error) {
	out, err := cmd.Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		err = fmt.Errorf("%s: %w: %s", cmd.Args[0], err, bytes.TrimSpace(exit.Stderr))
	}
	return out, err
}

// keptSettings prints the parameters that a standby needs, or that initdb chooses, as lines of postgresql.conf.
const keptSettings = `SELECT name || ' = ' || quote_literal(setting) FROM pg_catalog.pg_settings WHERE lower(name) IN (
	'max_connections', 'max_worker_processes', 'max_prepared_transactions', 'max_locks_per_transaction',
	'timezone', 'datestyle', 'default_text_search_config', 'lc_monetary', 'lc_numeric', 'lc_time')`

// importDatabase is server.afterCopy of a standby cluster. It replaces the configuration of a server that gausskit does not
// run, because that names the paths, the archive and the trusted clients of another machine.
func importDatabase(ctx context.Context, _ options) error {
	if _, err := os.Stat(filepath.Join(podfs.DataDir, "gausskit.conf")); err == nil {
		return nil
	}
	host, port, err := net.SplitHostPort(os.Getenv("GAUSSKIT_UPSTREAM"))
	if err != nil {
		return err
	}
	password, err := os.ReadFile(filepath.Join(podfs.Config, podfs.ReplicationPassword))
	if err != nil {
		return err
	}
	psql := exec.CommandContext(ctx, "psql", "--no-psqlrc", "--no-align", "--tuples-only", "--no-password", "--command="+keptSettings)
	psql.Env = append(os.Environ(), "PGHOST="+host, "PGPORT="+port, "PGUSER=gausskit", "PGPASSWORD="+string(password), "PGDATABASE=postgres",
		"PGCONNECT_TIMEOUT=30", "PGSSLMODE=verify-ca", "PGSSLROOTCERT="+filepath.Join(podfs.Config, podfs.SourceAuthorities))
	settings, err := output(psql)
	if err != nil {
		return err
	}
	var errs []error
	for name, text := range map[string]string{
		"postgresql.conf": string(settings), "postgresql.auto.conf": "", "pg_ident.conf": "", "pg_hba.conf": "local all all peer\nlocal replication all peer\n",
	} {
		errs = append(errs, replaceFile(filepath.Join(podfs.DataDir, name), text))
	}
	return errors.Join(errs...)
}

// replaceFile also replaces a read-only file.
func replaceFile(name, text string) error {
	if err := os.RemoveAll(name); err != nil {
		return err
	}
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_SYNC, 0o600)
	if err != nil {
		return err
	}
	_, err = f.WriteString(text)
	return errors.Join(err, f.Close())
}
