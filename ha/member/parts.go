// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"fmt"
	"strings"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/etcd"
)

// part is a job that runs beside the node. It owns its state, and has only the values that it needs, so its
// test needs no Member. A part reads the keys that a reload can change through a function.
type part interface {
	// run returns when ctx is done, or earlier if nothing is left to do. It waits for the goroutines that it starts.
	run(ctx context.Context)
}

// reloader is a part that must not see a new configuration before the HTTP server has accepted it.
type reloader interface {
	// reload is called under Member.reloads, while run is running. It must not block.
	reload(*Config)
}

// partFunc is a part without state of its own.
type partFunc func(context.Context)

func (f partFunc) run(ctx context.Context) { f(ctx) }

// localNode is the view that a part has of the member's [ha.Node].
type localNode interface {
	Status() ha.LocalStatus
	Cluster() (ha.ClusterStatus, bool)
	Warn(code ha.AlarmCode, text string)
	PutWarning(w ha.Warning)
	Done() <-chan struct{}
}

// startWorkers starts the HTTP server and the goroutines that run beside the node.
func (m *Member) startWorkers(cfg *Config, store *etcd.Store, hasData bool) {
	m.partner = newSites(cfg, store)
	m.startParts(
		partFunc(m.syncParameters),
		storeWatch{process: m.storeNode, node: m.node, setVoters: m.node.SetStoreVoters},
		storeHostsWatch{config: cfg, process: m.storeNode, report: m.node.SetStoreHosts},
		clockWatch{watch: m.clocks, source: cfg.clockSource, store: m.storeNode, node: m.node, log: m.log.Logger},
		failSafeWatch{name: cfg.Name, asker: m.asker, node: m.node},
		partFunc(func(ctx context.Context) { m.warnAboutSetup(ctx, hasData) }),
		partFunc(func(ctx context.Context) { m.partner.watch(ctx, cfg, m.log.Logger) }),
	)
	m.serve(cfg)
	m.announceWrites(store)
	m.startParts(m.newParts(cfg, store)...)
}

// newParts returns the parts that start after the HTTP server, in that order. Add a periodic job here.
func (m *Member) newParts(cfg *Config, store dcs.Store) []part {
	log := m.log.Logger
	server := serverControl{reloads: &m.reloads, inCharge: m.inCharge, writeParameters: m.writeParameters}
	guard := readOnlyGuard{server: server, readOnly: &m.overrides.readOnly, log: log}
	return append([]part{
		handBack{config: m.Config, engine: m.engine, watchdog: m.watchdog, store: store, releaseNode: m.releaseNode, log: log},
		&certificates{config: m.Config, clock: m.clocks.Verdict, server: server, asker: m.asker, node: m.node, log: log},
		&diskWatch{config: m.Config, disks: m.disks, guard: guard, node: m.node},
		failoverTrial{config: m.Config, engine: m.engine, node: m.node, inCharge: m.inCharge},
		newFenceWatch(m.fencer, m.node, &m.survivor.outage),
		m.newProbeSwitchover(cfg, store),
		streamWatch{name: cfg.Name, node: m.node},
		&durabilityWatch{cluster: cfg.Cluster, file: m.durability, store: store, node: m.node},
		setupReconciler{config: m.Config, engine: m.engine, node: m.node, log: log},
		walLimiter{config: m.Config, server: server, limit: &m.overrides.walLimit, node: m.node, log: log},
		m.newPasswordRotation(cfg, store),
		loginTrials{config: m.Config, engine: m.engine, store: store, node: m.node},
		upgradeService{config: m.Config, engine: m.engine, store: store, status: m.node.Cluster, drain: m.node.Drain, log: log},
		restoreService{config: m.Config, store: store, journal: m.journal, holds: m.holds, node: m.node, inCharge: m.inCharge, log: log},
		verifyService{cluster: cfg.Cluster, name: cfg.Name, engine: m.engine, store: store},
	}, m.backupParts(server)...)
}

// startParts runs each part in a goroutine. Member.clean stops them all at once, and waits for them.
func (m *Member) startParts(list ...part) {
	m.parts = append(m.parts, list...)
	for _, p := range list {
		m.workers.Go(func() { p.run(m.life) })
	}
}

func (m *Member) reloadParts(c *Config) {
	for _, p := range m.parts {
		if r, ok := p.(reloader); ok {
			r.reload(c)
		}
	}
}

// alarmText returns an error as one line of limited length.
func alarmText(err error) string { return fmt.Sprintf("%.300s", strings.Join(lines(err), "; ")) }
