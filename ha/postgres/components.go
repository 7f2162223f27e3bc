// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"sync"
	"sync/atomic"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/archive"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgconf"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/data/gate"
	"github.com/gausskit/gausskit/internal/data/savedwal"
	"github.com/gausskit/gausskit/internal/data/tablespace"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/engine/copycheck"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/internal/host/monotime"
	"github.com/gausskit/gausskit/internal/network/hostcache"
)

// The engine is divided into components. Each embeds the instance and its own state, and lists the components that it
// calls. Those are declared before it, so the calls form no cycle, and none refers to the Engine.

// instance has what every component may use: the member's files, programs, processes and connections.
type instance struct {
	cfg Config
	log *zap.Logger
	ops *postmaster.Operations // serializes the operations

	dir      *pgdata.Dir
	control  *pgdata.ControlFile
	conf     *pgconf.Files
	passFile *pgconf.PassFile
	programs *programs
	procs    *processes
	local    *localServer
	peers    *peerClient
	slots    *slotKeeper
	archiver *localArchiver
	archive  *archive.Archive
	restore  restore.Job
	tasks    tasks
	gate     *gate.Gate
	stream   *postmaster.Stream
	crashes  engine.CrashLoop
	copied   engine.CopyMeter

	phases phaseLog // of the current rejoin; guarded by ops
}

// managedConfig writes the server's settings and arguments, reloads them, and keeps the synchronous set in force.
type managedConfig struct {
	*instance
	managedConfigState
}

type managedConfigState struct {
	syncConfirmed atomic.Int64                 // postmaster whose backends are known to wait for synchronous standbys
	written       atomic.Pointer[string]       // synchronous_standby_names as last written
	inForce       atomic.Pointer[appliedNames] // the value in effect; nil during a change and on a standby
	files         fileKeeper
	gap           syncGap
}

// startTrial checks whether the server would start with a configuration.
type startTrial struct {
	*instance
	managed *managedConfig
}

// logins keeps the replication role usable, and checks that clients and members can log in.
type logins struct {
	*instance
	loginsState
	managed *managedConfig
}

type loginsState struct {
	roleCheck roleCheck
	admission engine.Admission
	login     atomic.Pointer[loginInfo]
}

// slotSync keeps permanent and logical slots correct across a change of the primary.
type slotSync struct{ *instance }

// housekeeper runs the background work that accompanies a server.
type housekeeper struct {
	*instance
	housekeeperState
}

type housekeeperState struct {
	warming         sync.Once // starts keepWarm
	archiveWatch    sync.Once // starts watchArchive
	logs            sync.Once // starts limitLogSize
	supervisor      sync.Once // runs checkSupervisor
	marker          volumeMarker
	vital           vitalProcesses
	databases       databaseWatch
	firstCheckpoint atomic.Int64 // postmaster for which finishFirstCheckpoint has run
}

// custodian collects the evidence about the member's WAL for the gate, and enforces its verdicts on the stream and the archive.
type custodian struct {
	*instance
	custodianState
	managed *managedConfig
	observe func(context.Context) (ha.Observation, error) // for background checks, which an observation starts
}

type custodianState struct {
	reconnectWatch reconnectWatch
	walWatch       walWatch
	confirmations  savedwal.Confirmations
	flusher        flusher
	rivals         rivalWatch
}

// monitor builds observations.
type monitor struct {
	*instance
	monitorState
	managed   *managedConfig
	logins    *logins
	chores    *housekeeper
	custodian *custodian
}

type monitorState struct {
	observer     engine.Observer
	collations   engine.Recheck[collationMismatch]
	traits       traitsWatch
	inspector    engine.Inspector
	sharing      tablespace.Watch
	replies      replies
	recoveryTime recoveryMeter
	follows      atomic.Bool // this engine has set the standby's upstream, unlike in shadow mode
}

// launcher starts and stops the server process.
type launcher struct {
	*instance
	launcherState
	managed   *managedConfig
	chores    *housekeeper
	custodian *custodian
}

type launcherState struct {
	storedTimeline atomic.Uint32 // ha.StartSpec.Timeline of the last start
}

// follower changes a standby's upstream, and waits for its replay.
type follower struct {
	*instance
	managed   *managedConfig
	logins    *logins
	custodian *custodian
	monitor   *monitor
	launcher  *launcher
}

// promoter promotes a standby, and changes the synchronous set.
type promoter struct {
	*instance
	managed   *managedConfig
	logins    *logins
	slotSync  *slotSync
	chores    *housekeeper
	custodian *custodian
	monitor   *monitor
	launcher  *launcher
	follower  *follower
}

// initializer creates or restores the first database.
type initializer struct {
	*instance
	managed *managedConfig
}

// relationList knows which files in the tablespaces belong to this member.
type relationList struct {
	*instance
	relationListState
	managed  *managedConfig
	launcher *launcher
	follower *follower
}

type relationListState struct {
	own tablespace.Relations // guarded by ops
}

// upgrader converts the data to a new major version.
type upgrader struct {
	*instance
	relations *relationList
}

// copier replaces the data with a copy of the upstream's.
type copier struct {
	*instance
	copierState
	managed     *managedConfig
	custodian   *custodian
	launcher    *launcher
	initializer *initializer
	relations   *relationList
}

type copierState struct {
	spoiled spoiledCopies
	pacer   copycheck.Pacer
}

// rejoiner takes the route back to an upstream that the gate chooses.
type rejoiner struct {
	*instance
	managed   *managedConfig
	custodian *custodian
	monitor   *monitor
	launcher  *launcher
	follower  *follower
	relations *relationList
	upgrader  *upgrader
	copier    *copier
}

// assemble creates an engine and connects its components.
func assemble(cfg Config) *Engine {
	e := &Engine{asker: newAsker()}
	in := &e.instance
	in.setUp(cfg)
	e.managed = &managedConfig{instance: in}
	e.trial = &startTrial{instance: in, managed: e.managed}
	e.logins = &logins{instance: in, managed: e.managed}
	e.slotSync = &slotSync{instance: in}
	e.chores = &housekeeper{instance: in}
	e.custodian = &custodian{instance: in, managed: e.managed}
	e.monitor = &monitor{instance: in, managed: e.managed, logins: e.logins, chores: e.chores, custodian: e.custodian}
	e.launcher = &launcher{instance: in, managed: e.managed, chores: e.chores, custodian: e.custodian}
	e.follower = &follower{instance: in, managed: e.managed, logins: e.logins, custodian: e.custodian, monitor: e.monitor, launcher: e.launcher}
	e.promoter = &promoter{
		instance: in, managed: e.managed, logins: e.logins, slotSync: e.slotSync,
		chores: e.chores, custodian: e.custodian, monitor: e.monitor, launcher: e.launcher, follower: e.follower,
	}
	e.initializer = &initializer{instance: in, managed: e.managed}
	e.relations = &relationList{instance: in, managed: e.managed, launcher: e.launcher, follower: e.follower}
	e.upgrader = &upgrader{instance: in, relations: e.relations}
	e.copier = &copier{instance: in, managed: e.managed, custodian: e.custodian, launcher: e.launcher, initializer: e.initializer, relations: e.relations}
	e.rejoiner = &rejoiner{
		instance: in, managed: e.managed, custodian: e.custodian, monitor: e.monitor,
		launcher: e.launcher, follower: e.follower, relations: e.relations, upgrader: e.upgrader, copier: e.copier,
	}
	e.custodian.observe = e.monitor.observeNow
	e.custodian.walWatch.Witness = savedwal.Witness{DataDir: cfg.DataDir, Ledger: &in.gate.Ledger}
	e.monitor.replies.clock = monotime.Start()
	return e
}

// setUp creates the shared parts without accessing the machine.
func (in *instance) setUp(cfg Config) {
	log := cfg.Logger.With(zap.String("member", string(cfg.Member)))
	in.cfg = cfg
	in.log = log
	in.ops = postmaster.NewOperations()
	in.tasks.ctx, in.tasks.cancel = context.WithCancel(context.Background())
	in.stream = postmaster.NewStream(in.tasks.ctx, &in.tasks.workers)

	in.dir = &pgdata.Dir{DataDir: cfg.DataDir, RunDir: cfg.RunDir, Log: log}
	in.gate = gate.OnDisk(cfg.Member, cfg.DataDir, cfg.RunDir, in.dir.WritePath)
	in.conf = pgconf.New(in.dir, pgconf.Options{Superuser: cfg.Superuser, MemberRules: cfg.memberRules, Access: cfg.Access, Parameters: cfg.Parameters})
	in.passFile = pgconf.NewPassFile(in.dir, cfg.Replication.PassFile, cfg.Replication.User, string(cfg.Replication.Password))
	if choose := cfg.Replication.ChoosePassword; choose != nil {
		in.passFile.Follow(func() string { return string(choose("")) })
	}
	in.programs = &programs{cfg: &in.cfg, dir: in.dir, log: log}
	in.control = pgdata.NewControlFile(in.dir, in.programs.controlData)
	in.procs = &processes{cfg: &in.cfg, dir: in.dir, log: log}
	in.procs.seen.Record = in.dir.RunPath(serverRecord)

	in.local = &localServer{cfg: &in.cfg, dir: in.dir, programs: in.programs, procs: in.procs, tasks: &in.tasks, sem: make(chan struct{}, 1)}
	in.peers = &peerClient{cfg: &in.cfg, passFile: in.passFile, programs: in.programs, hosts: &hostcache.Cache{Go: in.tasks.run}}
	in.slots = &slotKeeper{cfg: &in.cfg, log: log, procs: in.procs, local: in.local, peers: in.peers, tasks: &in.tasks}
	in.archiver = &localArchiver{cfg: &in.cfg, programs: in.programs, procs: in.procs, local: in.local}
	in.archive = archive.New(archive.Config{
		Dir:      in.dir,
		Control:  in.control,
		Files:    in.conf,
		Archiver: in.archiver,
		Env:      in.programs.environment,
		Go:       in.tasks.run,
	})
}
