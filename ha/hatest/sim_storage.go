// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"errors"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
)

// This file simulates storage that all members share (Options.Storage). The storage accepts writes
// only from registered hosts, and a fenced host notices that it is fenced only at its next write.
// Each member has two servers, one for the storage and one for the database. Twice a second they
// ask their host's agent for the list of members and the owners of the locks. The agent runs in the
// manager's process and reads this information from the store. When a server learns that it owns
// the database lock, it runs a reform with all listed members (see sim_reform.go) and becomes
// primary. A frozen server acts on outdated information when it resumes.

// volume models the storage that all members share.
type volume struct {
	knows   [maxMembers]bool // hosts that may write
	primary int              // 1-based index of the primary recorded in the control file
	stable  uint64           // bitmap of the members that took part in the last reform
	runs    [maxMembers]int  // incarnation of each member's server
	rows    int
	log     []int32 // the written rows; kept only if another site replicates them

	following bool // the control file marks a standby cluster, so the next reform creates a main standby
	clean     bool // the last primary shut down cleanly
	lateMark  bool // a start that was ordered before the cluster's promotion has set following since
	unwatched bool // no manager can rule out that another tool has set it; see noteUnwatched
}

// sharer holds the in-memory state of a member's servers on shared storage, from their start until
// they exit.
type sharer struct {
	told      bool // the server was told that it owns the database lock, and has not released the lock
	reforming bool
	main      bool // its dssserver writes the volume's metadata
	failing   bool // the host has lost its path to the storage
	asleep    bool // the whole host is suspended
	handing   bool // the server is in a reform that hands the database lock to another member
	asked     int  // number of requests sent to the agent; they are sent one at a time
	following bool // its servers were started for a standby cluster

	since   int64 // when the database was started
	reform  int64 // when the last reform that included this member began
	hung    int64 // when the server began to hang; 0 once it has responded again
	joined  bool  // the server has completed a reform with the other members
	answers int64 // when the database starts responding after it has joined
}

const (
	shareEvery   = int64(500 * time.Millisecond)
	agentTimeout = int64(4 * time.Second)
)

var (
	errFenced    = errors.New("hatest: this host is not registered with the storage")
	errKick      = errors.New("hatest: the host is still registered at the storage")
	errNoReform  = errors.New("hatest: the primary is unreachable, or a reform is pending")
	errNoStorage = errors.New("hatest: the storage is unreachable")
)

// watchStorage schedules the periodic work of each member's servers.
func (c *Cluster) watchStorage() {
	for _, m := range c.members {
		c.after(c.span(m.i, drawNet, 0, 500*time.Millisecond), m.storageStep)
	}
}

// once runs a function as soon as the host and its servers are running. The function is dropped if
// the servers have restarted in the meantime. Servers that resume from a freeze thus act on what
// they knew before they froze.
func (m *member) once(served int, do func()) {
	switch {
	case !m.up || !m.db.running || m.db.served != served:
	case m.db.hung || m.sharer.asleep:
		m.c.after(int64(20*time.Millisecond), func() { m.once(served, do) })
	default:
		do()
	}
}

// askAgent asks this host's agent to read the records from the store. There is no response if the
// agent or the store is down. A lock change that got no response may still reach the store later.
// The agent therefore rewrites the lock's record before it next reports an owner, so that the
// delayed change fails its revision check.
func (m *member) askAgent(then func(r *ha.Cluster)) {
	m.atAgent(func(r *ha.Cluster) []dcs.Txn {
		if !m.doubt {
			return nil
		}
		return []dcs.Txn{m.c.rewrite(ha.ResourceDSS, r), m.c.rewrite(ha.ResourceDMS, r)}
	}, 0, func(r *ha.Cluster, err error) {
		if err == nil {
			m.doubt = false
			then(r)
		}
	})
}

// askLock asks the agent to change the owner of a lock.
func (m *member) askLock(name string, f func(*ha.Resource) bool, then func(err error)) {
	late := int64(0)
	if m.c.chance(m.i, drawFate, 12) && !m.c.healed {
		late = m.c.span(m.i, drawFate, 0, 12*time.Second)
	}
	m.atAgent(func(r *ha.Cluster) []dcs.Txn {
		old, rev := m.c.resource(name, r)
		next := old.Clone()
		if !f(&next) || !next.Seal(old, r.Revision) {
			return []dcs.Txn{{If: []dcs.Cond{{Key: "never", Modified: 1}}}}
		}
		m.doubt = true
		return []dcs.Txn{m.c.writing(name, &next, rev)}
	}, late, func(_ *ha.Cluster, err error) {
		m.doubt = false
		then(err)
	})
}

func (c *Cluster) resource(name string, r *ha.Cluster) (*ha.Resource, dcs.Revision) {
	if name == ha.ResourceDSS {
		return &r.DSS, r.DSSRev
	}
	return &r.DMS, r.DMSRev
}

func (c *Cluster) writing(name string, x *ha.Resource, rev dcs.Revision) dcs.Txn {
	key := c.keys.Resource(name)
	return dcs.Txn{If: []dcs.Cond{{Key: key, Modified: rev}}, Then: []dcs.Op{{Key: key, Value: encoded(x)}}}
}

func (c *Cluster) rewrite(name string, r *ha.Cluster) dcs.Txn {
	x, rev := c.resource(name, r)
	if rev == 0 {
		return dcs.Txn{}
	}
	return c.writing(name, x, rev)
}

// atAgent makes the agent read the records, compute changes, and commit them after the given delay.
func (m *member) atAgent(change func(*ha.Cluster) []dcs.Txn, late int64, then func(r *ha.Cluster, err error)) {
	c := m.c
	run := m.run
	served := m.db.served
	began := m.c.now
	m.sharer.asked++
	asked := m.sharer.asked
	lives := func() bool { return m.alive && !m.frozen && m.run == run && !m.sharer.asleep }
	if !lives() {
		return
	}
	way := func() int64 {
		return c.span(m.i, drawStore, 200*time.Microsecond, 4*time.Millisecond) + m.storeDelay(drawStore)
	}
	c.after(way(), func() {
		if c.store.down || !c.reaches(m.i, atStore) || !c.reaches(atStore, m.i) || !lives() {
			return
		}
		txns := change(c.store.records())
		again := int64(0)
		if len(txns) > 0 {
			again = way() + late
		}
		c.after(again, func() {
			if c.store.down || !c.reaches(m.i, atStore) {
				return
			}
			var err error
			for _, txn := range txns {
				if _, bad := c.store.tree.Commit(txn, c.store.time()); bad != nil {
					err = bad
				}
				c.store.changed()
			}
			r := c.store.records()
			if !c.reaches(atStore, m.i) {
				return
			}
			c.after(way(), func() {
				if lives() && c.now-began < agentTimeout { // a later response is dropped
					m.once(served, func() {
						if m.sharer.asked == asked {
							then(r, err)
						}
					})
				}
			})
		})
	})
}

func (m *member) dssID() uint32 { return uint32(m.i) }
func (m *member) dmsID() uint32 { return uint32(m.i) + ha.DMSOffset }

// storageStep simulates the periodic work of a member's servers. It runs twice a second.
func (m *member) storageStep() {
	c := m.c
	c.after(shareEvery+c.span(m.i, drawMisc, 0, 60*time.Millisecond), m.storageStep)
	if !m.serves() || m.sharer.asleep || m.sharer.handing {
		return
	}
	m.askAgent(func(r *ha.Cluster) {
		m.checkDSSLock(r)
		owner := r.DMS.Holder(ha.LockReformer)
		switch {
		case r.DMS.Doubtful(ha.LockReformer) || owner == nil:
		case owner.ID != m.dmsID():
			m.sharer.told = false
		default:
			m.sharer.told = true
			m.judgeReform(r)
		}
	})
}

// checkDSSLock simulates the dssserver's periodic check of the DSS lock. The lock's owner writes the
// volume's metadata, and if the lock is free, the first server to request it becomes the owner.
func (m *member) checkDSSLock(r *ha.Cluster) {
	owner := r.DSS.Holder(ha.LockDSS)
	switch {
	case r.DSS.Doubtful(ha.LockDSS):
	case owner == nil:
		take := func(x *ha.Resource) bool { return x.Take(ha.LockDSS, m.dssID()) }
		m.askLock(ha.ResourceDSS, take, func(error) {})
	default:
		m.sharer.main = owner.ID == m.dssID()
	}
}

func (m *member) poke() {
	if m.alive {
		m.later(m.c.span(m.i, drawMisc, 100*time.Microsecond, 10*time.Millisecond), func() { m.decide(nil, true) })
	}
}

// stored reports whether the storage accepts a write from this host. A server whose write is
// rejected exits.
func (m *member) stored() bool {
	if m.c.volume.knows[m.i] && !m.sharer.failing {
		return true
	}
	m.tell("the storage refuses its write: the servers end")
	m.killServer()
	return false
}

// storageWrite writes one of the client's rows to the shared storage.
func (w *writer) storageWrite(m *member) {
	c, db := w.c, m.db
	row, served := int32(len(w.rows)), db.served
	w.rows = append(w.rows, rowState{})
	c.after(c.span(m.i, drawMisc, 100*time.Microsecond, 4*time.Millisecond), func() {
		m.once(served, func() {
			if db.role != ha.RolePrimary || m.stuck() || !m.stored() {
				return
			}
			if !c.twin.takes(m, row) {
				return
			}
			c.volume.rows++
			if c.reaches(m.i, atClient) {
				w.rows[row].acked = true
				w.acked++
			}
		})
	})
}

// driveStorage executes the multi-step actions of an engine on shared storage. It reports whether
// it has handled the action.
func (m *member) driveStorage(a *ha.Action, took int64, how Fate) bool {
	c := m.c
	run := m.run
	barrier := m.barrier
	over := func() bool { return m.barrier != barrier || !m.up }
	// awake delays a step of the action while the host is frozen, and runs it once the host resumes.
	var awake func(d int64, do func())
	awake = func(d int64, do func()) {
		c.after(d, func() {
			if m.sharer.asleep && m.up {
				awake(int64(20*time.Millisecond), do)
				return
			}
			do()
		})
	}
	switch a.Kind {
	case ha.ActStart:
		took = max(took, m.startTime())
		if how == FateLate || how == FateSlow {
			took = max(took, m.clock.span(a.Limit)-int64(10*time.Millisecond))
		}
		awake(took/2, func() {
			if over() {
				m.report(a, 0, run, errInterrupted)
				return
			}
			if m.sharer.failing {
				m.report(a, how, run, errNoStorage)
				return
			}
			if !m.db.running {
				c.volume.knows[m.i] = true
				m.opening = m.barrier + 1
			}
			var up func()
			up = func() {
				switch {
				case over():
					m.report(a, 0, run, errInterrupted)
				case m.masterGone():
					awake(int64(100*time.Millisecond), up)
				default:
					m.report(a, how, run, m.startSharing(a.Following))
				}
			}
			awake(took/2, up)
		})
	case ha.ActKick:
		awake(took, func() { m.kick(a, how, run) })
	case ha.ActPromote:
		awake(took, func() { m.handLock(a, how, run) })
	default:
		return false
	}
	return true
}

func (m *member) startSharing(following bool) error {
	if m.db.running {
		return nil
	}
	if err := m.db.start(ha.StartSpec{Mode: ha.StartStandby}); err != nil {
		return err
	}
	m.sharer = sharer{failing: m.sharer.failing, asleep: m.sharer.asleep, since: m.c.now, reform: m.c.now, following: following}
	m.c.markStorage(following) // each server that starts sets this for the whole cluster
	if following {
		m.tell("servers up as those of a standby cluster")
		return nil
	}
	m.tell("servers up")
	return nil
}

// kick revokes another host's access to the storage and verifies the result. Only a host that is
// registered with the storage can do this.
func (m *member) kick(a *ha.Action, how Fate, run int) {
	c, v := m.c, &m.c.volume
	if !m.up || !v.knows[m.i] || m.sharer.failing {
		m.report(a, how, run, errFenced)
		return
	}
	if v.knows[a.Host] && !(c.chance(m.i, drawHook, 6) && !c.healed) { // the fencing command does not report volumes that it has skipped
		c.members[a.Host].tell("is fenced by %s", m.name)
		v.knows[a.Host] = false
	}
	c.after(c.span(m.i, drawEngine, time.Millisecond, 30*time.Millisecond), func() {
		if v.knows[a.Host] {
			m.report(a, how, run, errKick)
			return
		}
		m.report(a, how, run, nil)
	})
}

// handLock simulates a switchover between the servers: the primary steps down and gives the lock to
// this member, which then takes over.
func (m *member) handLock(a *ha.Action, how Fate, run int) {
	c, served := m.c, m.db.served
	p := (*member)(nil)
	if c.volume.primary != 0 {
		p = c.members[c.volume.primary-1]
	}
	if p == nil || p == m || !m.serves() || !p.writable() || !m.together(p) ||
		p.sharer.reforming || c.volume.stable&(1<<m.i) == 0 || !m.sharer.joined || m.stuck() {
		m.report(a, how, run, errNoReform)
		return
	}
	p.tell("gives up being primary for %s", m.name)
	p.db.role = ha.RoleStandby
	p.sharer.handing = true
	was := p.db.served
	c.after(agentTimeout+int64(time.Second), func() { // the request times out
		if p.db.served == was {
			p.once(was, func() { p.sharer.handing = false })
		}
	})
	p.poke()
	give := func(x *ha.Resource) bool { return x.Transfer(ha.LockReformer, p.dmsID(), m.dmsID()) }
	p.askLock(ha.ResourceDMS, give, func(err error) {
		p.sharer.handing = false
		if err != nil {
			m.report(a, how, run, errNoReform)
			return
		}
		p.sharer.told = false
		c.after(c.span(m.i, drawEngine, 20*time.Millisecond, 300*time.Millisecond), func() {
			m.once(served, func() {
				if !m.stored() {
					m.report(a, how, run, errFenced)
					return
				}
				c.volume.primary = m.i + 1
				m.db.role = ha.RolePrimary
				m.sharer.told = true
				m.tell("primary by switchover")
				c.judge.ruled(m)
				m.report(a, how, run, nil)
				m.poke()
			})
		})
	})
}

// end returns the end of the member's WAL. On shared storage, all members have the same WAL.
func (m *member) end() ha.LSN {
	if m.c.opt.Storage {
		return m.c.opt.Base + ha.LSN(m.c.volume.rows)*0x100
	}
	return m.db.end()
}

// observeStorage adds this host's view of the shared storage to the observation.
func (m *member) observeStorage(o *ha.Observation) {
	o.Storage = &ha.Attachment{Instance: m.i, Fenced: !m.c.volume.knows[m.i], Dual: m.c.twin.c != nil,
		Follows: m.c.volume.following, Together: ones(m.c.volume.stable)}
	o.Upstream, o.Address = "", ""
	o.LSN = m.end()
	o.Applied = m.end()
	o.Timeline = 1
	if t := &m.c.twin; t.c != nil {
		o.Clean = !o.Running && m.c.volume.clean
		o.Streaming = m.db.role == ha.RoleMainStandby && t.writes && !t.cut && !t.down
	}
	switch {
	case !o.Answers:
	case !m.sharer.joined || m.c.now < m.sharer.answers:
		o.Answers = false
		o.Writable = false
		o.Role = ha.RoleUnknown
		o.Problem = "no answer before the first reform"
	case m.stuck():
		o.Writable, o.Problem = false, "sessions wait for a reform"
	default:
		m.sharer.hung = 0
		o.Streaming = o.Streaming || o.Role == ha.RoleStandby
	}
}

// Suspend freezes a whole host: its manager, its servers and all their operations in progress.
func (c *Cluster) Suspend(name ha.MemberID) {
	if m := c.member(name); m != nil && m.up && !m.sharer.asleep {
		m.tell("the host freezes")
		m.sharer.asleep = true
		c.pair.suspends(m)
		c.HangServer(name)
		c.Freeze(name)
	}
}

// Awake resumes a suspended host.
func (c *Cluster) Awake(name ha.MemberID) {
	if m := c.member(name); m != nil && m.sharer.asleep {
		m.tell("the host goes on")
		m.sharer.asleep = false
		c.pair.resumes(m)
		c.WakeServer(name)
		c.Thaw(name)
	}
}

// LoseStorage disconnects a host from the storage, or reconnects it.
func (c *Cluster) LoseStorage(name ha.MemberID, lost bool) {
	if m := c.member(name); m != nil && c.opt.Storage {
		m.sharer.failing = lost
	}
}

// KillStorageServer kills a member's dssserver, which also terminates the database.
func (c *Cluster) KillStorageServer(name ha.MemberID) {
	if m := c.member(name); m != nil && m.up && m.db.running && c.opt.Storage {
		m.tell("dssserver is killed, and the database ends")
		m.killServer()
	}
}
