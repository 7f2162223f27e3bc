// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/archive"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgconf"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/data/gate"
	"github.com/gausskit/gausskit/internal/data/restore"
	"github.com/gausskit/gausskit/internal/data/savedwal"
	"github.com/gausskit/gausskit/internal/data/tablespace"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/internal/host/monotime"
	"github.com/gausskit/gausskit/internal/network/hostcache"
)

// Engine runs the PostgreSQL server of one member. Create it with New. All methods are safe for
// concurrent use.
type Engine struct {
	cfg Config
	log *zap.Logger
	ops *postmaster.Gate // serializes the operations

	// The engine coordinates these parts. None of them refers back to it.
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

	// Synchronous replication.
	syncConfirmed atomic.Int64                 // postmaster whose backends are known to wait for synchronous standbys
	written       atomic.Pointer[string]       // synchronous_standby_names as last written
	inForce       atomic.Pointer[appliedNames] // the value in effect; nil during a change and on a standby
	gap           syncGap
	files         fileKeeper

	// Checks that contribute to observations.
	observer     engine.Observer
	roleCheck    roleCheck
	collations   engine.Recheck[collationMismatch]
	traits       traitsWatch
	login        atomic.Pointer[loginInfo]
	admission    engine.Admission
	inspector    engine.Inspector
	sharing      tablespace.Watch
	copied       engine.CopyMeter
	stream       *postmaster.Stream
	asker        *asker
	replies      replies
	recoveryTime recoveryMeter

	crashes       engine.CrashLoop
	marker        volumeMarker
	databases     databaseWatch
	spoiled       spoiledCopies
	confirmations savedwal.Confirmations
	gate          *gate.Gate
	streamGate    streamGate
	rivals        rivalWatch
	flusher       flusher
	walWatch      walWatch
	vital         vitalProcesses
	relations     tablespace.Relations // see listRelations; guarded by ops

	storedTimeline  atomic.Uint32 // ha.StartSpec.Timeline of the last start
	firstCheckpoint atomic.Int64  // postmaster for which finishFirstCheckpoint has run
	warming         sync.Once     // starts keepWarm
	archiveWatch    sync.Once     // starts watchArchive
	logs            sync.Once     // starts limitLogSize
	supervisor      sync.Once     // runs checkSupervisor
	claim           postmaster.Claim
	note            engine.Note
	records         engine.Note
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

	_ ha.RestartChecker = (*Engine)(nil)
	_ ha.SourceFinder   = (*Engine)(nil)
)

// New validates the configuration, checks it against this machine, and reports all problems at
// once. It modifies neither the data nor the server.
func New(cfg Config) (*Engine, error) {
	list := []error{cfg.Validate()}
	e := assemble(cfg.withDefaults())

	v := &problems{}
	if err := e.findUser(); err != nil {
		v.add("OSUser", "%w", err)
	}
	ctx, cancel := context.WithTimeout(e.tasks.ctx, time.Minute) // the machine may be busy booting
	defer cancel()
	if err := e.programs.find(ctx); err != nil {
		v.add("BinDir", "%w", err)
	}
	if err := e.dir.CheckParents(); err != nil {
		v.add("DataDir", "%w", err)
	}
	if err := errors.Join(append(list, v.list...)...); err != nil {
		e.tasks.cancel()
		return nil, err
	}
	return e, nil
}

// assemble creates an engine and its parts without accessing the machine.
func assemble(cfg Config) *Engine {
	log := cfg.Logger.With(zap.String("member", string(cfg.Member)))
	e := &Engine{cfg: cfg, log: log, ops: postmaster.NewGate(), asker: newAsker(), replies: replies{clock: monotime.Start()}}
	e.tasks.ctx, e.tasks.cancel = context.WithCancel(context.Background())
	e.stream = postmaster.NewStream(e.tasks.ctx, &e.tasks.workers)

	e.dir = &pgdata.Dir{DataDir: cfg.DataDir, RunDir: cfg.RunDir, Log: log}
	e.gate = gate.OnDisk(cfg.Member, cfg.DataDir, cfg.RunDir, e.dir.WritePath)
	e.walWatch.Witness = savedwal.Witness{DataDir: cfg.DataDir, Ledger: &e.gate.Ledger}
	e.conf = pgconf.New(e.dir, pgconf.Options{Superuser: cfg.Superuser, MemberRules: cfg.memberRules, Access: cfg.Access, Parameters: cfg.Parameters})
	e.passFile = pgconf.NewPassFile(e.dir, cfg.Replication.PassFile, cfg.Replication.User, string(cfg.Replication.Password))
	if choose := cfg.Replication.ChoosePassword; choose != nil {
		e.passFile.Follow(func() string { return string(choose("")) })
	}
	e.programs = &programs{cfg: &e.cfg, dir: e.dir, log: log}
	e.control = pgdata.NewControlFile(e.dir, e.programs.controlData)
	e.procs = &processes{cfg: &e.cfg, dir: e.dir, log: log}
	e.procs.seen.Record = e.dir.RunPath(serverRecord)

	e.local = &localServer{cfg: &e.cfg, dir: e.dir, programs: e.programs, procs: e.procs, tasks: &e.tasks, sem: make(chan struct{}, 1)}
	e.peers = &peerClient{cfg: &e.cfg, passFile: e.passFile, programs: e.programs, hosts: &hostcache.Cache{Go: e.tasks.run}}
	e.slots = &slotKeeper{cfg: &e.cfg, log: log, procs: e.procs, local: e.local, peers: e.peers, tasks: &e.tasks}
	e.archiver = &localArchiver{cfg: &e.cfg, programs: e.programs, procs: e.procs, local: e.local}
	e.archive = archive.New(archive.Config{Dir: e.dir, Control: e.control, Files: e.conf, Archiver: e.archiver, Env: e.programs.environment, Go: e.tasks.run})
	return e
}

// findUser selects the account that runs the server.
func (e *Engine) findUser() error {
	a, err := engine.FindAccount(e.cfg.OSUser, "PostgreSQL", "postgres", "nobody")
	e.dir.UserName, e.dir.User, e.dir.Owner = a.Name, a.User, a.Owner
	e.programs.home = a.HomeOr(e.cfg.RunDir)
	e.restore = restore.Job{Restore: e.cfg.Restore, DataDir: e.cfg.DataDir, RunDir: e.cfg.RunDir, Account: a, Log: e.log}
	return err
}

// Upstream returns the connection details that standbys use to replicate from this member.
func (e *Engine) Upstream() ha.Upstream {
	return ha.Upstream{Member: e.cfg.Member, Address: e.cfg.address()}
}

// Binaries returns the programs that the engine runs.
func (e *Engine) Binaries() Binaries { return e.programs.bin() }

// LogFile returns the path of the file that receives the server's output.
func (e *Engine) LogFile() string { return e.dir.RunPath(pgdata.LogName) }

// ConnString returns a libpq connection string for the superuser on the private Unix socket. It
// needs no password and works only on this machine, for root and the server's user.
func (e *Engine) ConnString(database string) string {
	return formatConninfo(e.local.socketParams(e.cfg.RunDir, e.cfg.Port, database))
}

// Close stops the engine's background work, closes its connections and releases the claim. The
// server keeps running. The engine must not be used afterwards.
func (e *Engine) Close() error {
	e.slots.stop()
	e.tasks.cancel()
	e.tasks.workers.Wait()
	e.local.close()
	e.local.socket.Release()
	e.asker.Close()
	return e.Release()
}

// failed adds the operation and the data directory to an error.
func (e *Engine) failed(op string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("postgres: %s %s: %w", op, e.cfg.DataDir, err)
}

// do runs one operation, serialized with the others, and adds its name to any error.
func (e *Engine) do(ctx context.Context, op string, f func(context.Context) error) error {
	return e.failed(op, e.ops.Do(ctx, f))
}
