// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/command"
	"github.com/gausskit/gausskit/internal/engine"
)

// Start starts the server in its own session, so that it outlives this process, or takes over a
// server that is already running. It first cleans up after a killed postmaster.
//
// To start a standby's data as primary, Start runs it as a standby and then promotes it. Otherwise
// the server would write WAL on a timeline that its old primary may have extended.
func (e *Engine) Start(ctx context.Context, spec ha.StartSpec) error {
	return e.do(ctx, "start", func(ctx context.Context) error { return e.start(ctx, spec) })
}

func (e *Engine) start(ctx context.Context, spec ha.StartSpec) error {
	e.timelines.stored.Store(spec.Timeline)
	if err := e.usable(); err != nil {
		return err
	}
	srv, err := e.find()
	if err != nil {
		return err
	}
	if srv.astray {
		return errAstray // the current directory may lack commits that the running server has acknowledged
	}
	if srv.pid != 0 {
		e.remember(srv.pid)
		e.checkStarter(srv.pid)
		err := e.takeOver(ctx, spec)
		if !errors.Is(err, errGone) {
			return err
		}
		e.log.Info("the server exited while the manager was adopting it", zap.Error(err))
	}
	if spec.Mode == ha.StartPrimary || spec.Upstream.Address == "" {
		if err := e.targetReached(ctx); err != nil {
			return err
		}
	}
	left, err := e.leftRole()
	if err != nil {
		return err
	}
	switch {
	case spec.Mode == ha.StartStandby:
		if err := e.mayFollow(ctx, left, spec.Upstream); err != nil {
			return err
		}
		return e.demote(ctx, left, spec.Upstream)
	case left == ha.RoleStandby:
		if err := e.startStandby(ctx, ha.Upstream{}); err != nil {
			return err
		}
		return e.promote(ctx, ha.PromoteSpec{Sync: spec.Sync})
	}
	names, err := formatSync(spec.Sync)
	if err != nil {
		return err
	}
	if err := e.launch(ctx, duty{Sync: names}, ha.StartPrimary); err != nil {
		return err
	}
	e.completeArchive()
	e.serving()
	return nil
}

// takeOver checks that the running server has the requested mode, and applies the requested
// upstream or synchronous set.
func (e *Engine) takeOver(ctx context.Context, spec ha.StartSpec) error {
	if err := e.awaitAnswer(ctx, ha.StartStandby); err != nil {
		return err
	}
	standby, _, err := e.isStandby(ctx)
	if err != nil {
		if srv, ferr := e.find(); ferr == nil && srv.pid == 0 {
			err = fmt.Errorf("%w: %w", errGone, err)
		}
		return uncertain(err)
	}
	switch {
	case standby != (spec.Mode == ha.StartStandby):
		return ha.ErrWrongMode
	case !standby:
		e.completeArchive()
		return e.setSync(ctx, spec.Sync)
	}
	d, err := e.readDuty()
	if err != nil {
		return err
	}
	if d.Upstream == spec.Upstream {
		e.keepSlot(ctx, spec.Upstream)
		return nil
	}
	return e.follow(ctx, spec.Upstream)
}

// mayFollow returns ErrNeedsRejoin if the data is known to contain WAL that the upstream lacks. An
// unresponsive upstream proves nothing.
func (e *Engine) mayFollow(ctx context.Context, left ha.Role, up ha.Upstream) error {
	if up.Address == "" {
		return nil
	}
	c, err := e.readControl(ctx)
	if err != nil {
		return err
	}
	ask, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	// Read the local position before the upstream's, because both may be advancing.
	mine := position{c.timeline(), c.proven()}
	clean := c.State == stateShutDown
	if clean {
		if mine.LSN, err = e.cleanEnd(c); err != nil {
			return err
		}
	}
	log, err := e.readLog(ask, up)
	if err != nil {
		if ctx.Err() != nil {
			return ended(ctx, "the upstream")
		}
		e.log.Info("cannot compare the WAL with the upstream's before the start", zap.Error(err))
		return nil
	}
	switch {
	case log.SystemID != c.SystemID:
		return fmt.Errorf("%w: its system identifier is %s, that of upstream %s is %s", ErrForeignData, c.SystemID, up.Member, log.SystemID)
	case left == ha.RoleStandby && (mine.TLI == log.TLI || log.has(mine)):
		return nil
	case left != ha.RoleStandby && !clean:
		return fmt.Errorf("%w: a primary crashed here, the end of its log is not known", ha.ErrNeedsRejoin)
	case log.has(mine):
		return nil
	}
	return fmt.Errorf("%w: log ends at %v on timeline %d, which %s does not have", ha.ErrNeedsRejoin, mine.LSN, mine.TLI, up.Member)
}

// startStandby starts a stopped server as a standby.
func (e *Engine) startStandby(ctx context.Context, up ha.Upstream) error {
	if up.Address != "" {
		if _, err := e.password(false); err != nil {
			return err
		}
	}
	patience := archivePatience
	if up.Address == "" {
		patience = electionPatience
	}
	if err := e.archiveRest(ctx, patience); err != nil {
		return err
	}
	if err := e.write(standbySignal, ""); err != nil {
		return err
	}
	e.keepSlot(ctx, up)
	return e.withRoom(ctx, func() error { return e.launch(ctx, duty{Upstream: up, Sync: guardNames}, ha.StartStandby) })
}

// startAlone starts a stopped server as a standby that replays only its local WAL. With access to
// the archive, it would find newer timelines there and detect that its data does not belong to
// them. The server is restarted before it follows an upstream.
func (e *Engine) startAlone(ctx context.Context) error {
	if err := e.archiveRest(ctx, archivePatience); err != nil {
		return err
	}
	if err := e.write(standbySignal, ""); err != nil {
		return err
	}
	return e.launch(ctx, duty{Sync: guardNames}, ha.StartStandby, alone()...)
}

// alone returns the server arguments for startAlone.
func alone() []string {
	return []string{"-c", "recovery_target_timeline=current", "-c", "restore_command="}
}

// demote starts stopped data as a standby and drops the slots that a former primary held for other
// members.
func (e *Engine) demote(ctx context.Context, left ha.Role, up ha.Upstream) error {
	if err := e.startStandby(ctx, up); err != nil {
		return err
	}
	if left == ha.RoleStandby || up.Address == "" {
		return nil
	}
	if err := e.dropIdleSlots(ctx); err != nil {
		e.log.Info("cannot drop idle slots", zap.Error(err)) // the WAL that they retain is limited
	}
	return nil
}

const logName = "server.log"

// launch starts the postmaster with any additional arguments and waits until it responds.
func (e *Engine) launch(ctx context.Context, d duty, mode ha.StartMode, args ...string) error {
	// Children that outlive a killed postmaster would prevent the start.
	if err := e.stop(ctx, ha.StopKill); err != nil {
		return err
	}
	if err := os.Remove(e.path(promoteSignal)); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	if err := errors.Join(e.alignTimelines(ctx, d.Upstream), e.dropPlaceholders(), e.fillGaps()); err != nil {
		return err
	}
	if mode == ha.StartStandby {
		if c, err := e.readControl(ctx); err == nil { // otherwise the server reports the problem
			if _, err := e.dropHollow(c, false); err != nil {
				return err
			}
		}
	}
	if err := e.makeRunDir(); err != nil {
		return err
	}
	if err := e.canRead(e.cfg.RunDir); err != nil {
		return err
	}
	info, err := os.Stat(e.cfg.RunDir)
	if err != nil {
		return err
	}
	if err := e.owned(e.cfg.RunDir, info); err != nil {
		return err
	}
	if err := e.aboutToLaunch(ctx, d, mode); err != nil {
		return err
	}
	d.Stopped = true
	if err := e.writeFiles(d); err != nil {
		return err
	}
	if err := e.portFree(ctx); err != nil {
		return err
	}
	if ctx.Err() != nil {
		return ended(ctx, "the start")
	}
	log, begin, err := engine.OpenLog(e.LogFile(), e.owner)
	if err != nil {
		return err
	}
	defer log.Close()
	pid, err := command.Cmd{
		Path: filepath.Join(e.bin().Dir, "postgres"), Args: slices.Concat([]string{"-D", e.cfg.DataDir}, e.nameArgs(mode), e.enoughRoom(ctx, mode), args),
		Dir: e.cfg.DataDir, Env: environment(), User: e.user,
	}.Detach(log)
	if err != nil {
		return fmt.Errorf("postgres: %w", err)
	}
	e.child.Started(pid)
	e.remember(pid)
	e.archiveAside()
	e.checkSupervisor()
	e.log.Debug("launched the server process", zap.Int("pid", pid))
	if err := e.awaitUp(ctx, pid, begin, mode); err != nil {
		if errors.Is(err, errNotItsData) {
			if mended, merr := e.mendStopped(e.serverSaid(begin)); mended && merr == nil {
				return e.launch(ctx, d, mode, args...)
			}
		}
		return err
	}
	if err := e.whyGone(e.awaitAnswer(ctx, mode), begin); err != nil {
		return err
	}
	e.log.Info("started the server", zap.Int("pid", pid), zap.Bool("standby", mode == ha.StartStandby), zap.String("upstream", string(d.Upstream.Member)))
	return nil
}

// recoveryGrace is how long Start waits for a standby to accept connections before it settles for
// recovery being in progress.
const recoveryGrace = time.Second

// awaitUp waits until the child's pid file shows that it is ready.
func (e *Engine) awaitUp(ctx context.Context, pid int, logBegin int64, mode ha.StartMode) error {
	began := time.Now()
	err := poll(ctx, "the server to come up", func() (bool, error) {
		if ended, err := e.child.Reap(serverPrograms()[0]); ended {
			return false, e.startFailure(err, logBegin)
		}
		file, err := e.readPidFile()
		if err != nil || file.PID != pid {
			return false, nil
		}
		if file.Status == statusReady || file.Status == statusStandby {
			return true, nil
		}
		if mode == ha.StartStandby && time.Since(began) > recoveryGrace {
			return e.recovering(ctx)
		}
		return false, nil
	})
	return err
}

// recovering reports whether the control file shows recovery in progress. A restored backup updates
// its control file only after the first WAL arrives, so its backup_label counts too.
func (e *Engine) recovering(ctx context.Context) (bool, error) {
	if seed, err := engine.Exists(e.path(backupLabel)); seed || err != nil {
		return seed, err
	}
	c, err := e.readControl(ctx)
	if err != nil {
		return false, err
	}
	return c.State == stateArchRecovery || c.State == stateCrashRecovery, nil
}

// startFailure returns an error that explains the server's exit, quoting its log.
func (e *Engine) startFailure(exit error, logBegin int64) error {
	text := e.serverSaid(logBegin)
	failure := &CommandError{Command: "postgres", ExitCode: -1, Line: decisive(text)}
	if x := (*command.ExitError)(nil); errors.As(exit, &x) {
		failure.ExitCode = x.Code
	}
	if strings.Contains(text, "Address already in use") {
		return fmt.Errorf("%w: %s: %w", ErrPortInUse, e.cfg.address(), failure)
	}
	if !blamesData(text) {
		return fmt.Errorf("%w: %w", failure, errNotItsData)
	}
	return failure
}

// errGone means that the server exited while the engine was waiting for it.
var errGone = errors.New("the server is gone")

// awaitAnswer waits until a new session can be opened. An existing session proves nothing, because
// it briefly outlives a killed postmaster. A recovering standby that keeps rejecting connections is
// accepted after a while. A server that is being killed refuses connections briefly before it
// exits.
func (e *Engine) awaitAnswer(ctx context.Context, mode ha.StartMode) error {
	began := time.Now()
	return poll(ctx, "the server to answer", func() (bool, error) {
		conn, err := e.connect(ctx)
		switch {
		case err == nil:
			hangUp(conn)
			return true, nil
		case ctx.Err() != nil:
			return false, nil
		case letsNobodyIn(err):
			if mode == ha.StartStandby && time.Since(began) > recoveryGrace {
				return e.recovering(ctx)
			}
			return false, nil
		case !transient(err):
			return false, uncertain(err)
		}
		srv, ferr := e.find()
		if ferr == nil && srv.pid == 0 {
			return false, uncertain(fmt.Errorf("%w: %w", errGone, err))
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

// isStandby asks the server whether it is a standby. If the server accepts no connections, deaf is
// true and the signal file provides the answer.
func (e *Engine) isStandby(ctx context.Context) (standby, deaf bool, err error) {
	_, standby, err = e.askRole(ctx)
	if letsNobodyIn(err) {
		left, err := e.leftRole()
		return left == ha.RoleStandby, true, err
	}
	return standby, false, err
}

// portFree checks that the port is free before the server tries to bind it. Host names that do not
// resolve are left to the server. It waits briefly, because a killed server disappears slightly
// before the kernel closes its sockets.
func (e *Engine) portFree(ctx context.Context) error {
	const patience = 250 * time.Millisecond
	began := time.Now()
	return poll(ctx, "the port", func() (bool, error) {
		taken, err := e.portTaken(ctx)
		if taken && time.Since(began) > patience {
			return false, fmt.Errorf("%w: another program listens on port %d of %s", ErrPortInUse, e.cfg.Port, e.cfg.Listen)
		}
		return !taken, err
	})
}

func (e *Engine) portTaken(ctx context.Context) (bool, error) {
	for _, host := range strings.Split(e.cfg.Listen, ",") {
		host = strings.TrimSpace(host)
		if host == "" {
			continue
		}
		if host == "*" {
			host = ""
		}
		if taken, err := engine.PortTaken(ctx, host, e.cfg.Port); taken || err != nil {
			return taken, err
		}
	}
	return false, nil
}
