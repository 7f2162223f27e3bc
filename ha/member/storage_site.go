// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"fmt"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/ha/opengauss/release"
	"github.com/gausskit/gausskit/internal/engine/roles"
	"github.com/gausskit/gausskit/internal/host/privilege"
	"github.com/gausskit/gausskit/internal/message/unsupported"
)

// A new pool with standbyOf and replication.otherCluster is filled from its source. gs_ctl writes pg_control at the page of
// its own instance, and the servers read the first page (backup.cpp: ReceiveAndUnpackTarFile), so instance 0 does that.

// pairsPools reports whether the managers configure a pool's replication with another one.
func (c *Config) pairsPools() bool { return c.sharesStorage() && len(c.Replication.OtherCluster) > 0 }

// copiesPool reports whether the managers fill a new pool from another one.
func (c *Config) copiesPool() bool { return c.pairsPools() && c.StandbyOf != nil }

// poolCopy is the part of a [sharedEngine] that fills the pool from its source.
type poolCopy struct {
	source     string            // the name of the cluster
	first      bool              // this member has instance 0
	parameters map[string]string // of the server
}

// awaitsCopy reports whether this member's server must not start yet.
func (e *sharedEngine) awaitsCopy() (bool, error) {
	if e.database.restoring.Load() {
		return true, nil
	}
	state, err := e.database.Storage.State()
	if err != nil || state.Served {
		return false, err
	}
	copied, err := e.database.Copied()
	return !copied, err
}

// checkCopy refuses a copy that the release would leave incomplete.
func (e *sharedEngine) checkCopy() error {
	if e.copy == nil {
		return nil
	}
	db, err := opengauss.New(e.cfg.Config)
	if err != nil {
		return err
	}
	r := db.ServerRelease()
	_ = db.Close()                                                                // the engine has not opened anything
	if waits, _ := e.awaitsCopy(); !waits || r.Can(release.CrossClusterStorage) { // every observation reports unreadable storage
		return nil
	}
	return fmt.Errorf("release %s cannot copy %s to shared storage, because %s; use 7.0 at both sites", r, e.copy.source, unsupported.PoolCopy)
}

// awaitingCopy returns the observation of a member whose server must not start yet.
func (e *sharedEngine) awaitingCopy(o ha.Observation) ha.Observation {
	text := fmt.Sprintf("waiting for the member with instance 0 to copy %s to the shared storage, and to start its server", e.copy.source)
	if e.copy.first {
		text = fmt.Sprintf("copying %s to the shared storage", e.copy.source)
	}
	waiting := ha.Observation{Data: ha.DataNone, Storage: o.Storage}
	waiting.Warnings = waiting.Warnings.With(ha.AlarmRestoring, text)
	return waiting
}

// copySource fills the volumes from the source cluster.
func (e *sharedEngine) copySource(ctx context.Context) error {
	if _, err := e.SetParameters(ctx, e.copy.parameters); err != nil { // gs_ctl reads the channels from the file
		return err
	}
	db := e.database
	db.restoring.Store(true)
	defer db.restoring.Store(false)
	return privilege.In(db.RunDir, db.Account.Owner, func() error { return db.Copy(ctx) })
}

// provideReplicationUser creates the role with which the managers of the other pool query this one.
func (p setupReconciler) provideReplicationUser(ctx context.Context, c *Config, server roles.Server) error {
	password, err := c.Replication.Password.Read()
	if err != nil {
		return fmt.Errorf("replication.password: %w", err)
	}
	user := roles.Role{Name: c.replicationUser(), Password: password, Options: []string{"login", "superuser"}}
	return server.Reconcile(ctx, []roles.Role{user}, nil, p.logChange)
}
