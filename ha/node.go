// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/internal/drain"
	"github.com/gausskit/gausskit/ha/internal/logbook"
	"github.com/gausskit/gausskit/ha/internal/panics"
	"github.com/gausskit/gausskit/ha/internal/tenure"
	"github.com/gausskit/gausskit/internal/host/monotime"
)

// ErrClosed means that the manager has been closed.
var ErrClosed = errors.New("ha: node closed")

// Node is the manager of one member. It watches the server and the store, calls [Decide], and
// executes each decision. One goroutine owns the [Machine], and each action runs on its own
// goroutine, at most one per [Lane]. All methods are safe for concurrent use.
type Node struct {
	cfg   Config
	self  Self
	keys  Keys
	log   *zap.Logger
	clock monotime.Clock
	last  Instant // last clock reading; owned by the loop

	inbox   chan *message // holds pointers to keep an idle node's buffer small
	closing chan struct{} // closed by the first Close
	force   chan struct{} // closed when a Close times out
	done    chan struct{} // closed when the loop has exited and cleanup is complete
	leaves  chan *leaver  // calls of Leave
	pledges chan *pledgeCall
	warned  chan struct{} // signaled when mu.warnings or mu.voters changes
	once    sync.Once
	forced  sync.Once

	workers  sync.WaitGroup
	cancels  [numLanes]context.CancelFunc
	events   *eventQueue
	probes   *probeRunner
	tenure   tenure.Tenure
	book     logbook.Book
	incident incidentLog
	counter  counter
	notes    notebook
	records  recordWriter
	clients  *drain.Board

	panics     panics.Reporter // wraps each call of the program's code
	panicSites sync.Map        // the set of each panics.Site that has been logged

	// Owned by the loop.
	view       View
	input      Input    // input of the last decision
	decision   Decision // stored here, like input, because local variables would double the loop's stack
	storeErr   error    // the cause of view.StoreProblem
	storeSince time.Time
	until      Instant // see WritesUntil
	leaver     *leaver // pending call of Leave, or nil
	asked      *pledgeCall
	unreadable string // why the latest records cannot be decoded, or empty
	wentBack   bool   // the store was restored from a backup

	configChecked  bool // the configuration was compared with the records
	loggedWarnings Warnings
	resumeClients  func() // see pauseClients

	mu struct {
		sync.Mutex
		status      LocalStatus
		at          Instant       // time of the decision that status reflects
		hangTimeout time.Duration // a node that decides nothing for this long is hung
		cluster     *Cluster      // the latest records; immutable
		until       Instant       // status.TakesWrites expires at this time
		watchers    map[chan LocalStatus]struct{}
		warnings    Warnings // raised by Warn
		voters      StoreVoters
		work        []*Work // oldest first
		storeHosts  StoreHosts
		space       dcs.Space
		ofStore     Warnings // warnings about the store's space

		dataCheck DataCheck // the last result of Config.CheckData
		endErr    error
	}
}

// message carries the outcome of an action, and any data that it returned, to the loop.
type message struct {
	outcome  Outcome
	err      error
	cluster  *Cluster
	observed bool
	obs      Observation
	obsKnown bool

	superseded bool // the action was cancelled in favour of another
}

// Start validates cfg, claims the data directory if the engine supports that, and starts the manager.
// It returns before the member has a role. The manager runs until Close is called; ctx applies only to
// the startup.
//
// Start returns [ErrConfig] with all violations, or [ErrClaimed] if another process manages the
// data directory.
func Start(ctx context.Context, cfg Config) (*Node, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	n := &Node{
		cfg:     cfg,
		keys:    KeysOf(cfg.Cluster),
		clock:   monotime.Start(),
		inbox:   make(chan *message, 8),
		closing: make(chan struct{}),
		force:   make(chan struct{}),
		done:    make(chan struct{}),
		leaves:  make(chan *leaver),
		pledges: make(chan *pledgeCall),
		warned:  make(chan struct{}, 1),
		clients: drain.NewBoard(),
	}
	n.log = cfg.Logger
	if n.log == nil {
		n.log = zap.NewNop()
	}
	n.log = n.log.With(zap.String("cluster", cfg.Cluster), zap.String("member", string(cfg.Name)))
	n.self, n.book = selfOf(&cfg), logbook.New(n.log)
	n.recoverPanics()
	if err := n.takeData(ctx); err != nil {
		return nil, fmt.Errorf("ha: cannot start %s of %s: %w", cfg.Name, cfg.Cluster, err)
	}
	n.probes = newProbeRunner(convert(cfg.Probes, Probe.withDefaults), n.panics)
	n.view.Health = n.probes.health()
	n.events = newEventQueue(cfg.Events, n.panics)
	n.mu.watchers = map[chan LocalStatus]struct{}{}
	n.mu.status, n.mu.hangTimeout = LocalStatus{Member: cfg.Name, State: StateStarting}, 2*cfg.Settings.WithDefaults().TTL
	go n.run()
	return n, nil
}

// Run calls [Start] and then [Node.Wait], for programs that do not need the [Node].
func Run(ctx context.Context, cfg Config) error {
	n, err := Start(ctx, cfg)
	if err != nil {
		return err
	}
	return n.Wait(ctx)
}

// Wait blocks until ctx is done, then closes the manager, allowing enough time for a graceful
// handover. If the cause of the cancellation is [ErrLeave], it leaves the server running instead,
// where possible (see [Node.Leave]). It also returns if the manager is closed by another caller.
func (n *Node) Wait(ctx context.Context) error {
	select {
	case <-ctx.Done():
	case <-n.done:
	}
	end, cancel := context.WithTimeout(context.WithoutCancel(ctx), 2*n.cfg.Settings.WithDefaults().SwitchoverLimit)
	defer cancel()
	if errors.Is(context.Cause(ctx), ErrLeave) {
		err := n.Leave(end)
		if err == nil {
			return nil
		}
		n.log.Warn("cannot leave the server running; stopping it", zap.Error(err))
	}
	return n.Close(end)
}

// Close shuts the manager down and waits for its cleanup. A primary drains its clients, stops its
// server cleanly, and releases the leader lock to the best standby. A standby's server is stopped unless
// Config.KeepServer is set. If ctx is done first, a server that may be writable is stopped
// immediately, the leader lock is left to expire, and Close returns the context's error.
func (n *Node) Close(ctx context.Context) error {
	select {
	case <-n.closing:
	case <-n.done:
	default:
		half, cancel := halfOf(ctx, MaxLimit)
		defer cancel()
		defer n.Drain(half)()
	}
	n.once.Do(func() { close(n.closing) })
	select {
	case <-n.done:
	case <-ctx.Done():
		n.forced.Do(func() { close(n.force) })
		<-n.done
		n.mu.Lock()
		defer n.mu.Unlock()
		return errors.Join(fmt.Errorf("ha: cannot close %s: %w", n.cfg.Name, context.Cause(ctx)), n.mu.endErr)
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.mu.endErr
}

// Done returns a channel that is closed when the manager has shut down.
func (n *Node) Done() <-chan struct{} { return n.done }

// Admin returns an [Admin] for the manager's cluster. Its plans and forecasts use Config.Policy.
func (n *Node) Admin() *Admin {
	a := NewAdmin(n.cfg.Store, n.cfg.Cluster, string(n.cfg.Name))
	a.policy = new(n.cfg.Policy)
	return a
}

// now reads the node's clock. Readings are strictly increasing, whatever the clock's resolution, so
// an observation that began before an action ended is never mistaken for a later one. Only the loop
// calls it.
func (n *Node) now() Instant {
	n.last = max(Instant(n.clock.Since()), n.last+1)
	return n.last
}

// run is the node's main goroutine. It owns the Machine from startup to shutdown.
func (n *Node) run() {
	defer close(n.done)
	ctx, cancel := context.WithCancel(context.Background())
	var poke <-chan struct{}
	if p, ok := n.cfg.Engine.(Notifier); ok {
		_ = n.panics.Run(sourceEngine, func() { poke = p.Notify(ctx) }) // the periodic observations remain
	}
	var background sync.WaitGroup
	n.probes.start(ctx)
	if keeper, ok := n.cfg.Engine.(SlotKeeper); ok {
		background.Go(func() { n.keepSlots(ctx, keeper) })
	}
	var spaceWatch sync.WaitGroup // separate from n.workers, because this goroutine outlives each run of the loop
	spaceWatch.Go(func() { n.watchSpace(ctx) })
	how := endForNewRun
	for how == endForNewRun {
		how = n.oneRun(ctx, poke)
	}
	cancel()
	n.tenure.Set(false)
	n.workers.Wait()
	n.probes.wait()
	background.Wait()
	spaceWatch.Wait()
	var err error
	if how == endForced && mayBeWritable(&n.decision.Machine, &n.view) {
		err = n.emergencyStop()
		n.decision.Machine.setStopped(err == nil)
	}
	switch {
	case how == endLeft:
		err = n.leave()
	case err == nil: // after a failed stop, only the watchdog can stop the server
		err = n.leaveWatchdog()
	}
	n.records.Wait()
	if c, ok := n.cfg.Engine.(Claimer); ok {
		err = errors.Join(err, n.panics.Call(sourceEngine, c.Release))
	}
	n.events.Close()
	n.mu.Lock()
	n.mu.endErr = err
	for w := range n.mu.watchers {
		close(w)
	}
	n.mu.watchers = nil
	n.mu.Unlock()
}

// mayBeWritable reports whether a forced shutdown must stop the server: the member is primary, or
// its server was found writable and no decision has dealt with that yet.
func mayBeWritable(m *Machine, v *View) bool {
	switch m.State {
	case StatePromoting, StatePrimary:
		return true
	case StateDemoting:
		return !m.Stopped
	case StateFenced, StateStopped, StateShadow:
		return false
	case StateHeld:
		return !m.Stopped
	case StateLeading, StateMinority:
		return false // the DCF majority and the Minority record keep these writes safe
	case StateStarting:
		if c := v.Cluster; c != nil && c.TakeOverRev != 0 && c.Reign.Term == 0 && m.Taking == 0 {
			return false // the other HA tool owns the server until this node takes the first term
		}
	}
	return v.ObsKnown && v.Obs.Writable && v.Obs.Data == DataPresent
}
