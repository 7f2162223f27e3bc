// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"fmt"

	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/engine"
)

var (
	// ErrNoPostgres means that no PostgreSQL server binaries were found.
	ErrNoPostgres = errors.New("postgres: no server binaries found")
	// ErrPortInUse means that another program is listening on the member's port.
	ErrPortInUse = errors.New("postgres: port is in use")
	// ErrForeignData means that the directory contains files that the engine must not modify:
	// either they are not a database, or they belong to another cluster.
	ErrForeignData = pgdata.ErrForeignData // read-only
	// ErrVersion means that the binaries and the data directory have different major versions.
	ErrVersion = errors.New("postgres: binaries do not match the version of the data directory")
	// ErrUnfinishedRestore means that the data is being restored to a recovery target that the
	// server has not reached yet.
	ErrUnfinishedRestore = errors.New("postgres: data directory is being restored")
	// ErrPermission means that the owner or mode of a file or directory prevents the server from
	// running.
	ErrPermission = pgdata.ErrPermission // read-only
)

// CommandError describes the failure of a PostgreSQL program. Line holds the relevant lines of its
// output or of the server log, and contains no secrets.
type CommandError struct {
	Command  string // "pg_rewind"
	ExitCode int    // -1 if killed by a signal or unknown
	Line     string
}

// Error returns the program name, the exit status and the relevant output.
func (e *CommandError) Error() string {
	if e.Line == "" {
		return fmt.Sprintf("%s: exit status %d", e.Command, e.ExitCode)
	}
	return fmt.Sprintf("%s: exit status %d: %s", e.Command, e.ExitCode, e.Line)
}

// uncertain marks a non-nil err as coming from an action that may have taken effect.
func uncertain(err error) error { return engine.Uncertain(err) }

// ended returns the error of ctx, annotated with what was being waited for.
func ended(ctx context.Context, waiting string) error { return engine.Ended(ctx, waiting) }
