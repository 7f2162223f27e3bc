// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"errors"
	"path/filepath"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/backup/inplace"
	"github.com/gausskit/gausskit/internal/backup/restore"
)

// For "gausskit restore", a manager closes its Member, moves its files while it is held, and starts another Member. The
// process and the store node keep running. Package inplace describes the sequence.

var (
	errParked             = errors.New("the member was closed for gausskit restore")
	errStoppedWhileParked = errors.New("the manager was stopped during gausskit restore")
)

// managerLoop is the state of a function that starts a new Member when Wait returns errParked.
type managerLoop struct {
	parked bool              // the last Member has ended with errParked
	waits  func(*zap.Logger) // tells a service manager that the process has started; may be nil
}

// restoreService does this member's share of "gausskit restore" while its node runs.
type restoreService struct {
	config   func() *Config
	store    dcs.Store
	journal  inplace.Journal
	holds    chan<- struct{}
	node     localNode
	inCharge func() bool
	log      *zap.Logger
}

func (s restoreService) run(ctx context.Context) {
	c := s.config()
	agent := c.restoreAgent(s.store, s.journal, s.log)
	agent.Check = func(ctx context.Context, q inplace.Question, undo string, aside []inplace.Aside) (inplace.Reply, error) {
		switch {
		case c.loop == nil:
			return inplace.Reply{}, errors.New("its program uses member.Start, so it cannot start the member again; use member.Run, or restore by hand")
		case !s.inCharge():
			return inplace.Reply{}, errors.New("another HA tool controls its server")
		case c.Shadow && q.Action == inplace.Restore: // the record of the take-over stays with the former database
			return inplace.Reply{}, errors.New("its member file still has the key shadow; remove it, and restart the manager")
		}
		return s.config().restoreCheck(s.node.Status().Writable).Run(ctx, q, undo, aside)
	}
	var alarms sync.WaitGroup
	defer alarms.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	alarms.Go(func() { agent.KeepAlarms(ctx, s.node) })
	if agent.Watch(ctx) == nil && c.loop != nil {
		close(s.holds)
	}
}

func (c *Config) restoreAgent(store dcs.Store, j inplace.Journal, log *zap.Logger) *inplace.Agent {
	return &inplace.Agent{Store: store, Cluster: c.Cluster, Member: c.Name, Files: c.restoreFiles(), Journal: j, Check: c.restoreCheck(false).Run, Log: log}
}

func (m *Member) isParked() bool {
	select {
	case <-m.holds:
		return true
	default:
		return false
	}
}

// closeForRestore is like Close, but leaves the store node running. It returns errParked.
func (m *Member) closeForRestore(ctx context.Context) error {
	m.log.Info("stopping the member for gausskit restore")
	if err := errors.Join(m.node.Close(ctx), m.notifier.wait(ctx)); err != nil { // no file moves while a server runs
		m.log.Warn("the member did not stop cleanly", zap.Error(err))
	}
	m.Config().loop.parked = true
	return errors.Join(errParked, m.clean())
}

// awaitRelease returns the journal of "gausskit restore" once that lets the member start. Until then, it does the member's part.
func awaitRelease(ctx context.Context, c *Config) (inplace.Journal, error) {
	j, err := inplace.ReadJournal(c.runDir())
	if err != nil {
		return j, err
	}
	leftovers := j.Target != nil && len(restore.KnownTablespaces(c.runDir())) > 0
	switch {
	case c.loop == nil && j.Parked:
		return j, errors.New("gausskit restore is moving this member's files; start it with gausskit member or member.Run")
	case c.loop == nil, !j.Parked && !leftovers && !c.loop.parked:
		return j, nil
	}
	c.loop.parked = false
	return hold(ctx, c, j, leftovers)
}

// hold runs the store node, the survivor and the agent without a Member.
func hold(ctx context.Context, c *Config, j inplace.Journal, leftovers bool) (_ inplace.Journal, err error) {
	log, err := NewLogger(c.Log)
	if err != nil {
		return j, err
	}
	defer func() { err = errors.Join(err, log.Close()) }()
	store, err := OpenStore(c, log.Logger)
	if err != nil {
		return j, err
	}
	defer func() { err = errors.Join(err, store.Close()) }()
	node, err := launchStore(ctx, c, log.Logger)
	if err != nil {
		return j, err
	}
	if c.loop.waits != nil {
		c.loop.waits(log.Logger)
	}
	config := func() *Config { return c }
	var pairing sync.WaitGroup
	held, release := context.WithCancel(ctx)
	pairing.Go(func() {
		newSurvivor(config, newFenceDevices(config), store, func() bool { return true }, log.Logger).run(held)
	})
	agent := c.restoreAgent(store, j, log.Logger)
	if agent.Park(ctx, leftovers) != nil {
		err = errStoppedWhileParked
	}
	release()
	pairing.Wait()
	if node != nil {
		if err != nil {
			err = errors.Join(err, node.Stop(context.WithoutCancel(ctx)))
		}
		node.Detach()
	}
	return agent.Journal, err
}

// duringRestore returns the configuration for the engine and the node. While "gausskit restore" waits for the
// database, it decides which member creates that, whatever the member files say.
func (c *Config) duringRestore(j inplace.Journal) *Config {
	if !j.Restoring {
		return c
	}
	changed := *c
	changed.inPlace = true
	changed.StandbyOf = nil // the cluster was promoted
	changed.Setup.Restore, changed.Setup.Existing = Restore{}, j.Target == nil
	if t := j.Target; t != nil {
		changed.Setup.Restore = Restore{Cluster: c.Cluster, Archive: t.Archive, Backup: t.Backup, Limit: c.Setup.Restore.Limit}
		if !t.Time.IsZero() {
			changed.Setup.Restore.Time = t.Time.Format(time.RFC3339Nano)
		}
	}
	return &changed
}

func (c *Config) restoreFiles() inplace.HostFiles {
	h := c.setAsideJob().dirs
	// These belong to the manager, which keeps running.
	h.Keep = append(h.Keep, h.StoreDir, filepath.Join(h.RunDir, inplace.JournalName), filepath.Join(h.RunDir, "guard"), c.passwordsFile())
	account, _ := c.host().account() // the engine reports the error
	h.StoreDir = ""
	h.DataDir, h.Owner = c.DataDir, account.Owner
	return inplace.HostFiles{Host: h}
}

func (c *Config) restoreCheck(writable bool) inplace.MemberCheck {
	return inplace.MemberCheck{Member: c.backups(), Files: c.restoreFiles(), Writable: writable}
}
