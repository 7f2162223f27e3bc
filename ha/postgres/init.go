// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgconf"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/data/datacheck"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/engine/growth"
)

// Init runs initdb as the server's user and creates the replication role with the privileges that
// standbys and pg_rewind need. It enables data checksums, which also satisfies pg_rewind. The
// superuser has no password and uses peer authentication on the Unix socket. An interrupted
// initialization starts over. With [Config].Restore, Init restores a backup instead.
func (e *Engine) Init(ctx context.Context) error {
	return e.do(ctx, "init", func(ctx context.Context) error { return e.dir.Incomplete().Protect(ctx, e.initializer.init) })
}

// initIdleTimeout is how long initdb may run without writing to disk before it is considered hung.
const initIdleTimeout = 10 * time.Minute

// createDatabase creates the database and marks it as unused with pgdata.UnservedMarker. The caller
// must not remove pgdata.IncompleteMarker before this returns, because a directory with neither
// marker is treated as user data.
func (iz *initializer) createDatabase(ctx context.Context, password string) error {
	if iz.restore.Wanted() {
		if err := iz.markUnchecked(datacheck.Restore); err != nil {
			return err
		}
		return iz.restoreDatabase(ctx, password)
	}
	if err := iz.runInitdb(ctx, password); err != nil {
		return err
	}
	if err := iz.setUp(ctx); err != nil {
		return err
	}
	return iz.control.MarkUnserved(ctx)
}

func (iz *initializer) init(ctx context.Context, mounts *engine.MountWatch) error {
	state, err := iz.dir.State()
	if err != nil {
		return err
	}
	if state != ha.DataNone {
		return fmt.Errorf("%w (%v)", ha.ErrDataExists, state)
	}
	if err := iz.restore.Prepare(ctx); err != nil {
		return err
	}
	if err := mounts.Check(); err != nil {
		return err
	}
	if err := iz.discardInterruptedInit(ctx); err != nil {
		return err
	}
	if err := iz.dir.MakeDir(iz.cfg.DataDir); err != nil {
		return err
	}
	if err := iz.dir.CheckAccess(filepath.Dir(iz.cfg.DataDir)); err != nil { // the directory itself is chowned to the server's user
		return err
	}
	if err := engine.ClearMount(iz.cfg.DataDir); err != nil {
		return err
	}
	password, err := iz.passFile.Password(true)
	if err != nil {
		return err
	}
	if err := iz.dir.MarkIncomplete(pgdata.InitMark); err != nil {
		return err
	}
	if err := iz.dir.BindMarker(); err != nil {
		return err
	}
	target, err := iz.dir.HoldForCopy()
	if err != nil {
		return err
	}
	defer target.Close()
	iz.log.Info("initializing a new database", zap.String("data", iz.cfg.DataDir)) // this can take a minute without other output
	if err := iz.createDatabase(ctx, password); err != nil {
		cerr := target.CheckAfterProgram()
		if cerr == nil {
			cerr = pgdata.Clear(iz.cfg.DataDir)
		}
		if cerr != nil {
			return fmt.Errorf("%w (cleanup also failed: %w)", err, cerr)
		}
		return fmt.Errorf("%w", joinCleanup(err, iz.dir.MarkComplete()))
	}
	iz.log.Info("initialized a new database", zap.String("data", iz.cfg.DataDir))
	return iz.dir.MarkComplete()
}

func joinCleanup(err, mark error) error {
	if mark == nil {
		return err
	}
	return fmt.Errorf("%w (and %w)", err, mark)
}

// runInitdb creates the database in the empty data directory.
func (iz *initializer) runInitdb(ctx context.Context, password string) error {
	if err := iz.dir.MakePrivate(iz.cfg.DataDir); err != nil {
		return err
	}
	args := append([]string{
		"-D", iz.cfg.DataDir, "-U", iz.cfg.Superuser, "--encoding=UTF8", "--locale=C", "--data-checksums",
		"--auth-local=peer", "--auth-host=scram-sha-256",
	}, iz.cfg.InitOptions...)
	// initdb may take minutes on a busy machine, but it writes continuously.
	made, stop := growth.Watch(ctx, iz.cfg.DataDir, initIdleTimeout, nil)
	_, err := iz.programs.run(made, "initdb", nil, args...)
	stop()
	if err != nil {
		return err
	}
	if err := iz.conf.AdmitLocalBackups(); err != nil {
		return err
	}
	if err := iz.managed.writeFiles(pgconf.RoleSettings{Sync: pgconf.GuardNames}); err != nil {
		return err
	}
	verifier, err := pgconf.NewVerifier(password)
	if err != nil {
		return err
	}
	// In single-user mode no client can connect.
	args = slices.Concat([]string{"--single"}, iz.setupOptions(), []string{"-c", "exit_on_error=on", "postgres"})
	_, err = iz.programs.run(ctx, "postgres", []byte(roleStatements(iz.cfg.Replication.User, verifier)), args...)
	return err
}

// roleStatements returns the statements that create the replication role, one per line.
func roleStatements(user, verifier string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "CREATE ROLE %s LOGIN REPLICATION PASSWORD '%s';\n", user, verifier)
	for _, grant := range grants(user) {
		b.WriteString(grant + "\n")
	}
	return b.String()
}
