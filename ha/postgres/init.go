// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"fmt"
	"path/filepath"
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
	return e.do(ctx, "init", func(ctx context.Context) error { return e.dir.Incomplete().Protect(ctx, e.init) })
}

// initIdleTimeout is how long initdb may run without writing to disk before it is considered hung.
const initIdleTimeout = 10 * time.Minute

// createDatabase creates the database and marks it as unused with pgdata.UnservedMarker. The caller
// must not remove pgdata.IncompleteMarker before this returns, because a directory with neither
// marker is treated as user data.
func (e *Engine) createDatabase(ctx context.Context, password string) error {
	if e.restore.Wanted() {
		if err := e.markUnchecked(datacheck.Restore); err != nil {
			return err
		}
		return e.restoreDatabase(ctx, password)
	}
	if err := e.runInitdb(ctx, password); err != nil {
		return err
	}
	if err := e.setUp(ctx); err != nil {
		return err
	}
	return e.control.MarkUnserved(ctx)
}

func (e *Engine) init(ctx context.Context, mounts *engine.MountWatch) error {
	state, err := e.dir.State()
	if err != nil {
		return err
	}
	if state != ha.DataNone {
		return fmt.Errorf("%w (%v)", ha.ErrDataExists, state)
	}
	if err := e.restore.Prepare(ctx); err != nil {
		return err
	}
	if err := mounts.Check(); err != nil {
		return err
	}
	if err := e.discardInterruptedInit(ctx); err != nil {
		return err
	}
	if err := e.dir.MakeDir(e.cfg.DataDir); err != nil {
		return err
	}
	if err := e.dir.CheckAccess(filepath.Dir(e.cfg.DataDir)); err != nil { // the directory itself is chowned to the server's user
		return err
	}
	if err := engine.ClearMount(e.cfg.DataDir); err != nil {
		return err
	}
	password, err := e.passFile.Password(true)
	if err != nil {
		return err
	}
	if err := e.dir.MarkIncomplete(pgdata.InitMark); err != nil {
		return err
	}
	if err := e.dir.BindMarker(); err != nil {
		return err
	}
	target, err := e.dir.HoldForCopy()
	if err != nil {
		return err
	}
	defer target.Close()
	e.log.Info("initializing a new database", zap.String("data", e.cfg.DataDir)) // this can take a minute without other output
	if err := e.createDatabase(ctx, password); err != nil {
		cerr := target.CheckAfterProgram()
		if cerr == nil {
			cerr = pgdata.Clear(e.cfg.DataDir)
		}
		if cerr != nil {
			return fmt.Errorf("%w (cleanup also failed: %w)", err, cerr)
		}
		return fmt.Errorf("%w", joinCleanup(err, e.dir.MarkComplete()))
	}
	e.log.Info("initialized a new database", zap.String("data", e.cfg.DataDir))
	return e.dir.MarkComplete()
}

func joinCleanup(err, mark error) error {
	if mark == nil {
		return err
	}
	return fmt.Errorf("%w (and %w)", err, mark)
}

// runInitdb creates the database in the empty data directory.
func (e *Engine) runInitdb(ctx context.Context, password string) error {
	if err := e.dir.MakePrivate(e.cfg.DataDir); err != nil {
		return err
	}
	args := append([]string{
		"-D", e.cfg.DataDir, "-U", e.cfg.Superuser, "--encoding=UTF8", "--locale=C", "--data-checksums",
		"--auth-local=peer", "--auth-host=scram-sha-256",
	}, e.cfg.InitOptions...)
	// initdb may take minutes on a busy machine, but it writes continuously.
	made, stop := growth.Watch(ctx, e.cfg.DataDir, initIdleTimeout, nil)
	_, err := e.programs.run(made, "initdb", nil, args...)
	if stop(); err != nil {
		return err
	}
	if err := e.conf.AdmitLocalBackups(); err != nil {
		return err
	}
	if err := e.writeFiles(pgconf.RoleSettings{Sync: pgconf.GuardNames}); err != nil {
		return err
	}
	verifier, err := pgconf.NewVerifier(password)
	if err != nil {
		return err
	}
	// In single-user mode no client can connect, and synchronous commits have no standby to wait
	// for.
	_, err = e.programs.run(ctx, "postgres", []byte(roleStatements(e.cfg.Replication.User, verifier)),
		"--single", "-D", e.cfg.DataDir, "-c", "exit_on_error=on", "-c", "synchronous_standby_names=", "postgres")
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
