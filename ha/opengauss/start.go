// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsconf"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsproc"
	"github.com/gausskit/gausskit/internal/backup/exclusive"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/command"
)

// Start starts the server, or adopts it if it is already running. A new server runs in its own
// session, so that it outlives this process. Like CM, Start runs the server directly, because
// gs_ctl polls only once per second.
//
// When a former primary connects to its upstream, the two servers check whether their data matches.
// Start waits for this check, and stops the server again on a mismatch. An unreachable upstream
// does not count as a mismatch.
//
// To start a standby's data as a primary, Start starts it as a standby and promotes it with the
// next term.
func (e *Engine) Start(ctx context.Context, spec ha.StartSpec) error {
	e.noteExit()
	if err := e.crashes.Wait(ctx); err != nil {
		return e.failed("start", err)
	}
	start := func() error {
		return e.do(ctx, "start", func(ctx context.Context) error { return e.starter.start(ctx, spec) })
	}
	if e.cfg.StartHook != nil {
		return e.cfg.StartHook(ctx, start)
	}
	return start()
}

func (st *starter) start(ctx context.Context, spec ha.StartSpec) error {
	if err := st.dir.CheckUsable(); err != nil {
		return err
	}
	if spec.Mode == ha.StartPrimary {
		spec.Upstream = ha.Upstream{}
	}
	if err := st.refuseStandbyCluster(spec.Upstream); err != nil {
		return err
	}
	srv, err := st.procs.Find()
	switch {
	case err != nil:
		return err
	case srv.Astray:
		return fmt.Errorf("%w: process %d", errAstray, srv.PID)
	}
	if srv.PID != 0 {
		st.procs.Remember(srv.PID)
		err := st.takeOver(ctx, spec)
		if !errors.Is(err, errGone) {
			return err
		}
		st.log.Info("the server exited while it was being adopted", zap.Error(err))
	}
	if err := st.dir.CheckVolumes(); err != nil {
		return err
	}
	if st.cfg.DCF {
		return st.startNode(ctx, spec.Upstream)
	}
	left, err := st.control.leftRole(ctx)
	if err != nil {
		return err
	}
	if spec.Mode == ha.StartStandby {
		return st.follower.startStandby(ctx, left, spec.Upstream)
	}
	if left == ha.RoleStandby {
		if err := st.launcher.launch(ctx, duty{sync: guardNames}, ha.StartStandby); err != nil {
			return err
		}
		if err := st.launcher.awaitAnswer(ctx, ha.StartPrimary); err != nil { // launch returns even if recovery is still in progress
			return err
		}
		return st.promoter.promote(ctx, ha.PromoteSpec{Term: spec.Term, Sync: spec.Sync})
	}
	names, err := formatSync(spec.Sync)
	if err != nil {
		return err
	}
	found, err := st.control.readOwnWAL(ctx, spec.Confirmed)
	if err != nil {
		return err
	}
	if err := st.gate.CheckOwnWAL(found); err != nil {
		return err
	}
	return st.launcher.launch(ctx, duty{sync: names}, ha.StartPrimary)
}

// startStandby starts a stopped server as a standby, and checks that a former primary's data
// matches the upstream.
func (fo *follower) startStandby(ctx context.Context, left ha.Role, up ha.Upstream) error {
	if err := fo.launcher.launch(ctx, duty{upstream: up, sync: guardNames}, ha.StartStandby); err != nil {
		return err
	}
	if left == ha.RoleStandby || up.Address == "" {
		return nil
	}
	const patience = 3 * time.Second
	s, fits, err := fo.fits(ctx, up, patience)
	if err != nil || fits != misfit {
		return err
	}
	if err := fo.launcher.halt(ctx); err != nil {
		return err
	}
	return fmt.Errorf("%w: %s: %s", ha.ErrNeedsRejoin, up.Member, s.Detail)
}

// takeOver checks that the running server is in the requested mode, and updates its upstream or
// synchronous set.
func (st *starter) takeOver(ctx context.Context, spec ha.StartSpec) error {
	if err := st.launcher.awaitAnswer(ctx, ha.StartStandby); err != nil {
		return err
	}
	s, err := st.client.State(ctx)
	if err != nil {
		if srv, ferr := gsproc.Find(st.cfg.DataDir); ferr == nil && srv.PID == 0 {
			err = fmt.Errorf("%w: %w", errGone, err)
		}
		return uncertain(err)
	}
	standby := !st.leads(s.Role) && s.Role != ha.RoleNormal
	switch {
	case st.cfg.DCF:
		return nil
	case standby != (spec.Mode == ha.StartStandby):
		return ha.ErrWrongMode
	case !standby:
		if err := st.dir.AboutToServe(); err != nil {
			return err
		}
		return st.promoter.setSync(ctx, spec.Sync)
	}
	want, err := st.managed.lockFor(spec.Upstream)
	if err != nil {
		return err
	}
	theirs, err := st.ofOtherTool(s)
	if err != nil {
		return err
	}
	if got, err := st.client.ConnLock(ctx); err == nil && got.ConnLock == want && !theirs {
		return nil
	}
	return st.follower.follow(ctx, spec.Upstream)
}

const logName = "server.log"

// launch configures and starts the server, and waits until it responds.
func (la *launcher) launch(ctx context.Context, d duty, mode ha.StartMode) error {
	// Leftovers of a killed server would block this start or change the server's role.
	if err := la.stop(ctx, ha.StopKill); err != nil {
		return err
	}
	if err := clearRequests(la.cfg.DataDir); err != nil {
		return err
	}
	if err := (exclusive.Dirs{Data: la.cfg.DataDir, Run: la.cfg.RunDir}).BeforeStart(); err != nil {
		return err
	}
	if err := la.aboutToLaunch(ctx, d, mode); err != nil {
		return err
	}
	role := ha.RolePrimary
	if mode == ha.StartStandby {
		la.keepUnarchived(ctx)
		if err := la.noteRepeatedMove(ctx); err != nil {
			return err
		}
		if role = d.as; role == ha.RoleUnknown {
			role = la.roles.roleBehind(ctx, d.upstream)
		}
		if err := la.dir.RememberRole(role); err != nil {
			return err
		}
	}
	if err := la.managed.prepare(ctx, d, mode); err != nil {
		return err
	}
	if err := la.managed.nameSchemas(ctx, true); err != nil {
		return err
	}
	if err := la.portsFree(ctx); err != nil {
		return err
	}
	log, begin, err := engine.OpenLog(la.dir.RunPath(logName), la.dir.Owner)
	if err != nil {
		return err
	}
	defer log.Close()
	lock, err := lockCtl(la.cfg.DataDir, la.dir.Owner, CommandStart)
	if err != nil {
		return err
	}
	defer lock.Close()
	if ctx.Err() != nil {
		return ended(ctx, "the start")
	}
	cmd, err := la.programs.server(ctx, "-D", la.cfg.DataDir, "-M", startModes[role])
	if err != nil {
		return err
	}
	cmd.Dir = la.cfg.DataDir
	la.noteStart()
	pid, err := cmd.Detach(log)
	if err != nil {
		return fmt.Errorf("opengauss: %w", err)
	}
	la.noteExit()
	la.procs.Child.Started(pid)
	la.procs.Remember(pid)
	la.roles.forgetKind()
	la.log.Info("started the server", zap.Int("pid", pid), zap.Stringer("as", role), zap.String("upstream", string(d.upstream.Member)))
	la.keepConf()
	if err := la.awaitUp(ctx, begin, mode); err != nil {
		return err
	}
	if !la.cfg.DCF { // a DCF node exits by design when it loses the majority
		la.crashes.Started(begin)
	}
	la.relock(ctx, d.upstream, mode)
	return errors.Join(la.dir.Unmark(gsdata.BuiltMarker), la.dir.Unmark(promotionMarker), la.managed.nameSchemas(ctx, false))
}

// relock sets a standby's connection lock again. At startup, the server's WAL receiver connects to
// the first channel before the lock file is read. Without relock, the server would treat the result
// of that connection as if it came from the real upstream.
func (la *launcher) relock(ctx context.Context, up ha.Upstream, mode ha.StartMode) {
	if mode != ha.StartStandby || la.cfg.DCF || up.Address == "" {
		return
	}
	lock, err := la.managed.lockFor(up)
	if err == nil {
		err = la.client.disableConn(ctx, lock)
	}
	if err != nil {
		la.log.Info("cannot restrict the standby to its upstream, so it may connect to another server first", zap.Error(err))
	}
}

// prepare writes the files that a server reads at startup.
func (mc *managedConfig) prepare(ctx context.Context, d duty, mode ha.StartMode) error {
	if err := mc.dir.MakeDir(mc.cfg.RunDir); err != nil {
		return err
	}
	if err := clearRequests(mc.cfg.DataDir); err != nil {
		return err
	}
	lock, err := mc.lockFor(d.upstream)
	if err != nil {
		return err
	}
	if mode == ha.StartPrimary || mc.cfg.DCF {
		lock = ConnLock{} // the lock would outlast the standby role
	}
	if err := writeLock(mc.dir, lock); err != nil {
		return err
	}
	if err := mc.dir.RememberUpstream(d.upstream); err != nil {
		return err
	}
	if err := mc.putBack(false); err != nil {
		return err
	}
	d.starts = true
	if _, err := mc.configure(ctx, d); err != nil {
		return err
	}
	mc.secureAudit(ctx, auditAtStart)
	if mc.programs.current().Knows(gsconf.NapParameter) {
		err = mc.conf.ShortenNap(ctx)
	}
	if err := errors.Join(err, mc.admit(ctx, false)); err != nil {
		return err
	}
	mc.warnOfDoubts()
	return nil
}

// recoveryGrace is how long Start waits for a standby to accept connections. After that time, Start
// also succeeds if the standby is still in recovery.
const recoveryGrace = time.Second

// awaitUp waits until the newly started server responds.
func (la *launcher) awaitUp(ctx context.Context, logBegin int64, mode ha.StartMode) error {
	began := time.Now()
	return poll(ctx, "the server to start", func() (bool, error) {
		if ended, err := la.procs.Child.Reap(gsproc.Program); ended {
			return false, la.startFailure(err, logBegin)
		}
		s, err := la.client.State(ctx)
		if err == nil {
			return mode == ha.StartStandby || la.leads(s.Role), nil
		}
		return mode == ha.StartStandby && time.Since(began) > recoveryGrace && la.control.recovering(ctx), nil
	})
}

// startFailure explains why the server exited, quoting its log.
func (la *launcher) startFailure(exit error, logBegin int64) error {
	text, err := engine.ReadLog(la.dir.RunPath(logName), logBegin)
	if err != nil {
		text = err.Error()
	}
	failure := &CommandError{Command: CommandServer, ExitCode: -1, Outcome: Failed, Line: whyExited(text, la.collectedLog())}
	if x := (*command.ExitError)(nil); errors.As(exit, &x) {
		failure.ExitCode = x.Code
	}
	if strings.Contains(text, "Address already in use") {
		return fmt.Errorf("%w: %w", ErrPortInUse, failure)
	}
	if doubts := la.doubts(); len(doubts) > 0 {
		return fmt.Errorf("%w; possible cause: %s", failure, doubts[0].Error())
	}
	return failure
}

// whyExited returns the line that explains a server's exit. Once the log collector runs, the server's own output has only warnings.
func whyExited(output, collected string) string {
	if fatal := engine.LastFatal(collected); fatal != "" {
		return fatal
	}
	line := whyFailed(output)
	if strings.Contains(line, "WARNING:") {
		return "its log has no error, only a warning, which may be unrelated: " + line
	}
	return line
}

// errGone means that the server exited during a wait.
var errGone = errors.New("the server has exited")

// awaitAnswer waits until a running server can be queried.
func (la *launcher) awaitAnswer(ctx context.Context, mode ha.StartMode) error {
	began := time.Now()
	return poll(ctx, "the server to respond", func() (bool, error) {
		_, err := la.client.State(ctx)
		if err == nil || ctx.Err() != nil {
			return err == nil, nil
		}
		return mode == ha.StartStandby && time.Since(began) > recoveryGrace && la.control.recovering(ctx), la.lost(err)
	})
}

// lost handles a failed query during a wait. It returns an error if the server has exited, because
// the wait would never end.
func (in *instance) lost(err error) error {
	srv, ferr := gsproc.Find(in.cfg.DataDir)
	if ferr != nil || srv.PID != 0 {
		return ferr
	}
	if fatal := engine.LastFatal(in.collectedLog()); fatal != "" {
		return uncertain(fmt.Errorf("%w: %s", errGone, fatal))
	}
	return uncertain(fmt.Errorf("%w: %w", errGone, err))
}

// portsFree checks that the ports are free before the server tries to bind them. It waits briefly,
// because a killed server disappears a moment before the kernel closes its sockets.
func (la *launcher) portsFree(ctx context.Context) error {
	const patience = 250 * time.Millisecond
	began := time.Now()
	return poll(ctx, "the ports to become free", func() (bool, error) {
		for _, port := range []int{la.cfg.Port, la.cfg.Port + 1} {
			taken, err := engine.PortTaken(ctx, la.cfg.Host, port)
			if taken && time.Since(began) > patience {
				err = fmt.Errorf("%w: another program listens on port %d of %s", ErrPortInUse, port, la.cfg.Host)
			}
			if taken || err != nil {
				return false, err
			}
		}
		return true, nil
	})
}
