// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/engine/copycheck"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/internal/host/posix"
)

// Engine runs the PostgreSQL server of one member. Create it with New. All methods are safe for
// concurrent use.
type Engine struct {
	instance

	managed     *managedConfig
	trial       *startTrial
	logins      *logins
	slotSync    *slotSync
	chores      *housekeeper
	custodian   *custodian
	monitor     *monitor
	launcher    *launcher
	follower    *follower
	promoter    *promoter
	initializer *initializer
	relations   *relationList
	upgrader    *upgrader
	copier      *copier
	rejoiner    *rejoiner

	asker    *asker
	claim    postmaster.Claim
	note     engine.Note
	records  engine.Note
	sendable copycheck.Scanner
}

var (
	_ ha.Engine       = (*Engine)(nil)
	_ ha.Initialiser  = (*Engine)(nil)
	_ ha.SyncSetter   = (*Engine)(nil)
	_ ha.Checkpointer = (*Engine)(nil)
	_ ha.NoteKeeper   = (*Engine)(nil)
	_ ha.Claimer      = (*Engine)(nil)
	_ ha.Notifier     = (*Engine)(nil)
	_ ha.PeerAsker    = (*Engine)(nil)
	_ ha.RefusalAsker = (*Engine)(nil)

	_ ha.RestartChecker = (*Engine)(nil)
	_ ha.SourceFinder   = (*Engine)(nil)
)

// New validates the configuration, checks it against this machine, and reports all problems at
// once. It modifies neither the data nor the server.
func New(cfg Config) (*Engine, error) {
	if err := posix.Require(); err != nil {
		return nil, fmt.Errorf("postgres: cannot manage a server: %w", err)
	}
	list := []error{cfg.Validate()}
	e := assemble(cfg.withDefaults())

	v := &problems{}
	if err := e.findUser(); err != nil {
		v.add("OSUser", "%w", err)
	}
	ctx, cancel := context.WithTimeout(e.tasks.ctx, time.Minute) // the machine may be busy booting
	defer cancel()
	if err := e.programs.find(ctx); err != nil {
		v.add("BinDir", "%w", err)
	}
	if err := e.dir.CheckParents(); err != nil {
		v.add("DataDir", "%w", err)
	}
	if err := errors.Join(append(list, v.list...)...); err != nil {
		e.tasks.cancel()
		return nil, err
	}
	return e, nil
}

// findUser selects the account that runs the server.
func (in *instance) findUser() error {
	a, err := in.cfg.account()
	in.dir.UserName = a.Name
	in.dir.User = a.User
	in.dir.Owner = a.Owner
	in.programs.home = a.HomeOr(in.cfg.RunDir)
	in.restore = restore.Job{Restore: in.cfg.Restore, DataDir: in.cfg.DataDir, RunDir: in.cfg.RunDir, Account: a, Log: in.log}
	return err
}

// Upstream returns the connection details that standbys use to replicate from this member.
func (e *Engine) Upstream() ha.Upstream { return e.cfg.upstream() }

func (c Config) upstream() ha.Upstream { return ha.Upstream{Member: c.Member, Address: c.address()} }

// Binaries returns the programs that the engine runs.
func (e *Engine) Binaries() Binaries { return e.programs.bin() }

// LogFile returns the path of the file that receives the server's output.
func (e *Engine) LogFile() string { return e.logFile() }

func (in *instance) logFile() string { return in.dir.RunPath(pgdata.LogName) }

// ConnString returns a libpq connection string for the superuser on the private Unix socket. It
// needs no password and works only on this machine, for root and the server's user.
func (e *Engine) ConnString(database string) string { return e.connString(database) }

func (in *instance) connString(database string) string {
	return formatConninfo(in.local.socketParams(in.cfg.RunDir, in.cfg.Port, database))
}

// Close stops the engine's background work, closes its connections and releases the claim. The
// server keeps running. The engine must not be used afterwards.
func (e *Engine) Close() error {
	e.slots.stop()
	e.tasks.cancel()
	e.tasks.workers.Wait()
	e.local.close()
	e.local.socket.Release()
	e.asker.Close()
	return e.Release()
}

// failed adds the operation and the data directory to an error.
func (in *instance) failed(op string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("postgres: %s %s: %w", op, in.cfg.DataDir, err)
}

// do runs one operation, serialized with the others, and adds its name to any error.
func (in *instance) do(ctx context.Context, op string, f func(context.Context) error) error {
	return in.failed(op, in.ops.Do(ctx, f))
}
