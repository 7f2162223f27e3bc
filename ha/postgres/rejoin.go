// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/data/datacheck"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/command"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// Rejoin first determines exactly where this member's WAL ends. For a cleanly stopped primary it
// reads the control file, and for a crashed one that has not diverged, the WAL files.
// Otherwise it starts the server as a standby without an upstream, so that
// the server replays all WAL and writes none. If the upstream has all of that WAL, the member
// simply follows it. If not, pg_rewind undoes the changes that the upstream lacks. If pg_rewind
// fails or the WAL that it needs is gone, pg_basebackup makes a full copy.
//
// If the WAL files show that the member has diverged, CheckUpstream of spec.Evidence runs during the replay, in
// another goroutine than the other methods of spec.
//
// The copy is made next to the old data and replaces it once complete; see Config.CopyInPlace. Data
// whose system identifier differs from the upstream's is never replaced, and the error is
// ErrForeignData. The exception is a database that this member's Init created and that cannot have
// been written to.
func (e *Engine) Rejoin(ctx context.Context, spec ha.RejoinSpec) error {
	if e.cfg.RejoinHook != nil {
		e.cfg.RejoinHook(ctx)
	}
	return e.do(ctx, "rejoin", func(ctx context.Context) error {
		e.phases.begin("inspection")
		err := e.rejoiner.rejoin(ctx, spec)
		e.phases.report(e.log, err)
		e.peers.adaptLoginTimeout(ctx.Err() == nil && errors.Is(err, context.DeadlineExceeded))
		return err
	})
}

func (rj *rejoiner) rejoin(ctx context.Context, spec ha.RejoinSpec) error {
	if err := rj.checkUpstream(spec.Upstream); err != nil {
		return err
	}
	state, err := rj.dir.State()
	if err != nil {
		return fmt.Errorf("%w: %w", ha.ErrCannotCopy, err)
	}
	switch state {
	case ha.DataForeign:
		return rj.dir.ForeignError()
	case ha.DataNone:
		return rj.copier.copyAll(ctx, spec, nil)
	case ha.DataBroken:
		return rj.copier.copyAll(ctx, spec, errors.New("an earlier rejoin was interrupted"))
	}
	if err := cmp.Or(rj.usable(), rj.dir.CheckVolumes()); err != nil && !spec.Copy { // a copy needs nothing from the old data
		return err
	}
	// Detect an unreachable upstream before changing anything.
	log, err := rj.peers.readWAL(ctx, spec.Upstream)
	if err != nil {
		return err
	}
	c, err := rj.control.Read(ctx)
	switch {
	case errors.Is(err, ErrVersion) && spec.Copy && !rj.copier.holdsOneOf(log.SystemID, spec.GivenUp):
		return rj.copier.copyOverUnreadable(ctx, spec, err)
	case err != nil && spec.Copy && ctx.Err() == nil:
		// The data can be neither identified nor started, and the caller has chosen to discard it.
		rj.log.Warn("cannot read the control file; making a full copy as requested", zap.Error(err))
	case err != nil:
		return err
	case c.SystemID == log.SystemID:
	case c.SystemID == spec.GivenUp && log.Major > rj.programs.dataMajor():
		return rj.rejoinUpgraded(ctx, spec, log)
	case c.SystemID == spec.GivenUp:
		return rj.copier.copyAll(ctx, spec, fmt.Errorf("an operator chose to replace the local database %s with database %s", c.SystemID, log.SystemID))
	case rj.control.Unserved(ctx):
		return rj.copier.copyAll(ctx, spec, fmt.Errorf("the data directory holds a different, newly created database (%s) that no client has written to", c.SystemID))
	default:
		return fmt.Errorf("%w: the local system identifier is %s, but upstream %s has %s", ErrForeignData, c.SystemID, spec.Upstream.Member, log.SystemID)
	}
	if spec.Copy {
		return rj.copier.copyAll(ctx, spec, errors.New("a copy was requested"))
	}
	return rj.rejoinSameDatabase(ctx, spec, log)
}

// rejoinSameDatabase follows the upstream with as much of the member's data as it can keep.
func (rj *rejoiner) rejoinSameDatabase(ctx context.Context, spec ha.RejoinSpec, log pgdata.UpstreamWAL) error {
	if err := rj.custodian.holdIfOverwritten(ctx); err != nil {
		return err
	}
	if rj.streamsFrom(ctx, spec.Upstream, log.TLI) {
		return nil // already in the requested state
	}
	var early rewindPreparation
	defer early.stop()
	switch f := rj.forecast(ctx, log); {
	case f.diverged:
		early.start(ctx, rj.gate.Inquire(spec).CheckUpstream, func(ctx context.Context) { rj.requestCheckpoint(ctx, spec.Upstream, log.TLI) })
	case f.end.LSN != 0 && rj.mayResumeUnrecovered(ctx, spec, f.end):
		err := rj.startBehind(ctx, spec.Upstream, f.end)
		if !isDataFailure(ctx, err) {
			return err
		}
		rj.log.Warn("cannot start the server; recovering it without an upstream", zap.Error(err))
	}
	return rj.recoverAndRejoin(ctx, spec, &early)
}

// isDataFailure reports whether a start or a replay has certainly failed, and the data may be the cause.
func isDataFailure(ctx context.Context, err error) bool {
	return err != nil && ctx.Err() == nil && !ha.Uncertain(err) && copyMayHelp(err)
}

// compare begins the inquiry about WAL that ends at the given position.
func (rj *rejoiner) compare(ctx context.Context, spec ha.RejoinSpec, end pgdata.Position) (*inquiry, error) {
	rj.phases.begin("comparison")
	if err := rj.custodian.noteOpened(ctx); err != nil {
		return nil, err
	}
	q := &inquiry{Inquiry: rj.gate.Inquire(spec), spec: spec, end: end}
	return q, rj.custodian.addComparison(ctx, q)
}

// recoverAndRejoin has the server find the end of its WAL, and then takes the route that the gate selects.
func (rj *rejoiner) recoverAndRejoin(ctx context.Context, spec ha.RejoinSpec, early *rewindPreparation) error {
	copyAll := func(because error) error {
		early.stop()
		return rj.copier.copyAll(ctx, spec, because)
	}
	rj.phases.begin("recovery")
	mine, err := rj.measure(ctx)
	if err != nil {
		if !isDataFailure(ctx, err) {
			return err
		}
		rj.log.Warn("cannot recover the data directory; falling back to a full copy", zap.Error(err))
		return copyAll(err)
	}
	q, err := rj.compare(ctx, spec, mine)
	if err != nil {
		return err
	}
	q.EarlierCheck = early.result
	log := q.upstream
	switch act, why := q.Route(); act {
	case custody.Copy:
		return copyAll(why)
	case custody.Resume:
		if err := rj.checkWALAvailable(ctx, spec.Upstream, log, mine); err != nil {
			return copyAll(err)
		}
		if _, err := q.Permit(ctx, custody.Resume); err != nil {
			return err
		}
		return rj.startBehind(ctx, spec.Upstream, mine)
	}
	permit, err := rj.custodian.permit(ctx, q, custody.Rewind)
	if err != nil {
		return err
	}
	rj.log.Info("this member's WAL has diverged from the upstream's; running pg_rewind", zap.Stringer("lsn", mine.LSN), zap.Uint32("timeline", mine.TLI),
		zap.String("upstream", string(spec.Upstream.Member)), zap.Stringer("upstreamLsn", log.LSN), zap.Uint32("upstreamTimeline", log.TLI))
	early.stop() // the upstream may have only one free connection
	failure := rj.rewind(ctx, permit, spec.Upstream, log, mine.TLI)
	if failure == nil || errors.Is(failure, errRewindRejected) || errors.Is(failure, errRewindEarly) || errors.Is(failure, pgdata.ErrReplaced) {
		return failure
	}
	if ctx.Err() != nil {
		return uncertain(failure)
	}
	rj.log.Warn("pg_rewind failed; falling back to a full copy", zap.Error(failure))
	return copyAll(failure)
}

// streamsFrom reports whether the server streams a timeline from an upstream, and needs no restart.
func (rj *rejoiner) streamsFrom(ctx context.Context, up ha.Upstream, timeline uint32) bool {
	o, err := rj.monitor.observeNow(ctx)
	if err != nil || !o.Streaming || o.NeedsRestart {
		return false
	}
	if o.Upstream != up.Member || o.Address != up.Address || o.Timeline != timeline {
		return false
	}
	srv, err := rj.procs.running()
	return err == nil && rj.local.attached(ctx, srv, up)
}

// measure returns the end of this member's WAL. Afterwards the server is either cleanly stopped or
// running as a standby without an upstream.
func (rj *rejoiner) measure(ctx context.Context) (pgdata.Position, error) {
	srv, err := rj.procs.find()
	if err != nil {
		return pgdata.Position{}, err
	}
	if srv.pid != 0 {
		if err := rj.stopOrDetach(ctx); err != nil {
			return pgdata.Position{}, err
		}
	}
	if srv, err = rj.procs.find(); err != nil {
		return pgdata.Position{}, err
	}
	if srv.pid == 0 {
		c, err := rj.control.Read(ctx)
		if err != nil {
			return pgdata.Position{}, err
		}
		if c.State == pgdata.StateShutDown {
			end, err := rj.dir.CleanEnd(c)
			return pgdata.Position{TLI: c.Timeline, LSN: end}, err
		}
		if begin, err := rj.dir.BackupStart(); err != nil || begin.LSN != 0 {
			return begin, err
		}
		if err := rj.custodian.noteWALGap(ctx); err != nil {
			return pgdata.Position{}, err
		}
		if err := rj.managed.retryWithLimits(ctx, func() error { return rj.launcher.startDetached(ctx) }); err != nil {
			return pgdata.Position{}, err
		}
	}
	return rj.follower.endOfWAL(ctx)
}

// stopOrDetach prepares a running server for measure by stopping a primary or detaching a
// standby. An unresponsive server is killed. That is safe, because the server recovers as it would
// from any crash.
func (rj *rejoiner) stopOrDetach(ctx context.Context) error {
	const timeout = 2 * time.Second
	ask, cancel := context.WithTimeout(ctx, timeout)
	srv, standby, err := rj.local.queryRole(ask)
	cancel()
	switch {
	case srv.file.Status == pgdata.StatusStopping:
		return rj.launcher.stop(ctx, ha.StopFast) // the server is only waiting for its last client
	case ctx.Err() != nil:
		return ended(ctx, "the server to answer")
	case notAcceptingConnections(err):
		return rj.follower.follow(ctx, ha.Upstream{})
	case err != nil, rj.local.loginHangs(ctx):
		return rj.launcher.stop(ctx, ha.StopKill)
	case !standby:
		return rj.launcher.stop(ctx, ha.StopFast)
	}
	return rj.follower.follow(ctx, ha.Upstream{})
}

// startBehind makes the server follow the upstream from the given end of the
// server's WAL. A running server is restarted, because it may have learned of a promotion whose WAL
// never arrived, and would keep targeting that timeline (rescanLatestTimeLine in xlogrecovery.c).
// The upstream would then reject it forever, even though its WAL is a prefix of the upstream's. The
// server chooses the timeline again only at startup.
func (rj *rejoiner) startBehind(ctx context.Context, up ha.Upstream, end pgdata.Position) error {
	rj.phases.begin("start")
	rj.log.Info("this member's WAL has not diverged; following the upstream without a rewind", zap.Stringer("lsn", end.LSN), zap.Uint32("timeline", end.TLI))
	if err := rj.launcher.stop(ctx, ha.StopFast); err != nil {
		return err
	}
	left, err := rj.dir.LastRole()
	if err != nil {
		return err
	}
	return rj.launcher.demote(ctx, left, standbyOf(up))
}

// errRewindRejected means that the upstream is currently rejecting pg_rewind's connection. All
// clients reconnect after a failover, and waiting for a free connection is faster than a full copy.
var errRewindRejected = errors.New("the upstream has no free connection for pg_rewind")

// errRewindEarly means that the upstream is still writing its first checkpoint. That takes longest in a large
// database, where a full copy takes longer still.
var errRewindEarly = errors.New("the upstream is not ready for pg_rewind yet")

// rewind runs pg_rewind and starts the server. It is called after measure, which found the given timeline.
func (rj *rejoiner) rewind(ctx context.Context, permit custody.Permit, up ha.Upstream, log pgdata.UpstreamWAL, timeline uint32) error {
	rj.phases.begin("upstream checkpoint")
	database, err := rj.peers.awaitRewindable(ctx, up, log.TLI)
	if err != nil {
		return err
	}
	rj.phases.begin("shutdown")
	if err := rj.checkRewindChecksums(ctx, up); err != nil {
		return err
	}
	target, err := rj.dir.HoldForCopy()
	if err != nil {
		return err
	}
	defer target.Close()
	if err := rj.holdTablespaces(ctx, target); err != nil {
		return err
	}
	if err := target.CheckOnlyWAL(); err != nil {
		return err
	}
	if err := rj.launcher.stop(ctx, ha.StopFast); err != nil {
		return err
	}
	if err := rj.launcher.archiveRemaining(ctx, archiveTimeout); err != nil {
		return err
	}
	info, err := rj.peers.toolConninfo(up, nil)
	if err != nil {
		return err
	}
	if err := rj.dir.ChownAll(); err != nil {
		return err
	}
	if err := rj.conf.SaveCertificate(); err != nil {
		return err
	}
	if err := rj.markUnchecked(datacheck.Rewind); err != nil {
		return err
	}
	rj.phases.begin("pg_rewind")
	major := rj.programs.dataMajor()
	moved, err := target.BeginRewind(permit, up.Address, major, rj.relations.own)
	if err != nil {
		return err
	}
	args := []string{"-D", ".", "--source-server=" + info + " " + formatConninfo([]param{{"dbname", database}})}
	if rj.programs.caps().rewindEnsures {
		args = append(args, "--no-ensure-shutdown") // the stop above was clean
	}
	if err = rj.runRewind(ctx, args); err != nil && (moved || !errors.Is(err, errRewindRejected)) {
		return joinCleanup(err, target.Check())
	}
	if err := target.MoveIntoPlace(rj.cfg.DataDir, major); err != nil {
		return err
	}
	if err != nil { // the data is unchanged, so it must not stay expendable even if the certificate is missing
		return errors.Join(err, rj.conf.RestoreCertificate(), rj.dir.MarkComplete())
	}
	rj.phases.begin("WAL check")
	if err := rj.dropRewoundTimelines(log.TLI, timeline); err != nil {
		return err
	}
	if err := rj.dir.MarkAllArchived(); err != nil {
		return err
	}
	if err := rj.checkRewoundWAL(ctx, up, log); err != nil {
		return err
	}
	if err := rj.copier.adaptAndStart(ctx, up); err != nil {
		return err
	}
	return rj.verify(ctx, up)
}

// dropRewoundTimelines removes this member's timelines that are higher than the upstream's. pg_rewind keeps the
// segments that it has read, so the member would still appear to be on its former timeline.
func (rj *rejoiner) dropRewoundTimelines(upstream, former uint32) error {
	if rewound, err := engine.Exists(rj.dir.Path(pgdata.BackupLabel)); !rewound {
		return err
	}
	for timeline := former; timeline > upstream; timeline-- {
		segments, err := rj.dir.SegmentsOf(timeline)
		if err == nil && len(segments) > 0 {
			err = rj.dir.RemoveTimeline(timeline, segments)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// holdTablespaces prepares the tablespaces for a rewind, while the data is as measure has left it.
func (rj *rejoiner) holdTablespaces(ctx context.Context, target *pgdata.CopyTarget) error {
	spaces, err := rj.dir.Tablespaces()
	if err == nil {
		err = rj.dir.CheckUnshared(spaces)
	}
	if err != nil {
		return err
	}
	if err := rj.relations.startAndListRelations(ctx); err != nil {
		return err
	}
	return target.HoldOuter(spaces)
}

// runRewind runs pg_rewind. The program connects before it writes anything, so a failed connection
// can be retried.
func (rj *rejoiner) runRewind(ctx context.Context, args []string) error {
	const tries, between = 10, time.Second
	for n := 1; ; n++ {
		_, err := rj.programs.execute(ctx, "pg_rewind", command.Cmd{Dir: rj.cfg.DataDir, Args: args})
		switch {
		case err == nil, ctx.Err() != nil, !rewindRejected(err):
			return err
		case n == tries:
			return fmt.Errorf("%w: %w", errRewindRejected, err)
		}
		if !wait.For(ctx, between) {
			return err
		}
	}
}

// rewindRejected reports whether pg_rewind failed to connect to the upstream.
func rewindRejected(err error) bool {
	failure := (*CommandError)(nil)
	return errors.As(err, &failure) && (strings.Contains(failure.Line, "connection to server ") || strings.Contains(failure.Line, "could not connect to server"))
}

// awaitRewindable waits until pg_rewind can see the upstream's timeline. pg_rewind reads it from the
// control file, which a promoted server updates only at its next checkpoint. The result is the
// database that pg_rewind can connect to.
func (pc *peerClient) awaitRewindable(ctx context.Context, up ha.Upstream, tli uint32) (database string, err error) {
	const limit = 30 * time.Second
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	conn, err := pc.open(ctx, up, applicationName, func(ctx context.Context, cfg *pgx.ConnConfig) (*pgx.Conn, error) {
		setLoginTimeout(cfg, pc.loginTimeout())
		return pgx.ConnectConfig(ctx, cfg)
	})
	if err != nil {
		return "", fmt.Errorf("%w: upstream %s at %s: %w", errRewindRejected, up.Member, up.Address, err)
	}
	defer closeSession(conn)
	standby, err := inRecovery(ctx, conn)
	if err != nil {
		return "", err
	}
	if standby && !pc.programs.caps().rewindStandby {
		return "", fmt.Errorf("pg_rewind in PostgreSQL %d cannot read from a standby", pc.programs.bin().Major)
	}
	err = engine.Poll(ctx, 50*time.Millisecond, "the upstream's checkpoint after its promotion", func() (bool, error) {
		var at uint32
		err := conn.QueryRow(ctx, rewindQuery).Scan(&at)
		return at >= tli || standby, err
	})
	if err != nil && ctx.Err() != nil {
		err = fmt.Errorf("%w: %w", errRewindEarly, err)
	}
	return conn.Config().Database, err
}

// verify checks that the rewound data is part of the upstream's WAL history. pg_rewind wrongly
// concludes that no rewind is needed if a standby's last records modified no pages.
func (rj *rejoiner) verify(ctx context.Context, up ha.Upstream) error {
	var o ha.Observation
	srv, err := rj.procs.find()
	if err != nil {
		return err
	}
	err = rj.monitor.observeServer(ctx, srv, &o)
	if notAcceptingConnections(err) {
		return nil // the server needs the upstream's WAL to become consistent
	}
	if err != nil {
		return err
	}
	log, err := rj.peers.readWAL(ctx, up)
	if err != nil {
		return err
	}
	if mine := (pgdata.Position{TLI: o.Timeline, LSN: o.Applied}); !log.Has(mine) {
		return fmt.Errorf("after pg_rewind the WAL still ends at %v on timeline %d", mine.LSN, mine.TLI)
	}
	return nil
}
