// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/release"
)

// startModes are the arguments of -M (postmaster.cpp).
var startModes = map[ha.Role]string{
	ha.RolePrimary: "primary", ha.RoleStandby: "standby", ha.RoleCascade: "cascade_standby", ha.RolePending: "pending",
	ha.RoleNormal: "normal", ha.RoleMainStandby: "hadr_main_standby",
}

// modeOption returns the -M option for a role. There is no default, because a server started
// without it comes up as Normal and becomes Primary at its next reload.
func (t *Tool) modeOption(as ha.Role) ([]string, error) {
	mode, ok := startModes[as]
	if !ok {
		return nil, fmt.Errorf("opengauss: a server cannot be started in role %v", as)
	}
	if as == ha.RoleMainStandby && !t.release.Can(release.MainStandby) {
		return nil, fmt.Errorf("%w: main standby (release %s)", ErrUnsupported, t.release)
	}
	return []string{"-M", mode}, nil
}

// Start starts the server in a role and waits until it responds. The limit argument is the timeout;
// 0 means [DefaultLimit]. A server that is already running must have that role. With DCF, start
// every member as a standby; the database elects the primary.
func (t *Tool) Start(ctx context.Context, as ha.Role, limit time.Duration) (Result, error) {
	return t.start(ctx, CommandStart, as, "-t", seconds(ctx, limit), "-l", t.log)
}

// Restart stops the server in fast or immediate mode and starts it in a role. The limit argument
// has the same meaning as in Start.
func (t *Tool) Restart(ctx context.Context, how ha.StopMode, as ha.Role, limit time.Duration) (Result, error) {
	mode, err := stopOption(how)
	if err != nil {
		return Result{Command: CommandRestart}, err
	}
	return t.start(ctx, CommandRestart, as, "-m", mode, "-t", seconds(ctx, limit), "-l", t.log)
}

func (t *Tool) start(ctx context.Context, c Command, as ha.Role, args ...string) (Result, error) {
	mode, err := t.modeOption(as)
	if err != nil {
		return Result{Command: c}, err
	}
	want := []ha.Role{as}
	if as == ha.RoleStandby { // with DCF, the standby may have been elected
		want = append(want, ha.RolePrimary)
	}
	return t.become(ctx, c, want, append(mode, args...)...)
}

func stopOption(how ha.StopMode) (string, error) {
	switch how {
	case ha.StopFast:
		return "fast", nil
	case ha.StopImmediate:
		return "immediate", nil
	}
	return "", fmt.Errorf("opengauss: gs_ctl does not support stop mode %v", how)
}

// Stop stops the server in fast or immediate mode and waits until its process has exited. It is not
// an error if the server is not running.
func (t *Tool) Stop(ctx context.Context, how ha.StopMode, limit time.Duration) (Result, error) {
	mode, err := stopOption(how)
	if err != nil {
		return Result{Command: CommandStop}, err
	}
	r, err := t.do(ctx, CommandStop, "-m", mode, "-t", seconds(ctx, limit))
	if ctx.Err() != nil || r.ExitCode < 0 {
		return r, err
	}
	running, serr := t.IsRunning(ctx)
	switch {
	case serr != nil:
		return r, errors.Join(err, uncertain(serr))
	case running && err == nil:
		r.Outcome, r.Line = Unclear, "the server is still running"
		return r, r.Err()
	case !running:
		return r, nil
	}
	return r, err
}

// Reload makes the server reload its configuration. It cannot confirm the new values, because the
// server reports rejected values only in its log.
func (t *Tool) Reload(ctx context.Context) (Result, error) { return t.do(ctx, CommandReload) }

// IsRunning reports whether the server's process exists, even if it is frozen.
func (t *Tool) IsRunning(ctx context.Context) (bool, error) {
	r, err := t.do(ctx, CommandStatus)
	if r.Outcome == NotRunning {
		return false, nil
	}
	return err == nil, err
}

// Query returns the server's role and state. If the server does not respond, the result comes from
// its state file; see [Query.IsLive].
func (t *Tool) Query(ctx context.Context) (Query, error) {
	out, err := t.ctl(ctx, CommandQuery)
	if err != nil {
		return Query{}, err
	}
	return ReadQuery(out.Exit, out.Stdout)
}

// QueryBuild returns the progress of a build.
func (t *Tool) QueryBuild(ctx context.Context) (BuildQuery, error) {
	out, err := t.ctl(ctx, CommandQueryBuild)
	if err != nil {
		return BuildQuery{}, err
	}
	return ReadBuildQuery(out.Exit, out.Stdout)
}

// QueryLSN reads the WAL files to find the start of the last complete record. It also reports
// whether there is a record at the given position. It needs no server.
func (t *Tool) QueryLSN(ctx context.Context, at ha.LSN) (LSNQuery, error) {
	out, err := t.ctl(ctx, CommandQuery, "-L", at.String())
	if err != nil {
		return LSNQuery{}, err
	}
	if out.Exit != 0 {
		return LSNQuery{}, ReadResult(CommandQuery, out.Exit, out.Stdout).Err()
	}
	return ParseLSNQuery(out.Stdout)
}

// termOption returns the -T option. A term is required, because gs_ctl's default of 1 is never
// newer than the server's term.
func termOption(term ha.Term) ([]string, error) {
	if term == 0 || term > maxTerm {
		return nil, fmt.Errorf("opengauss: term %d: want 1 to %d", term, maxTerm)
	}
	return []string{"-T", strconv.FormatUint(uint64(term), 10)}, nil
}

// maxTerm is the largest term. A term has 32 bits, but a WAL record stores only 31
// (XLOG_MASK_TERM).
const maxTerm = 1<<31 - 1

// Failover promotes a standby to primary with the given term, or a cascade standby to standby. The
// caller must ensure that no other primary is running. gs_ctl polls the server once per second;
// [Native.Failover] avoids that delay.
func (t *Tool) Failover(ctx context.Context, term ha.Term, limit time.Duration) (Result, error) {
	return t.promote(ctx, CommandFailover, term, "-t", seconds(ctx, limit))
}

// Switchover swaps the roles of a standby and its primary, which must both be running. If extreme
// is true, the primary steps down without a checkpoint.
func (t *Tool) Switchover(ctx context.Context, term ha.Term, extreme bool, limit time.Duration) (Result, error) {
	args := []string{"-t", seconds(ctx, limit)}
	if extreme {
		args = append(args, "-f")
	}
	return t.promote(ctx, CommandSwitchover, term, args...)
}

// promote runs a command that promotes the server by one level: a cascade standby becomes a
// standby, and a standby becomes the primary.
func (t *Tool) promote(ctx context.Context, c Command, term ha.Term, args ...string) (Result, error) {
	option, err := termOption(term)
	if err != nil {
		return Result{Command: c}, err
	}
	q, err := t.Query(ctx)
	if err != nil {
		return Result{Command: c}, err
	}
	want := []ha.Role{ha.RolePrimary}
	if q.HA.Role == ha.RoleCascade {
		want = []ha.Role{ha.RoleStandby}
	}
	if c == CommandSwitchover {
		want = append(want, ha.RoleMainStandby)
	}
	return t.become(ctx, c, want, append(option, args...)...)
}

// Notify assigns a pending server its role: primary (with a term), standby or cascade standby. It
// can also turn a server with the role Normal into a primary.
func (t *Tool) Notify(ctx context.Context, as ha.Role, term ha.Term, limit time.Duration) (Result, error) {
	args := []string{"-M", startModes[as], "-t", seconds(ctx, limit)}
	switch as {
	case ha.RolePrimary:
		option, err := termOption(term)
		if err != nil {
			return Result{Command: CommandNotify}, err
		}
		args = append(args, option...)
	case ha.RoleStandby, ha.RoleCascade:
	default:
		return Result{Command: CommandNotify}, fmt.Errorf("opengauss: notify: role %v: want primary, standby or cascade standby", as)
	}
	return t.become(ctx, CommandNotify, []ha.Role{as}, args...)
}

// FinishRedo makes a standby stop waiting for missing WAL, which is then lost. It returns when the
// request has been sent.
func (t *Tool) FinishRedo(ctx context.Context) (Result, error) {
	return t.do(ctx, CommandFinishRedo)
}

// StartWalReceiver restarts the WAL receiver of a standby that has read ahead in its WAL.
func (t *Tool) StartWalReceiver(ctx context.Context, limit time.Duration) (Result, error) {
	if !t.release.Can(release.StartWalReceiver) {
		return Result{Command: CommandStartWalReceiver}, fmt.Errorf("%w: startwalrcv (release %s)", ErrUnsupported, t.release)
	}
	return t.do(ctx, CommandStartWalReceiver, "-t", seconds(ctx, limit))
}
