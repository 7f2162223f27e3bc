// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsproc"
	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/engine"
)

// Rejoin first lets the member try to follow, so that the servers themselves determine whether its
// WAL is a prefix of the upstream's. If it is not, gs_ctl rewinds the data (build -b incremental).
// Data that cannot be rewound is copied (build -b full).
//
// gs_ctl picks its source from the configured channels, so during a build only the upstream's
// channel is configured.
//
// Data that belongs to a database other than the upstream's is never replaced (ErrForeignData),
// unless Init created it and it was never written to. The member tries to follow even if a copy was
// requested, because that shows whether both servers have the same database. If the server cannot
// start, its data is overwritten only when a copy was requested and an earlier check has matched the
// data to an upstream's database.
func (e *Engine) Rejoin(ctx context.Context, spec ha.RejoinSpec) error {
	if e.cfg.RejoinHook != nil {
		e.cfg.RejoinHook(ctx)
	}
	return e.do(ctx, "rejoin", func(ctx context.Context) error { return e.rejoiner.rejoin(ctx, spec) })
}

func (rj *rejoiner) rejoin(ctx context.Context, spec ha.RejoinSpec) error {
	up := spec.Upstream
	if up.Address == "" || up.Member == rj.cfg.Member {
		return fmt.Errorf("upstream %q at %q: the upstream must be another member", up.Member, up.Address)
	}
	if _, err := rj.cfg.peerAt(up); err != nil {
		return err
	}
	if spec.Copy && spec.NoCopy {
		return errors.New("conflicting options: a full copy is both requested and forbidden")
	}
	if ctx.Err() != nil {
		return ended(ctx, "the rejoin")
	}
	ctx, stop := rj.copier.watchMounts(ctx)
	defer stop()
	state, err := rj.dir.State()
	if err != nil {
		return err
	}
	if err := rj.initializer.discardInterruptedInit(ctx); err != nil {
		return err
	}
	if state == ha.DataForeign {
		return fmt.Errorf("%w: it does not contain an openGauss database", ErrForeignData)
	}
	// Detect an unreachable upstream before changing anything.
	if err := rj.peers.reach(ctx, up); err != nil {
		return err
	}
	switch missing := rj.dir.CheckVolumes(); {
	case state == ha.DataNone:
		return rj.copier.copy(ctx, spec, nil)
	case state == ha.DataPresent && missing != nil && spec.Copy: // a copy needs nothing from the old data
		return rj.copier.copy(ctx, spec, missing)
	case state == ha.DataPresent && missing != nil:
		return missing
	case rj.cfg.DCF && state == ha.DataPresent:
		return rj.rejoinGroup(ctx, spec)
	case spec.Copy && state == ha.DataPresent && rj.control.unreadable(ctx):
		return rj.copier.copy(ctx, spec, errors.New("a copy was requested, and the control file cannot be read"))
	case state == ha.DataBroken:
		return rj.copier.copyUnless(ctx, spec, errors.New("an earlier build was interrupted"))
	}
	if err := rj.dir.CheckUsable(); err != nil {
		return err
	}
	if err := rj.refuseStandbyCluster(spec.Upstream); err != nil {
		return err
	}
	if rj.control.unserved(ctx) {
		return rj.rejoinUnserved(ctx, spec)
	}
	return rj.rejoinServed(ctx, spec)
}

// rejoinGroup brings a member of a DCF group back. The library itself updates the WAL and removes
// entries that no majority had, so without a copy the server is simply started. If a copy is
// requested, the server is not started first, because it could vote in elections with its old log.
// The caller must have checked the database's identity (ha never requests a copy over another
// database's data, docs/internals/safeguards.md#whose-data-it-is).
func (rj *rejoiner) rejoinGroup(ctx context.Context, spec ha.RejoinSpec) error {
	if spec.Copy {
		return rj.copier.copy(ctx, spec, errors.New("a copy was requested"))
	}
	if rj.control.unserved(ctx) { // a start would mark it as in use, and only an operator could then replace it
		return rj.copier.copyUnless(ctx, spec, errUnserved)
	}
	return rj.starter.start(ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: spec.Upstream})
}

// rejoinServed rejoins data that may have been written to.
func (rj *rejoiner) rejoinServed(ctx context.Context, spec ha.RejoinSpec) error {
	up := spec.Upstream
	s, fits, err := rj.follower.tryFollow(ctx, up)
	var failed *CommandError
	broken := errors.As(err, &failed) || errors.Is(err, errGone) // the server fails at its start, or later in the replay
	switch {
	case spec.Copy && broken && rj.control.isKnownSystem(ctx):
		// The system identifiers cannot be compared now, but an earlier check found them equal.
		return rj.copier.copy(ctx, spec, err)
	case err != nil:
		return err
	case fits == misfit && s.Detail.Rebuild() == RebuildSystemID && spec.GivenUp != "" && !spec.NoCopy && rj.control.hasSystem(ctx, spec.GivenUp):
		return rj.copier.copy(ctx, spec, errors.New("the local database was abandoned in favor of the upstream's database"))
	case fits == misfit && s.Detail.Rebuild() == RebuildSystemID:
		return fmt.Errorf("%w: the local database differs from that of upstream %s: %s", ErrForeignData, up.Member, s.Detail)
	case fits == unknownFit && spec.Copy && rj.control.isKnownSystem(ctx):
		return rj.copier.copy(ctx, spec, fmt.Errorf("a copy was requested, but the upstream is not sending WAL: %s, %s", s.State, s.Detail))
	case fits == unknownFit:
		return rj.notSending(up, s)
	case spec.Copy:
		return rj.copier.copy(ctx, spec, errors.New("a copy was requested"))
	case fits == fit:
		return nil
	}
	if rj.roles.roleBehind(ctx, up) == ha.RoleCascade { // gs_ctl can rewind only to a primary's WAL
		return rj.copier.copyUnless(ctx, spec, errors.New(string(s.Detail)))
	}
	spaces, err := rj.relations.inspectTablespaces(ctx, up)
	if err != nil {
		return err
	}
	if err := cmp.Or(rj.relations.checkRewindable(ctx, up), rj.dir.CheckOnlyOwn(spaces), rj.dir.CheckOnlyWAL()); err != nil {
		return rj.copier.copyUnless(ctx, spec, fmt.Errorf("%s; %w", s.Detail, err))
	}
	permit, err := rj.copier.haltAndSave(ctx, spec, custody.Rewind)
	if err != nil {
		return err
	}
	rj.log.Info("rejoining with an incremental build", zap.String("upstream", string(up.Member)), zap.String("reason", string(s.Detail)))
	failure := rj.copier.build(ctx, permit, up, BuildIncremental, spaces)
	switch {
	case failure == nil:
		return nil
	case ctx.Err() != nil, errors.Is(failure, engine.ErrReplaced):
		return uncertain(failure)
	case spec.NoCopy:
		return fmt.Errorf("%w: %w", ha.ErrNeedsRejoin, failure)
	}
	rj.log.Warn("the incremental build did not repair the standby", zap.Error(failure))
	return rj.copier.copy(ctx, spec, failure)
}

var errUnserved = errors.New("the data directory contains a separately initialized database that was never used")

// rejoinUnserved rejoins data that Init created and that was never written to, so replacing it
// loses nothing.
func (rj *rejoiner) rejoinUnserved(ctx context.Context, spec ha.RejoinSpec) error {
	if spec.Copy {
		return rj.copier.copy(ctx, spec, errors.New("a copy was requested"))
	}
	s, fits, err := rj.follower.tryFollow(ctx, spec.Upstream)
	switch {
	case err != nil:
		return err
	case fits == fit:
		return nil
	case fits == unknownFit:
		return rj.notSending(spec.Upstream, s)
	case s.Detail.Rebuild() != RebuildSystemID: // the database is the upstream's after all
		return rj.copier.copyUnless(ctx, spec, errors.New(string(s.Detail)))
	case spec.NoCopy:
		if err := rj.follower.spare(ctx); err != nil {
			return err
		}
	}
	return rj.copier.copyUnless(ctx, spec, errUnserved)
}

// copyUnless makes a full copy, unless copies are forbidden.
func (co *copier) copyUnless(ctx context.Context, spec ha.RejoinSpec, why error) error {
	if spec.NoCopy {
		return fmt.Errorf("%w: %w, and a full copy is not allowed", ha.ErrNeedsRejoin, why)
	}
	return co.copy(ctx, spec, why)
}

// reach checks that the upstream is listening on its replication port.
func (pc *peerClient) reach(ctx context.Context, up ha.Upstream) error {
	p, err := pc.cfg.peerAt(up)
	if err != nil {
		return err
	}
	end, err := p.endpoint()
	if err != nil {
		return err
	}
	d := net.Dialer{Timeout: 2 * time.Second}
	conn, err := d.DialContext(ctx, "tcp", net.JoinHostPort(p.Host, strconv.Itoa(int(end.Port))))
	switch {
	case ctx.Err() != nil:
		return ended(ctx, "the upstream")
	case err != nil:
		return fmt.Errorf("upstream %s: %w", up.Member, err)
	}
	return conn.Close()
}

// tryFollow starts the member as a standby of the upstream with its current data, and waits for the
// servers' verdict.
func (fo *follower) tryFollow(ctx context.Context, up ha.Upstream) (HAState, fitting, error) {
	const patience = 15 * time.Second
	srv, err := gsproc.Find(fo.cfg.DataDir)
	if err != nil {
		return HAState{}, unknownFit, err
	}
	if srv.PID != 0 {
		done, err := fo.followRunning(ctx, up)
		if err != nil {
			return HAState{}, unknownFit, err
		}
		if done {
			return fo.fits(ctx, up, patience)
		}
	}
	if err := fo.launcher.launch(ctx, duty{upstream: up, sync: guardNames}, ha.StartStandby); err != nil {
		return HAState{}, unknownFit, err
	}
	return fo.fits(ctx, up, patience)
}

// followRunning makes a running standby follow the upstream. A server that has another role or does
// not respond is stopped, which affects its data like a crash. A server that needs a build is also
// stopped, because it may have reached that conclusion with a different upstream. A server in its [initialReplay] keeps running.
func (fo *follower) followRunning(ctx context.Context, up ha.Upstream) (done bool, err error) {
	const patience = 2 * time.Second
	asked, cancel := context.WithTimeout(ctx, patience)
	s, err := fo.client.State(asked)
	cancel()
	switch {
	case ctx.Err() != nil:
		return false, ended(ctx, "the server to respond")
	case err != nil && fo.replaysFor(ctx, up, err):
		return true, nil
	case err != nil:
		return false, fo.launcher.stop(ctx, ha.StopKill)
	case (s.Role == ha.RoleStandby || s.Role == ha.RoleCascade) && !s.NeedsBuild():
		return true, fo.follow(ctx, up)
	}
	return false, fo.launcher.halt(ctx)
}
