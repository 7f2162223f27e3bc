// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgconf"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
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
	return e.failed("promote", e.promote(ctx, spec))
}

func (e *Engine) promote(ctx context.Context, spec ha.PromoteSpec) error {
	if err := e.gate.CheckPromotion(); err != nil {
		return err
	}
	for {
		var restore restoreMonitor
		err := e.promoteOnce(ctx, spec, &restore)
		switch {
		case errors.Is(err, errRestoreHangs):
			err = e.restartWithoutArchive(ctx, &restore)
		case errors.Is(err, errHiddenWAL):
			err = e.restartToReadWAL(ctx)
		case err == nil:
			return e.gate.Clear(custody.Promoted)
		default:
			return err
		}
		if err != nil {
			return err
		}
	}
}

func (e *Engine) promoteOnce(ctx context.Context, spec ha.PromoteSpec, restore *restoreMonitor) error {
	set := spec.Sync
	names, err := pgconf.FormatSync(set)
	if err != nil {
		return err
	}
	srv, standby, err := e.local.queryRole(ctx)
	if err != nil {
		return err
	}
	if !standby {
		return e.setSync(ctx, set)
	}
	if err := e.dir.MarkInUse(); err != nil {
		return err
	}
	e.slots.reserve(ctx, srv, set.Members)
	told := false
	defer func() {
		if !told {
			e.slots.dropReserved(ctx)
		}
	}()
	// Remove the upstream from the configuration. Otherwise recovery could start a new WAL receiver,
	// and the promotion would have to wait for it.
	if err := errors.Join(e.applyRole(pgconf.RoleSettings{Sync: names}), e.conf.ClearAuto(pgconf.RoleSettings{})); err != nil {
		return err
	}
	// Processes that have not reloaded yet still use the guard value of synchronous_standby_names.
	// That is safe, because the guard blocks all commits.
	if err := e.reread(ctx, srv, "synchronous_standby_names", names); err != nil {
		return err
	}
	if err := e.catchUp(ctx, srv, restore); err != nil {
		return err
	}
	if err := e.liftBarForPromotion(ctx); err != nil {
		return err
	}
	if err := e.removePartialSegments(ctx, srv); err != nil {
		return err
	}
	if err := e.dir.SkipSuperseded(); err != nil {
		e.log.Warn("cannot exclude the superseded WAL segments from archiving", zap.Error(err))
	}
	end, err := e.replayable(ctx, srv, spec.LSN)
	if err == nil && end.pending() { // no commit may return before the result is verified
		err = cmp.Or(e.applyRole(pgconf.RoleSettings{Sync: pgconf.GuardNames}), e.reread(ctx, srv, "synchronous_standby_names", pgconf.GuardNames))
	}
	if err != nil {
		return err
	}
	if err := errors.Join(e.dropStaleSlots(ctx), e.dropOvertakenSlots(ctx, end.required)); err != nil {
		return errors.Join(err, e.dir.DropPlaceholders())
	}
	if err := e.signalPromotion(ctx, srv, spec.Timeline); err != nil {
		return errors.Join(err, e.dir.DropPlaceholders())
	}
	told = true
	e.log.Info("promoting the server", zap.String("synchronous_standby_names", names))
	e.slots.stop()
	if err = e.local.awaitPromotion(ctx, srv, end, restore); err == nil && end.pending() {
		err = e.setSync(ctx, set)
	}
	if err != nil {
		return err
	}
	e.archive.Complete()
	e.preparePrimary()
	e.finishFirstCheckpoint(srv)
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
func (e *Engine) signalPromotion(ctx context.Context, srv server, timeline uint32) error {
	if err := e.skipTimelines(ctx, srv, timeline); err != nil {
		return err
	}
	if err := e.dir.Write(pgdata.PromoteSignal, ""); err != nil {
		return err
	}
	if err := ctx.Err(); err != nil { // last check before the promotion becomes irrevocable
		return errors.Join(ended(ctx, "the promotion"), os.Remove(e.dir.Path(pgdata.PromoteSignal)))
	}
	return postmaster.Signal(srv.pid, syscall.SIGUSR1)
}

// reload reloads the configuration and waits until all server processes have been signaled. The
// postmaster forks a new session only after it has signaled them.
func (e *Engine) reload(ctx context.Context, srv server, name, want string) error {
	if err := e.reread(ctx, srv, name, want); err != nil {
		return err
	}
	return e.awaitSetting(ctx, name, want, func(f func(*pgx.Conn) error) error { return e.local.withSession(ctx, f) })
}

// reread reloads the configuration and waits until a setting has the given value. Some server
// processes may be signaled slightly later.
func (e *Engine) reread(ctx context.Context, srv server, name, want string) error {
	if err := postmaster.Signal(srv.pid, sigReload); err != nil {
		return err
	}
	return e.awaitSetting(ctx, name, want, func(f func(*pgx.Conn) error) error { return e.local.onSession(ctx, srv, f) })
}

// awaitSetting waits until a setting has the given value. The last argument is a function that
// provides the session for each check.
func (e *Engine) awaitSetting(ctx context.Context, name, want string, with func(func(*pgx.Conn) error) error) error {
	// A value that comes from another file overrides the managed one, so waiting longer does not
	// help.
	const settled = 200 * time.Millisecond
	const soon = 2 * time.Millisecond // short, because a promotion waits for this check
	began, checked := time.Now(), false
	return pollEach(ctx, soon, "setting "+name, func() (bool, error) {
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
			repaired, err := e.repairAndReload(ctx)
			if checked = !repaired; repaired { // the server reports one kind of error at a time
				began = time.Now()
			}
			return false, uncertain(err)
		case name == pgconf.SyncNames && filepath.Base(file) == pgconf.AutoFile && e.conf.AutoSetting(name) == want: // see PinSync
		case got != want && filepath.Base(file) != pgdata.ManagedFile && time.Since(began) > settled:
			err := fmt.Errorf("setting %s is %q (set in %s), but should be %q", name, got, file, want)
			if filepath.Base(file) == pgconf.AutoFile { // remove the override so that the next attempt succeeds
				err = errors.Join(err, e.conf.ClearAuto(pgconf.RoleSettings{}))
			}
			return false, uncertain(err)
		}
		return got == want, nil
	})
}

// repairAndReload fixes the lines that prevent a reload and then reloads the server.
func (e *Engine) repairAndReload(ctx context.Context) (repaired bool, err error) {
	srv, err := e.procs.running()
	if err != nil {
		return false, err
	}
	if repaired, err = e.repairRunning(ctx, srv); err != nil || !repaired {
		return false, err
	}
	return true, postmaster.Signal(srv.pid, sigReload)
}
