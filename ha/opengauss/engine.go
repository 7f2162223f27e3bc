// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/internal/archive"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsconf"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsproc"
	"github.com/gausskit/gausskit/ha/opengauss/release"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/data/gate"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/engine/copycheck"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/internal/format/walfile"
	"github.com/gausskit/gausskit/internal/host/posix"
)

// Engine runs the openGauss server of one member. Create it with New. It is safe for concurrent
// use.
//
// What package ha calls a timeline is openGauss's term. The server does not use timelines, and
// writes its term into every WAL record.
type Engine struct {
	instance

	peers       *peerClient
	managed     *managedConfig
	roles       *roleFinder
	slots       *slotKeeper
	custodian   *custodian
	upgrader    *upgrader
	monitor     *monitor
	launcher    *launcher
	follower    *follower
	promoter    *promoter
	starter     *starter
	initializer *initializer
	relations   *relationList
	copier      *copier
	rejoiner    *rejoiner

	claim     postmaster.Claim
	note      engine.Note
	records   engine.Note
	rehearsed peerRehearsals
	sendable  copycheck.Scanner
}

var (
	_ ha.Engine       = (*Engine)(nil)
	_ ha.Initialiser  = (*Engine)(nil)
	_ ha.SyncSetter   = (*Engine)(nil)
	_ ha.Checkpointer = (*Engine)(nil)
	_ ha.NoteKeeper   = (*Engine)(nil)
	_ ha.Claimer      = (*Engine)(nil)
	_ ha.Notifier     = (*Engine)(nil)
	_ ha.PeerAsker    = (*Engine)(nil)
	_ ha.RefusalAsker = (*Engine)(nil)
	_ ha.SourceFinder = (*Engine)(nil)
	_ ha.ServerTaker  = (*Engine)(nil)

	_ ha.RestartChecker = (*Engine)(nil)
)

// applicationName is the application name of the engine's sessions. It is never a member's name.
const applicationName = "gausskit:manager"

// New validates the configuration, checks it against this machine, and reports all problems at
// once. It does not touch the data or the server. Unlike [Config.Validate], it accepts a parameter
// that the tables of package conf reject, if the installed gaussdb program accepts it.
func New(cfg Config) (*Engine, error) {
	if err := posix.Require(); err != nil {
		return nil, fmt.Errorf("opengauss: cannot manage a server: %w", err)
	}
	invalid := cfg.validateHere()
	defaultListen := cfg.Listen == ""
	cfg = cfg.withDefaults()
	e := &Engine{instance: instance{cfg: cfg, defaultListen: defaultListen, ops: postmaster.NewOperations()}}
	e.log = cfg.Logger.With(zap.String("member", string(cfg.Member)))
	e.dir = &gsdata.Dir{DataDir: cfg.DataDir, RunDir: cfg.RunDir, Log: e.log}
	e.conf = &gsconf.Files{Dir: e.dir}
	e.procs = gsproc.NewTracker(e.dir, cfg.Port)
	e.background, e.end = context.WithCancel(context.Background())
	e.stream = postmaster.NewStream(e.background, &e.workers)
	if err := e.install(invalid); err != nil {
		e.end()
		return nil, err
	}
	if err := e.connectTools(); err != nil {
		e.end()
		return nil, err
	}
	e.control = &controlFile{dir: e.dir, tool: e.tool}
	e.gate = gate.OnDisk(cfg.Member, cfg.DataDir, cfg.RunDir, func(path, text string) error { return e.dir.Write(path, []byte(text)) })
	e.gate.ServerCompares = true
	connectComponents(e)
	return e, nil
}

// install finds the programs, their release, and the user that runs them. It returns its own problems together with
// those of Config.Validate, except the doubts that the programs do not confirm.
func (in *instance) install(invalid error) error {
	v := &problems{}
	as, err := in.findUser()
	if err != nil {
		v.add("OSUser", "%w", err)
		return errors.Join(invalid, v.list[0])
	}
	in.programs = &programs{dataDir: in.cfg.DataDir, life: in.background}
	add := func(field, home string) {
		found, err := findInstalled(in.background, home, as, in.cfg.Release, in.log)
		in.programs.all = append(in.programs.all, found)
		if err != nil {
			v.add(field, "%w", err)
		}
	}
	add("Home", in.cfg.Home)
	if in.cfg.UpgradeHome != "" {
		add("UpgradeHome", in.cfg.UpgradeHome)
	}
	if len(v.list) > 0 {
		return errors.Join(invalid, errors.Join(v.list...))
	}
	found := in.programs.current()
	in.restore.Environment, in.archive.Environment = found.environment(), found.environment()
	in.checkKnown(v)
	return in.confirmDoubts(in.background, found, in.cfg.Parameters, errors.Join(invalid, errors.Join(v.list...)))
}

func (in *instance) connectTools() error {
	own, err := in.ownLogins()
	if err != nil {
		return err
	}
	in.own = own
	in.client = newClient(own)
	in.watch = newClient(own)
	if in.tool, err = NewTool(ToolConfig{DataDir: in.cfg.DataDir, Run: in.programs.run, Release: in.programs.current().Release}); err != nil {
		return err
	}
	in.native, err = NewNative(in.cfg.DataDir, in.client, in.programs.current().Release, in.dir.Owner)
	return err
}

// findUser determines the user that runs the server, and its variables.
func (in *instance) findUser() (as Installation, err error) {
	a, err := engine.FindAccount(in.cfg.OSUser, "openGauss", "omm", "nobody")
	in.dir.UserName = a.Name
	as.User = a.User
	in.dir.Owner = a.Owner
	as.Env = append([]string{"HOME=" + a.HomeOr(in.cfg.RunDir)}, append(in.cfg.tlsVariables(), engine.Variables(in.cfg.Env)...)...)
	in.restore = restore.Job{Restore: in.cfg.Restore, DataDir: in.cfg.DataDir, RunDir: in.cfg.RunDir, Account: a, Log: in.log, Format: walfile.OpenGauss}
	in.archive = archive.Keeper{DataDir: in.cfg.DataDir, RunDir: in.cfg.RunDir, Account: a, Log: in.log, Settings: in.archiveSettings}
	in.archive.SystemID = func(ctx context.Context) (string, error) { return in.control.systemID(ctx) } // in.control is set later
	return as, err
}

// Upstream returns the connection details that standbys use to replicate from this member.
func (e *Engine) Upstream() ha.Upstream { return e.upstream() }

func (in *instance) upstream() ha.Upstream {
	return ha.Upstream{Member: in.cfg.Member, Address: net.JoinHostPort(in.cfg.Host, strconv.Itoa(in.cfg.Port))}
}

// ServerRelease returns the release of the installed openGauss programs. If that release is
// unknown, it returns the assumed one; see Config.Release.
func (e *Engine) ServerRelease() release.Release { return e.programs.current().Release }

// LogFile is the path of the file that the server writes its output to before it
// opens its own log.
func (e *Engine) LogFile() string { return e.dir.RunPath(logName) }

// Tool returns the tools for this data directory, for operations that the engine does not perform
// itself. Do not use them to change a server that a running manager controls.
func (e *Engine) Tool() *Tool { return e.tool }

// Native returns the native gs_ctl requests, for operations that the engine does not perform
// itself, such as changing the members and roles of a DCF group or finishing redo.
func (e *Engine) Native() *Native { return e.native }

// Close stops the engine's background work, closes its connections and releases the claim. The
// server keeps running. Close must be the last call.
func (e *Engine) Close() error {
	e.end()
	e.workers.Wait()
	e.client.Close()
	e.watch.Close()
	e.peers.asker.Close()
	return e.Release()
}

// inBackground runs f in a goroutine that Close waits for, unless the engine is closed.
func (in *instance) inBackground(f func(context.Context)) {
	if in.background.Err() == nil {
		in.workers.Go(func() { f(in.background) })
	}
}

// failed adds the operation and the data directory to an error.
func (in *instance) failed(op string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("opengauss: %s %s: %w", op, in.cfg.DataDir, err)
}

// do runs one operation, serialized with the others, and names it in any error.
func (in *instance) do(ctx context.Context, op string, f func(context.Context) error) error {
	return in.failed(op, in.ops.Do(ctx, f))
}

// poll calls the done function every few milliseconds until it returns true or an error, or ctx is
// done.
func poll(ctx context.Context, waiting string, done func() (bool, error)) error {
	return engine.Poll(ctx, pollInterval, waiting, done)
}
