// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsproc"
	"github.com/gausskit/gausskit/internal/backup/dssdb"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/internal/host/command"
)

// Start registers this host with the storage, starts dssserver, waits until dssserver reports the
// status open, and then starts gaussdb. It returns when both are running, although the database may
// still be waiting for its first DMS reform (cluster reconfiguration). It does nothing if both
// servers are already running.
func (e *SharedEngine) Start(ctx context.Context, _ ha.StartSpec) error {
	start := func() error {
		return e.db.do(ctx, "start", func(ctx context.Context) error { return e.start(ctx, false) })
	}
	if e.db.cfg.StartHook != nil {
		return e.db.cfg.StartHook(ctx, start)
	}
	return start()
}

func (e *SharedEngine) start(ctx context.Context, following bool) error {
	srv, err := gsproc.Find(e.db.cfg.DataDir)
	if err != nil {
		return err
	}
	storage, err := e.dssPID()
	if err != nil {
		return err
	}
	if srv.PID != 0 && storage != 0 {
		return nil
	}
	// Kill any leftover dssserver or gaussdb process: neither is useful alone, and it would
	// interfere with the start. Also, the host may register with the storage only while both are
	// stopped.
	if err := e.stop(ctx, ha.StopKill); err != nil {
		return err
	}
	if err := dssdb.CheckMemory(e.cfg.DSS.Home); err != nil {
		return err
	}
	if err := e.prepare(); err != nil {
		return err
	}
	if err := e.writeSettings(ctx); err != nil {
		return err
	}
	e.db.managed.secureAudit(ctx, auditAtStart)
	e.db.managed.keepConf()
	mode, err := e.setRunMode(following)
	if err != nil {
		return err
	}
	if err := e.register(ctx); err != nil {
		return err
	}
	if err := e.startDSS(ctx); err != nil {
		return err
	}
	return e.startDatabase(ctx, mode)
}

// prepare sets up the prerequisites that the two servers do not create themselves. Both servers use
// CM's library, which opens its log first and does not create the parents of the log directory.
// Both also need CM's agent: without it, dssserver waits forever and gaussdb exits immediately.
func (e *SharedEngine) prepare() error {
	if err := e.db.dir.MakeDir(e.db.cfg.RunDir); err != nil {
		return err
	}
	env := e.environment()
	log := valueOf(env, "GAUSSLOG")
	for _, dir := range []string{log, filepath.Join(log, "cm"), filepath.Join(log, "cm", "cm_client")} {
		if err := e.db.dir.MakeDir(dir); err != nil {
			return fmt.Errorf("cannot prepare the log of the CM client library: %w", err)
		}
	}
	socket := e.agentSocket()
	if ok, err := engine.Exists(socket); !ok {
		return errors.Join(fmt.Errorf(
			"no agent is listening on %s; gaussdb and dssserver need the agent to find out which instance is primary (see package ha/cmagent)",
			socket), err)
	}
	return nil
}

// valueOf returns the value of a variable in an environment. The last entry wins.
func valueOf(env []string, name string) (value string) {
	for _, e := range env {
		if v, ok := strings.CutPrefix(e, name+"="); ok {
			value = v
		}
	}
	return value
}

// register gives this host the right to write to the storage. It must be called only while this
// member's servers are stopped.
func (e *SharedEngine) register(ctx context.Context) error {
	if e.cfg.Unfenced {
		return nil
	}
	return e.dsscmd().Register(ctx)
}

func (e *SharedEngine) startDSS(ctx context.Context) error {
	log, err := e.logFile("dssserver.log")
	if err != nil {
		return err
	}
	defer log.Close()
	cmd := e.command(filepath.Join(filepath.Dir(e.dsscmd().Path), dssProgram), "-D", e.cfg.DSS.Home)
	cmd.Dir = e.cfg.DSS.Home
	pid, err := cmd.Detach(log)
	if err != nil {
		return err
	}
	e.dss.Started(pid)
	e.db.log.Info("started dssserver", zap.Int("pid", pid))
	var silent error // why the last query failed
	err = poll(ctx, "dssserver to open", func() (bool, error) {
		if ended, err := e.dss.Reap(dssProgram); ended {
			return false, fmt.Errorf("dssserver exited, see %s: %w", log.Name(), errors.Join(err, errGone))
		}
		s, err := e.dsscmd().Status(ctx)
		if ctx.Err() == nil {
			silent = err
		}
		return err == nil && s.IsReady(), nil
	})
	if err != nil && silent != nil {
		err = fmt.Errorf("%w; last: %w", err, silent)
	}
	return err
}

func (e *SharedEngine) startDatabase(ctx context.Context, mode runMode) error {
	log, err := e.logFile(logName)
	if err != nil {
		return err
	}
	defer log.Close()
	args := []string{"-D", e.db.cfg.DataDir}
	if mode != runAlone {
		args = append(args, "-z", string(mode))
	}
	server, err := e.db.programs.server(ctx, append(args, e.cfg.tlsOptions()...)...)
	if err != nil {
		return err
	}
	cmd := e.command(server.Path, server.Args...)
	cmd.Dir = e.db.cfg.DataDir
	e.db.noteStart()
	pid, err := cmd.Detach(log)
	if err != nil {
		return err
	}
	e.db.procs.Child.Started(pid)
	e.db.log.Info("started gaussdb", zap.Int("pid", pid))
	err = poll(ctx, "gaussdb to start", func() (bool, error) {
		if ended, err := e.db.procs.Child.Reap(gsproc.Program); ended {
			return false, fmt.Errorf("gaussdb exited, see %s: %w%s", log.Name(), errors.Join(err, errGone), e.db.startFailure())
		}
		srv, err := gsproc.Find(e.db.cfg.DataDir)
		return srv.PID != 0, err
	})
	if err == nil {
		e.db.crashes.Started(e.db.logFrom.Load().offset)
	}
	return err
}

// tlsOptions returns the server's arguments for CertFile. DMS must not use that file: in 6.0 it would claim to encrypt and
// not do so (CBB, mes_func.c: mes_init_ssl), and other releases would keep the certificate until it has expired.
func (cfg *SharedConfig) tlsOptions() []string {
	if cfg.CertFile == "" {
		return nil
	}
	return []string{"-c", "ssl=on", "-c", "ssl_cert_file=" + cfg.CertFile, "-c", "ssl_key_file=" + cfg.CertFile, "-c", "ss_enable_ssl=off"}
}

// environment returns the servers' environment. It tells them where to find dssserver, the socket,
// and the agent and log that CM's library uses.
func (e *SharedEngine) environment() []string {
	env := append(e.db.programs.current().environment(), "DSS_HOME="+e.cfg.DSS.Home, "GAUSSLOG="+e.db.dir.RunPath("log"), "PGHOST="+e.db.cfg.RunDir)
	return append(env, e.cfg.DSS.Env...)
}

func (e *SharedEngine) command(path string, args ...string) command.Cmd {
	return command.Cmd{Path: path, Args: args, Env: e.environment(), User: e.db.programs.current().User}
}

func (e *SharedEngine) logFile(name string) (*os.File, error) {
	return os.OpenFile(e.db.dir.RunPath(name), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
}

// Stop stops gaussdb and then dssserver, and returns when no process of either remains. It cancels
// any operation in progress. An immediate stop kills both. If gaussdb has crashed, dssserver is killed too.
func (e *SharedEngine) Stop(ctx context.Context, how ha.StopMode) error {
	leave, err := e.db.ops.EnterStop(ctx)
	if err != nil {
		return e.db.failed("stop", uncertain(err))
	}
	defer leave()
	if err := e.stop(ctx, how); err != nil {
		return e.db.failed("stop", err)
	}
	if e.db.hasRunServer() {
		e.db.managed.secureAudit(ctx, auditAtStop)
	}
	return nil
}

func (e *SharedEngine) stop(ctx context.Context, how ha.StopMode) error {
	crashed := e.hasCrashed()
	if how == ha.StopImmediate {
		e.announceStop(ctx)
		how = ha.StopKill
	}
	if err := e.db.launcher.stop(ctx, how); err != nil {
		return err
	}
	sig, sent := syscall.SIGTERM, 0
	if how == ha.StopKill || crashed { // a clean shutdown of dssserver would delay the restart by 5 s
		sig = syscall.SIGKILL
	}
	return poll(ctx, "dssserver to stop", func() (bool, error) {
		pid, err := e.dssPID()
		if err != nil || pid == 0 {
			return err == nil, err
		}
		if pid != sent {
			e.db.log.Info("stopping dssserver", zap.Stringer("mode", how), zap.Int("pid", pid))
			sent = pid
			return false, postmaster.Signal(pid, sig)
		}
		return false, nil
	})
}

// announceStop gives gaussdb a moment to log and audit an immediate stop. It must then be killed: it shuts DMS down
// before it exits, and its sessions keep committing meanwhile (postmaster.cpp: pmdie, ExitPostmaster).
func (e *SharedEngine) announceStop(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, 100*time.Millisecond)
	defer cancel()
	_ = e.db.launcher.stop(ctx, ha.StopImmediate) // the kill reports what prevents a stop
}

// hasCrashed reports whether gaussdb has exited and left its pid file behind.
func (e *SharedEngine) hasCrashed() bool {
	e.db.procs.Reap()
	srv, err := e.db.procs.Find()
	left, _ := engine.Exists(e.db.dir.Path(gsdata.PIDFile)) // in doubt, dssserver is stopped cleanly
	return err == nil && srv.PID == 0 && left
}
