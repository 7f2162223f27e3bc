// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strconv"
	"syscall"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsconf"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsproc"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
)

// Promote applies the synchronous set and sends the server a native failover request. The server
// first replays all WAL that it has received, even if replay was paused. The new term is PromoteSpec.Timeline,
// or the server's own term plus one if that is higher, because the server ignores a term that is not new.
//
// On a primary, Promote only sets the synchronous set. With DCF it asks the group to elect this
// member.
func (e *Engine) Promote(ctx context.Context, spec ha.PromoteSpec) error {
	ctx, leave, err := e.ops.Enter(ctx)
	if err != nil {
		return e.failed("promote", err)
	}
	defer leave()
	return e.failed("promote", e.promoter.promote(ctx, spec))
}

func (pr *promoter) promote(ctx context.Context, spec ha.PromoteSpec) error {
	s, err := pr.running(ctx)
	if err != nil {
		return err
	}
	p, err := pr.client.Position(ctx)
	if err != nil {
		return err
	}
	term := max(ha.Term(spec.Timeline), p.Term+1)
	if pr.cfg.DCF {
		if err := pr.dir.AboutToServe(); err != nil {
			return err
		}
		return pr.native.Switchover(ctx, term, false)
	}
	if pr.leads(s.Role) {
		return pr.setSync(ctx, spec.Sync)
	}
	if err := errors.Join(mayChange(s), pr.refuseStandbyCluster(ha.Upstream{})); err != nil {
		return err
	}
	if err := checkReplayable(ctx, pr.dir.WALPath(), p.Applied, max(spec.LSN, p.Received)); err != nil {
		return err
	}
	names, err := formatSync(spec.Sync)
	if err != nil {
		return err
	}
	if err := pr.dir.AboutToServe(); err != nil {
		return err
	}
	pr.resumeReplay(ctx)
	pr.follower.quieten(ctx) // before the reload, whose signal would start another receiver
	if err := pr.managed.reconfigure(ctx, duty{sync: names}); err != nil {
		return err
	}
	pr.log.Info("promoting", zap.Uint64("term", uint64(term)), zap.String("synchronous_standby_names", names))
	if s.Role == ha.RoleCascade { // a cascade standby must become a standby first
		err = pr.native.Failover(ctx, term)
	}
	if err == nil {
		err = pr.native.Failover(ctx, term)
	}
	if err != nil {
		return errors.Join(err, pr.dir.Mark(promotionMarker, strconv.FormatUint(uint64(term), 10)))
	}
	pr.managed.confirmSync(0)
	// Release the connection lock, as CM does. The lock does not affect a primary, but would
	// prevent streaming if the server later stepped down by itself.
	if err := pr.client.Lock(ctx, ConnLock{}); err != nil {
		pr.log.Info("cannot release the replication connection lock", zap.Error(err))
	}
	return nil
}

// resumeReplay ends an operator's pause, in which the server would ignore the promotion (xlog.cpp: recoveryPausesHere).
func (pr *promoter) resumeReplay(ctx context.Context) {
	if _, err := pr.client.rows(ctx, "SELECT pg_xlog_replay_resume()"); err != nil { // it is rarely paused
		pr.log.Debug("cannot resume the replay before the promotion", zap.Error(err))
	}
}

// promotionMarker is a file in the run directory that marks a failed promotion. It is removed at
// the next server start. Until then, the server may remember the requested term or still carry out
// the promotion.
const promotionMarker = "promotion"

// quieten prevents a standby from starting new WAL receivers just before its promotion. A promotion
// waits for any running receiver to exit. If the receiver's connection is rejected immediately, for
// example because the upstream is dead, the receiver can spend 20 s waiting for its writer thread
// (walreceiverfuncs.cpp: KillWalRcvWriter). This is only an optimization; the promotion itself
// decides what is replayed and whether it may proceed.
func (fo *follower) quieten(ctx context.Context) {
	const limit = time.Second
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	if err := fo.client.forbid(ctx, fo.betweenReceivers, fo.wakeOnce); err != nil {
		fo.log.Info("cannot prevent the server from starting a WAL receiver", zap.Error(err))
	}
}

// leads reports whether a role is that of a primary. A server without channels reports itself as
// normal, even if it was started as a primary (postmaster.cpp: check_and_reset_ha_listen_port).
func (in *instance) leads(role ha.Role) bool {
	return role == ha.RolePrimary || role == ha.RoleNormal && len(in.cfg.Peers) == 0
}

// running queries the state of a server that must be running.
func (in *instance) running(ctx context.Context) (HAState, error) {
	if err := ctx.Err(); err != nil {
		return HAState{}, ended(ctx, "the server")
	}
	srv, err := gsproc.Find(in.cfg.DataDir)
	if err != nil {
		return HAState{}, err
	}
	if srv.PID == 0 {
		return HAState{}, ErrNotRunning
	}
	s, err := in.client.State(ctx)
	return s, uncertain(err)
}

// reconfigure writes the settings for the given role, reloads the server, and waits until the
// settings are in effect. The reload signal is sent repeatedly, because the server ignores the
// signal while the configuration file is locked.
func (mc *managedConfig) reconfigure(ctx context.Context, d duty) error {
	want, err := mc.settings(d)
	if err != nil {
		return err
	}
	changed, err := mc.configure(ctx, d)
	if err != nil {
		return err
	}
	if written := mc.keep.wanted(); written != "" { // the timeout may have been raised to allow for heartbeats
		want[silenceName] = written
	}
	// The server may not yet have read the values that an earlier call wrote.
	for _, name := range []string{"synchronous_standby_names", "wal_receiver_timeout"} {
		if value, ok := want[name]; ok {
			changed[name] = value
		}
	}
	return mc.reload(ctx, changed, slices.Sorted(maps.Keys(changed)))
}

// reload reloads the server's configuration until the parameters have the wanted values. Parameters
// that need a restart are skipped.
func (mc *managedConfig) reload(ctx context.Context, want map[string]string, names []string) error {
	const again = 500 * time.Millisecond
	var asked time.Time
	return poll(ctx, "the server to reload its configuration", func() (bool, error) {
		if time.Since(asked) > again {
			srv, err := gsproc.Find(mc.cfg.DataDir)
			if err != nil {
				return false, err
			}
			if srv.PID == 0 {
				return false, uncertain(ErrNotRunning)
			}
			asked = time.Now()
			if err := postmaster.Signal(srv.PID, syscall.SIGHUP); err != nil {
				return false, err
			}
		}
		for _, name := range names {
			is, err := mc.hasSetting(ctx, name, want[name])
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

// hasSetting reports whether the server already uses the given value, or can apply it only at a
// restart. Equivalent spellings of a value count as equal. The server's application_name cannot be
// checked, because each session has its own value. That setting changes only when the replication
// channels do.
func (mc *managedConfig) hasSetting(ctx context.Context, name, want string) (bool, error) {
	if needsRestart(name) || name == "application_name" {
		return true, nil
	}
	got, err := mc.client.Setting(ctx, name)
	if err != nil {
		return false, err
	}
	return gsconf.SameSetting(name, got, want), nil
}
