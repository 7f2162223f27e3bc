// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/internal/archive"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsconf"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsproc"
	"github.com/gausskit/gausskit/ha/opengauss/release"
	"github.com/gausskit/gausskit/internal/data/restore"
	"github.com/gausskit/gausskit/internal/data/tablespace"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/internal/format/walfile"
)

// Engine runs the openGauss server of one member. Create it with New. It is safe for concurrent
// use.
//
// What package ha calls a timeline is openGauss's term. The server does not use timelines, and
// writes its term into every WAL record.
type Engine struct {
	cfg      Config
	logical  atomic.Pointer[logicalSlots]
	programs *programs
	dir      *gsdata.Dir
	conf     *gsconf.Files
	managed  *managedConfig
	control  *controlFile
	procs    *gsproc.Tracker
	files    *fileCheck
	log      *zap.Logger

	tool   *Tool
	native *Native
	own    *logins // logins to this member's server
	client *Client // kept open for the operations
	watch  *Client // kept open for Observe
	asker  *asker  // runs the queries of AskPeer

	ops *postmaster.Gate

	restore restore.Job
	archive archive.Keeper

	checkpointed atomic.Pointer[time.Time] // see skipSegmentSwitch

	claim     postmaster.Claim
	note      engine.Note
	records   engine.Note
	crashes   engine.CrashLoop
	custodian *custodian
	archiving archivingWatch
	seen      lastSeen
	replies   replies
	observer  engine.Observer
	inspector engine.Inspector
	sharing   tablespace.Watch
	other     otherManager
	copied    engine.CopyMeter
	kind      kindCheck
	refused   refusals
	restart   restartCheck
	rehearsed peerRehearsals
	keep      keeper
	assumed   assumptions
	stream    *postmaster.Stream
	syncSure  atomic.Int64  // PID of the server whose commits are known to wait for standbys
	known     atomic.Int64  // PID of the server whose database is recorded as matching an upstream's; see knowSystem
	patience  time.Duration // timeout for a clean shutdown before a restart; see halt

	// These fields are used only by a rejoin.
	mounts    *engine.MountWatch   // since the rejoin inspected the data
	relations tablespace.Relations // see listRelations

	// background is canceled by Close, which waits for the work that uses it.
	background context.Context
	end        context.CancelFunc
	workers    sync.WaitGroup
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
// once. It does not touch the data or the server.
func New(cfg Config) (*Engine, error) {
	list := []error{cfg.Validate()}
	cfg = cfg.withDefaults()
	e := &Engine{cfg: cfg, ops: postmaster.NewGate(), asker: newAsker(), patience: sessionsEnd}
	e.log = cfg.Logger.With(zap.String("member", string(cfg.Member)))
	e.dir = &gsdata.Dir{DataDir: cfg.DataDir, RunDir: cfg.RunDir, Log: e.log}
	e.conf = &gsconf.Files{Dir: e.dir}
	e.procs = gsproc.NewTracker(e.dir, cfg.Port)
	e.background, e.end = context.WithCancel(context.Background())
	e.stream = postmaster.NewStream(e.background, &e.workers)
	if err := e.install(); err != nil {
		list = append(list, err)
	}
	if err := errors.Join(list...); err != nil {
		e.end()
		return nil, err
	}
	if err := e.connectTools(); err != nil {
		e.end()
		return nil, err
	}
	e.managed = &managedConfig{cfg: cfg, user: e.user(), programs: e.programs, dir: e.dir, conf: e.conf, assumed: &e.assumed, keep: &e.keep}
	e.managed.params.Store(&cfg.Parameters)
	e.managed.access.Store(&cfg.Access)
	e.control = &controlFile{dir: e.dir, tool: e.tool}
	e.custodian = newCustodian(&e.cfg, e.dir)
	e.files = &fileCheck{dir: e.dir, own: e.own, log: e.log, background: e.background, workers: &e.workers}
	return e, nil
}

// install finds the programs, their release, and the user that runs them.
func (e *Engine) install() error {
	v := &problems{}
	as, err := e.findUser()
	if err != nil {
		v.add("OSUser", "%w", err)
		return errors.Join(v.list...)
	}
	e.programs = &programs{dataDir: e.cfg.DataDir, life: e.background}
	add := func(field, home string) {
		in, err := findInstalled(e.background, home, as, e.cfg.Release, e.log)
		if e.programs.all = append(e.programs.all, in); err != nil {
			v.add(field, "%w", err)
		}
	}
	add("Home", e.cfg.Home)
	if e.cfg.UpgradeHome != "" {
		add("UpgradeHome", e.cfg.UpgradeHome)
	}
	if len(v.list) == 0 {
		in := e.programs.current()
		e.restore.Environment, e.archive.Environment = in.environment(), in.environment()
		e.checkKnown(v)
	}
	return errors.Join(v.list...)
}

func (e *Engine) connectTools() error {
	own, err := e.ownLogins()
	if err != nil {
		return err
	}
	e.own, e.client, e.watch = own, newClient(own), newClient(own)
	if e.tool, err = NewTool(ToolConfig{DataDir: e.cfg.DataDir, Run: e.programs.run, Release: e.programs.current().Release}); err != nil {
		return err
	}
	e.native, err = NewNative(e.cfg.DataDir, e.client, e.programs.current().Release, e.dir.Owner)
	return err
}

// findUser determines the user that runs the server, and its variables.
func (e *Engine) findUser() (as Installation, err error) {
	a, err := engine.FindAccount(e.cfg.OSUser, "openGauss", "omm", "nobody")
	e.dir.UserName, as.User, e.dir.Owner = a.Name, a.User, a.Owner
	as.Env = append([]string{"HOME=" + a.HomeOr(e.cfg.RunDir)}, append(e.cfg.tlsVariables(), engine.Variables(e.cfg.Env)...)...)
	e.restore = restore.Job{Restore: e.cfg.Restore, DataDir: e.cfg.DataDir, RunDir: e.cfg.RunDir, Account: a, Log: e.log, Format: walfile.OpenGauss}
	e.archive = archive.Keeper{DataDir: e.cfg.DataDir, RunDir: e.cfg.RunDir, Account: a, Log: e.log, Settings: e.archiveSettings}
	e.archive.SystemID = func(ctx context.Context) (string, error) { return e.control.systemID(ctx) } // e.control is set later
	return as, err
}

// Upstream returns the connection details that standbys use to replicate from this member.
func (e *Engine) Upstream() ha.Upstream {
	return ha.Upstream{Member: e.cfg.Member, Address: net.JoinHostPort(e.cfg.Host, strconv.Itoa(e.cfg.Port))}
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
	e.asker.Close()
	return e.Release()
}

// inBackground runs f in a goroutine that Close waits for, unless the engine is closed.
func (e *Engine) inBackground(f func(context.Context)) {
	if e.background.Err() == nil {
		e.workers.Go(func() { f(e.background) })
	}
}

// failed adds the operation and the data directory to an error.
func (e *Engine) failed(op string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("opengauss: %s %s: %w", op, e.cfg.DataDir, err)
}

// do runs one operation, serialized with the others, and names it in any error.
func (e *Engine) do(ctx context.Context, op string, f func(context.Context) error) error {
	return e.failed(op, e.ops.Do(ctx, f))
}

// poll calls the done function every few milliseconds until it returns true or an error, or ctx is
// done.
func poll(ctx context.Context, waiting string, done func() (bool, error)) error {
	return engine.Poll(ctx, lookEvery, waiting, done)
}
