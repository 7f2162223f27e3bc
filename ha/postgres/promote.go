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
	"github.com/gausskit/gausskit/internal/postmaster"
)

// Promote writes the synchronous set and waits until all received WAL is replayed, terminating any
// sessions that block replay. It then requests the promotion with a signal file, as pg_ctl does,
// and polls until recovery has ended. The guard applies until the set takes effect, so no commit is
// acknowledged too early. Slots for the members of the set are created first. Afterwards a
// checkpoint runs in the background; until it completes, pg_rewind cannot see this server's new
// timeline.
//
// WAL that was received but not replayed is read from disk before the server is signaled. Unless it
// is intact up to spec.LSN, apart from one incomplete record, the error is ha.ErrShortPromotion.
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
	for {
		var archive restoring
		err := e.promoteOnce(ctx, spec, &archive)
		switch {
		case errors.Is(err, errRestoreHangs):
			err = e.doWithoutArchive(ctx, &archive)
		case errors.Is(err, errHidden):
			err = e.readAll(ctx)
		default:
			return err
		}
		if err != nil {
			return err
		}
	}
}

func (e *Engine) promoteOnce(ctx context.Context, spec ha.PromoteSpec, archive *restoring) error {
	set := spec.Sync
	names, err := formatSync(set)
	if err != nil {
		return err
	}
	srv, standby, err := e.askRole(ctx)
	if err != nil {
		return err
	}
	if !standby {
		return e.setSync(ctx, set)
	}
	if err := e.aboutToServe(); err != nil {
		return err
	}
	e.reserveSlots(ctx, srv, set.Members)
	told := false
	defer func() {
		if !told {
			e.forgetSlots(ctx)
		}
	}()
	// Without an upstream, recovery starts no new WAL receiver that the promotion would have to
	// wait for.
	if err := errors.Join(e.putDuty(duty{Sync: names}), e.clearAuto(duty{})); err != nil {
		return err
	}
	// Processes that have not reloaded yet still use the guard, which is stricter.
	if err := e.reread(ctx, srv, "synchronous_standby_names", names); err != nil {
		return err
	}
	if err := e.catchUp(ctx, srv, archive); err != nil {
		return err
	}
	if err := e.uncover(ctx, srv); err != nil {
		return err
	}
	end, err := e.replayable(ctx, srv, spec.LSN)
	if err == nil && end.pending() { // no commit may return before the result is verified
		err = cmp.Or(e.putDuty(duty{Sync: guardNames}), e.reread(ctx, srv, "synchronous_standby_names", guardNames))
	}
	if err != nil {
		return err
	}
	if err := e.tellPromotion(ctx, srv, spec.Timeline); err != nil {
		return errors.Join(err, e.dropPlaceholders())
	}
	told = true
	e.log.Info("promoting the server", zap.String("synchronous_standby_names", names))
	e.slots.stop()
	if err = e.awaitPromotion(ctx, srv, end, archive); err == nil && end.pending() {
		err = e.setSync(ctx, set)
	}
	if err != nil {
		return err
	}
	e.completeArchive()
	e.serving()
	e.run(func(ctx context.Context) {
		const calm, most = 500 * time.Millisecond, time.Minute
		ctx, cancel := context.WithTimeout(ctx, most)
		defer cancel()
		select {
		case <-time.After(calm): // the standbys are connecting now, and the first writes wait for them
		case <-ctx.Done():
			return
		}
		if err := e.checkpoint(ctx); err != nil {
			e.log.Info("cannot run a checkpoint after the promotion", zap.Error(err))
		}
	})
	return nil
}

// awaitPromotion waits for recovery to end and verifies the position at which it ended.
func (e *Engine) awaitPromotion(ctx context.Context, srv server, end replayEnd, archive *restoring) error {
	const query = `SELECT CASE WHEN pg_is_in_recovery() THEN '' ELSE coalesce(pg_last_wal_replay_lsn(), '0/0')::text END`
	return poll(ctx, "the promotion", func() (bool, error) {
		var replayed string
		err := e.onSession(ctx, srv, func(conn *pgx.Conn) error { return conn.QueryRow(ctx, query).Scan(&replayed) })
		switch {
		case err != nil && ctx.Err() == nil:
			return false, uncertain(err)
		case err == nil && replayed != "":
			return true, end.verify(replayed)
		case archive.hangs():
			return false, errRestoreHangs
		}
		return false, nil
	})
}

// tellPromotion signals the server to promote onto the given timeline. If it fails, the server has
// not been signaled.
func (e *Engine) tellPromotion(ctx context.Context, srv server, timeline uint32) error {
	if err := e.skipTimelines(ctx, srv, timeline); err != nil {
		return err
	}
	if err := e.write(promoteSignal, ""); err != nil {
		return err
	}
	if err := ctx.Err(); err != nil { // last check before the promotion becomes irrevocable
		return errors.Join(ended(ctx, "the promotion"), os.Remove(e.path(promoteSignal)))
	}
	return postmaster.Signal(srv.pid, syscall.SIGUSR1)
}

// running finds the server and returns an error if it is not running.
func (e *Engine) running() (server, error) {
	srv, err := e.find()
	switch {
	case err == nil && srv.astray:
		err = errAstray
	case err == nil && srv.pid == 0:
		err = errNotRunning
	}
	return srv, err
}

var errNotRunning = errors.New("the server does not run")

// askRole finds the running server and asks whether it is a standby.
func (e *Engine) askRole(ctx context.Context) (srv server, standby bool, err error) {
	if srv, err = e.running(); err != nil {
		return srv, false, err
	}
	err = e.onSession(ctx, srv, func(conn *pgx.Conn) (err error) {
		standby, err = recoveryOf(ctx, conn)
		return err
	})
	return srv, standby, err
}

func recoveryOf(ctx context.Context, conn *pgx.Conn) (standby bool, err error) {
	err = conn.QueryRow(ctx, "SELECT pg_is_in_recovery()").Scan(&standby)
	return standby, err
}

// reload reloads the configuration and waits until all server processes have been signaled. The
// postmaster forks a new session only after it has done so.
func (e *Engine) reload(ctx context.Context, srv server, name, want string) error {
	if err := e.reread(ctx, srv, name, want); err != nil {
		return err
	}
	return e.awaitSetting(ctx, name, want, func(f func(*pgx.Conn) error) error { return e.with(ctx, f) })
}

// reread reloads the configuration and waits until a setting has the given value. Some server
// processes may be signaled slightly later.
func (e *Engine) reread(ctx context.Context, srv server, name, want string) error {
	if err := postmaster.Signal(srv.pid, sigReload); err != nil {
		return err
	}
	return e.awaitSetting(ctx, name, want, func(f func(*pgx.Conn) error) error { return e.onSession(ctx, srv, f) })
}

// awaitSetting waits until a setting has the given value in the sessions that with provides.
func (e *Engine) awaitSetting(ctx context.Context, name, want string, with func(func(*pgx.Conn) error) error) error {
	// A value that comes from another file overrides the managed one, so waiting longer does not
	// help.
	const settled = 200 * time.Millisecond
	const soon = 2 * time.Millisecond // a promotion waits for this
	began, looked := time.Now(), false
	return pollEach(ctx, soon, "setting "+name, func() (bool, error) {
		var got, file string
		err := with(func(conn *pgx.Conn) error {
			return conn.QueryRow(ctx, `SELECT setting, coalesce(sourcefile, source) FROM pg_settings WHERE name = $1`, name).Scan(&got, &file)
		})
		switch {
		case letsNobodyIn(err):
			return false, nil
		case err != nil && ctx.Err() != nil:
			return false, nil
		case err != nil:
			return false, uncertain(err)
		case got != want && !looked && time.Since(began) > settled:
			mended, err := e.readAgain(ctx)
			if looked = !mended; mended { // the server reports one kind of error at a time
				began = time.Now()
			}
			return false, uncertain(err)
		case name == syncNames && filepath.Base(file) == autoFile && e.autoSetting(name) == want: // see pinSync
		case got != want && filepath.Base(file) != managedFile && time.Since(began) > settled:
			err := fmt.Errorf("setting %s is %q from %s, not %q", name, got, file, want)
			if filepath.Base(file) == autoFile { // the error reports the override; the next attempt succeeds
				err = errors.Join(err, e.clearAuto(duty{}))
			}
			return false, uncertain(err)
		}
		return got == want, nil
	})
}

// readAgain fixes the lines that prevent a reload and then reloads the server.
func (e *Engine) readAgain(ctx context.Context) (mended bool, err error) {
	srv, err := e.running()
	if err != nil {
		return false, err
	}
	if mended, err = e.mendRunning(ctx, srv); err != nil || !mended {
		return false, err
	}
	return true, postmaster.Signal(srv.pid, sigReload)
}
