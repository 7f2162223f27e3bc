// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/ha/member/internal/clocks"
	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/internal/backup/inplace"
	"github.com/gausskit/gausskit/internal/backup/setaside"
)

// Member is a running member.
type Member struct {
	log      *Logger
	store    closer
	engine   Engine
	watchdog Stopper // nil for none
	fencer   *fenceDevices
	node     *ha.Node
	notifier *notifier
	cfg      atomic.Pointer[Config]
	leaving  atomic.Bool   // Leave has been called, and has not failed
	restarts chan struct{} // asks Wait to end the manager, so that its supervisor starts a new one

	journal inplace.Journal // as of the start
	holds   chan struct{}   // closed when gausskit restore needs the node to end

	parameters parameterAgent // merges the cluster's parameters and rules with those in cfg

	overrides  parameterOverrides
	durability durabilityFile

	pageDamage atomic.Pointer[pageDamage] // found before the current rejoin

	tookOver  atomic.Bool             // the node has left shadow mode
	takenOver chan struct{}           // closed when tookOver is set
	observer  atomic.Pointer[ha.Node] // answers health checks after a hand-back; nil until then

	storeNode control.Process // nil with an external etcd
	survivor  *survivor

	life        context.Context // for the goroutines that run beside the node
	end         context.CancelFunc
	workers     sync.WaitGroup
	parts       []part     // complete when Start returns
	reloads     sync.Mutex // serializes reloads
	site        *site      // the HTTP server; only a reload changes this field and stopServing
	stopServing func()     // stops the HTTP server
	listener    listener
	asker       *asker               // nil if the member cannot ask the others
	files       map[string]fileState // as of the last reload
	address     string               // the manager's URL, as published to the other members
	partner     *sites               // nil without a partner
	disks       *diskMonitor
	clocks      *clocks.Watch
}

type closer interface{ Close() error }

// Start starts a member, and returns before the member has a role. It succeeds even if etcd is
// unavailable. ctx applies only to the startup. Start fails for an invalid configuration, with an
// error that matches [ErrConfig], or for a problem on the host, such as a missing directory.
//
// If the server is already running and has never been managed, Start leaves it alone and waits
// until both the server and etcd can be queried. If that server is a standby, Start also waits for
// the primary's manager.
func Start(ctx context.Context, cfg Config) (*Member, error) { return start(ctx, ctx, cfg) }

// start implements Start. The wait for an adoption ends when adoptCtx is done.
func start(ctx, adoptCtx context.Context, cfg Config) (_ *Member, err error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	if cfg.Witness {
		return nil, cfg.origin.problem("witness", "a witness has no node and no engine: use Run instead of Start")
	}
	journal, err := awaitRelease(adoptCtx, &cfg)
	if err != nil {
		return nil, err
	}
	if err := setaside.CheckFinished(cfg.journalDir()); err != nil {
		return nil, err
	}
	m := &Member{disks: cfg.diskMonitor(), clocks: clocks.NewWatch(string(cfg.Name)), restarts: make(chan struct{}, 1), takenOver: make(chan struct{})}
	m.journal, m.holds = journal, make(chan struct{})
	m.cfg.Store(&cfg)
	m.life, m.end = context.WithCancel(context.Background())
	defer func() {
		if err != nil {
			err = errors.Join(err, m.stopStoreNode(ctx), m.clean())
		}
	}()
	if m.log, err = NewLogger(cfg.Log); err != nil {
		return nil, err
	}
	m.logWarnings(append(cfg.Warnings(), cfg.HostWarnings()...))
	if err := cfg.host().provideUser(); err != nil {
		return nil, cfg.origin.problem("server.osUser", "%v", err)
	}
	if p := cfg.tlsCheck().obstacle(ctx); p != nil {
		return nil, p
	}
	if err := cfg.issuer().judged(m.clocks.Verdict()).provide(time.Now()); err != nil {
		return nil, err
	}
	m.files = cfg.fileStates()
	if err := openRing(&cfg); err != nil {
		return nil, cfg.origin.problem(passwordKey, "%v", err)
	}
	m.notifier = newNotifier(m.Config, m.log.Logger)
	store, serr := OpenStore(&cfg, m.log.Logger)
	if serr == nil {
		m.store = store
	}
	opts := m.parameters.engineOptions()
	opts.startHook = m.inheritBeforeStart(store, opts.startHook)
	opts.rejoinHook = m.beforeRejoin(store, opts.rejoinHook)
	engine, eerr := newEngine(cfg.duringRestore(journal), m.log.Logger, opts)
	if eerr == nil {
		m.engine = engine
	}
	dog, werr := NewWatchdog(&cfg, m.log.Logger)
	if err = errors.Join(serr, eerr, werr); err != nil {
		return nil, err
	}
	m.watchdog = dog
	m.fencer = newFenceDevices(m.Config)
	if m.storeNode, err = launchStore(ctx, &cfg, m.log.Logger); err != nil {
		return nil, err
	}
	m.survivor = newSurvivor(m.Config, m.fencer, store, m.inCharge, m.log.Logger)
	m.workers.Go(func() { m.survivor.run(m.life) }) // the store may not start without it
	if err := checkDottedName(ctx, &cfg, store); err != nil {
		return nil, err
	}
	if err := cfg.clusterNameCheck().run(ctx, m.engine, store); err != nil {
		return nil, err
	}
	m.durability = newDurabilityFile(&cfg, m.log.Logger)
	m.durability.note(ctx)
	if err := cfg.adoption(m.engine, store, m.log.Logger).await(adoptCtx); err != nil {
		return nil, err
	}
	if err := m.serveAgent(store); err != nil {
		return nil, err
	}
	found, oerr := m.engine.Observe(ctx)
	if err := m.newParameterAgent(store, oerr != nil || found.Running); err != nil {
		return nil, err
	}

	node := NodeConfig(cfg.duringRestore(journal), engine, store, m.log.Logger)
	node.Events.StateChanged = m.stateChanged
	node.TrustsClock = func() bool { return m.clocks.Verdict().MaySchedule() }
	if m.watchdog != nil {
		node.Watchdog = m.watchdog
	}
	m.asker, _ = node.Pledges.(*asker)
	m.address = node.ManagerAddress
	node.Hook = hook(m.Config) // picks up reloads
	node.Fencer = cfg.fencer(m.survivor.fencer)
	checker := m.newDataChecker(store)
	node.CheckData, node.CheckSource = checker.State, m.checkSource(store, checker)
	m.copyServerLog()
	if m.node, err = m.startNode(ctx, node); err != nil {
		return nil, err
	}
	m.survivor.reports.Store(&pairReports{warn: m.node.Warn, setFences: m.node.SetStoreFences, setTimeout: m.node.SetStoreFenceTimeout})
	m.startWorkers(&cfg, store, oerr == nil && found.Data == ha.DataPresent)
	m.workers.Go(func() { checker.Run(m.life, m.lastPrimary) })
	if oerr == nil && found.Running {
		m.workers.Go(m.adopt)
	}
	return m, nil
}

// serve applies a configuration to the HTTP server. If the address or the use of TLS has changed,
// it replaces the server.
func (m *Member) serve(c *Config) {
	if m.site != nil && m.site.takes(c) {
		if err := m.site.show(c); err != nil {
			logProblems(m.log.Logger, zapcore.ErrorLevel, "cannot apply the new HTTP settings; keeping the old ones", err)
		}
		return
	}
	ctx, end := context.WithCancel(m.life)
	over := make(chan struct{})
	next := m.newSite(c)
	m.workers.Go(func() {
		defer close(over)
		next.serve(ctx)
	})
	if m.stopServing != nil {
		m.stopServing()
	}
	m.site, m.stopServing = next, func() {
		end()
		<-over
	}
}

func (m *Member) newSite(c *Config) *site {
	return &site{node: m.node, log: m.log.Logger, listener: &m.listener, cfg: c, partner: m.partner, disks: m.disks, clocks: m.clocks, store: m.storeNode}
}

// serveAgain applies the current configuration to the HTTP server outside a reload.
func (m *Member) serveAgain() {
	m.reloads.Lock()
	defer m.reloads.Unlock()
	if m.life.Err() == nil && !m.handedBack() {
		m.serve(m.Config())
	}
}

// Config returns the current configuration. The caller must not modify it.
func (m *Member) Config() *Config { return m.cfg.Load() }

// Node returns the member's node, which provides its status, its [ha.Admin] and its events.
func (m *Member) Node() *ha.Node { return m.node }

// Engine returns the engine that controls the member's database.
func (m *Member) Engine() Engine { return m.engine }

// Leave stops the manager and leaves the server running, even as a primary; see [ha.Node.Leave].
// After an error other than [ha.ErrClosed], the member keeps running.
func (m *Member) Leave(ctx context.Context) error {
	m.leaving.Store(true)
	err := m.node.Leave(ctx)
	if handedBack := errors.Is(err, ha.ErrClosed) && m.observer.Load() != nil; err != nil && !handedBack {
		m.leaving.Store(false)
		return err
	}
	return m.clean()
}

// Close shuts the member down gracefully: a primary hands over, and then the server stops. If ctx
// is done first, the server is stopped immediately.
func (m *Member) Close(ctx context.Context) error {
	err := m.node.Close(ctx)
	m.durability.note(ctx)
	if terr := m.notifier.wait(ctx); terr != nil {
		m.log.Warn("shutting down before hooks.changed has finished", zap.Error(terr))
	}
	return errors.Join(err, m.stopStoreNode(ctx), m.clean())
}

func (m *Member) stopStoreNode(ctx context.Context) error {
	if m.storeNode == nil {
		return nil
	}
	return m.storeNode.Stop(ctx)
}

// clean releases the member's resources.
func (m *Member) clean() error {
	m.end()
	m.reloads.Lock() // a reload in progress may still start goroutines
	m.stopServing = nil
	m.reloads.Unlock()
	m.workers.Wait()
	m.listener.close()
	if m.storeNode != nil {
		m.storeNode.Detach()
	}
	var errs []error
	if m.engine != nil {
		errs = append(errs, m.engine.Close())
	}
	if m.watchdog != nil {
		errs = append(errs, m.watchdog.Close())
	}
	if m.store != nil {
		errs = append(errs, m.store.Close())
	}
	if m.log != nil {
		errs = append(errs, m.log.Close())
	}
	return errors.Join(errs...)
}

// Run runs a member until ctx is done, and then shuts it down gracefully, within [Config].StopLimit
// plus a few seconds. If the cause of the cancellation is [ha.ErrLeave], Run leaves the server
// running for the next manager, or hands over if that is not possible.
func Run(ctx context.Context, cfg Config) error {
	if cfg.Witness {
		return runWitness(ctx, cfg, "", nil)
	}
	cfg.loop = &managerLoop{}
	for {
		m, err := Start(ctx, cfg)
		if errors.Is(err, errStoppedWhileParked) {
			return nil
		} else if err != nil {
			return err
		}
		if err := m.Wait(ctx); !errors.Is(err, errParked) {
			return err
		}
	}
}

// Wait is like [Run], but for a member that has already been started. Such a member takes no part in
// "gausskit restore", which has to start it again.
func (m *Member) Wait(ctx context.Context) error {
	if left, err := m.awaitEnd(ctx); left {
		return err
	}
	limit := cmp.Or(time.Duration(m.Config().StopLimit), DefaultStopLimit)
	last, cancel := context.WithTimeoutCause(context.WithoutCancel(ctx), limit, fmt.Errorf("the shutdown timed out after %v", limit))
	defer cancel()
	if ctx.Err() == nil && m.isParked() {
		return m.closeForRestore(last)
	}
	if errors.Is(context.Cause(ctx), ha.ErrLeave) && !m.awaitsRestore(last) {
		half, cancel := context.WithTimeout(last, limit/2)
		defer cancel()
		err := m.Leave(half)
		if err == nil {
			return nil
		}
		m.log.Warn("cannot leave the server running; shutting it down", zap.Error(err))
	}
	return m.Close(last)
}

// adopt applies the configuration to a server that was already running when the manager started.
func (m *Member) adopt() {
	for status := range m.node.Watch(m.life) {
		if status.Role != ha.RoleUnknown && roleOf(status.State) != "" {
			break
		}
	}
	const pause = time.Second
	for m.life.Err() == nil {
		m.reloads.Lock()
		waiting, err := m.applySettings()
		m.reloads.Unlock()
		if errors.Is(err, postgres.ErrNotManaged) { // another program configured the server, and the node is about to take it over
			select {
			case <-time.After(pause):
				continue
			case <-m.life.Done():
				return
			}
		}
		if err != nil && roleOf(m.node.Status().State) != "" {
			logProblems(m.log.Logger, zapcore.WarnLevel, "cannot apply the configuration to the running server", err)
		}
		logPendingRestart(m.log.Logger, waiting)
		return
	}
}

func (m *Member) applySettings() (waiting []string, err error) {
	c := m.Config()
	if waiting, err = m.parameters.SetParameters(m.life, c.ownParameters()); err != nil {
		return nil, err
	}
	return waiting, m.parameters.SetAccess(m.life, c.Server.Access)
}

func logPendingRestart(log *zap.Logger, names []string) {
	if len(names) > 0 {
		log.Info("these parameters need a server restart; run gausskit restart", zap.Strings("parameters", names))
	}
}
