// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/atomicfile"
	"github.com/gausskit/gausskit/internal/command"
	"github.com/gausskit/gausskit/internal/engine"
)

// Start starts the server in a session of its own, so that it outlives this
// process, or takes over the one that runs. It runs the server itself, as CM
// does: gs_ctl would look once a second.
//
// Whether data of a former primary fits its upstream the two servers find out
// when the one connects to the other: Start waits for that, and stops the server
// again when it does not. An upstream that cannot be reached proves nothing.
//
// Data of a standby that is to be primary is started as a standby and promoted,
// with the term after its own.
func (e *Engine) Start(ctx context.Context, spec ha.StartSpec) error {
	return e.do(ctx, "start", func(ctx context.Context) error { return e.start(ctx, spec) })
}

func (e *Engine) start(ctx context.Context, spec ha.StartSpec) error {
	if err := e.usable(); err != nil {
		return err
	}
	if spec.Mode == ha.StartPrimary {
		spec.Upstream = ha.Upstream{}
	}
	if err := e.refuseStandbyCluster(spec.Upstream); err != nil {
		return err
	}
	srv, err := e.find()
	switch {
	case err != nil:
		return err
	case srv.astray:
		return fmt.Errorf("%w: process %d", errAstray, srv.pid)
	}
	if srv.pid != 0 {
		e.remember(srv.pid)
		err := e.takeOver(ctx, spec)
		if !errors.Is(err, errGone) {
			return err
		}
		e.log.Info("the server exited while it was being adopted", zap.Error(err))
	}
	if e.cfg.DCF {
		return e.launch(ctx, duty{}, ha.StartStandby)
	}
	left, err := e.leftRole(ctx)
	if err != nil {
		return err
	}
	if spec.Mode == ha.StartStandby {
		return e.startStandby(ctx, left, spec.Upstream)
	}
	if left == ha.RoleStandby {
		if err := e.launch(ctx, duty{sync: guardNames}, ha.StartStandby); err != nil {
			return err
		}
		if err := e.awaitAnswer(ctx, ha.StartPrimary); err != nil { // launch is content with a recovery under way
			return err
		}
		return e.promote(ctx, ha.PromoteSpec{Term: spec.Term, Sync: spec.Sync})
	}
	names, err := formatSync(spec.Sync)
	if err != nil {
		return err
	}
	return e.launch(ctx, duty{sync: names}, ha.StartPrimary)
}

// startStandby starts stopped data as a standby, and sees to it that data of a
// former primary fits.
func (e *Engine) startStandby(ctx context.Context, left ha.Role, up ha.Upstream) error {
	if err := e.launch(ctx, duty{upstream: up, sync: guardNames}, ha.StartStandby); err != nil {
		return err
	}
	if left == ha.RoleStandby || up.Address == "" {
		return nil
	}
	const patience = 3 * time.Second
	s, fits, err := e.fits(ctx, up, patience)
	if err != nil || fits != misfit {
		return err
	}
	if err := e.halt(ctx); err != nil {
		return err
	}
	return fmt.Errorf("%w: %s: %s", ha.ErrNeedsRejoin, up.Member, s.Detail)
}

// takeOver checks that the server that runs has the mode asked for, and brings
// upstream or synchronous set in line.
func (e *Engine) takeOver(ctx context.Context, spec ha.StartSpec) error {
	if err := e.awaitAnswer(ctx, ha.StartStandby); err != nil {
		return err
	}
	s, err := e.client.State(ctx)
	if err != nil {
		if srv, ferr := findServer(e.cfg.DataDir); ferr == nil && srv.pid == 0 {
			err = fmt.Errorf("%w: %w", errGone, err)
		}
		return uncertain(err)
	}
	standby := !e.leads(s.Role) && s.Role != ha.RoleNormal
	switch {
	case e.cfg.DCF:
		return nil
	case standby != (spec.Mode == ha.StartStandby):
		return ha.ErrWrongMode
	case !standby:
		if err := e.aboutToServe(); err != nil {
			return err
		}
		return e.setSync(ctx, spec.Sync)
	}
	want, err := e.lockFor(spec.Upstream)
	if err != nil {
		return err
	}
	theirs, err := e.ofOtherTool(s)
	if err != nil {
		return err
	}
	if got, err := e.client.ConnLock(ctx); err == nil && got.ConnLock == want && !theirs {
		return nil
	}
	return e.follow(ctx, spec.Upstream)
}

const logName = "server.log"

// launch configures and starts the server and waits until it answers.
func (e *Engine) launch(ctx context.Context, d duty, mode ha.StartMode) error {
	// What a killed server has left would keep this one out, or tell it to be another.
	if err := e.stop(ctx, ha.StopKill); err != nil {
		return err
	}
	if err := clearRequests(e.cfg.DataDir); err != nil {
		return err
	}
	if err := e.aboutToLaunch(ctx, d, mode); err != nil {
		return err
	}
	role := ha.RolePrimary
	if mode == ha.StartStandby {
		if role = d.as; role == ha.RoleUnknown {
			role = e.roleBehind(ctx, d.upstream)
		}
		if err := e.rememberRole(role); err != nil {
			return err
		}
	}
	if err := e.prepare(ctx, d, mode); err != nil {
		return err
	}
	if err := e.portsFree(ctx); err != nil {
		return err
	}
	log, begin, err := engine.OpenLog(e.LogFile(), e.owner)
	if err != nil {
		return err
	}
	defer log.Close()
	lock, err := lockCtl(e.cfg.DataDir, e.owner, CommandStart)
	if err != nil {
		return err
	}
	defer lock.Close()
	if ctx.Err() != nil {
		return ended(ctx, "the start")
	}
	cmd := e.in.cmd(Program{Name: serverProgram, Args: []string{"-D", e.cfg.DataDir, "-M", startModes[role]}})
	cmd.Dir = e.cfg.DataDir
	pid, err := cmd.Detach(log)
	if err != nil {
		return fmt.Errorf("opengauss: %w", err)
	}
	e.child.Started(pid)
	e.remember(pid)
	e.kind.forget()
	e.log.Info("started the server", zap.Int("pid", pid), zap.Stringer("as", role), zap.String("upstream", string(d.upstream.Member)))
	if err := e.awaitUp(ctx, begin, mode); err != nil {
		return err
	}
	e.relock(ctx, d.upstream, mode)
	return errors.Join(e.unmark(builtMarker), e.unmark(promotionMarker))
}

// relock tells a standby once more whom it may receive from. The file that says so it
// reads only when its first receiver has connected, to whichever channel comes first,
// and what it finds out there would stand against its own upstream.
func (e *Engine) relock(ctx context.Context, up ha.Upstream, mode ha.StartMode) {
	if mode != ha.StartStandby || e.cfg.DCF || up.Address == "" {
		return
	}
	lock, err := e.lockFor(up)
	if err == nil {
		err = e.client.disableConn(ctx, lock)
	}
	if err != nil {
		e.log.Info("the standby may contact another upstream first", zap.Error(err))
	}
}

// prepare writes what a server is to find when it starts.
func (e *Engine) prepare(ctx context.Context, d duty, mode ha.StartMode) error {
	if err := e.makeDir(e.cfg.RunDir); err != nil {
		return err
	}
	if err := clearRequests(e.cfg.DataDir); err != nil {
		return err
	}
	lock, err := e.lockFor(d.upstream)
	if err != nil {
		return err
	}
	if mode == ha.StartPrimary || e.cfg.DCF {
		lock = ConnLock{} // it would outlive the role
	}
	if err := e.writeLock(lock); err != nil {
		return err
	}
	if err := e.rememberUpstream(d.upstream); err != nil {
		return err
	}
	d.starts = true
	if _, err := e.configure(ctx, d); err != nil {
		return err
	}
	if err := errors.Join(e.shortenNap(ctx), e.admit(ctx)); err != nil {
		return err
	}
	return e.lint()
}

// recoveryGrace is how long a standby may take to accept connections before
// Start is content with a recovery that is under way.
const recoveryGrace = time.Second

// awaitUp waits until the server that was started answers.
func (e *Engine) awaitUp(ctx context.Context, logBegin int64, mode ha.StartMode) error {
	began := time.Now()
	return poll(ctx, "the server to start", func() (bool, error) {
		if ended, err := e.child.Reap(serverProgram); ended {
			return false, e.startFailure(err, logBegin)
		}
		s, err := e.client.State(ctx)
		if err == nil {
			return mode == ha.StartStandby || e.leads(s.Role), nil
		}
		return mode == ha.StartStandby && time.Since(began) > recoveryGrace && e.recovering(ctx), nil
	})
}

// recovering reports whether the files say that recovery is under way, in the words of
// the server that runs now: one that was killed has left "in archive recovery", too.
func (e *Engine) recovering(ctx context.Context) bool {
	srv, err := findServer(e.cfg.DataDir)
	if err != nil || srv.pid == 0 || !e.wroteSince(controlFile) {
		return false
	}
	d, err := e.readControl(ctx)
	return err == nil && (d.State == ControlArchiveRecovery || d.State == ControlCrashRecovery)
}

// wroteSince reports whether the server that runs has written a file of the data
// directory since it was started: its pid file is older.
func (e *Engine) wroteSince(name string) bool {
	file, started := fileInfo(e.path(name)), fileInfo(e.path(pidFileName))
	return file != nil && started != nil && file.ModTime().After(started.ModTime())
}

// startFailure says why the server ended, in the words of its log.
func (e *Engine) startFailure(exit error, logBegin int64) error {
	text, err := engine.ReadLog(e.LogFile(), logBegin)
	if err != nil {
		text = err.Error()
	}
	failure := &CommandError{Command: CommandServer, ExitCode: -1, Outcome: Failed, Line: whyFailed(text)}
	if x := (*command.ExitError)(nil); errors.As(exit, &x) {
		failure.ExitCode = x.Code
	}
	if strings.Contains(text, "Address already in use") {
		return fmt.Errorf("%w: %w", ErrPortInUse, failure)
	}
	return failure
}

// errGone: the server ended while somebody waited for it.
var errGone = errors.New("the server has exited")

// awaitAnswer waits until a server that runs can be asked.
func (e *Engine) awaitAnswer(ctx context.Context, mode ha.StartMode) error {
	began := time.Now()
	return poll(ctx, "the server to respond", func() (bool, error) {
		_, err := e.client.State(ctx)
		if err == nil || ctx.Err() != nil {
			return err == nil, nil
		}
		return mode == ha.StartStandby && time.Since(began) > recoveryGrace && e.recovering(ctx), e.lost(err)
	})
}

// lost is for who waits for a server's answer and got an error: the wait has no end when
// the server is gone.
func (e *Engine) lost(err error) error {
	srv, ferr := findServer(e.cfg.DataDir)
	if ferr != nil || srv.pid != 0 {
		return ferr
	}
	return uncertain(fmt.Errorf("%w: %w", errGone, err))
}

// portsFree finds out who has the ports before the server does. A predecessor
// that was killed is gone for us a moment before the kernel closes its sockets.
func (e *Engine) portsFree(ctx context.Context) error {
	const patience = 250 * time.Millisecond
	began := time.Now()
	return poll(ctx, "the ports to become free", func() (bool, error) {
		for _, port := range []int{e.cfg.Port, e.cfg.Port + 1} {
			taken, err := engine.PortTaken(ctx, e.cfg.Host, port)
			if taken && time.Since(began) > patience {
				err = fmt.Errorf("%w: another program listens on port %d of %s", ErrPortInUse, port, e.cfg.Host)
			}
			if taken || err != nil {
				return false, err
			}
		}
		return true, nil
	})
}

// clear removes the lock files of a server that is gone: their number may
// belong to somebody else by now. On a disk that became read-only, or does not answer,
// they stay: the server is gone all the same.
func (e *Engine) clear() {
	e.reap()
	errs := []error{clearRequests(e.cfg.DataDir)}
	if file, err := readPIDFile(e.cfg.DataDir); err == nil && file.PID > 0 {
		errs = append(errs, atomicfile.Remove(e.path(pidFileName)))
	}
	for _, port := range []int{e.cfg.Port, e.cfg.Port + 1} {
		errs = append(errs, atomicfile.Remove(e.runPath(".s.PGSQL."+strconv.Itoa(port)+".lock")))
	}
	if err := errors.Join(errs...); err != nil {
		e.log.Warn("cannot remove the lock files of the previous server process", zap.Error(err))
	}
}
