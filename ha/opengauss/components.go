// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/opengauss/internal/archive"
	"github.com/gausskit/gausskit/ha/opengauss/internal/colsync"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsconf"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsproc"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/data/gate"
	"github.com/gausskit/gausskit/internal/data/savedwal"
	"github.com/gausskit/gausskit/internal/data/tablespace"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/engine/copycheck"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
)

// The engine is divided into components. Each embeds the instance and its own state, and lists the components that it
// calls. Those are declared before it, so the calls form no cycle, and none refers to the Engine.

// instance has what every component may use: the member's files, programs, processes and connections.
type instance struct {
	cfg Config
	log *zap.Logger
	ops *postmaster.Operations // serializes the operations

	shared        *sharedMode // nil unless the instance is on shared storage
	defaultListen bool        // Config.Listen was empty

	dir      *gsdata.Dir
	control  *controlFile
	conf     *gsconf.Files
	programs *programs
	procs    *gsproc.Tracker
	tool     *Tool
	native   *Native
	own      *logins // logins to this member's server
	client   *Client // kept open for the operations
	watch    *Client // kept open for Observe
	archive  archive.Keeper
	restore  restore.Job
	gate     *gate.Gate
	stream   *postmaster.Stream
	seen     lastSeen
	crashes  engine.CrashLoop
	logFrom  atomic.Pointer[logPosition] // nil until this engine starts a server
	copied   engine.CopyMeter

	// background is canceled by Close, which waits for the work that uses it.
	background context.Context
	end        context.CancelFunc
	workers    sync.WaitGroup
}

// peerClient queries other members' servers, and remembers the logins that they have refused.
type peerClient struct {
	*instance
	peerClientState
}

type peerClientState struct {
	asker   *asker // runs the queries of AskPeer
	refused refusals
}

// managedConfig writes the files that a server reads, reloads them, and watches the server for settings that differ.
type managedConfig struct {
	*instance
	managedConfigState
}

type managedConfigState struct {
	params        atomic.Pointer[map[string]string] // see parameters
	access        atomic.Pointer[[]string]          // see accessRules
	assumed       assumptions
	keep          keeper
	restart       restartCheck
	syncConfirmed atomic.Int64 // PID of the server whose commits are known to wait for standbys
}

// roleFinder determines whether the server must follow its upstream as a standby or as a cascade standby.
type roleFinder struct {
	*instance
	roleFinderState
	peers   *peerClient
	managed *managedConfig
}

type roleFinderState struct {
	kind kindCheck
}

// slotKeeper maintains the replication slots and the channels that retain WAL.
type slotKeeper struct {
	*instance
	slotKeeperState
	managed *managedConfig
}

type slotKeeperState struct {
	logical atomic.Pointer[logicalSlots]
}

// custodian collects the evidence about the member's WAL for the gate, and reports its verdicts.
type custodian struct {
	*instance
	custodianState
	peers *peerClient
}

type custodianState struct {
	saved         savedwal.Store
	confirmations savedwal.Confirmations
}

// upgrader checks the catalog version, and selects the programs during an upgrade.
type upgrader struct {
	*instance
	managed *managedConfig
}

// monitor builds observations.
type monitor struct {
	*instance
	monitorState
	peers     *peerClient
	managed   *managedConfig
	roles     *roleFinder
	slots     *slotKeeper
	custodian *custodian
	upgrader  *upgrader
}

type monitorState struct {
	observer   engine.Observer
	inspector  engine.Inspector
	admission  admissionWatch
	memory     memoryWatch
	logs       logLimiter
	subscribed subscriptions
	files      *fileCheck
	archiving  archivingWatch
	sharing    tablespace.Watch
	replies    replies
	recovery   recoveryMeter
	warmer     warmer
	columns    colsync.Syncer
	other      otherManager
	known      atomic.Int64 // PID of the server whose database is recorded as matching an upstream's; see knowSystem
}

// launcher starts and stops the server process.
type launcher struct {
	*instance
	launcherState
	managed *managedConfig
	roles   *roleFinder
}

type launcherState struct {
	checkpointed atomic.Pointer[time.Time] // see skipSegmentSwitch
	patience     time.Duration             // timeout for a clean shutdown before a restart; see halt
}

// follower changes a standby's upstream, and waits for the servers to compare their WAL.
type follower struct {
	*instance
	peers    *peerClient
	managed  *managedConfig
	roles    *roleFinder
	launcher *launcher
	replay   initialReplay
}

// promoter promotes a standby, and changes the synchronous set.
type promoter struct {
	*instance
	managed  *managedConfig
	follower *follower
}

// starter brings a stopped or running server into the requested mode.
type starter struct {
	*instance
	managed  *managedConfig
	launcher *launcher
	follower *follower
	promoter *promoter
	peers    *peerClient
}

// initializer creates or restores the first database.
type initializer struct {
	*instance
	managed  *managedConfig
	launcher *launcher
}

// relationList knows which files in the tablespaces belong to this member.
type relationList struct {
	*instance
	relationListState
	peers   *peerClient
	managed *managedConfig
}

type relationListState struct {
	listed tablespace.Relations // see listRelations
}

// copier rewinds or replaces the data with gs_ctl build.
type copier struct {
	*instance
	copierState
	peers     *peerClient
	managed   *managedConfig
	roles     *roleFinder
	custodian *custodian
	monitor   *monitor
	launcher  *launcher
	relations *relationList
}

type copierState struct {
	mounts *engine.MountWatch // since the rejoin inspected the data
	pacer  copycheck.Pacer
}

// rejoiner finds the least destructive route back to an upstream.
type rejoiner struct {
	*instance
	peers       *peerClient
	roles       *roleFinder
	follower    *follower
	starter     *starter
	initializer *initializer
	relations   *relationList
	copier      *copier
}

// connectComponents creates the components of an engine whose instance is complete.
func connectComponents(e *Engine) {
	in, cfg := &e.instance, e.cfg
	e.peers = &peerClient{instance: in}
	e.managed = &managedConfig{instance: in}
	e.roles = &roleFinder{instance: in, peers: e.peers, managed: e.managed}
	e.slots = &slotKeeper{instance: in, managed: e.managed}
	e.custodian = &custodian{instance: in, peers: e.peers}
	e.upgrader = &upgrader{instance: in, managed: e.managed}
	e.monitor = &monitor{instance: in, peers: e.peers, managed: e.managed, roles: e.roles, slots: e.slots, custodian: e.custodian, upgrader: e.upgrader}
	e.launcher = &launcher{instance: in, managed: e.managed, roles: e.roles}
	e.follower = &follower{instance: in, peers: e.peers, managed: e.managed, roles: e.roles, launcher: e.launcher}
	e.promoter = &promoter{instance: in, managed: e.managed, follower: e.follower}
	e.starter = &starter{instance: in, peers: e.peers, managed: e.managed, launcher: e.launcher, follower: e.follower, promoter: e.promoter}
	e.initializer = &initializer{instance: in, managed: e.managed, launcher: e.launcher}
	e.relations = &relationList{instance: in, peers: e.peers, managed: e.managed}
	e.copier = &copier{
		instance: in, peers: e.peers, managed: e.managed, roles: e.roles,
		custodian: e.custodian, monitor: e.monitor, launcher: e.launcher, relations: e.relations,
	}
	e.rejoiner = &rejoiner{
		instance: in, peers: e.peers, roles: e.roles, follower: e.follower,
		starter: e.starter, initializer: e.initializer, relations: e.relations, copier: e.copier,
	}

	e.peers.asker = newAsker()
	e.managed.params.Store(&cfg.Parameters)
	e.managed.access.Store(&cfg.Access)
	e.custodian.saved = savedwal.New(cfg.SavedWAL, cfg.Member, cfg.RunDir, in.dir.Owner, in.log)
	e.monitor.files = &fileCheck{dir: in.dir, own: in.own, log: in.log, background: in.background, workers: &in.workers}
	e.launcher.patience = sessionsEnd
}
