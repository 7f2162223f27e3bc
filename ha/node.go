// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/monotime"
	"go.uber.org/zap"
)

// ErrClosed: the node was closed.
var ErrClosed = errors.New("ha: node closed")

// Node is the manager of one member: it watches the server and the store, lets [Decide]
// decide, and carries the decision out. One
// goroutine owns the machine; each action runs on a goroutine of its own, one
// per [Lane]. All methods may be called from any goroutine.
type Node struct {
	cfg   Config
	self  Self
	keys  Keys
	log   *zap.Logger
	clock monotime.Clock
	last  Instant // reading of the clock; owned by the loop

	inbox   chan *message // pointers: the buffer of an idle node stays small
	closing chan struct{} // closed by the first Close
	force   chan struct{} // closed when a Close runs out of time
	done    chan struct{} // closed when the loop has ended and all is cleaned up
	leaves  chan *leaver  // calls of Leave
	pledges chan *pledgeCall
	warned  chan struct{} // Warn has changed mu.warnings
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
	input      Input    // of the last decision; here, for both would double
	decision   Decision // the loop's stack
	storeSince time.Time
	until      Instant // see WritesUntil
	leaver     *leaver // that waits; nil for none
	asked      *pledgeCall
	unreadable string // why the newest records cannot be read; empty when they can
	wentBack   bool   // the store was restored from a backup

	loggedWarnings Warnings

	mu struct {
		sync.Mutex
		status   LocalStatus
		at       Instant       // of the decision that status tells of
		patience time.Duration // after which a node that has decided nothing hangs
		cluster  *Cluster      // the newest records, never changed
		until    Instant       // status.TakesWrites is over then
		watchers map[chan LocalStatus]struct{}
		warnings Warnings // raised by Warn
		space    dcs.Space
		ofStore  Warnings // about space
		endErr   error
	}
}

// message is what reaches the loop from outside: the end of an action with
// what it brought, or a poke.
type message struct {
	outcome  Outcome
	cluster  *Cluster
	observed bool
	obs      Observation
	obsKnown bool

	superseded bool // it was ended for the sake of another
}

// Start validates cfg, claims the data directory where the engine can, and
// starts the node. It returns before the member has a role; ctx bounds only
// the start. The node runs until Close.
//
// Errors: [ErrConfig] with all violations; [ErrClaimed] when another process
// manages the data directory.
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
		return nil, fmt.Errorf("ha: start %s of %s: %w", cfg.Name, cfg.Cluster, err)
	}
	n.probes = newProber(cfg.Probes)
	n.view.Health = n.probes.health()
	n.reign.init()
	n.events = newEventQueue(cfg.Events)
	n.mu.watchers = map[chan LocalStatus]struct{}{}
	n.mu.status, n.mu.patience = LocalStatus{Member: cfg.Name, State: StateStarting}, 2*cfg.Settings.WithDefaults().TTL
	go n.run()
	return n, nil
}

// Run is [Start] and then [Node.Wait], for a program that does not need the node.
func Run(ctx context.Context, cfg Config) error {
	n, err := Start(ctx, cfg)
	if err != nil {
		return err
	}
	return n.Wait(ctx)
}

// Wait blocks until ctx ends; then it closes the node, giving it as long as an
// orderly hand-over may take. With [ErrLeave] as the cause of ctx's end it leaves
// the server running instead, where it can (see [Node.Leave]). It also returns
// when somebody else has ended the node.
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

// Close ends the node and returns when nothing of it is left. A primary first
// writes a checkpoint, stops its server in order, and gives the grant back
// with the best standby as heir; a standby's server is stopped unless the
// configuration keeps it. When ctx ends before that, a server that may be
// writable is stopped at once and the grant is left to run out; the error is
// then ctx's.
func (n *Node) Close(ctx context.Context) error {
	n.once.Do(func() { close(n.closing) })
	select {
	case <-n.done:
	case <-ctx.Done():
		n.forced.Do(func() { close(n.force) })
		<-n.done
		n.mu.Lock()
		defer n.mu.Unlock()
		return errors.Join(fmt.Errorf("ha: close %s: %w", n.cfg.Name, context.Cause(ctx)), n.mu.endErr)
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.mu.endErr
}

// Done is closed when the node has ended.
func (n *Node) Done() <-chan struct{} { return n.done }

// Admin returns the operator's view of the node's cluster.
func (n *Node) Admin() *Admin { return NewAdmin(n.cfg.Store, n.cfg.Cluster, string(n.cfg.Name)) }

// now reads the node's clock. No two readings are equal, whatever the clock's
// resolution: an observation that was begun before an action ended must never
// pass for one that was begun after. Only the loop reads it.
func (n *Node) now() Instant {
	n.last = max(Instant(n.clock.Since()), n.last+1)
	return n.last
}

// run owns the machine from start to end.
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
	var spaceWatch sync.WaitGroup // not in n.workers, which each run waits for
	spaceWatch.Go(func() { n.watchSpace(ctx) })
	how := endAnew
	for how == endAnew {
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
		n.decision.Machine.Stopped = err == nil
	}
	switch {
	case how == endLeft:
		err = n.leave()
	case err == nil: // else the device is the last that can stop the server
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

// mayBeWritable reports whether a node that is ended by force must make sure of
// its server: it is primary, or has found it writable and not judged it yet.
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
		return false // its group, and the record, guard what it writes
	case StateStarting:
		if c := v.Cluster; c != nil && c.TakeOverRev != 0 && c.Reign.Term == 0 && m.Taking == 0 {
			return false // not its business before the first term can be its own
		}
	}
	return v.ObsKnown && v.Obs.Writable && v.Obs.Data == DataPresent
}

// loopEnd is how the loop has come to its end.
type loopEnd uint8

const (
	endInOrder loopEnd = iota
	endForced          // before the machine had stopped
	endLeft            // with its server as it is
	endAnew            // to begin as a new run, see beginAnew
)

// loop decides, acts and waits until the machine has stopped, or is forced to.
func (n *Node) loop(ctx context.Context, watch <-chan dcs.Update, poke <-chan struct{}) loopEnd {
	timer := time.NewTimer(0)
	defer timer.Stop()
	in := &n.input
	in.Self, in.Policy = &n.self, n.cfg.Policy
	closing := n.closing
	var force chan struct{} // only after closing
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
		n.tell(in, d)
		if n.asked != nil {
			n.asked.answer <- *d.Pledge
			n.asked, in.Pledge = nil, nil
		}
		if n.decision.Machine.State == StateStopped {
			return endInOrder
		}
		if n.leaver != nil && n.answerLeaver() == leaveDone {
			return endLeft
		}
		if n.wentBack && n.mayBeginAnew() {
			return endAnew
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

// decide is not inlined, so that the loop needs its stack for a moment only.
//
//go:noinline
func (n *Node) decide() *Decision {
	n.decision = Decide(&n.input)
	return &n.decision
}

// drain takes what else has arrived, so that one decision sees it all.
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
			n.view.StoreProblem = ""
		case o.Kind == ActLoad && o.Fault == FaultOther, o.Kind == ActConfirm && o.Fault == FaultOther:
			n.unreadable = o.Detail
		case o.Fault == FaultUnavailable || o.Result == ResultUncertain:
			n.view.StoreProblem = o.Detail
		}
	}
	n.tellOutcome(o, msg.superseded)
}

// see takes newer records.
func (n *Node) see(c *Cluster) {
	switch known := n.view.Cluster; {
	case n.wentBack: // the next run reads them
	case c.WentBack(known):
		n.wentBack, n.view.StoreProblem = true, dcs.ErrWentBack.Error()+": its records are older than they were"
	case known == nil || c.Revision >= known.Revision:
		n.view.Cluster, n.unreadable = c, ""
		n.tellRecords(c)
	}
}

// update takes what the watch delivered.
func (n *Node) update(u dcs.Update) {
	if u.Err != nil {
		n.view.StoreProblem = u.Err.Error()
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

// start carries out an action on a goroutine of its own. A stop ends what the
// engine is busy with, and a stop before it.
//
// The time of the decision counts as the action's begin: it is a little early,
// which is the safe side for leases and for observations, and thousands of
// idle nodes save the reading of a clock.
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
	known, with := n.view.Cluster, n.meansFor(n.decision.Machine.State)
	n.workers.Go(func() {
		defer cancel()
		msg := n.act(limit, *a, began, known, with)
		msg.superseded = errors.Is(limit.Err(), context.Canceled)
		select {
		case n.inbox <- &msg:
		case <-ctx.Done(): // the loop has ended and wants no news
		}
	})
}

// tell lets the outside know what was decided.
func (n *Node) tell(in *Input, d *Decision) {
	n.logDecision(in, d)
	if d.From != d.To {
		n.events.stateChanged(StateChange{
			Member: n.cfg.Name, From: d.From, To: d.To, Trigger: d.Trigger, Why: d.Why,
			Term: n.decision.Machine.Term, LSN: n.view.Obs.LSN, At: time.Now(),
		})
	}
	if d.Machine.State == StatePrimary {
		n.tellDurability(&in.Machine, &d.Machine)
	}
	if d.Parent != nil {
		n.tellParent(d.Parent)
	}
	if d.Machine.Shadow != nil {
		n.tellShadow(in.Machine.Shadow, d)
	}
	if d.Changed() {
		n.events.decided(in, d)
	}
	n.counter.decided(d)
	n.until = WritesUntil(in.Now, &n.self, &n.decision.Machine, &n.view)
	n.reign.set(n.until > in.Now)
	n.publishStatus(in.Now)
}

// tellDurability tells of steps into degraded mode and out of it.
func (n *Node) tellDurability(from, to *Machine) {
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

// tellParent tells that this cascade standby has another parent.
func (n *Node) tellParent(choice *ParentChoice) {
	n.log.Info("this cascade standby has chosen another upstream", zap.Stringer("choice", choice))
	n.events.parentChanged(ParentChange{
		Member: n.cfg.Name, Choice: *choice, Term: n.view.Cluster.Reign.Term, LSN: n.view.Obs.LSN, At: time.Now(),
	})
}

// settings are those in force, as far as the node knows.
func (n *Node) settings() Settings { return n.view.Cluster.settingsOr(n.cfg.Settings) }
