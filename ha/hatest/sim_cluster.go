// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"cmp"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/kvtree"
)

// Options configures a simulated cluster. The zero value is three members with asynchronous
// replication and default settings.
type Options struct {
	Members  int    // 1 to 9; default 3. They are named m1, m2, ...
	Seed     uint64 // random seed for latencies, clocks and client writes
	Settings ha.Settings
	Tags     map[ha.MemberID]ha.Tags

	// Policy and NodeHook are the user's policy and hook, as in ha.Config. The hook is called for
	// each member with a context that never expires, and takes no virtual time.
	Policy   ha.Policy
	NodeHook ha.Hook
	// Hook is called if NodeHook is nil.
	//
	// Deprecated: use NodeHook, which accepts a node's hook unchanged.
	Hook func(member ha.MemberID, phase ha.HookPhase, to ha.MemberID) error

	// Decided, if set, is called each time a member makes a decision. It must not retain the input or
	// the decision, because both are reused.
	Decided func(in *ha.Input, d *ha.Decision)

	// Empty starts the cluster without a database, so the first members create one. Otherwise m1
	// has a database and the others have copies of it.
	Empty bool
	// Late is the number of members that join late. They are the highest-numbered members, and are
	// absent and have no data until [Cluster.Restart].
	Late int
	// NoClaim models an engine that cannot lock its data directory.
	NoClaim bool
	// NoNote models an engine that does not implement ha.NoteKeeper.
	NoNote bool
	// NoSaved models an engine that does not implement ha.RecordSaver, and managers of older
	// releases.
	NoSaved bool
	// NoWatchdog omits the watchdog that stops a server whose manager is dead or frozen. Two
	// servers can then be writable, as package ha documents. The simulation reports this but does
	// not treat it as an error.
	NoWatchdog bool
	// Device gives each member a watchdog device that resets the machine. The manager arms, feeds and
	// disarms it as it would a real watchdog set in ha.Config. The watchdog mode is "required" if
	// DeviceRequired is set, and "automatic" otherwise. Without Device, a simpler watchdog is modeled;
	// see NoWatchdog.
	Device, DeviceRequired bool
	// Fencer gives the members a device that powers off another member's machine.
	Fencer bool
	// ClockDrift lets the clocks of the members and of the store run up to
	// one percent too fast or too slow.
	ClockDrift bool
	// Sweep is how often the store checks for expired leases; default 500 ms, as in etcd.
	Sweep time.Duration
	// Loss is the percentage of messages that are lost. As in TCP, a lost message is retransmitted
	// after 200 ms, and the delay doubles with each further loss.
	Loss int
	// WriteEvery is the mean interval between the client's writes; default 100 ms. RowSize is the
	// size of a row in the WAL; default 8 KiB.
	WriteEvery time.Duration
	RowSize    ha.Bytes
	// Base is where the WAL begins; default 0/3000000.
	Base ha.LSN
	// Shadow starts the nodes in shadow mode: they only observe while another HA tool manages the
	// servers, until the take-over command is run. ForeignSync is the number of synchronous standbys
	// that the other tool configures.
	Shadow      bool
	ForeignSync int
	// Aliases gives the standbys replication names that differ from their member names while another
	// HA tool manages them (see Shadow).
	Aliases bool
	// Group makes the database run its own elections; Settings.Arbitration must match. GroupPassive
	// is the number of members without a vote; they are the highest-numbered members.
	Group        bool
	GroupPassive int
	// Storage makes all members share one database on shared storage; Settings.Arbitration must
	// match.
	Storage bool
	// Source adds a second cluster with the same database. If Empty is set, the members' cluster
	// starts as the standby of the second cluster; otherwise the roles are reversed. With Storage, the
	// second cluster is a site with its own storage, and the seed determines which one starts as the
	// standby cluster.
	Source bool
	// Untaken applies to a new standby cluster (see Source). If it is set, the members start with
	// servers that another tool has already set up as standbys.
	Untaken bool
	// Gate makes starts, promotions and rejoins pass the same checks as in the engines of this module. A member
	// with commits that the primary lacks may then wait for an operator, which keeps the cluster from settling.
	// Without it, a rejoin always replaces diverged data. [RunSchedule] sets it.
	Gate bool

	// Trace records every event. When enabled, tracing takes up most of the run time.
	Trace bool

	estimates bool // the engines report Observation.RecoveryTime
	clients   bool // clients take part in planned changes
	monitors  bool // the managers raise the warnings about blocked writes, as a node does
	twoHosts  bool // the store's voters run on the hosts of the two members
}

func (o Options) withDefaults() Options {
	o.Members = min(max(cmp.Or(o.Members, 3), 1), maxMembers)
	o.Sweep = cmp.Or(o.Sweep, 500*time.Millisecond)
	o.WriteEvery = cmp.Or(o.WriteEvery, 100*time.Millisecond)
	o.RowSize = cmp.Or(o.RowSize, 8*ha.KiB)
	o.Base = cmp.Or(o.Base, 0x3000000)
	if o.estimates && o.Settings.RestartLimit != ha.AtOnce {
		o.Settings.RestartLimit = 0
	}
	limit := o.Settings.FailoverLimit
	o.Settings = o.Settings.WithDefaults()
	o.Settings.FailoverLimit = limit // a limit that is set is stricter than the default
	return o
}

// hooked reports whether the members have a hook.
func (o *Options) hooked() bool { return o.NodeHook != nil || o.Hook != nil }

const maxMembers = 9

// Cluster simulates a whole cluster in virtual time on one goroutine: members with their managers,
// servers, disks and clocks, a store, a network and a writing client. The managers use the real
// [ha.Decide]; everything else is simulated.
//
// Two clusters with the same options that receive the same calls at the same times produce
// byte-identical traces. A Cluster is not safe for concurrent use.
type Cluster struct {
	opt     Options
	set     ha.Settings
	keys    ha.Keys
	now     int64
	agenda  agenda
	members []*member
	draws   [(maxMembers + 2) * numDraws]uint32

	store     store
	cut       [maxMembers + 2][maxMembers + 2]bool
	lastTL    uint32
	writer    writer
	judge     judge
	foreign   foreign
	volume    volume
	other     other
	twin      twin
	pair      *twoHosts // nil if the store has hosts of its own
	requests  int
	decisions int64
	resets    int // machine resets caused by watchdogs
	left      int // managers that exited and left their servers running
	input     ha.Input

	intercept func(event) bool // used by an exploration to remove an event

	healed  bool // no new fault may start, and exited managers are restarted
	tracing bool
	story   []string

	archive    archive // nil unless WAL is archived
	checksData bool    // the managers check their data, and the source of a rejoin
	ledAt      int64   // when the operator last saw a primary or forced a failover

	groupOperator groupOperator

	restored int // number of times the whole group was restored; each restore discards the messages in flight
}

// NewCluster creates a cluster and starts its members. Nothing happens until the first call to Run.
func NewCluster(o Options) *Cluster {
	o = o.withDefaults()
	c := &Cluster{opt: o, set: o.Settings, keys: ha.KeysOf(clusterName), lastTL: 1, tracing: o.Trace}
	c.store.init(c)
	c.judge.init(c)
	for i := range o.Members {
		c.members = append(c.members, newMember(c, i))
	}
	if o.twoHosts {
		c.pair = newTwoHosts(c)
	}
	first := c.members[0].db
	if o.Source && o.Storage {
		c.twin.init(c)
	}
	if o.Source && o.Empty && !o.Storage {
		c.other.init(c)
	}
	if !o.Empty {
		first.create("7310000000000000001", o.Base)
		first.unserved = false
	}
	for i, m := range c.members {
		switch {
		case i >= o.Members-o.Late:
			continue
		case i > 0 && !o.Empty:
			m.db.copyOf(first)
			m.db.clean = true
		}
		// No client has written to any of these copies, so any of them may be used to create the cluster.
		m.db.unserved = !o.Empty && !o.Group && !o.Storage && !o.Shadow
		m.boot()
	}
	c.setUpStandbys()
	if o.Source && !o.Empty && !o.Storage {
		c.other.init(c)
	}
	if o.Shadow {
		c.foreign.init(c)
	}
	if o.Group {
		c.watchGroup()
	}
	if o.Storage {
		c.watchStorage()
	}
	c.writer.init(c)
	if slices.ContainsFunc(c.members, (*member).cascade) {
		c.watchFeeding()
	}
	return c
}

const clusterName = "sim"

// Run advances virtual time by d, stopping early if a rule is violated.
func (c *Cluster) Run(d time.Duration) {
	c.runUntil(c.now+int64(d), nil)
}

// runUntil advances virtual time to the given end time. It stops early if the callback returns true
// after an event.
func (c *Cluster) runUntil(end int64, done func() bool) bool {
	for len(c.agenda.heap) > 0 && c.agenda.heap[0].at <= end && c.judge.broken == "" {
		c.pair.update()
		e := c.agenda.next()
		c.now = e.at
		if c.intercept != nil && c.intercept(e) {
			continue
		}
		if e.m != nil {
			if e.m.run != e.run {
				continue
			}
			if e.m.frozen {
				e.m.held = append(e.m.held, e)
				continue
			}
		}
		e.do()
		c.judge.check()
		if done != nil && done() {
			return true
		}
	}
	if c.judge.broken == "" {
		c.now = end
	}
	return false
}

// after schedules a function to run in d nanoseconds.
func (c *Cluster) after(d int64, do func()) {
	c.agenda.add(event{at: c.now + max(d, 0), do: do})
}

// strictly schedules a function like Cluster.after, but an Exploration cannot delay the event.
func (c *Cluster) strictly(d int64, do func()) {
	c.agenda.add(event{at: c.now + max(d, 0), do: do, strict: true})
}

// Now returns how much virtual time has passed.
func (c *Cluster) Now() time.Duration { return time.Duration(c.now) }

// Broken returns the first rule violation, or nil. After a violation the cluster no longer
// advances.
func (c *Cluster) Broken() error {
	if c.judge.broken == "" {
		return nil
	}
	return &brokenRule{at: c.Now(), text: c.judge.broken}
}

// Primary returns the member whose server accepts writes, or "" when there is
// none.
func (c *Cluster) Primary() ha.MemberID {
	for _, m := range c.members {
		if m.writable() {
			return m.name
		}
	}
	return ""
}

// Members returns the names of all members.
func (c *Cluster) Members() []ha.MemberID {
	names := make([]ha.MemberID, len(c.members))
	for i, m := range c.members {
		names[i] = m.name
	}
	return names
}

// Term returns the latest term that was assigned.
func (c *Cluster) Term() ha.Term { return c.Records().Reign.Term }

// Records returns the cluster's current records in the store.
func (c *Cluster) Records() *ha.Cluster { return c.store.records() }

// State returns the state of a member's node, or [ha.StateStopped] if no node is running for the
// member.
func (c *Cluster) State(m ha.MemberID) ha.State {
	if x := c.member(m); x != nil && x.run != 0 && x.alive {
		return x.machine.State
	}
	return ha.StateStopped
}

// Acked returns the number of rows acknowledged to the client.
func (c *Cluster) Acked() int { return c.writer.acked }

// Lost returns how many acknowledged rows were missing on a primary after a
// failover. With synchronous replication it must be 0.
func (c *Cluster) Lost() int { return c.writer.lost }

// Doubles counts the events during which two servers accepted writes. It counts only the cases in
// which this is a documented limitation: there is no watchdog, or a lease was revoked manually.
func (c *Cluster) Doubles() int { return c.judge.doubles }

// Trace returns the events so far, one per line; see [Options].Trace.
func (c *Cluster) Trace() []string { return c.story }

func (c *Cluster) member(name ha.MemberID) *member {
	for _, m := range c.members {
		if m.name == name {
			return m
		}
	}
	return nil
}

// Network addresses of the participants that are not members.
const (
	atStore  = maxMembers
	atClient = maxMembers + 1
)

// reaches reports whether the network currently delivers messages from one address to another.
func (c *Cluster) reaches(from, to int) bool {
	if c.pair != nil && max(from, to) == atStore {
		return c.pair.reachesStore(min(from, to))
	}
	if c.pair.cutsLink() && from != to && max(from, to) < atStore {
		return false
	}
	return !c.cut[from][to]
}

// store is the simulated coordination store. It has a key-value tree and its own clock, and can be
// taken down.
type store struct {
	c       *Cluster
	tree    *kvtree.Tree
	ppm     int64
	down    bool
	stopped int64 // virtual time at which the store went down
	offset  int64 // total time for which the store was down

	decoded *ha.Cluster
	ends    map[dcs.LeaseID]time.Duration // expiry times on the store's clock
	ttls    map[dcs.LeaseID]time.Duration
	sweepAt int64
	dirty   bool

	savedWAL *kvtree.Tree // the records of saved WAL, which no manager watches
	backup   *kvtree.Backup
	restores int // number of restores; used to drop requests that were sent before a restore
}

// Resets returns how many machines were reset by their watchdogs.
func (c *Cluster) Resets() int { return c.resets }

// Left returns how many managers have exited and left their servers running; see Leave.
func (c *Cluster) Left() int { return c.left }
