// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/cmagent"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/posix"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// serveAgent starts a replacement for the agent of CM, the openGauss cluster manager. Both
// dssserver and gaussdb need the agent for their whole lifetime, so the agent must run before the
// node starts them. serveAgent fails while CM or another manager serves the socket. In shadow mode, the agent
// starts after the take-over.
func (m *Member) serveAgent(store dcs.Store) error {
	e, ok := m.engine.(*sharedEngine)
	if !ok {
		return nil
	}
	c := m.Config()
	data, err := os.Stat(c.DataDir)
	if err != nil {
		return fmt.Errorf("on shared storage, the database instance must be created before its manager starts: %w", err)
	}
	locals, err := cmagent.Locals(store, c.Cluster, e.cfg.Instance)
	if err != nil {
		return err
	}
	for _, socket := range agentSockets(e.cfg.Config.Home, e.cfg.Config.UpgradeHome) {
		cfg := cmagent.Config{Path: socket, Instances: locals, Logger: m.log.Logger, TakenOver: c.Shadow}
		if c.Shadow {
			m.workers.Go(func() { m.serveAfterTakeOver(e, cfg, atomicfile.OwnerOf(data)) })
			continue
		}
		agent, err := listenAgent(cfg, atomicfile.OwnerOf(data))
		if err != nil {
			return err
		}
		m.workers.Go(func() { m.runAgent(agent) })
	}
	return nil
}

// agentSockets returns a socket for each installation, because the servers look for the agent beside their programs.
func agentSockets(home, upgradeHome string) []string {
	sockets := []string{cmagent.SocketPath(home)}
	if upgradeHome == "" {
		return sockets
	}
	second := cmagent.SocketPath(upgradeHome)
	old, _ := os.Stat(filepath.Dir(sockets[0])) // nil matches no directory
	next, _ := os.Stat(filepath.Dir(second))
	if !os.SameFile(old, next) {
		sockets = append(sockets, second)
	}
	return sockets
}

// agentWarnings lists the installations in which the current user could not create the agent's socket.
func (c *Config) agentWarnings() (list []*Problem) {
	in, err := opengauss.FindInstallation(c.Server.Programs)
	if err != nil || !c.sharesStorage() {
		return nil
	}
	const write = 2
	keys := []string{"server.programs", "server.upgradePrograms"}
	for i, socket := range agentSockets(in.Home, c.Server.UpgradePrograms) {
		if err := posix.Access(filepath.Dir(socket), write); errors.Is(err, os.ErrPermission) {
			list = append(list, c.origin.problem(keys[i], "this user cannot create %s; give the manager's user write access to that directory", socket))
		}
	}
	return list
}

func listenAgent(cfg cmagent.Config, owner atomicfile.Owner) (*cmagent.Agent, error) {
	agent, err := cmagent.Listen(cfg)
	if err != nil || !owner.Set || os.Geteuid() != 0 {
		return agent, err
	}
	// The next manager may not be root, and only the socket's owner can connect.
	for _, path := range []string{cfg.Path + ".lock", cfg.Path} {
		if err := os.Lchown(path, owner.UID, owner.GID); err != nil {
			return nil, errors.Join(err, agent.Close())
		}
	}
	return agent, nil
}

func (m *Member) runAgent(agent *cmagent.Agent) {
	if err := agent.Serve(m.life); err != nil {
		m.log.Error("cannot serve the member list to dssserver and gaussdb; restart the manager", zap.Error(err))
	}
}

// serveAfterTakeOver keeps trying, because the servers run in any case, and CM may have been started again.
func (m *Member) serveAfterTakeOver(e *sharedEngine, cfg cmagent.Config, owner atomicfile.Owner) {
	select {
	case <-m.takenOver:
		e.shadowed.Store(false)
	case <-m.life.Done():
	}
	for logged := ""; m.life.Err() == nil; wait.For(m.life, time.Second) {
		agent, err := listenAgent(cfg, owner)
		if err == nil {
			m.runAgent(agent)
			return
		}
		if err.Error() != logged {
			logged = err.Error()
			m.log.Error("cannot serve the member list to dssserver and gaussdb; retrying", zap.Error(err))
		}
	}
}
