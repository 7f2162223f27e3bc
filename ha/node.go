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
	"github.com/gausskit/gausskit/internal/monotime"
)

// ErrClosed means that the node has been closed.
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
	warned  chan struct{} // signaled when Warn changes mu.warnings
	once    sync.Once
	forced  sync.Once

	workers sync.WaitGroup
	cancels [numLanes]context.CancelFunc
	events  *eventQueue
	probes  *prober
	reign   reign
	journal journal
	counter counter
	notes   notebook
	records recordWriter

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

	loggedWarnings Warnings

	mu struct {
		sync.Mutex
		status      LocalStatus
		at          Instant       // time of the decision that status reflects
		hangTimeout time.Duration // a node that decides nothing for this long is hung
		cluster     *Cluster      // the latest records; immutable
		until       Instant       // status.TakesWrites expires at this time
		watchers    map[chan LocalStatus]struct{}
		warnings    Warnings // raised by Warn
		space       dcs.Space
		ofStore     Warnings // warnings about the store's space
		endErr      error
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

// Start validates cfg, claims the data directory if the engine supports that, and starts the node.
// It returns before the member has a role. The node runs until Close is called; ctx applies only to
// the startup.
//
// Start returns [ErrConfig] with all violations, or [ErrClaimed] if another process manages the
// data directory.
func Start(ctx context.Context, cfg Config) (*Node, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	n := &Node{
		cfg: cfg, keys: KeysOf(cfg.Cluster), clock: monotime.Start(),
		inbox: make(chan *message, 8), closing: make(chan struct{}), force: make(chan struct{}), done: make(chan struct{}), leaves: make(chan *leaver), pledges: make(chan *pledgeCall),
		warned: make(chan struct{}, 1),
	}
	n.log = cfg.Logger
	if n.log == nil {
		n.log = zap.NewNop()
	}
	n.log = n.log.With(zap.String("cluster", cfg.Cluster), zap.String("member", string(cfg.Name)))
	n.self = selfOf(&cfg)
	if err := n.takeData(ctx); err != nil {
		return nil, fmt.Errorf("ha: cannot start %s of %s: %w", cfg.Name, cfg.Cluster, err)
	}
	n.probes = newProber(cfg.Probes)
	n.view.Health = n.probes.health()
	n.reign.init()
	n.events = newEventQueue(cfg.Events)
	n.mu.watchers = map[chan LocalStatus]struct{}{}
	n.mu.status, n.mu.hangTimeout = LocalStatus{Member: cfg.Name, State: StateStarting}, 2*cfg.Settings.WithDefaults().TTL
	go n.run()
	return n, nil
}

// Run calls [Start] and then [Node.Wait], for programs that do not need the node.
func Run(ctx context.Context, cfg Config) error {
	n, err := Start(ctx, cfg)
	if err != nil {
		return err
	}
	return n.Wait(ctx)
}

// Wait blocks until ctx is done, then closes the node, allowing enough time for a graceful
// handover. If the cause of the cancellation is [ErrLeave], it leaves the server running instead,
// where possible (see [Node.Leave]). It also returns if the node is closed by another caller.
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

// Close shuts the node down and waits for its cleanup. A primary writes a checkpoint, stops its
// server cleanly, and releases the grant to the best standby. A standby's server is stopped unless
// Config.KeepServer is set. If ctx is done first, a server that may be writable is stopped
// immediately, the grant is left to expire, and Close returns the context's error.
func (n *Node) Close(ctx context.Context) error {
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

// Done returns a channel that is closed when the node has shut down.
func (n *Node) Done() <-chan struct{} { return n.done }

// Admin returns an [Admin] for the node's cluster.
func (n *Node) Admin() *Admin { return NewAdmin(n.cfg.Store, n.cfg.Cluster, string(n.cfg.Name)) }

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
		poke = p.Notify(ctx)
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
	n.reign.end()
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
	n.records.done.Wait()
	if c, ok := n.cfg.Engine.(Claimer); ok {
		err = errors.Join(err, c.Release())
	}
	n.events.close()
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

// loopEnd is the reason why the loop exited.
type loopEnd uint8

const (
	endCleanly   loopEnd = iota
	endForced            // the loop was forced to exit before the state machine had stopped
	endLeft              // the loop exited and left the server running
	endForNewRun         // the loop exited to start a new run; see startNewRun
)

// loop decides, acts and waits until the state machine has stopped, or until the loop is forced to
// exit.
func (n *Node) loop(ctx context.Context, watch <-chan dcs.Update, poke <-chan struct{}) loopEnd {
	timer := time.NewTimer(0)
	defer timer.Stop()
	in := &n.input
	in.Self, in.Policy = &n.self, n.cfg.Policy
	closing := n.closing
	var force chan struct{} // set only once the node is closing
	for {
		in.Now = n.now()
		for i := range in.Outcomes {
			in.Outcomes[i].Ended = in.Now
		}
		n.counter.ended(in.Outcomes)
		n.view.Wall = time.Now().UnixNano()
		in.Machine, in.View = n.decision.Machine, n.view
		d := n.decide()
		for i := range d.Actions {
			n.start(ctx, &d.Actions[i], in.Now)
		}
		n.saveRecords(d.Save)
		n.reportDecision(in, d)
		if n.asked != nil {
			n.asked.answer <- *d.Pledge
			n.asked, in.Pledge = nil, nil
		}
		if n.decision.Machine.State == StateStopped {
			return endCleanly
		}
		if n.leaver != nil && n.answerLeaver() == leaveDone {
			return endLeft
		}
		if n.wentBack && n.mayStartNewRun() {
			return endForNewRun
		}
		in.Outcomes, in.Poked = in.Outcomes[:0], false
		wake := d.Wake
		if n.until > in.Now {
			wake = min(wake, n.until)
		}
		if wake != never {
			timer.Reset(wake.Sub(in.Now))
		}
		select {
		case <-timer.C:
		case msg := <-n.inbox:
			n.take(in, msg)
		case u, ok := <-watch:
			if !ok {
				watch = nil
				break
			}
			n.update(u)
		case _, ok := <-poke:
			if !ok {
				poke = nil
			}
			in.Poked = ok
		case <-n.probes.news:
			n.view.Health = n.probes.health()
		case <-n.warned:
			n.view.Warnings = n.programWarnings()
		case <-closing:
			closing, force = nil, n.force
			n.view.Closing = true
		case <-force:
			return endForced
		case l := <-n.leaves:
			n.askedToLeave(l)
		case c := <-n.pledges:
			n.asked, in.Pledge = c, &c.ask
		}
		n.drain(in)
	}
}

// decide is not inlined, so that its stack frame is in use only during the call.
//
//go:noinline
func (n *Node) decide() *Decision {
	n.decision = Decide(&n.input)
	return &n.decision
}

// drain consumes all pending messages, so that one decision sees them together.
func (n *Node) drain(in *Input) {
	for {
		select {
		case msg := <-n.inbox:
			n.take(in, msg)
		default:
			return
		}
	}
}

func (n *Node) take(in *Input, msg *message) {
	o := &msg.outcome
	in.Outcomes = append(in.Outcomes, *o)
	if msg.cluster != nil {
		n.see(msg.cluster)
	}
	if msg.observed {
		n.view.ObsBegan, n.view.ObsKnown = o.Began, msg.obsKnown
		if msg.obsKnown {
			n.view.Obs = msg.obs
		}
	}
	if o.Kind.Lane() == LaneStore || o.Kind.Lane() == LaneRenew {
		switch {
		case o.Result == ResultDone:
			n.setStoreError(nil)
		case o.Kind == ActLoad && o.Fault == FaultOther, o.Kind == ActConfirm && o.Fault == FaultOther:
			n.unreadable = o.Detail
		case o.Fault == FaultUnavailable || o.Result == ResultUncertain:
			n.setStoreError(msg.err)
		}
	}
	n.logOutcome(o, msg.superseded)
}

// setStoreError records why the store is unusable, or nil if it is usable again.
func (n *Node) setStoreError(err error) {
	if n.storeErr, n.view.StoreProblem = err, ""; err != nil {
		n.view.StoreProblem = err.Error()
	}
}

// see updates the view with newer records.
func (n *Node) see(c *Cluster) {
	switch known := n.view.Cluster; {
	case n.wentBack: // the next run reads the restored records
	case c.WentBack(known):
		n.wentBack = true
		n.setStoreError(fmt.Errorf("%w: its records are older than they were", dcs.ErrWentBack))
	case known == nil || c.Revision >= known.Revision:
		n.view.Cluster, n.unreadable = c, ""
		n.logRecords(c)
	}
}

// update handles an update from the store watch.
func (n *Node) update(u dcs.Update) {
	if u.Err != nil {
		n.setStoreError(u.Err)
		n.wentBack = n.wentBack || errors.Is(u.Err, dcs.ErrWentBack)
		return
	}
	c, err := n.keys.DecodeAfter(n.view.Cluster, u.Snapshot)
	if err != nil {
		if n.unreadable != err.Error() {
			n.log.Error("cannot decode the cluster's records", zap.Error(err))
		}
		n.unreadable = err.Error()
		return
	}
	n.see(c)
}

// start runs an action on its own goroutine. A stop cancels the engine's current action and any
// earlier stop.
//
// The time of the decision is used as the action's start time. It is slightly early, which is safe
// for leases and observations, and it saves a clock reading when a process runs thousands of idle
// nodes.
func (n *Node) start(ctx context.Context, a *Action, began Instant) {
	lane := a.Kind.Lane()
	if lane == LaneStop {
		for _, l := range [...]Lane{LaneEngine, LaneStop} {
			if n.cancels[l] != nil {
				n.cancels[l]()
			}
		}
	}
	limit, cancel := context.WithTimeout(ctx, a.Limit)
	n.cancels[lane] = cancel
	known, with := n.view.Cluster, n.resourcesFor(n.decision.Machine.State)
	n.workers.Go(func() {
		defer cancel()
		msg := n.act(limit, *a, began, known, with)
		msg.superseded = errors.Is(limit.Err(), context.Canceled)
		select {
		case n.inbox <- &msg:
		case <-ctx.Done(): // the loop has exited
		}
	})
}

// reportDecision publishes a decision to the log, the events, the counters and the status.
func (n *Node) reportDecision(in *Input, d *Decision) {
	n.logDecision(in, d)
	if d.From != d.To {
		n.events.stateChanged(StateChange{
			Member: n.cfg.Name, From: d.From, To: d.To, Trigger: d.Trigger, Why: d.Why,
			Term: n.decision.Machine.Term, LSN: n.view.Obs.LSN, At: time.Now(),
		})
	}
	if d.Machine.State == StatePrimary {
		n.reportDurability(&in.Machine, &d.Machine)
	}
	if d.Parent != nil {
		n.reportParent(d.Parent)
	}
	if d.Machine.Shadow != nil {
		n.reportShadow(in.Machine.Shadow, d)
	}
	if d.Changed() {
		n.events.decided(in, d)
	}
	n.counter.decided(d)
	n.until = WritesUntil(in.Now, &n.self, &n.decision.Machine, &n.view)
	n.reign.set(n.until > in.Now)
	n.publishStatus(in.Now)
}

// reportDurability reports when degraded mode begins, changes or ends.
func (n *Node) reportDurability(from, to *Machine) {
	if from.Degraded == to.Degraded && from.DegradedK == to.DegradedK {
		return
	}
	want := n.settings().Durability.K
	c := DurabilityChange{
		Member: n.cfg.Name, From: from.copies(want), To: to.copies(want), Want: want, Degraded: to.Degraded,
		Term: to.Term, LSN: n.view.Obs.LSN, At: time.Now(),
	}
	n.logDurability(c)
	n.events.durabilityChanged(c)
}

// reportParent reports that this cascade standby has changed its parent.
func (n *Node) reportParent(choice *ParentChoice) {
	n.log.Info("this cascade standby has chosen another upstream", zap.Stringer("choice", choice))
	n.events.parentChanged(ParentChange{
		Member: n.cfg.Name, Choice: *choice, Term: n.view.Cluster.Reign.Term, LSN: n.view.Obs.LSN, At: time.Now(),
	})
}

// settings returns the cluster's current settings, as far as the node knows them.
func (n *Node) settings() Settings { return n.view.Cluster.settingsOr(n.cfg.Settings) }
