// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"strconv"
	"syscall"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/postmaster"
)

// Promote puts the synchronous set in force and asks the server for a failover,
// natively; the server applies all WAL that it has received first. The term of
// the failover is PromoteSpec.Timeline, or the one after the server's own where
// that is higher: the server ignores a term that is not new.
//
// Promoting a primary sets its synchronous set. With DCF the group is asked to
// elect this member.
func (e *Engine) Promote(ctx context.Context, spec ha.PromoteSpec) error {
	ctx, leave, err := e.ops.Enter(ctx)
	if err != nil {
		return e.failed("promote", err)
	}
	defer leave()
	return e.failed("promote", e.promote(ctx, spec))
}

func (e *Engine) promote(ctx context.Context, spec ha.PromoteSpec) error {
	s, err := e.running(ctx)
	if err != nil {
		return err
	}
	p, err := e.client.Position(ctx)
	if err != nil {
		return err
	}
	term := max(ha.Term(spec.Timeline), p.Term+1)
	if e.cfg.DCF {
		if err := e.aboutToServe(); err != nil {
			return err
		}
		return e.native.Switchover(ctx, term, false)
	}
	if e.leads(s.Role) {
		return e.setSync(ctx, spec.Sync)
	}
	if err := errors.Join(mayChange(s), e.refuseStandbyCluster(ha.Upstream{})); err != nil {
		return err
	}
	if err := checkReplayable(ctx, e.path(walDir), p.Applied, max(spec.LSN, p.Received)); err != nil {
		return err
	}
	names, err := formatSync(spec.Sync)
	if err != nil {
		return err
	}
	if err := e.aboutToServe(); err != nil {
		return err
	}
	if err := e.reconfigure(ctx, duty{sync: names}); err != nil {
		return err
	}
	e.log.Info("promoting", zap.Uint64("term", uint64(term)), zap.String("synchronous_standby_names", names))
	e.quieten(ctx)
	if s.Role == ha.RoleCascade { // one rank at a time
		err = e.native.Failover(ctx, term)
	}
	if err == nil {
		err = e.native.Failover(ctx, term)
	}
	if err != nil {
		return errors.Join(err, e.mark(promotionMarker, strconv.FormatUint(uint64(term), 10)))
	}
	e.syncSure.Store(0)
	// A lock says nothing to a primary, but would keep one that steps down by
	// itself from receiving. CM lifts it as well.
	if err := e.client.Lock(ctx, ConnLock{}); err != nil {
		e.log.Info("cannot release the replication connection lock", zap.Error(err))
	}
	return nil
}

// promotionMarker stands in the run directory from a promotion that failed to the next
// start: the server may remember its term, or still carry it out.
const promotionMarker = "promotion"

// quieten makes a standby that is about to be promoted start no receivers any more.
// The promotion waits for the end of one that runs. One that is turned away at once,
// as it is when the upstream is dead, can miss the end of its own writer for 20 s
// (walreceiverfuncs.cpp: KillWalRcvWriter). It is no condition: what is applied, and
// whether it may, is for the promotion itself.
func (e *Engine) quieten(ctx context.Context) {
	const limit = time.Second
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	if err := e.client.forbid(ctx, e.betweenReceivers, e.wakeOnce); err != nil {
		e.log.Info("cannot prevent the server from starting a WAL receiver", zap.Error(err))
	}
}

// leads reports whether a role is that of a primary. A server without channels is
// called normal, also when it was started as a primary (postmaster.cpp:
// check_and_reset_ha_listen_port).
func (e *Engine) leads(role ha.Role) bool {
	return role == ha.RolePrimary || role == ha.RoleNormal && len(e.cfg.Peers) == 0
}

// running asks the server that has to run for its state.
func (e *Engine) running(ctx context.Context) (HAState, error) {
	if err := ctx.Err(); err != nil {
		return HAState{}, ended(ctx, "the server")
	}
	srv, err := findServer(e.cfg.DataDir)
	if err != nil {
		return HAState{}, err
	}
	if srv.pid == 0 {
		return HAState{}, ErrNotRunning
	}
	s, err := e.client.State(ctx)
	return s, uncertain(err)
}

// reconfigure writes the settings of a duty, makes the server read them, and
// waits until it has them. A server that finds the file locked ignores the
// signal, so it is repeated.
func (e *Engine) reconfigure(ctx context.Context, d duty) error {
	want, err := e.settings(d)
	if err != nil {
		return err
	}
	changed, err := e.configure(ctx, d)
	if err != nil {
		return err
	}
	// What an earlier call has written the server may not have read.
	for _, name := range []string{"synchronous_standby_names", "wal_receiver_timeout"} {
		if _, ok := want[name]; ok {
			changed = append(changed, name)
		}
	}
	return e.reload(ctx, want, changed)
}

// reload makes the server read its configuration until parameters have their
// values; those that take a restart are left alone.
func (e *Engine) reload(ctx context.Context, want map[string]string, names []string) error {
	const again = 500 * time.Millisecond
	var asked time.Time
	return poll(ctx, "the server to reload its configuration", func() (bool, error) {
		if time.Since(asked) > again {
			srv, err := findServer(e.cfg.DataDir)
			if err != nil {
				return false, err
			}
			if srv.pid == 0 {
				return false, uncertain(ErrNotRunning)
			}
			asked = time.Now()
			if err := postmaster.Signal(srv.pid, syscall.SIGHUP); err != nil {
				return false, err
			}
		}
		for _, name := range names {
			is, err := e.hasSetting(ctx, name, want[name])
			if err != nil && ctx.Err() == nil {
				return false, uncertain(err)
			}
			if !is {
				return false, nil
			}
		}
		return true, nil
	})
}

// hasSetting reports whether the server has a value, or can have it only after a
// restart. Values are compared by what they mean. What the server calls itself no
// session sees, having a name of its own; it changes with the channels only.
func (e *Engine) hasSetting(ctx context.Context, name, want string) (bool, error) {
	if needsRestart(name) || name == "application_name" {
		return true, nil
	}
	got, err := e.client.Setting(ctx, name)
	if err != nil {
		return false, err
	}
	return sameSetting(name, got, want), nil
}
