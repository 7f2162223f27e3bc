// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
)

// Rejoin first finds out exactly where the WAL of this member ends: by the
// control file after an orderly stop of a primary, and otherwise by starting
// the data as a standby that follows nobody, which applies all of it and
// writes nothing. If the upstream has it all, following is enough. If not,
// pg_rewind takes back what the upstream lacks; and what pg_rewind cannot
// mend, or has no WAL left for, is copied anew by pg_basebackup.
//
// A copy is made beside the old data, which it replaces when it is complete;
// see Config.CopyInPlace. Data with another system identifier than the
// upstream's is never replaced: ErrForeignData. The exception is a database
// that Init of this member has made and that nobody can have written to.
func (e *Engine) Rejoin(ctx context.Context, spec ha.RejoinSpec) error {
	return e.do(ctx, "rejoin", func(ctx context.Context) error { return e.rejoin(ctx, spec) })
}

func (e *Engine) rejoin(ctx context.Context, spec ha.RejoinSpec) error {
	if err := e.checkUpstream(spec.Upstream); err != nil {
		return err
	}
	state, err := e.dataState()
	if err != nil {
		return fmt.Errorf("%w: %w", ha.ErrCannotCopy, err)
	}
	switch state {
	case ha.DataForeign:
		return e.foreign()
	case ha.DataNone:
		return e.copyAll(ctx, spec, nil)
	case ha.DataBroken:
		return e.copyAll(ctx, spec, errors.New("an earlier rejoin was interrupted"))
	}
	if err := e.usable(); err != nil && !spec.Copy { // a copy needs nothing from the old data
		return err
	}
	// An upstream that cannot be reached is found out before anything changes.
	log, err := e.readLog(ctx, spec.Upstream)
	if err != nil {
		return err
	}
	c, err := e.readControl(ctx)
	switch {
	case err != nil && spec.Copy && ctx.Err() == nil:
		// Whose it is cannot be said, nor can it ever be started; somebody has
		// decided that it may go.
		e.log.Warn("cannot read the control file; copying as requested", zap.Error(err))
	case err != nil:
		return err
	case c.SystemID == log.SystemID:
	case c.SystemID == spec.GivenUp:
		return e.copyAll(ctx, spec, fmt.Errorf("its database %s was given up for %s", c.SystemID, log.SystemID))
	case e.unserved(ctx):
		return e.copyAll(ctx, spec, fmt.Errorf("it holds a new database of its own, %s, which nobody has written to", c.SystemID))
	default:
		return fmt.Errorf("%w: its system identifier is %s, that of upstream %s is %s", ErrForeignData, c.SystemID, spec.Upstream.Member, log.SystemID)
	}
	if spec.Copy {
		return e.copyAll(ctx, spec, errors.New("a copy was requested"))
	}
	if o, err := e.Observe(ctx); err == nil && o.Streaming && o.Upstream == spec.Upstream.Member && o.Address == spec.Upstream.Address && o.Timeline == log.TLI && !o.NeedsRestart {
		if srv, err := e.running(); err == nil && e.attached(ctx, srv, spec.Upstream) {
			return nil // it is what it should be
		}
	}
	mine, err := e.measure(ctx)
	if err != nil {
		if ctx.Err() != nil || ha.Uncertain(err) || !mendable(err) {
			return err
		}
		e.log.Warn("cannot recover the data directory; falling back to a full copy", zap.Error(err))
		return e.copyAll(ctx, spec, err)
	}
	if log, err = e.readLog(ctx, spec.Upstream); err != nil {
		return err
	}
	if err := e.sameTimeline(log, mine.TLI); err != nil {
		return e.copyAll(ctx, spec, err)
	}
	if log.has(mine) {
		if err := e.supplies(ctx, spec.Upstream, log, mine); err != nil {
			return e.copyAll(ctx, spec, err)
		}
		e.log.Info("this member's WAL has not diverged; following the upstream without a rewind", zap.Stringer("lsn", mine.LSN), zap.Uint32("timeline", mine.TLI))
		return e.startBehind(ctx, spec.Upstream)
	}
	if err := e.saveWAL(ctx, spec, mine); err != nil {
		return err
	}
	e.log.Info("this member's WAL has diverged from the upstream's; running pg_rewind", zap.Stringer("lsn", mine.LSN), zap.Uint32("timeline", mine.TLI),
		zap.String("upstream", string(spec.Upstream.Member)), zap.Stringer("upstreamLsn", log.LSN), zap.Uint32("upstreamTimeline", log.TLI))
	failure := e.rewind(ctx, spec.Upstream, log)
	if failure == nil || errors.Is(failure, errTurnedAway) {
		return failure
	}
	if ctx.Err() != nil {
		return uncertain(failure)
	}
	e.log.Warn("pg_rewind failed; falling back to a full copy", zap.Error(failure))
	return e.copyAll(ctx, spec, failure)
}

// measure returns where the WAL of this member ends. Afterwards the server is
// stopped cleanly, or runs as a standby that follows nobody.
func (e *Engine) measure(ctx context.Context) (position, error) {
	srv, err := e.find()
	if err != nil {
		return position{}, err
	}
	if srv.pid != 0 {
		if err := e.settle(ctx); err != nil {
			return position{}, err
		}
	}
	if srv, err = e.find(); err != nil {
		return position{}, err
	}
	if srv.pid == 0 {
		c, err := e.readControl(ctx)
		if err != nil {
			return position{}, err
		}
		if c.State == stateShutDown {
			end, err := e.cleanEnd(c)
			return position{c.Timeline, end}, err
		}
		if begin, err := e.seeded(); err != nil || begin.LSN != 0 {
			return begin, err
		}
		if err := e.withRoom(ctx, func() error { return e.startAlone(ctx) }); err != nil {
			return position{}, err
		}
	}
	return e.endOfLog(ctx)
}

// settle makes a running server one that can be measured: a primary is
// stopped, a standby detached. One that does not answer is killed; its data
// stand that like a crash.
func (e *Engine) settle(ctx context.Context) error {
	const patience = 2 * time.Second
	ask, cancel := context.WithTimeout(ctx, patience)
	srv, standby, err := e.askRole(ask)
	cancel()
	switch {
	case srv.file.Status == statusStopping:
		return e.stop(ctx, ha.StopFast) // it waits for its last client only
	case ctx.Err() != nil:
		return ended(ctx, "the server to answer")
	case letsNobodyIn(err):
		return e.follow(ctx, ha.Upstream{})
	case err != nil, e.loginHangs(ctx):
		return e.stop(ctx, ha.StopKill)
	case !standby:
		return e.stop(ctx, ha.StopFast)
	}
	return e.follow(ctx, ha.Upstream{})
}

// startBehind makes measured data follow the upstream. A running server is started
// again: it may have heard of a promotion whose WAL never came, and keeps that
// timeline in mind (rescanLatestTimeLine in xlogrecovery.c). Then the upstream
// refuses it for ever, although its WAL is the beginning of the upstream's. Only
// at a start it chooses anew.
func (e *Engine) startBehind(ctx context.Context, up ha.Upstream) error {
	if err := e.stop(ctx, ha.StopFast); err != nil {
		return err
	}
	left, err := e.leftRole()
	if err != nil {
		return err
	}
	return e.demote(ctx, left, up)
}

// errTurnedAway: the upstream lets pg_rewind not in at this moment. All clients come
// after a failover, and to wait until there is a place is quicker than a copy.
var errTurnedAway = errors.New("the upstream has no place for pg_rewind now")

// rewind runs pg_rewind on data that was measured and starts it.
func (e *Engine) rewind(ctx context.Context, up ha.Upstream, log logOf) error {
	database, err := e.rewindable(ctx, up, log.TLI)
	if err != nil {
		return err
	}
	if err := e.stop(ctx, ha.StopFast); err != nil {
		return err
	}
	if err := e.archiveRest(ctx, archivePatience); err != nil {
		return err
	}
	info, err := e.toolInfo(up, nil)
	if err != nil {
		return err
	}
	if err := errors.Join(e.takeFiles(), e.keepOwn()); err != nil {
		return err
	}
	if err := e.markBroken("rewind to " + up.Address); err != nil {
		return err
	}
	args := []string{"-D", e.cfg.DataDir, "--source-server=" + info + " " + formatConninfo([]param{{"dbname", database}})}
	if e.caps().rewindEnsures {
		args = append(args, "--no-ensure-shutdown") // the stop above has done it
	}
	if err := e.runRewind(ctx, args); err != nil {
		if errors.Is(err, errTurnedAway) {
			return errors.Join(err, e.returnOwn(), e.markWhole())
		}
		return err
	}
	if err := errors.Join(e.settleStatus(), e.suppliesRewound(ctx, up, log)); err != nil {
		return err
	}
	if err := e.startCopied(ctx, up); err != nil {
		return err
	}
	return e.verify(ctx, up)
}

// runRewind runs pg_rewind. It connects before it writes, so one that does not come in can
// try again.
func (e *Engine) runRewind(ctx context.Context, args []string) error {
	const tries, between = 10, time.Second
	for n := 1; ; n++ {
		_, err := e.tool(ctx, "pg_rewind", nil, args...)
		switch {
		case err == nil, ctx.Err() != nil, !turnedAway(err):
			return err
		case n == tries:
			return fmt.Errorf("%w: %w", errTurnedAway, err)
		}
		select {
		case <-time.After(between):
		case <-ctx.Done():
			return err
		}
	}
}

// turnedAway reports whether pg_rewind has not come in at the upstream.
func turnedAway(err error) bool {
	failure := (*CommandError)(nil)
	return errors.As(err, &failure) && (strings.Contains(failure.Line, "connection to server ") || strings.Contains(failure.Line, "could not connect to server"))
}

// rewindable waits until pg_rewind can see on which timeline the upstream is:
// it reads the control file, which a promoted server writes at its next
// checkpoint only. It returns the database that pg_rewind can log in to.
func (e *Engine) rewindable(ctx context.Context, up ha.Upstream, tli uint32) (database string, err error) {
	const most = 30 * time.Second
	ctx, cancel := context.WithTimeout(ctx, most)
	defer cancel()
	conn, err := e.visit(ctx, up, applicationName, pgx.ConnectConfig)
	if err != nil {
		return "", fmt.Errorf("%w: upstream %s at %s: %w", errTurnedAway, up.Member, up.Address, err)
	}
	defer hangUp(conn)
	standby, err := recoveryOf(ctx, conn)
	if err != nil {
		return "", err
	}
	if standby && !e.caps().rewindStandby {
		return "", fmt.Errorf("pg_rewind of release %d cannot read from a standby", e.bin().Major)
	}
	return conn.Config().Database, poll(ctx, "the upstream's checkpoint after its promotion", func() (bool, error) {
		var at uint32
		err := conn.QueryRow(ctx, "SELECT timeline_id FROM pg_control_checkpoint()").Scan(&at)
		return at >= tli || standby, err
	})
}

// verify checks that rewound data is part of the upstream's WAL. pg_rewind
// believes that nothing is to be done when the last records of a standby have
// touched no page.
func (e *Engine) verify(ctx context.Context, up ha.Upstream) error {
	var o ha.Observation
	srv, err := e.find()
	if err != nil {
		return err
	}
	err = e.observeServer(ctx, srv, &o)
	if letsNobodyIn(err) {
		return nil // not consistent before it has the upstream's WAL
	}
	if err != nil {
		return err
	}
	log, err := e.readLog(ctx, up)
	if err != nil {
		return err
	}
	if mine := (position{o.Timeline, o.Applied}); !log.has(mine) {
		return fmt.Errorf("after pg_rewind the log still ends at %v on timeline %d", mine.LSN, mine.TLI)
	}
	return nil
}
