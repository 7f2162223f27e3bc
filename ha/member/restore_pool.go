// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"sync"
	"sync/atomic"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/internal/backup/exclusive"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/format/walfile"
	"github.com/gausskit/gausskit/internal/host/privilege"
)

// poolDatabase restores the database of a [sharedEngine], and reports its backups.
type poolDatabase struct {
	restore.Pool
	restoring atomic.Bool

	mu sync.Mutex
	// known is the system identifier of the database in use, once the data directory has its files.
	known string
}

// newSharedEngine adapts an engine. If the instance's release has no backups, only setup.restore and a second site are errors.
func (c *Config) newSharedEngine(e *opengauss.SharedEngine, cfg opengauss.SharedConfig) (*sharedEngine, error) {
	shared := &sharedEngine{SharedEngine: e, cfg: cfg}
	shared.shadowed.Store(c.Shadow)
	storage, serr := c.backups().Storage()
	account, aerr := c.host().account()
	if err := errors.Join(serr, aerr); err != nil && c.restores() {
		return nil, errors.Join(c.origin.problem("setup.restore", "%v", err), e.Close())
	} else if err != nil && c.copiesPool() {
		return nil, errors.Join(c.origin.problem("standbyOf", "%v", err), e.Close())
	} else if err != nil && c.pairsPools() {
		return nil, errors.Join(c.origin.problem("replication.otherCluster", "%v", err), e.Close())
	} else if err != nil {
		return shared, nil
	}
	if c.copiesPool() {
		shared.copy = &poolCopy{source: c.StandbyOf.Cluster, first: cfg.Instance == 0, parameters: c.ownParameters()}
	}
	db := new(poolDatabase)
	home, dir := cfg.Config.Home, filepath.Join(c.runDir(), "restore")
	db.Pool = restore.Pool{
		Job: restore.Job{
			Restore: cfg.Config.Restore, DataDir: filepath.Join(dir, "data"), RunDir: c.runDir(), Account: account, Format: walfile.OpenGauss,
			Environment: append(engine.GaussEnvironment(home), "HOME="+account.HomeOr(c.runDir())), Log: cfg.Config.Logger,
		},
		Dir: dir, Storage: storage, InstanceDir: c.DataDir, Programs: filepath.Join(home, "bin"), Fenced: !cfg.Unfenced,
	}
	if db.Log == nil {
		db.Log = zap.NewNop()
	}
	shared.database = db
	if err := shared.checkCopy(); err != nil {
		return nil, errors.Join(c.origin.problem("server.programs", "%v", err), e.Close())
	}
	return shared, nil
}

// Observe reports no data while the storage waits for setup.restore, so that no member starts a server.
func (e *sharedEngine) Observe(ctx context.Context) (ha.Observation, error) {
	o, err := e.SharedEngine.Observe(ctx)
	if e.shadowed.Load() {
		return o, err
	}
	if err == nil && e.copy != nil && !o.Running { // gs_ctl empties the data directory
		if waits, err := e.awaitsCopy(); err != nil || waits {
			return e.awaitingCopy(o), err
		}
	}
	if err != nil || e.database == nil || o.Data != ha.DataPresent {
		return o, err
	}
	pending, err := e.database.inspect(o.SystemID)
	if err != nil && !o.Running { // a running server has passed this check, and must not be disturbed
		return o, err
	}
	if pending {
		o = ha.Observation{Data: ha.DataNone, Storage: o.Storage}
		o.Warnings = o.Warnings.With(ha.AlarmRestoring, "restoring a backup: waiting for a member with setup.restore to fill the shared storage")
	}
	e.database.Report(&o)
	return o, nil
}

// inspect reports whether a restore is due or running. If not, it identifies the database in the data directory.
func (db *poolDatabase) inspect(systemID string) (pending bool, err error) {
	db.mu.Lock()
	defer db.mu.Unlock()
	if restoring := db.restoring.Load(); restoring || (systemID == db.known && systemID != "") {
		return restoring, nil
	}
	state, err := db.Storage.State()
	switch {
	case err != nil && !db.Wanted(): // the engine reports unreadable storage
		return false, nil
	case err != nil:
		return false, err
	case state.Restoring, db.Wanted() && state.Replaceable():
		return true, nil
	case state.Control == nil:
		return false, nil
	}
	if err := privilege.In(db.InstanceDir, db.Account.Owner, func() error { return db.Identify(state) }); err != nil {
		db.Log.Debug("cannot identify the database for backups; retrying", zap.Error(err)) // a full disk must not keep the server from starting
	} else if state.Served {
		db.known = systemID
	}
	return false, nil
}

// Init implements [ha.Initialiser] for setup.restore and standbyOf.
func (e *sharedEngine) Init(ctx context.Context) error {
	if e.cfg.Config.UpgradeHome != "" {
		return errors.New("a restore or a copy cannot choose between two releases; remove server.upgradePrograms")
	}
	if e.copy != nil {
		return e.copySource(ctx)
	}
	if e.database == nil || !e.database.Wanted() {
		return errors.New("on shared storage, the database must be created before its managers start, or restored with setup.restore")
	}
	db := e.database
	db.restoring.Store(true)
	defer db.restoring.Store(false)
	return privilege.In(db.RunDir, db.Account.Owner, func() error { return db.Pool.Restore(ctx) })
}

// Start first removes the label of a backup during which the server has crashed.
func (e *sharedEngine) Start(ctx context.Context, spec ha.StartSpec) error {
	if db := e.database; db != nil {
		dirs := exclusive.Dirs{Data: db.InstanceDir, Run: db.RunDir}
		if err := privilege.In(dirs.Data, db.Account.Owner, dirs.BeforeStart); err != nil {
			return fmt.Errorf("cannot remove the files of an interrupted backup: %w", err)
		}
	}
	return e.SharedEngine.Start(ctx, spec)
}
