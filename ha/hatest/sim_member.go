// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/message/cause"
)

// member is one simulated machine with a disk, a server and a manager. The manager is the
// simulator's counterpart of ha.Node.
type member struct {
	c    *Cluster
	i    int
	name ha.MemberID
	ppm  int64

	// The machine and its server.
	db      *database
	aside   *database // the member's own database, set aside while Exchange has replaced it
	up      bool      // the machine has power
	stream  stream
	ended   endedStream   // the stream that ended last
	slowNet time.Duration // delay of the WAL sent to this member
	slowIO  int64         // slowdown factor for engine actions; 0 means 1
	dirty   int64         // how long the next checkpoint or clean shutdown will take
	cleanAt int64         // when the requested checkpoint finishes
	// ending equals barrier+1 while the server writes a shutdown checkpoint. The checkpoint
	// finishes at endsAt.
	ending   int
	endsAt   int64
	backlog  int64 // how long each promotion attempt takes to replay the received WAL
	applied  int64 // when the current promotion will have applied the received WAL
	barrier  int   // incremented by each stop or crash, to abort the actions in progress
	detaches int   // number of detach actions so far
	modes    int   // incremented by each run mode change, so that delayed older changes are ignored
	reading  int64 // time until which a restarted standby reads its own WAL
	booting  int64 // time until which a starting primary replays its WAL and rejects connections
	// booted is set to barrier+1 when the server starts as primary, so that the next stop or crash
	// invalidates it.
	booted     int
	copying    bool          // a rejoin has begun to replace the data
	parted     int64         // the last time the upstream was known to be alive; set when a watched stream ends
	flicker    int64         // until this time the receiver appears to stream, although its upstream will reject it
	inStep     bool          // until the time in flicker, every observation shows the WAL receiver as streaming
	withoutWAL time.Duration // how long a cascade standby has received no WAL although WAL was available

	snapshot *snapshot
	noFsync  bool
	synced   int // with noFsync, the number of records that are known to be on disk

	keeper

	// The manager.
	alive     bool
	frozen    bool
	held      []event // events that wait while the manager is frozen
	run       int     // number of times that the manager has started
	clock     clock
	self      ha.Self
	machine   ha.Machine
	decision  ha.Decision // the most recent decision
	view      ha.View
	wakes     uint64 // counts how often the wake-up timer was set
	flights   [8]flight
	watching  bool
	missed    bool
	wentBack  bool // the manager has detected that the store was restored from a backup
	slowWatch time.Duration
	slowStore time.Duration
	skew      time.Duration // offset of the member's wall clock
	note      ha.Note       // the note that the manager stores next to the server's data
	saved     *ha.Cluster   // the cluster records saved on the member's disk
	saving    *ha.Cluster   // the cluster records that are being written to disk
	savedAt   int64         // when the save completes
	backAt    int64         // when the manager was last started or unfrozen
	unreadAt  int64         // when the manager last failed to read a standby cluster's store
	readAt    int64         // when the store last confirmed that this member holds the leader lock
	readTerm  ha.Term       // the leader lock's term at readAt
	promoted  ha.Term       // the latest term in which this run of the manager promoted the server

	group         group     // the member's state in a consensus group (Options.Group)
	sharer        sharer    // the member's shared storage state (Options.Storage)
	opening       int       // set to barrier+1 when the member's dssserver starts
	doubt         bool      // the agent cannot tell whether an earlier lock change is still in flight
	health        ha.Health // the results of the member's health probes
	sight         Sight     // what the member can observe about other servers
	quiet         bool      // the member receives no WAL, although all other traffic gets through
	refuses       bool      // the server rejects connections from other members
	full          bool      // the disk has no space left for WAL
	invalidConfig bool      // an invalid configuration would prevent the server from restarting
	hidden        bool      // the manager cannot observe the server
	crowded       *crowding
	fates         []fateOf
	guard         guard
	journal       int64 // wall time of the latest entry in the trace
	device        device
	recent        [64]int64 // when the last decisions were made

	pledges  pledges           // the pledges that the manager is requesting
	question *ha.PledgeRequest // the pledge request that the current decision must answer
	said     *ha.PledgeAnswer  // the answer to the pledge request, from the latest decision
	made     uint64
}

// flight is an action in progress.
type flight struct {
	id        uint64 // 0: none
	kind      ha.ActionKind
	began     ha.Instant
	cancelled bool
	hangs     bool // the action ignores its timeout
}

// ends applies the engine's hang limit to an action that has no timeout of its own. A rejoin has no
// such limit; see member.drive.
func (m *member) ends(a *ha.Action) *ha.Action {
	limit := m.c.opt.Settings.PromoteLimit
	if (a.Kind != ha.ActInit && a.Kind != ha.ActPromote) || a.Limit <= limit {
		return a
	}
	b := *a
	b.Limit = limit
	return &b
}

func newMember(c *Cluster, i int) *member {
	m := &member{c: c, i: i, name: ha.MemberID("m" + strconv.Itoa(i+1))}
	m.db, m.runDir = &database{name: m.name, data: ha.DataNone}, custody.Memory{}
	if c.opt.ClockDrift {
		m.ppm = int64(c.draw(i, drawClock)%(2*maxPPM+1)) - maxPPM
	}
	return m
}

func (m *member) writable() bool { return m.up && m.db.writable() && !m.closing() }

// unwritten returns how long the next checkpoint takes. A requested checkpoint continues after its
// caller has stopped waiting.
func (m *member) unwritten(asks bool) int64 {
	switch {
	case m.cleanAt != 0:
		return max(m.cleanAt-m.c.now, 0)
	case m.dirty != 0 && asks:
		m.cleanAt = m.c.now + m.dirty
	}
	return m.dirty
}

// closing reports whether the server is writing its shutdown checkpoint. It then rejects new
// connections, but still sends WAL.
func (m *member) closing() bool { return m.ending == m.barrier+1 }

// address returns the address at which other servers reach this one.
func (m *member) address() string { return string(m.name) + ":5432" }

// boot starts a manager, and powers the machine on if needed.
func (m *member) boot() {
	if m.alive {
		return
	}
	m.up = true
	m.alive = true
	m.frozen = false
	m.run++
	m.held = nil
	m.watching = false
	m.missed = false
	m.wentBack = false
	m.backAt = m.c.now
	m.doubt = true
	m.promoted = 0
	m.clock = clock{origin: m.c.now - int64(time.Millisecond), ppm: m.ppm}
	m.machine = ha.Machine{}
	m.view = ha.View{}
	m.flights = [8]flight{}
	m.self = ha.Self{
		Cluster:       clusterName,
		Name:          m.name,
		Address:       m.address(),
		Instance:      string(m.name) + "#" + strconv.Itoa(m.run),
		Tags:          m.c.opt.Tags[m.name],
		CanInit:       true,
		Monitors:      m.c.opt.monitors,
		CanSetSync:    true,
		CanCheckpoint: true,
		CanAsk:        true,
		CanElect:      m.c.opt.Group,
		CanShare:      m.c.opt.Storage,
		HasHook:       m.c.opt.hooked(),
		HasWatchdog:   m.c.opt.Device || m.c.opt.DeviceRequired,
		NeedsWatchdog: m.c.opt.DeviceRequired,
		Defaults:      m.c.opt.givenSettings(),
		Shadow:        m.c.opt.Shadow,
		CanSeek:       true,
		Source:        m.c.other.source(),
		CanFollow:     m.c.opt.Source && m.c.opt.Storage,
		CanTake:       m.c.opt.Untaken || mix(m.c.opt.Seed^0x7a4e)%2 == 0,
		CanAskRefusal: m.asksRefusal(),
		CanCheck:      m.c.opt.Seed%4 != 3,
		Note:          m.note,
		CanHalt:       true,
		CanSave:       !m.c.opt.NoSaved,
		Saved:         m.saved,
	}
	m.self.CanHaltAnyMode = true
	m.saving = m.saved
	m.openGate()
	if m.self.CanFollow {
		m.self.Source = m.c.twin.source()
	}
	if m.c.opt.Fencer {
		m.self.Fence = ha.FenceDevice
	}
	if m.c.opt.Settings.FailSafe {
		m.self.Peer = "manager of " + string(m.name)
	}
	if !m.c.opt.NoClaim {
		m.self.Claim = "disk of " + string(m.name)
	}
	m.tell("manager started")
	m.c.pair.managerStarted(m)
	m.later(0, func() {
		m.watch()
		m.decide(nil, false)
	})
}

// later schedules do to run after delay d, unless the manager exits or restarts first.
func (m *member) later(d int64, do func()) {
	m.c.agenda.add(event{at: m.c.now + max(d, 0), m: m, run: m.run, do: do})
}

// decide calls ha.Decide and executes its actions.
func (m *member) decide(o *ha.Outcome, poked bool) {
	c := m.c
	m.view.Health = m.health
	m.view.Wall, m.view.HasClients = m.skewedWall(), c.opt.clients
	in := &c.input // reused, because it is large
	in.Now = m.clock.local(c.now)
	in.Self = &m.self
	in.Poked = poked
	in.Policy = c.opt.Policy
	in.Machine = m.machine // a tuple assignment would copy it twice
	in.View = m.view
	in.Pledge = m.question
	in.Outcomes = in.Outcomes[:0]
	if o != nil {
		in.Outcomes = append(in.Outcomes, *o)
	}
	d := &m.decision // likewise
	*d = ha.Decide(in)
	c.decisions++
	if c.decisions%101 == 0 {
		c.judge.twice(m, in, d)
	}
	if c.opt.Decided != nil {
		c.opt.Decided(in, d)
	}
	if c.tracing && (d.Machine.Degraded != m.machine.Degraded || d.Machine.DegradedK != m.machine.DegradedK) && d.To == ha.StatePrimary {
		m.tell("degraded: %v, writes are confirmed by %d standbys", d.Machine.Degraded, m.confirms(&d.Machine))
	}
	m.machine = d.Machine
	m.said = d.Pledge
	m.save(d)
	c.judge.decided(m, in, d)
	if c.tracing {
		m.traceShadow(d.Machine.Shadow)
	}
	if c.tracing && d.Parent != nil {
		m.tell("parent: %s", d.Parent)
	}
	if c.tracing && d.From != d.To {
		m.tell("%s -> %s: %s (%s)", d.From, d.To, d.Trigger, d.Why)
	}
	for i := range d.Actions {
		m.start(&d.Actions[i])
	}
	m.guard.renewed(m)
	if d.To == ha.StateStopped {
		m.tell("manager ended")
		m.leaveDevice()
		m.alive = false
		m.run++
		c.pair.managerStopped(m)
		if m.c.healed {
			m.boot()
		}
		return
	}
	if !m.left(d) && !m.startNewRun() {
		m.setAlarm(d.Wake)
	}
}

// confirms returns the number of standbys that must confirm each write on the primary.
func (m *member) confirms(k *ha.Machine) int {
	want := m.c.Records().Settings.Durability.K
	if k.Degraded {
		return min(k.DegradedK, want)
	}
	return want
}

// setAlarm schedules a decision at t.
func (m *member) setAlarm(t ha.Instant) {
	m.wakes++
	if t > ha.Instant(time.Hour) {
		return
	}
	n := m.wakes
	m.c.agenda.add(event{at: max(m.clock.real(t), m.c.now), m: m, run: m.run, own: true, do: func() {
		if m.wakes == n {
			m.decide(nil, false)
		}
	}})
}

// start starts an action. A stop cancels the current engine action and any earlier stop.
func (m *member) start(a *ha.Action) {
	a = m.ends(a)
	if m.c.tracing {
		m.traceAction(a)
	}
	lane := a.Kind.Lane()
	if lane == ha.LaneStop {
		m.cancel(ha.LaneEngine)
		m.cancel(ha.LaneStop)
	}
	m.flights[lane] = flight{id: a.ID, kind: a.Kind, began: m.clock.local(m.c.now)}
	m.c.agenda.add(event{at: m.c.now + max(m.clock.span(a.Limit), 0), m: m, run: m.run, own: true, do: func() {
		if f := &m.flights[lane]; f.id != a.ID || f.hangs {
			return
		}
		o := failed(context.DeadlineExceeded)
		switch {
		case lane == ha.LaneStore, lane == ha.LaneRenew:
			o = failed(&dcs.UnavailableError{Op: a.Kind.String(), MayHave: true, Cause: context.DeadlineExceeded})
		case a.Kind == ha.ActPledge:
			o = m.pledgesSoFar(a)
		}
		m.finish(a, o)
	}})
	switch lane {
	case ha.LaneStore, ha.LaneRenew:
		if a.Note != nil && !m.c.opt.NoNote {
			m.note = *a.Note
		}
		m.ask(a)
	case ha.LaneObserve:
		m.observe(a)
	case ha.LaneGuard:
		m.driveWatchdog(a)
	case ha.LaneAsk:
		switch {
		case a.Kind == ha.ActSeek && m.c.membersAt(a.Seek) != nil:
			m.askMembers(a)
		case a.Kind == ha.ActSeek:
			m.askSource(a)
		case a.Kind == ha.ActPledge:
			m.askPledges(a)
		default:
			m.askPeer(a)
		}
	default:
		m.drive(a)
	}
}

// cancel cancels the context of the action on a lane.
func (m *member) cancel(l ha.Lane) {
	f := &m.flights[l]
	if f.id == 0 || f.cancelled {
		return
	}
	f.cancelled = true
	a := &ha.Action{ID: f.id, Kind: f.kind}
	m.later(m.c.span(m.i, drawMisc, 100*time.Microsecond, 3*time.Millisecond), func() {
		m.finishAs(a, f.began, failed(context.Canceled))
	})
}

// flying reports whether the manager is still waiting for an action.
func (m *member) flying(a *ha.Action) bool { return m.flights[a.Kind.Lane()].id == a.ID }

// finish reports the outcome of an action if the manager is still waiting for it.
func (m *member) finish(a *ha.Action, o ha.Outcome) {
	if m.flying(a) {
		m.finishAs(a, m.flights[a.Kind.Lane()].began, o)
	}
}

// finishAs reports the end of an action even if a newer action occupies the lane. A stop that was
// superseded must still report its outcome.
func (m *member) finishAs(a *ha.Action, began ha.Instant, o ha.Outcome) {
	if f := &m.flights[a.Kind.Lane()]; f.id == a.ID {
		*f = flight{}
	}
	o.ID = a.ID
	o.Kind = a.Kind
	o.Began = began
	o.Ended = m.clock.local(m.c.now)
	if m.c.tracing && (o.Result != ha.ResultDone || m.alwaysTraced(a.Kind)) {
		m.tell("%s: %s %s", a.Kind, o.Result, o.Detail)
	}
	m.decide(&o, false)
}

// failed turns an error into an outcome, as ha.Node does.
func failed(err error) ha.Outcome {
	if err == nil {
		return ha.Outcome{Result: ha.ResultDone}
	}
	o := ha.Outcome{Result: ha.ResultFailed, Fault: ha.FaultOther, Detail: err.Error()}
	switch {
	case errors.Is(err, errVeto):
		o.Result, o.Fault = ha.ResultRefused, ha.FaultVeto
	case errors.Is(err, dcs.ErrConflict):
		o.Fault = ha.FaultConflict
	case errors.Is(err, dcs.ErrLeaseNotFound):
		o.Fault = ha.FaultLeaseGone
	case errors.Is(err, ha.ErrShortPromotion), errors.Is(err, ha.ErrLostWAL):
		o.Result, o.Fault = ha.ResultRefused, ha.FaultShortPromotion
	case errors.Is(err, ha.ErrDataAtRisk):
		o.Result = ha.ResultRefused
		o.Fault = ha.FaultDataAtRisk
		o.ProblemCode = cause.Of(err)
	case errors.Is(err, ha.ErrWouldNotStart), errors.Is(err, ha.ErrCannotCopy):
		o.Result = ha.ResultRefused
	case errors.Is(err, ha.ErrNeedsRejoin):
		o.Result, o.Fault = ha.ResultRefused, ha.FaultNeedsRejoin
	case errors.Is(err, dcs.ErrUnavailable):
		o.Fault = ha.FaultUnavailable
	}
	if dcs.Uncertain(err) || ha.Uncertain(err) {
		o.Result = ha.ResultUncertain
	}
	return o
}

var errVeto = errors.New("hatest: vetoed by the hook")

// tell adds a line to the trace.
func (m *member) tell(format string, args ...any) {
	if m.c.tracing {
		m.c.line(m, fmt.Sprintf(format, args...))
	}
}
