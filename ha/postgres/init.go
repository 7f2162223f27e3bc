// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/growth"
)

// Init runs initdb as the server's user and creates the replication role with the privileges that
// standbys and pg_rewind need. It enables data checksums, which also satisfies pg_rewind. The
// superuser has no password and uses peer authentication on the Unix socket. An interrupted
// initialization starts over.
func (e *Engine) Init(ctx context.Context) error {
	return e.do(ctx, "init", func(ctx context.Context) error { return e.init(ctx) })
}

const (
	initMark = "initialisation"
	// initQuiet is how long initdb may write nothing before it is considered hung.
	initQuiet = 10 * time.Minute
)

// halfMade reports whether an initialization was interrupted, in which case its files can be
// discarded.
func (e *Engine) halfMade() bool {
	mark, err := os.ReadFile(e.runPath(brokenMarker))
	return err == nil && strings.TrimSpace(string(mark)) == initMark
}

// bear fills the data directory and marks it as never written to. The caller removes brokenMarker
// only afterwards, because complete data without unservedMarker is treated as user data.
func (e *Engine) bear(ctx context.Context, password Secret) error {
	if err := e.fill(ctx, password); err != nil {
		return err
	}
	if err := e.setUp(ctx); err != nil {
		return err
	}
	return e.markUnserved(ctx)
}

func (e *Engine) init(ctx context.Context) error {
	state, err := e.dataState()
	if err != nil {
		return err
	}
	if state != ha.DataNone {
		return fmt.Errorf("%w (%v)", ha.ErrDataExists, state)
	}
	if e.halfMade() {
		if err := emptyDir(e.cfg.DataDir); err != nil {
			return err
		}
	}
	if err := e.makeDir(e.cfg.DataDir); err != nil {
		return err
	}
	if err := e.canRead(filepath.Dir(e.cfg.DataDir)); err != nil { // the directory itself is chowned to the server's user
		return err
	}
	if err := engine.ClearMount(e.cfg.DataDir); err != nil {
		return err
	}
	password, err := e.password(true)
	if err != nil {
		return err
	}
	if err := e.markBroken(initMark); err != nil {
		return err
	}
	e.log.Info("initializing a new database", zap.String("data", e.cfg.DataDir)) // this can take a minute without other output
	if err := e.bear(ctx, password); err != nil {
		if cerr := emptyDir(e.cfg.DataDir); cerr != nil {
			return fmt.Errorf("%w (and cannot clear up: %w)", err, cerr)
		}
		return fmt.Errorf("%w", joinMark(err, e.markWhole()))
	}
	e.log.Info("initialized a new database", zap.String("data", e.cfg.DataDir))
	return e.markWhole()
}

func joinMark(err, mark error) error {
	if mark == nil {
		return err
	}
	return fmt.Errorf("%w (and %w)", err, mark)
}

// fill creates the database in the empty data directory.
func (e *Engine) fill(ctx context.Context, password Secret) error {
	if err := e.adopt(e.cfg.DataDir); err != nil {
		return err
	}
	args := append([]string{
		"-D", e.cfg.DataDir, "-U", e.cfg.Superuser, "--encoding=UTF8", "--locale=C", "--data-checksums",
		"--auth-local=peer", "--auth-host=scram-sha-256",
	}, e.cfg.InitOptions...)
	// initdb may take minutes on a busy machine, but it writes continuously.
	made, stop := growth.Watch(ctx, e.cfg.DataDir, initQuiet, nil)
	_, err := e.tool(made, "initdb", nil, args...)
	if stop(); err != nil {
		return err
	}
	if err := e.writeFiles(duty{Sync: guardNames}); err != nil {
		return err
	}
	verifier, err := newVerifier(password)
	if err != nil {
		return err
	}
	// In single-user mode no client can connect, and synchronous commits have no standby to wait
	// for.
	_, err = e.tool(ctx, "postgres", []byte(roleStatements(e.cfg.Replication.User, verifier)),
		"--single", "-D", e.cfg.DataDir, "-c", "exit_on_error=on", "-c", "synchronous_standby_names=", "postgres")
	return err
}

// adopt makes an existing directory private to the server's user.
func (e *Engine) adopt(dir string) error {
	if e.user != nil {
		if err := os.Chown(dir, e.owner.UID, e.owner.GID); err != nil {
			return err
		}
	}
	return os.Chmod(dir, 0o700)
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
