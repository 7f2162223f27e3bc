// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgconf"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/command"
)

// restoreDatabase is the counterpart of createDatabase for Config.Restore.
func (iz *initializer) restoreDatabase(ctx context.Context, password string) error {
	if err := iz.dir.MakePrivate(iz.cfg.DataDir); err != nil {
		return err
	}
	iz.restore.Environment = iz.programs.environment()
	return iz.restore.Do(ctx, func(ctx context.Context) error {
		major, err := pgdata.MajorOf(iz.cfg.DataDir)
		if err != nil {
			return err
		}
		// The programs of another major version would report an intact manifest as damaged.
		if err := iz.programs.matchData(ctx, major); err != nil {
			return err
		}
		iz.restore.Environment = iz.programs.environment() // with the programs of that version
		if err := iz.restore.CheckManifest(ctx, iz.programs.bin().Dir); err != nil {
			return err
		}
		if err := iz.recoverBackup(ctx); err != nil {
			return err
		}
		if err := iz.programs.renewSystemID(ctx); err != nil {
			return err
		}
		if err := iz.programs.adoptRestored(ctx, password, iz.restore.EndedEarly()); err != nil {
			return err
		}
		return iz.control.MarkUnserved(ctx)
	})
}

// recoverBackup replays the archive up to the target, and leaves the server shut down cleanly.
func (iz *initializer) recoverBackup(ctx context.Context) error {
	signal, err := iz.dir.RestoreSignal()
	if err != nil {
		return err
	}
	plan := iz.restore.Plan(func(name string) string {
		if signal == "" && name != pgconf.RestoreSetting {
			return "" // the tool has not set up recovery, so any target is left over from an earlier restore
		}
		return iz.conf.BackupSetting(name)
	})
	text, err := pgconf.Format(plan)
	if err != nil {
		return err
	}
	for _, name := range pgconf.TargetNames { // an included file may set a target; resets must precede the plan's
		text = name + " = ''\n" + text
	}
	if err := iz.conf.DropSourceSettings(); err != nil {
		return err
	}
	if err := iz.managed.writeFiles(pgconf.RoleSettings{Sync: pgconf.GuardNames}); err != nil {
		return err
	}
	if err := iz.conf.EditFile(pgconf.AutoFile, func(old string) string { return old + "\n" + text }); err != nil {
		return err
	}
	if err := atomicfile.Remove(iz.dir.Path(pgdata.StandbySignal)); err != nil {
		return err
	}
	if err := iz.dir.Write(pgdata.RecoverySignal, ""); err != nil {
		return err
	}
	if err := iz.procs.removeLockFiles(); err != nil { // the server of an interrupted restore was killed
		return err
	}
	args := append(iz.programs.serverArgs("-c", "listen_addresses=", "-c", "hot_standby=off", "-c", "recovery_target_action=promote",
		"-c", "recovery_min_apply_delay=0", "-c", "max_logical_replication_workers=0"), iz.managed.limitArgs(ctx, ha.StartStandby)...)
	args = append(args, "-c", "max_worker_processes=0") // the workers of extensions must not act for the source
	if err := iz.restore.Recover(ctx, command.Cmd{
		Path: filepath.Join(iz.programs.bin().Dir, "postgres"),
		Args: args,
		Env:  iz.programs.environment(),
	}, plan); err != nil {
		return err
	}
	return iz.conf.DropSourceSettings()
}

// renewSystemID gives the restored database its own system identifier, as pg_createsubscriber does.
// Members and backup tools then cannot confuse it with the source, or with another restore of the
// same backup. pg_resetwal replaces the WAL, whose headers contain the old identifier. Without
// --force, it refuses to run unless the server was shut down cleanly.
func (p *programs) renewSystemID(ctx context.Context) error {
	const file = "global/pg_control"
	control, err := p.dir.ReadFile(p.dir.Path(file))
	if err != nil {
		return err
	}
	// As in initdb, the upper half of the identifier is the creation time.
	if control, err = pgdata.WithSystemID(control, uint64(time.Now().Unix())<<32|uint64(rand.Uint32())); err != nil {
		return err
	}
	if err := p.dir.Write(file, string(control)); err != nil {
		return err
	}
	_, err = p.run(ctx, "pg_resetwal", nil, "-D", p.cfg.DataDir)
	return err
}

// adoptRestored makes sure that the manager and the other members can log in to a restored database.
// It also disables subscriptions, which would consume the changes that their publishers keep for the
// source cluster. After a restore that ended early, a subscription would skip the changes that the source
// has confirmed since, so it also loses its slot, and cannot be enabled.
func (p *programs) adoptRestored(ctx context.Context, password string, endedEarly bool) error {
	verifier, err := pgconf.NewVerifier(password)
	if err != nil {
		return err
	}
	const create = "DO $$BEGIN IF to_regrole('%s') IS NULL THEN CREATE ROLE %[1]s LOGIN %s; END IF; END$$;\n"
	statements := fmt.Sprintf(create, p.cfg.Superuser, "SUPERUSER") + fmt.Sprintf(create, p.cfg.Replication.User, "REPLICATION") +
		fmt.Sprintf("ALTER ROLE %s PASSWORD '%s';\nUPDATE pg_catalog.pg_subscription SET subenabled = false;\n", p.cfg.Replication.User, verifier)
	if endedEarly {
		statements += "UPDATE pg_catalog.pg_subscription SET subslotname = NULL;\n"
	}
	args := p.serverArgs("-c", "exit_on_error=on", "-c", "synchronous_standby_names=", "-c", "default_transaction_read_only=off",
		"-c", "search_path=pg_catalog")
	_, err = p.run(ctx, "postgres", []byte(statements), slices.Concat([]string{"--single"}, args, p.lowestLimits(), []string{fallbackDatabase})...)
	return err
}

// lowestLimits returns options for the last server of a restore. It writes its limits to the control file, and the
// database then starts as a standby, which cannot have lower ones. The cluster's parameters may arrive in between.
// The locks of prepared transactions need the room that the configured limits give them.
func (p *programs) lowestLimits() []string {
	if prepared, err := os.ReadDir(p.dir.Path("pg_twophase")); err != nil || len(prepared) > 0 {
		return nil
	}
	return []string{"-c", "max_connections=1", "-c", "max_wal_senders=0", "-c", "max_worker_processes=0",
		"-c", "max_prepared_transactions=0", "-c", "max_locks_per_transaction=10"}
}

// discardInterruptedInit empties the data directory after an interrupted Init. It does not follow
// tablespace links, because the links in a backup may point to the source cluster's directories.
func (iz *initializer) discardInterruptedInit(ctx context.Context) error {
	if !iz.dir.InitInterrupted() {
		return nil
	}
	if err := iz.restore.AwaitOrphans(ctx); err != nil {
		return err
	}
	dir, err := iz.dir.Hold(iz.cfg.DataDir)
	if err != nil {
		return err
	}
	defer dir.Close()
	if state, err := iz.dir.State(); err != nil || state != ha.DataNone { // a volume may have been mounted during the wait
		return cmp.Or(err, fmt.Errorf("%s is no longer empty: %w", iz.cfg.DataDir, pgdata.ErrReplaced))
	}
	return dir.Clear()
}
