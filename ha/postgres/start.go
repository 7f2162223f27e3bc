// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgconf"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/command"
)

// Start starts the server in its own session, so that it outlives this process, or takes over a
// server that is already running. It first cleans up after a killed postmaster.
//
// When asked to start a primary on a standby's data directory, Start first runs the server as a
// standby and then promotes it. Otherwise the server would write WAL on a timeline that its old
// primary may have extended.
func (e *Engine) Start(ctx context.Context, spec ha.StartSpec) error {
	e.noteExit()
	if err := e.crashes.Wait(ctx); err != nil {
		return e.failed("start", err)
	}
	start := func() error {
		return e.do(ctx, "start", func(ctx context.Context) error { return e.start(ctx, spec) })
	}
	if e.cfg.StartHook != nil {
		return e.cfg.StartHook(ctx, start)
	}
	return start()
}

func (e *Engine) start(ctx context.Context, spec ha.StartSpec) error {
	e.launcher.expectTimeline(spec.Timeline)
	if err := e.usable(); err != nil {
		return err
	}
	srv, err := e.procs.find()
	if err != nil {
		return err
	}
	if srv.displaced {
		return errDisplaced // the directory now at this path may lack commits that the server has acknowledged
	}
	if srv.pid != 0 {
		e.chores.recordServer(srv.pid)
		e.chores.checkStarter(srv.pid)
		e.managerNote().Write()
		err := e.takeOver(ctx, spec)
		if !errors.Is(err, errExited) {
			return err
		}
		e.log.Info("the server exited while the manager was adopting it", zap.Error(err))
	}
	if err := e.dir.CheckVolumes(); err != nil {
		return err
	}
	if err := e.gate.CheckOwnWAL(e.custodian.findReset()); err != nil {
		return err
	}
	if spec.Mode == ha.StartPrimary || spec.Upstream.Address == "" {
		if err := e.launcher.targetReached(ctx); err != nil {
			return err
		}
	}
	left, err := e.dir.LastRole()
	if err != nil {
		return err
	}
	switch {
	case spec.Mode == ha.StartStandby:
		if err := e.custodian.checkHasConfirmed(ctx, spec.Confirmed); err != nil {
			return err
		}
		if err := errors.Join(e.custodian.noteWALGap(ctx), e.custodian.noteOpened(ctx)); err != nil {
			return err
		}
		d, err := e.custodian.checkMayStream(ctx, spec.Upstream)
		if err != nil {
			return err
		}
		if err := e.follower.mayFollow(ctx, left, spec.Upstream); err != nil {
			return err
		}
		return e.launcher.demote(ctx, left, d)
	case left == ha.RoleStandby:
		if err := e.launcher.startStandby(ctx, standbyOf(ha.Upstream{})); err != nil {
			return err
		}
		if err := e.follower.checkReplaysConfirmed(ctx, spec.Confirmed); err != nil {
			return err
		}
		return e.promoter.promote(ctx, ha.PromoteSpec{Sync: spec.Sync})
	}
	names, err := pgconf.FormatSync(spec.Sync)
	if err != nil {
		return err
	}
	if err := e.custodian.checkHasConfirmed(ctx, spec.Confirmed); err != nil {
		return err
	}
	if err := e.launcher.launch(ctx, pgconf.RoleSettings{Sync: names}, ha.StartPrimary); err != nil {
		return err
	}
	e.archive.Complete()
	e.promoter.preparePrimary()
	return e.gate.Clear(custody.Promoted)
}

// expectTimeline records the cluster's timeline according to the store, for alignTimelines.
func (la *launcher) expectTimeline(timeline uint32) { la.storedTimeline.Store(timeline) }

// takeOver checks that the running server has the requested mode, and applies the requested
// upstream or synchronous set.
func (e *Engine) takeOver(ctx context.Context, spec ha.StartSpec) error {
	if err := e.launcher.awaitConnection(ctx, ha.StartStandby); err != nil {
		return err
	}
	standby, _, err := e.local.isStandby(ctx)
	if err != nil {
		if srv, ferr := e.procs.find(); ferr == nil && srv.pid == 0 {
			err = fmt.Errorf("%w: %w", errExited, err)
		}
		return uncertain(err)
	}
	e.archive.FlushBacklog()
	e.archive.WatchGaps()
	switch {
	case standby != (spec.Mode == ha.StartStandby):
		return ha.ErrWrongMode
	case !standby:
		e.archive.Complete()
		return e.promoter.setSync(ctx, spec.Sync)
	}
	d, err := e.conf.ReadRole()
	if err != nil {
		return err
	}
	if d.Upstream == spec.Upstream {
		e.slots.maintain(ctx, spec.Upstream)
		e.custodian.restartGate(d)
		return nil
	}
	return e.follower.follow(ctx, spec.Upstream)
}

// mayFollow returns ErrNeedsRejoin if the data is known to contain WAL that the upstream lacks. If
// the upstream does not respond, the data is not assumed to have diverged.
func (fo *follower) mayFollow(ctx context.Context, left ha.Role, up ha.Upstream) error {
	if up.Address == "" {
		return nil
	}
	c, err := fo.control.Read(ctx)
	if err != nil {
		return err
	}
	ask, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	// Read the local position before the upstream's, because both may be advancing.
	mine := pgdata.Position{TLI: c.CurrentTimeline(), LSN: c.KnownEnd()}
	clean := c.State == pgdata.StateShutDown
	if clean {
		if mine.LSN, err = fo.dir.CleanEnd(c); err != nil {
			return err
		}
	}
	log, err := fo.peers.readWAL(ask, up)
	if err != nil {
		if ctx.Err() != nil {
			return ended(ctx, "the upstream")
		}
		fo.log.Info("cannot compare the local WAL with the upstream's WAL before starting the server", zap.Error(err))
		return nil
	}
	switch {
	case log.SystemID != c.SystemID:
		return fmt.Errorf("%w: the local system identifier is %s, but upstream %s has %s", ErrForeignData, c.SystemID, up.Member, log.SystemID)
	case left == ha.RoleStandby && (mine.TLI == log.TLI || log.Has(mine)):
		return nil
	case left != ha.RoleStandby && !clean:
		return fmt.Errorf("%w: the server crashed as a primary, so the end of its WAL is unknown", ha.ErrNeedsRejoin)
	case log.Has(mine):
		return nil
	}
	return fmt.Errorf("%w: the local WAL ends at %v on timeline %d, which is not in the history of %s", ha.ErrNeedsRejoin, mine.LSN, mine.TLI, up.Member)
}

// startStandby starts a stopped server as a standby.
func (la *launcher) startStandby(ctx context.Context, d pgconf.RoleSettings) error {
	up := d.Upstream
	if up.Address != "" {
		if _, err := la.passFile.Password(false); err != nil {
			return err
		}
	}
	if err := la.checkNewArchive(ctx); err != nil {
		return err
	}
	timeout := archiveTimeout
	if up.Address == "" {
		timeout = electionArchiveTimeout
	}
	if err := la.archiveRemaining(ctx, timeout); err != nil {
		return err
	}
	if err := la.dir.Write(pgdata.StandbySignal, ""); err != nil {
		return err
	}
	la.slots.maintain(ctx, up)
	defer la.custodian.restartGate(d)
	return la.managed.retryWithLimits(ctx, func() error { return la.launch(ctx, d, ha.StartStandby) })
}

// checkNewArchive prevents a database that has never been used from starting with another database's WAL archive.
func (la *launcher) checkNewArchive(ctx context.Context) error {
	if !la.control.Unserved(ctx) {
		return nil
	}
	c, err := la.control.Read(ctx)
	if err != nil {
		return err
	}
	return la.archive.CheckOwner(ctx, c)
}

// startDetached starts a stopped server as a standby that replays only its local WAL. With access
// to the archive, the server would find newer timelines there and detect that its data does not
// belong to them. The server is restarted before it follows an upstream.
func (la *launcher) startDetached(ctx context.Context) error {
	if err := la.archiveRemaining(ctx, archiveTimeout); err != nil {
		return err
	}
	if err := la.dir.Write(pgdata.StandbySignal, ""); err != nil {
		return err
	}
	return la.launch(ctx, pgconf.RoleSettings{Sync: pgconf.GuardNames}, ha.StartStandby, detachedArgs()...)
}

// detachedArgs returns the server arguments for startDetached.
func detachedArgs() []string {
	return []string{"-c", "recovery_target_timeline=current", "-c", noArchive}
}

// noArchive is the setting with which a server restores no WAL from the archive.
const noArchive = "restore_command="

// demote starts a stopped server as a standby and drops the slots that a former primary held for
// other members.
func (la *launcher) demote(ctx context.Context, left ha.Role, d pgconf.RoleSettings) error {
	if err := la.startStandby(ctx, d); err != nil {
		return err
	}
	if left == ha.RoleStandby || d.Upstream.Address == "" {
		return nil
	}
	if err := la.slots.dropIdle(ctx); err != nil {
		la.log.Info("cannot drop idle slots", zap.Error(err)) // not fatal: the slots retain only a limited amount of WAL
	}
	return nil
}

// prepareWAL makes pg_wal ready for the server's start.
func (la *launcher) prepareWAL(ctx context.Context, up ha.Upstream, mode ha.StartMode) error {
	if err := la.alignTimelines(ctx, up); err != nil {
		return err
	}
	if err := la.dir.DropPlaceholders(); err != nil {
		return err
	}
	if err := la.dir.FillHistoryGaps(); err != nil {
		return err
	}
	if mode != ha.StartStandby {
		return nil
	}
	if err := la.repairSwitchSegments(ctx); err != nil {
		return err
	}
	return la.noteRepeatedFileCopy(ctx)
}

// launch starts the postmaster with any additional arguments and waits until it responds.
func (la *launcher) launch(ctx context.Context, d pgconf.RoleSettings, mode ha.StartMode, args ...string) error {
	// Children that outlive a killed postmaster would prevent the start.
	if err := la.stop(ctx, ha.StopKill); err != nil {
		return err
	}
	if err := la.custodian.noteOpened(ctx); err != nil { // the next check can discard the evidence
		return err
	}
	if err := la.custodian.checkMayReplay(); err != nil {
		return err
	}
	if err := os.Remove(la.dir.Path(pgdata.PromoteSignal)); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	la.dir.TagIfComplete()
	la.managerNote().Write()
	if err := la.prepareWAL(ctx, d.Upstream, mode); err != nil {
		return err
	}
	if err := la.dir.MakeRunDir(); err != nil {
		return err
	}
	if err := la.dir.CheckAccess(la.cfg.RunDir); err != nil {
		return err
	}
	info, err := os.Stat(la.cfg.RunDir)
	if err != nil {
		return err
	}
	if err := la.dir.CheckOwner(la.cfg.RunDir, info); err != nil {
		return err
	}
	if err := la.markInUseBeforeStart(ctx, d, mode); err != nil {
		return err
	}
	d.Stopped = true
	if err := la.managed.writeFiles(d); err != nil {
		return err
	}
	if mode == ha.StartStandby {
		if err := la.custodian.barArchive(ctx, d.Upstream, args); err != nil {
			return err
		}
	}
	if err := la.portFree(ctx); err != nil {
		return err
	}
	if ctx.Err() != nil {
		return ended(ctx, "the start")
	}
	log, begin, err := engine.OpenLog(la.logFile(), la.dir.Owner)
	if err != nil {
		return err
	}
	defer log.Close()
	defer la.custodian.recordLaunch()()
	pid, err := command.Cmd{
		Path: filepath.Join(la.programs.bin().Dir, "postgres"),
		Args: slices.Concat(la.programs.serverArgs(), la.managed.nameArgs(mode),
			la.managed.targetArgs(mode, d.Upstream), la.managed.limitArgs(ctx, mode), la.managed.listenArgs(ctx), args),
		Dir:  la.cfg.DataDir,
		Env:  la.programs.environment(),
		User: la.dir.User,
	}.Detach(log)
	if err != nil {
		return fmt.Errorf("postgres: %w", err)
	}
	la.noteExit()
	la.procs.child.Started(pid)
	la.chores.recordServer(pid)
	la.archive.FlushBacklog()
	la.archive.WatchGaps()
	la.chores.checkSupervisor()
	la.log.Debug("launched the server process", zap.Int("pid", pid))
	if err := la.awaitUp(ctx, pid, begin, mode); err != nil {
		if errors.Is(err, errNotDataRelated) {
			if repaired, merr := la.conf.RepairFromLog(la.dir.ReadServerLog(begin)); repaired && merr == nil {
				return la.launch(ctx, d, mode, args...)
			}
		}
		return err
	}
	if err := la.explainExit(ctx, la.awaitConnection(ctx, mode), begin); err != nil {
		return err
	}
	if mode == ha.StartStandby && d.Sync != "" { // its checkpointer starts with this value, so a promotion needs no checkpoint to enforce one
		la.managed.confirmSync(pid)
	}
	la.crashes.Started(begin)
	la.log.Info("started the server", zap.Int("pid", pid), zap.Bool("standby", mode == ha.StartStandby), zap.String("upstream", string(d.Upstream.Member)))
	return nil
}

// recoveryGrace is how long Start waits for a standby to accept connections. After that time, Start
// succeeds as long as recovery is in progress.
const recoveryGrace = time.Second

// awaitUp waits until the child's pid file shows that it is ready.
func (la *launcher) awaitUp(ctx context.Context, pid int, logBegin int64, mode ha.StartMode) error {
	began := time.Now()
	err := poll(ctx, "the server to come up", func() (bool, error) {
		if ended, err := la.procs.child.Reap(serverPrograms()[0]); ended {
			return false, la.startFailure(ctx, err, logBegin)
		}
		file, err := la.dir.ReadPidFile()
		if err != nil || file.PID != pid {
			return false, nil
		}
		if file.Status == pgdata.StatusReady || file.Status == pgdata.StatusStandby {
			return true, nil
		}
		if mode == ha.StartStandby && time.Since(began) > recoveryGrace {
			return la.control.Recovering(ctx)
		}
		return false, nil
	})
	return err
}

// startFailure returns an error that explains the server's exit, quoting its log.
func (la *launcher) startFailure(ctx context.Context, exit error, logBegin int64) error {
	la.awaitLogWriters(ctx)
	text := la.dir.ReadServerLog(logBegin)
	failure := &CommandError{Command: "postgres", ExitCode: -1, Line: pgdata.FailureLines(text)}
	if x := (*command.ExitError)(nil); errors.As(exit, &x) {
		failure.ExitCode = x.Code
	}
	if strings.Contains(text, "Address already in use") {
		return fmt.Errorf("%w: %s: %w", ErrPortInUse, la.cfg.address(), failure)
	}
	if !indicatesDamagedData(text) {
		return fmt.Errorf("%w: %w", failure, errNotDataRelated)
	}
	if strings.Contains(text, "could not locate a valid checkpoint record") {
		return fmt.Errorf("%w; this data cannot be started again", failure)
	}
	return failure
}

// errExited means that the server exited while the engine was waiting for it.
var errExited = errors.New("the server has exited")

// awaitConnection waits until a new session can be opened. An existing session proves nothing,
// because it briefly outlives a killed postmaster. If a standby keeps rejecting connections because
// it is in recovery, the wait succeeds after a while anyway. A server that is being killed refuses
// connections briefly before it exits.
func (la *launcher) awaitConnection(ctx context.Context, mode ha.StartMode) error {
	began := time.Now()
	return poll(ctx, "the server to answer", func() (bool, error) {
		conn, err := la.local.connect(ctx)
		switch {
		case err == nil:
			closeSession(conn)
			return true, nil
		case ctx.Err() != nil:
			return false, nil
		case notAcceptingConnections(err):
			if mode == ha.StartStandby && time.Since(began) > recoveryGrace {
				return la.control.Recovering(ctx)
			}
			return false, nil
		case !transient(err):
			return false, uncertain(err)
		}
		srv, ferr := la.procs.find()
		if ferr == nil && srv.pid == 0 {
			return false, uncertain(fmt.Errorf("%w: %w", errExited, err))
		}
		return false, ferr
	})
}

// transient reports whether err may have been caused by a server that is starting or being killed.
func transient(err error) bool {
	for _, e := range []error{syscall.ECONNREFUSED, syscall.ECONNRESET, syscall.EPIPE, syscall.ENOENT, syscall.EAGAIN, io.EOF, io.ErrUnexpectedEOF} {
		if errors.Is(err, e) {
			return true
		}
	}
	return false
}

// portFree checks that the port is free before the server tries to bind it. Host names that do not
// resolve are left to the server. If the port is in use, portFree waits briefly, because a killed
// server disappears slightly before the kernel closes its sockets.
func (la *launcher) portFree(ctx context.Context) error {
	const timeout = 250 * time.Millisecond
	began := time.Now()
	return poll(ctx, "the port", func() (bool, error) {
		taken, err := la.portTaken(ctx)
		if taken && time.Since(began) > timeout {
			return false, fmt.Errorf("%w: another program listens on port %d of %s", ErrPortInUse, la.cfg.Port, la.cfg.Listen)
		}
		return !taken, err
	})
}

func (la *launcher) portTaken(ctx context.Context) (bool, error) {
	for _, host := range la.managed.listenAddresses(ctx) {
		if host == "*" {
			host = ""
		}
		if taken, err := engine.PortTaken(ctx, host, la.cfg.Port); taken || err != nil {
			return taken, err
		}
	}
	return false, nil
}

// markInUseBeforeStart removes pgdata.UnservedMarker before the server starts. The marker is kept
// only if unchanged data starts as a standby without an upstream. Otherwise, data that another
// program has run as a primary could look unchanged again after recovery.
func (la *launcher) markInUseBeforeStart(ctx context.Context, d pgconf.RoleSettings, mode ha.StartMode) error {
	if _, err := os.Lstat(la.dir.RunPath(pgdata.UnservedMarker)); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if mode == ha.StartStandby && d.Upstream.Address == "" && la.control.Unserved(ctx) {
		return nil
	}
	la.log.Info("marking the new database as in use", zap.String("data", la.cfg.DataDir))
	return la.dir.MarkInUse()
}
