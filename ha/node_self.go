// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"context"
	"crypto/rand"
	"errors"

	"github.com/gausskit/gausskit/internal/host/monotime"
	"github.com/gausskit/gausskit/internal/version"
)

// selfOf summarizes a node's configuration and its engine's capabilities as input for Decide.
func selfOf(cfg *Config) Self {
	s := Self{
		Cluster: cfg.Cluster, Name: cfg.Name, Address: cfg.Address, Instance: rand.Text(), Tags: cfg.Tags,
		HasHook: cfg.Hook != nil, KeepServer: cfg.KeepServer, Shadow: cfg.Shadow, Defaults: cfg.Settings, Source: cfg.Source,
		Monitors: true, CanHalt: true, CanHaltAnyMode: true, CustomPolicy: cfg.Policy != nil, Version: version.String(),
	}
	if cfg.Fencer != nil {
		s.Fence = cfg.Fencer.Level()
	}
	s.HasWatchdog = cfg.Watchdog != nil && cfg.WatchdogMode != WatchdogOff
	s.NeedsWatchdog = s.HasWatchdog && cfg.WatchdogMode == WatchdogRequired
	_, s.CanInit = cfg.Engine.(Initialiser)
	s.CanInit = s.CanInit && !cfg.NoInit
	s.EmbeddedStore = cfg.EmbeddedStore
	_, s.CanSetSync = cfg.Engine.(SyncSetter)
	_, s.CanSetAside = cfg.Engine.(DataMover)
	_, s.CanCheckpoint = cfg.Engine.(Checkpointer)
	_, s.CanAsk = cfg.Engine.(PeerAsker)
	_, s.CanAskRefusal = cfg.Engine.(RefusalAsker)
	_, s.CanCheck = cfg.Engine.(RestartChecker)
	_, s.CanElect = cfg.Engine.(GroupMember)
	_, s.CanShare = cfg.Engine.(StorageMember)
	_, s.CanFollow = cfg.Engine.(StorageFollower)
	_, s.CanSeek = cfg.Engine.(SourceFinder)
	if t, ok := cfg.Engine.(ServerTaker); ok {
		s.CanTake = t.TakesOver()
	}
	if q, ok := cfg.Engine.(NameQualifier); ok {
		s.CanQualify = q.QualifiesNames()
	}
	if cfg.Pledges != nil {
		s.Peer = cfg.ManagerAddress
	}
	return s
}

// takeData claims the data directory and reads the state that the previous run saved there.
func (n *Node) takeData(ctx context.Context) (err error) {
	c, claims := n.cfg.Engine.(Claimer)
	if claims {
		if n.self.Claim, err = c.Claim(ctx); err != nil {
			return err
		}
		n.clock = monotime.Start() // E2: any pledge of an earlier run was given before this moment
	}
	if err = n.notes.open(ctx, n.cfg.Engine, n.cfg.Cluster); err != nil && claims {
		err = errors.Join(err, c.Release())
	}
	n.self.Note = n.notes.read()
	if err == nil {
		n.loadSaved(ctx)
	}
	return err
}
