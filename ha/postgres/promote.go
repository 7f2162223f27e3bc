// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/jackc/pgx/v5"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgconf"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/internal/host/posix"
)

// Promote writes the synchronous set and waits until all received WAL is replayed, terminating any
// sessions that block replay. It then requests the promotion with a signal file, as pg_ctl does,
// and polls until recovery has ended. A guard value in synchronous_standby_names blocks commits
// until the set takes effect, so no commit is acknowledged too early. Slots for the members of the
// set are created first. Afterwards a checkpoint runs in the background, at full speed only if it is
// small or a member needs it for pg_rewind.
//
// WAL that was received but not replayed is read from disk before the server is signaled. If that
// WAL is damaged before spec.LSN, the error is ha.ErrShortPromotion. One incomplete record is
// tolerated.
//
// On a server that is already primary, Promote only sets the synchronous set.
func (e *Engine) Promote(ctx context.Context, spec ha.PromoteSpec) error {
	ctx, leave, err := e.ops.Enter(ctx)
	if err != nil {
		return e.failed("promote", err)
	}
	defer leave()
	return e.failed("promote", e.promoter.promote(ctx, spec))
}

func (pr *promoter) promote(ctx context.Context, spec ha.PromoteSpec) error {
	if err := pr.gate.CheckPromotion(); err != nil {
		return err
	}
	for {
		var restore restoreMonitor
		err := pr.promoteOnce(ctx, spec, &restore)
		switch {
		case errors.Is(err, errRestoreHangs):
			err = pr.launcher.restartWithoutArchive(ctx, &restore)
		case errors.Is(err, errHiddenWAL):
			err = pr.launcher.restartToReadWAL(ctx)
		case err == nil:
			return pr.gate.Clear(custody.Promoted)
		default:
			return err
		}
		if err != nil {
			return err
		}
	}
}

func (pr *promoter) promoteOnce(ctx context.Context, spec ha.PromoteSpec, restore *restoreMonitor) error {
	set := spec.Sync
	names, err := pgconf.FormatSync(set)
	if err != nil {
		return err
	}
	srv, standby, err := pr.local.queryRole(ctx)
	if err != nil {
		return err
	}
	if !standby {
		return pr.setSync(ctx, set)
	}
	if err := pr.dir.MarkInUse(); err != nil {
		return err
	}
	pr.slots.reserve(ctx, srv, set.Members)
	told := false
	defer func() {
		if !told {
			pr.slots.dropReserved(ctx)
		}
	}()
	// Remove the upstream from the configuration. Otherwise recovery could start a new WAL receiver,
	// and the promotion would have to wait for it.
	if err := pr.managed.applyRole(pgconf.RoleSettings{Sync: names}); err != nil {
		return err
	}
	if err := pr.conf.ClearAuto(pgconf.RoleSettings{}); err != nil {
		return err
	}
	// Processes that have not reloaded yet still use the guard value of synchronous_standby_names.
	// That is safe, because the guard blocks all commits.
	if err := pr.managed.reread(ctx, srv, "synchronous_standby_names", names); err != nil {
		return err
	}
	if err := pr.follower.catchUp(ctx, srv, restore); err != nil {
		return err
	}
	if err := pr.custodian.liftBarForPromotion(ctx); err != nil {
		return err
	}
	if err := pr.follower.removePartialSegments(ctx, srv); err != nil {
		return err
	}
	if err := pr.dir.SkipSuperseded(); err != nil {
		pr.log.Warn("cannot exclude the superseded WAL segments from archiving", zap.Error(err))
	}
	end, err := pr.replayable(ctx, srv, spec.LSN)
	if err != nil {
		return err
	}
	if end.pending() { // no commit may return before the result is verified
		if err := pr.managed.applyRole(pgconf.RoleSettings{Sync: pgconf.GuardNames}); err != nil {
			return err
		}
		if err := pr.managed.reread(ctx, srv, "synchronous_standby_names", pgconf.GuardNames); err != nil {
			return err
		}
	}
	if err := pr.slotSync.dropStaleSlots(ctx); err != nil {
		return errors.Join(err, pr.dir.DropPlaceholders())
	}
	if err := pr.slotSync.dropOvertakenSlots(ctx, end.required); err != nil {
		return errors.Join(err, pr.dir.DropPlaceholders())
	}
	if err := pr.signalPromotion(ctx, srv, spec.Timeline); err != nil {
		return errors.Join(err, pr.dir.DropPlaceholders())
	}
	told = true
	pr.log.Info("promoting the server", zap.String("synchronous_standby_names", names))
	pr.slots.stop()
	if err = pr.local.awaitPromotion(ctx, srv, end, restore); err == nil && end.pending() {
		err = pr.setSync(ctx, set)
	}
	if err != nil {
		return err
	}
	pr.archive.Complete()
	pr.preparePrimary()
	pr.chores.finishFirstCheckpoint(srv)
	return nil
}

// awaitPromotion waits for recovery to end and verifies the position at which it ended.
func (s *localServer) awaitPromotion(ctx context.Context, srv server, end replayEnd, restore *restoreMonitor) error {
	const query = `SELECT CASE WHEN pg_is_in_recovery() THEN '' ELSE coalesce(pg_last_wal_replay_lsn(), '0/0')::text END`
	return poll(ctx, "the promotion", func() (bool, error) {
		var replayed string
		err := s.onSession(ctx, srv, func(conn *pgx.Conn) error { return conn.QueryRow(ctx, query).Scan(&replayed) })
		switch {
		case err != nil && ctx.Err() == nil:
			return false, uncertain(err)
		case err == nil && replayed != "":
			return true, end.verify(replayed)
		case restore.hangs():
			return false, errRestoreHangs
		}
		return false, nil
	})
}

// signalPromotion signals the server to promote onto the given timeline. If it fails, the server has
// not been signaled.
func (pr *promoter) signalPromotion(ctx context.Context, srv server, timeline uint32) error {
	if err := pr.skipTimelines(ctx, srv, timeline); err != nil {
		return err
	}
	if err := pr.dir.Write(pgdata.PromoteSignal, ""); err != nil {
		return err
	}
	if err := ctx.Err(); err != nil { // last check before the promotion becomes irrevocable
		return errors.Join(ended(ctx, "the promotion"), os.Remove(pr.dir.Path(pgdata.PromoteSignal)))
	}
	return postmaster.Signal(srv.pid, posix.SIGUSR1)
}

// reload reloads the configuration and waits until all server processes have been signaled. The
// postmaster forks a new session only after it has signaled them.
func (mc *managedConfig) reload(ctx context.Context, srv server, name, want string) error {
	if err := mc.reread(ctx, srv, name, want); err != nil {
		return err
	}
	return mc.awaitSetting(ctx, name, want, func(f func(*pgx.Conn) error) error { return mc.local.withSession(ctx, f) })
}

// reread reloads the configuration and waits until a setting has the given value. Some server
// processes may be signaled slightly later.
func (mc *managedConfig) reread(ctx context.Context, srv server, name, want string) error {
	if err := postmaster.Signal(srv.pid, sigReload); err != nil {
		return err
	}
	return mc.awaitSetting(ctx, name, want, func(f func(*pgx.Conn) error) error { return mc.local.onSession(ctx, srv, f) })
}

// awaitSetting waits until a setting has the given value. The last argument is a function that
// provides the session for each check.
func (mc *managedConfig) awaitSetting(ctx context.Context, name, want string, with func(func(*pgx.Conn) error) error) error {
	// A value that comes from another file overrides the managed one, so waiting longer does not
	// help.
	const settled = 200 * time.Millisecond
	const soon = 2 * time.Millisecond // short, because a promotion waits for this check
	began, checked := time.Now(), false
	return engine.Poll(ctx, soon, "setting "+name, func() (bool, error) {
		var got, file string
		err := with(func(conn *pgx.Conn) error {
			return conn.QueryRow(ctx, `SELECT setting, coalesce(sourcefile, source) FROM pg_settings WHERE name = $1`, name).Scan(&got, &file)
		})
		switch {
		case notAcceptingConnections(err):
			return false, nil
		case err != nil && ctx.Err() != nil:
			return false, nil
		case err != nil:
			return false, uncertain(err)
		case got != want && !checked && time.Since(began) > settled:
			repaired, err := mc.repairAndReload(ctx)
			checked = !repaired
			if repaired { // the server reports one kind of error at a time
				began = time.Now()
			}
			return false, uncertain(err)
		case name == pgconf.SyncNames && filepath.Base(file) == pgconf.AutoFile && mc.conf.AutoSetting(name) == want: // see PinSync
		case got != want && filepath.Base(file) != pgdata.ManagedFile && time.Since(began) > settled:
			err := fmt.Errorf("setting %s is %q (set in %s), but should be %q", name, got, file, want)
			if filepath.Base(file) == pgconf.AutoFile { // remove the override so that the next attempt succeeds
				err = errors.Join(err, mc.conf.ClearAuto(pgconf.RoleSettings{}))
			}
			return false, uncertain(err)
		}
		return got == want, nil
	})
}

// repairAndReload fixes the lines that prevent a reload and then reloads the server.
func (mc *managedConfig) repairAndReload(ctx context.Context) (repaired bool, err error) {
	srv, err := mc.procs.running()
	if err != nil {
		return false, err
	}
	if repaired, err = mc.repairRunning(ctx, srv); err != nil || !repaired {
		return false, err
	}
	return true, postmaster.Signal(srv.pid, sigReload)
}
