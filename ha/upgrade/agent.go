// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package upgrade

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/exchange"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// Engine is what a minor upgrade needs from a member's engine.
type Engine interface {
	// Versions returns the version of the running server, and the version that a restart would run.
	// Each is a product name, a dotted number and any further words, separated by spaces.
	Versions(ctx context.Context) (running, installed string, err error)
}

// Converter is an engine that supports major upgrades. The engine of package ha/postgres implements and
// documents these methods.
type Converter interface {
	// PrepareUpgrade checks that the member can run the major version.
	PrepareUpgrade(ctx context.Context, major int) (notes []string, err error)
	// Convert stops the primary's server, keeps it stopped, and builds the new database.
	Convert(ctx context.Context, major int) error
	// Conversion returns the conversion that is waiting to be finished or discarded, or nil.
	Conversion() (*ha.Conversion, error)
	// FinishUpgrade replaces the old database with the new one.
	FinishUpgrade(ctx context.Context) error
	// DiscardUpgrade removes temporary files, and returns to the old database if it was not replaced.
	DiscardUpgrade(ctx context.Context) error
	// Analyze collects planner statistics.
	Analyze(ctx context.Context) error
}

// Agent does one member's part of an upgrade. All fields except Drain and Logger are required.
type Agent struct {
	Store   dcs.Store
	Cluster string
	Member  ha.MemberID
	Engine  Engine // may also be a [Converter]
	// Status returns the cluster as the member's manager sees it. Pass [ha.Node.Cluster].
	Status func() (ha.ClusterStatus, bool)
	// Drain has clients hold their transactions during a major upgrade. Pass [ha.Node.Drain].
	Drain  func(context.Context) (resume func())
	Logger *zap.Logger
}

// agent is a running Agent.
type agent struct {
	Agent
	records
	converter Converter // nil if the engine is not one
	failure   string    // why the last conversion failed, until the store has recorded it
}

// Run serves upgrades until ctx is done. It logs errors and retries. While no upgrade is in progress,
// it only watches the store.
func (cfg Agent) Run(ctx context.Context) {
	a := &agent{Agent: cfg, records: records{cfg.Store, cfg.Cluster}}
	a.Logger = cmp.Or(a.Logger, zap.NewNop())
	a.converter, _ = a.Engine.(Converter)
	for logged := ""; ctx.Err() == nil; {
		delay, err := a.step(ctx)
		if err != nil && !errors.Is(err, dcs.ErrConflict) {
			delay = time.Second
			managerReports := errors.Is(err, dcs.ErrUnavailable) || errors.Is(err, dcs.ErrDenied)
			if !managerReports && ctx.Err() == nil && err.Error() != logged {
				logged = err.Error()
				a.Logger.Warn("a step of the upgrade failed; retrying", zap.Error(err))
			}
		}
		if delay == 0 {
			continue
		}
		wait.For(ctx, delay)
	}
}

// step performs one action, and returns how long to wait before the next.
func (a *agent) step(ctx context.Context) (delay time.Duration, err error) {
	var local *ha.Conversion
	if a.converter != nil {
		if local, err = a.converter.Conversion(); err != nil {
			return 0, err
		}
	}
	s, err := a.load(ctx)
	if err != nil {
		return 0, err
	}
	act, why := actIdle, ""
	if a.converter != nil {
		act, why = decide(a.Member, s.Record, s.cluster, local)
	}
	switch act {
	case actWait:
		delay = pollInterval
	case actIdle:
		err = a.idle(ctx, s)
	case actConvert:
		if err = a.convert(ctx, s); err != nil && ctx.Err() == nil {
			// If the phase has changed since s was read, the next step records the failure.
			a.failure = fmt.Sprintf("%s: %v", a.Member, err)
			err = a.undo(ctx, s, a.failure)
		}
	case actUndo:
		err = a.undo(ctx, s, cmp.Or(a.failure, why))
	case actCommit:
		err = a.commit(ctx, s, *local)
	case actFinish:
		// A manager that has not seen the commit yet would treat the new database as a foreign one.
		if status, _ := a.Status(); status.SystemID != local.To && !local.Committed {
			return pollInterval / 10, nil
		}
		err = a.converter.FinishUpgrade(ctx)
	case actDiscard:
		a.Logger.Info("returning to the old major version", zap.Int("version", local.FromMajor))
		err = a.converter.DiscardUpgrade(ctx)
	case actResume:
		_, err = a.advance(ctx, s, s.Phase, ha.KeysOf(a.Cluster).SetPause(s.cluster, nil))
	case actAnalyze:
		if err := a.converter.Analyze(ctx); err != nil {
			s.Problem = fmt.Sprintf("cannot collect planner statistics; run ANALYZE in each database: %v", err)
		}
		_, err = a.advance(ctx, s, Analyzed)
	case actComplete:
		_, err = a.advance(ctx, s, Done)
	}
	return delay, err
}

// idle answers a check if there is one, and otherwise waits until a key of the upgrade is written.
func (a *agent) idle(ctx context.Context, s state) error {
	a.failure = ""
	if a.converter != nil {
		if err := a.converter.DiscardUpgrade(ctx); err != nil {
			return err
		}
	}
	if e, q, ok := a.nextCheck(s.entries); ok {
		return a.answer(ctx, s, e, q)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	written := func(e dcs.Entry) bool {
		was, _ := s.entries.Get(e.Key)
		return was.Modified != e.Modified
	}
	for updates := a.store.Watch(ctx, a.prefix()); ; {
		select {
		case u, open := <-updates:
			if !open {
				return dcs.ErrClosed
			}
			if errors.Is(u.Err, dcs.ErrWentBack) || slices.ContainsFunc(u.Snapshot.Entries, written) {
				return nil
			}
		case <-time.After(5 * time.Second): // a store recovery can restore an upgrade's pause
			if status, _ := a.Status(); status.Pause != nil && status.Pause.Upgrade {
				return nil
			}
		}
	}
}

// convert takes the primary from the start of the upgrade to a complete new database.
func (a *agent) convert(ctx context.Context, s state) error {
	err := exchange.WhileUnchanged(ctx, a.store, a.key(), s.revision, func(ctx context.Context) error {
		_, err := a.converter.PrepareUpgrade(ctx, s.To)
		return err
	})
	if err != nil {
		return err
	}
	now, err := a.load(ctx)
	if err != nil {
		return err
	}
	s.cluster = now.cluster
	_, why := decide(a.Member, s.Record, s.cluster, nil)
	if why = cmp.Or(why, majorObstacle(s.cluster)); why != "" {
		return errors.New(why)
	}
	pause := ha.Pause{Reason: fmt.Sprintf("upgrade to PostgreSQL %d", s.To), By: s.By, Wall: time.Now().UnixNano(), Upgrade: true}
	revision, err := a.advance(ctx, s, Converting, ha.KeysOf(a.Cluster).SetPause(s.cluster, &pause))
	if err != nil {
		return err
	}
	if a.Drain != nil {
		defer a.Drain(ctx)()
	}
	a.Logger.Info("stopping the server to run pg_upgrade", zap.Int("from", s.From), zap.Int("to", s.To))
	return exchange.WhileUnchanged(ctx, a.store, a.key(), revision, func(ctx context.Context) error { return a.converter.Convert(ctx, s.To) })
}

func (a *agent) commit(ctx context.Context, s state, v ha.Conversion) error {
	txn, err := ha.KeysOf(a.Cluster).CommitConversion(s.cluster, a.Member, v, time.Now().UnixNano())
	if err != nil {
		return a.undo(ctx, s, err.Error())
	}
	if _, err = a.advance(ctx, s, Committed, txn); err == nil {
		a.Logger.Info("committed the major upgrade", zap.Int("version", s.To), zap.String("systemId", v.To))
	}
	return err
}

func (a *agent) undo(ctx context.Context, s state, why string) error {
	s.Problem = why
	_, err := a.advance(ctx, s, Undone)
	if err == nil {
		a.Logger.Warn("undoing the major upgrade", zap.String("reason", why))
	}
	return err
}
