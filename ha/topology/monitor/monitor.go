// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package monitor

import (
	"cmp"
	"context"
	"errors"
	"regexp"
	"slices"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/recovery"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// Monitor is one instance of the service. It is safe for concurrent use.
type Monitor struct {
	cfg           Config
	log           *zap.Logger
	collector     *topology.Collector
	selectors     []selector
	recovered     []*regexp.Regexp // Recovery.Clusters
	intermediates []*regexp.Regexp // Recovery.IntermediateClusters
	aliases       []*regexp.Regexp // the patterns of Settings.Aliases

	switching sync.Mutex // serializes writes of global to the store

	pollers sync.WaitGroup

	mu       sync.Mutex      // never lock a cluster's mutex while holding this one
	life     context.Context // the context passed to Run; nil unless Run is in progress
	clusters map[string]*cluster
	owners   map[string]*cluster // by member address
	term     *term               // nil unless this instance is active
	global   globalSwitch
	status   Status
	changed  chan struct{}
}

// New validates the configuration and returns a monitor. It does no I/O.
func New(cfg Config) (*Monitor, error) {
	errs := []error{cfg.Validate()}
	if cfg.Store == nil || len(cfg.Drivers) == 0 {
		errs = append(errs, errors.New("monitor: Store and Drivers are required"))
	}
	if err := errors.Join(errs...); err != nil {
		return nil, err
	}
	cfg.Settings, cfg.Name = cfg.withDefaults(), cmp.Or(cfg.Name, "monitor")
	m := &Monitor{
		cfg: cfg, log: cmp.Or(cfg.Logger, zap.NewNop()), clusters: map[string]*cluster{}, owners: map[string]*cluster{},
		status: Status{Instance: Instance{cfg.Name, cfg.URL}, Operations: map[recovery.Operation]map[recovery.Outcome]uint64{}},
	}
	m.collector = m.newCollector(cfg.Drivers)
	for _, settings := range cfg.Members {
		s := selector{MemberSettings: settings}
		if s.Match != "" {
			s.pattern, _ = regexp.Compile(s.Match) // validated
		}
		m.selectors = append(m.selectors, s)
	}
	var err error
	if m.recovered, err = wholeNames("recovery.clusters", cfg.Recovery.Clusters); err != nil {
		return nil, err
	}
	if m.intermediates, err = wholeNames("recovery.intermediateClusters", cfg.Recovery.IntermediateClusters); err != nil {
		return nil, err
	}
	for _, rule := range cfg.Aliases {
		pattern, _ := regexp.Compile(rule.Match) // validated
		m.aliases = append(m.aliases, pattern)
	}
	for _, settings := range cfg.Clusters {
		m.clusters[settings.Name] = m.newCluster(settings)
	}
	return m, nil
}

// wholeNames compiles patterns that must match a whole name.
func wholeNames(key string, texts []string) (patterns []*regexp.Regexp, err error) {
	for _, text := range texts {
		pattern, err := regexp.Compile("^(?:" + text + ")$")
		if err != nil {
			return nil, &SettingError{key, err.Error()}
		}
		patterns = append(patterns, pattern)
	}
	return patterns, nil
}

func (m *Monitor) newCollector(drivers []topology.Driver) *topology.Collector {
	p := m.cfg.Poll
	c := &topology.Collector{Drivers: drivers, Networks: p.Networks, Timeout: p.Timeout, Parallel: p.Parallel}
	for _, port := range p.Ports {
		c.Ports = append(c.Ports, uint16(port)) // validated
	}
	return c
}

// Run polls the clusters, and operates on them while this instance is active. It returns when ctx
// is done and all of its goroutines have exited. An operation in progress is left for the next
// active instance. Run must be called only once.
func (m *Monitor) Run(ctx context.Context) {
	m.mu.Lock()
	m.life = ctx
	for _, c := range m.clusters {
		m.startPolling(c)
	}
	m.mu.Unlock()
	for ctx.Err() == nil {
		if t := m.campaign(ctx); t != nil {
			m.lead(t)
		}
	}
	m.mu.Lock()
	m.life = nil
	m.mu.Unlock()
	m.pollers.Wait()
}

// startPolling starts a cluster's goroutine. The caller holds m.mu.
func (m *Monitor) startPolling(c *cluster) {
	if m.life != nil {
		var ctx context.Context
		ctx, c.stop = context.WithCancel(m.life)
		m.pollers.Go(func() { c.pollUntil(ctx) })
	}
}

// ensure returns the cluster named rec.Name, and creates it from rec if it does not exist.
func (m *Monitor) ensure(rec record) (c *cluster, added bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if c := m.clusters[rec.Name]; c != nil {
		return c, false
	}
	c = m.newCluster(ClusterSettings{Name: rec.Name})
	c.rec.Snapshot = rec.Snapshot
	m.clusters[rec.Name] = c
	m.startPolling(c)
	return c, true
}

func (m *Monitor) remove(c *cluster) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.clusters[c.name] == c {
		delete(m.clusters, c.name)
	}
	if c.stop != nil {
		c.stop()
	}
}

// claim registers c as the owner of the members that are up. If another cluster already owns one of
// them, claim returns that cluster and the member. This prevents two independent recoveries of
// servers that are monitored under two cluster names.
func (m *Monitor) claim(c *cluster, s topology.Snapshot) (other *cluster, address string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for i := range s.Members {
		if !s.Members[i].Up() {
			continue
		}
		for _, address := range append([]string{s.Members[i].Address}, s.Members[i].Aliases...) {
			if owner := m.owners[address]; owner != nil && owner != c && m.clusters[owner.name] == owner {
				return owner, address
			}
		}
	}
	for i := range s.Members {
		if c != nil && s.Members[i].Up() {
			m.owners[s.Members[i].Address] = c
		}
	}
	return nil, ""
}

func (m *Monitor) release(c *cluster, address string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.owners[address] == c {
		delete(m.owners, address)
	}
}

// discoverSeeds discovers the cluster at each address in Settings.Seeds. It retries until every
// seed has responded.
func (m *Monitor) discoverSeeds(t *term) {
	const retry = 5 * time.Second
	pending := slices.Clone(m.cfg.Seeds)
	for first := true; len(pending) > 0 && (first || wait.For(t.ctx, retry)); first = false {
		pending = slices.DeleteFunc(pending, func(seed string) bool {
			_, err := m.discover(t.ctx, t, command{Actor: m.cfg.Name, Member: seed})
			if err != nil && first && t.ctx.Err() == nil {
				m.log.Warn("cannot discover a cluster from its seed address; retrying", zap.String("seed", seed), zap.Error(err))
			}
			return err == nil
		})
	}
}
