// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"errors"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/message/cause"
)

// twin is a simple model of another site's storage and its cluster (Options.Storage with
// Options.Source). The log is replicated from the writable site to the other one, either over a
// connection while both leaders are running, or synchronously by a storage array. A storage array
// allows writes from only one site, which the array's operator selects.
type twin struct {
	c      *Cluster
	log    []int32 // rows on the storage; those written by the other site are negative
	own    int32
	writes bool // the other site's cluster accepts writes
	array  bool
	near   bool // the storage array allows the site under test to write WAL
	far    bool // the storage array allows the other site to write WAL
	cut    bool
	down   bool
	idle   bool
	lags   bool
	closed bool // the other site was shut down cleanly, and has accepted no writes since
	split  bool // an operator has accepted that both clusters may accept writes
	tool   bool // another tool has configured the members' storage for a standby cluster
}

const twinAddress = "s1:5432"

func (t *twin) init(c *Cluster) {
	t.c = c
	d := dice{seed: mix(c.opt.Seed ^ 0x7419)}
	t.writes, t.array = d.oneIn(2), d.oneIn(2)
	t.near, t.far = !t.writes, t.writes
	c.after(int64(otherEvery), t.tick)
}

// source returns the replication source for the initial configuration of a new cluster's nodes. The
// new cluster's storage starts with a copy of the source's data.
func (t *twin) source() *ha.Source {
	if t.c == nil || !t.writes || t.c.Records().Reign.Term != 0 {
		return nil
	}
	return t.named()
}

func (t *twin) named() *ha.Source {
	return &ha.Source{Cluster: otherName, Addresses: []string{twinAddress}}
}

func (t *twin) tick() {
	t.c.after(int64(otherEvery), t.tick)
	if t.writes && !t.down && !t.idle {
		t.own--
		t.log, t.closed = append(t.log, t.own), false
	}
	t.copy(false)
}

// begins reports whether one log is a prefix of another. Rows are unique.
func begins(a, b []int32) bool {
	return len(a) <= len(b) && (len(a) == 0 || a[len(a)-1] == b[len(a)-1])
}

// copy replicates the log from the writable site to the other one. The parameter last is true
// during a primary's clean shutdown, when all remaining log records are sent.
func (t *twin) copy(last bool) {
	v := &t.c.volume
	leads := (*member)(nil)
	for _, m := range t.c.members {
		if m.serves() && v.knows[m.i] && v.primary == m.i+1 && m.db.role != ha.RoleStandby {
			leads = m
		}
	}
	switch {
	case t.cut || (t.near && t.far) || (!t.array && (t.down || leads == nil)):
	case t.writes && begins(v.log, t.log) && (leads == nil || leads.db.role != ha.RolePrimary):
		v.log = slices.Clone(t.log)
		v.rows = len(v.log)
	case !t.writes && begins(t.log, v.log) && (t.array || last || (leads.db.role == ha.RolePrimary && !t.lags)):
		t.log = slices.Clone(v.log)
	}
}

// takes reports whether the members' storage accepts a row. If an array has assigned that storage to
// the other site, the write fails and the server exits.
func (t *twin) takes(m *member, row int32) bool {
	if t.c == nil {
		return true
	}
	if t.array && !t.near {
		m.tell("the log is read-only here: the servers end")
		m.killServer()
		return false
	}
	v := &t.c.volume
	v.log = append(v.log, row)
	if t.array {
		t.copy(false)
	}
	return true
}

func (t *twin) end() ha.LSN { return t.c.opt.Base + ha.LSN(len(t.log))*0x100 }

// peers returns the other site's servers as a member sees them.
func (t *twin) peers() []ha.Peer {
	if t.cut || t.down {
		return nil
	}
	return []ha.Peer{{Address: twinAddress, Writable: t.writes, SystemID: t.c.members[0].db.systemID, Timeline: 1, LSN: t.end()}}
}

// turn sets which sites the storage array allows to write.
func (t *twin) turn(near, far bool) { t.near, t.far = near, far }

func (t *twin) do(what string) error {
	r := t.c.Records()
	promoting := r.RequestRev != 0 && r.Request.Kind == ha.RequestPromote
	switch what {
	case "stop":
		if t.writes && !t.down {
			t.copy(true)
			t.writes, t.closed = false, true
			t.c.tell("the other site is stopped in order at %s", t.end())
		}
	case "promote": // promote the other site, given the final WAL position of the cluster under test
		if r.FollowingRev == 0 || promoting || t.writes || t.down || t.end() < r.Following.End || (!begins(t.log, t.c.volume.log) && !begins(t.c.volume.log, t.log)) {
			return nil
		}
		t.turn(false, true)
		t.promote()
		t.c.judge.twinHasAll()
	case "seize": // promote the other site regardless of the cluster under test
		if !t.writes && !t.down && !promoting {
			t.split = true
			t.turn(true, true)
			t.promote()
		}
	case "take": // the other site takes over as the only writer after all local servers are lost
		if slices.ContainsFunc(t.c.members, func(m *member) bool { return m.db.running }) {
			return errors.New("this command requires all servers to be stopped")
		}
		t.turn(true, true)
		t.promote()
	case "crash", "lost", "failover":
		t.down = true
	case "start":
		t.down = false
	case "idle", "busy":
		t.idle = what == "idle"
	case "lag", "even":
		t.lags = what == "lag"
	case "cut", "reach":
		t.cut = what == "cut"
	case "tool":
		if slices.ContainsFunc(t.c.members, func(m *member) bool { return m.db.running }) {
			return errors.New("this command requires all servers to be stopped")
		}
		t.tool, t.c.volume.following = true, true
	default:
		return errors.New("want stop, promote, seize, crash, failover, start, idle, busy, lag, even, cut, reach, tool or take")
	}
	return nil
}

func (t *twin) promote() {
	t.writes, t.closed = true, false
	t.c.tell("the other site is promoted at %s", t.end())
}

// promoteUs requests the promotion of the cluster under test, and gives its site write access to
// the log.
func (t *twin) promoteUs(how string) {
	o := ha.Order{Kind: ha.OrderPromoteCluster, SourceStopped: !t.writes || how == "unseen", Force: how == "force", Reason: "move"}
	if t.closed {
		o.UpTo = t.end()
	}
	t.c.Order(o)
	if t.c.Records().RequestRev == 0 {
		return
	}
	t.split = t.split || (how != "" && t.writes)
	t.turn(true, t.writes)
}

// follows reports whether the cluster under test is the standby cluster.
func (c *Cluster) follows() bool { return c.Records().FollowingRev != 0 }

// switchBack is the last step of a run. It retries the switchover between the sites until the
// cluster under test accepts writes.
func (t *twin) switchBack(bound time.Duration) {
	c := t.c
	t.down = false
	t.lags = false
	t.idle = false
	t.cut = false
	idle := func() bool { return c.runUntil(c.now+int64(bound), func() bool { return c.Records().RequestRev == 0 }) }
	if !idle() {
		c.judge.fail("recovery: a request never finished: %s", c.unsettled())
		return
	}
	ahead := !begins(t.log, c.volume.log)
	if left := !c.follows() && !t.writes; t.split || (ahead && (left || !begins(c.volume.log, t.log))) {
		// The other site gets a new copy of the storage.
		t.writes = false
		t.log = slices.Clone(c.volume.log)
		t.split = false
	}
	if !c.follows() && mix(c.opt.Seed)%3 == 0 {
		t.turn(true, false)
		c.Settle(bound)
		if c.Primary() != "" {
			_ = doFollowCluster(c, []string{""})
			idle()
			_ = t.do("promote")
		}
	}
	for range 4 {
		if !c.follows() {
			t.turn(true, false)
			return
		}
		if !c.Settle(bound) {
			c.judge.fail("recovery: the standby cluster did not become stable within %v: %s", bound, c.unsettled())
			return
		}
		_ = t.do("stop")
		t.promoteUs("")
		if !idle() {
			c.judge.fail("recovery: the request to promote the cluster never finished: %s", c.unsettled())
			return
		}
		if c.follows() && t.end() >= c.Records().Following.End {
			_ = t.do("promote") // the switchover was refused; resume the other site so that it sends the missing WAL
		}
	}
	if c.follows() {
		c.judge.fail("recovery: the standby cluster is not promoted: %s", c.unsettled())
	}
}

// markStorage records in the control file whether the storage belongs to a standby cluster.
func (c *Cluster) markStorage(following bool) {
	v := &c.volume
	v.following = following
	v.lateMark = following && !c.follows()
	v.unwatched = v.unwatched && v.lateMark
}

// noteUnwatched records that the managers can no longer tell a late start from the work of another tool. That tool stops
// all servers before it makes the storage follow. Only a manager that has watched a running server ever since, or that
// finds its server still running as the primary, can rule it out.
func (c *Cluster) noteUnwatched() {
	watches := func(m *member) bool { return m.alive && !m.frozen && m.db.running }
	watchesPrimary := func(m *member) bool { return watches(m) && m.db.role == ha.RolePrimary }
	switch v := &c.volume; {
	case !v.lateMark:
	case !slices.ContainsFunc(c.members, watches):
		v.unwatched = true
	case slices.ContainsFunc(c.members, watchesPrimary):
		v.unwatched = false
	}
}

// promoteStorage acts as the managers advise if they leave the servers stopped for that reason: it promotes the storage
// with the database's own tool. The managers must not do so, because the other site may have taken over in the meantime.
func (c *Cluster) promoteStorage() {
	waits := func(m *member) bool { return m.alive && m.machine.ProblemCode == cause.StorageNotTaken }
	if !c.volume.unwatched || !slices.ContainsFunc(c.members, waits) {
		return
	}
	c.tell("the operator stops all servers and promotes the storage")
	for _, m := range c.members {
		if m.db.running {
			m.killServer()
		}
	}
	c.markStorage(false)
}

// twinCheck runs after every event. It checks that no server of a standby cluster runs in primary
// cluster mode (rule F8) or accepts writes (F1), and that only one site writes (F7).
func (j *judge) twinCheck() {
	j.c.noteUnwatched()
	t, follows := &j.c.twin, j.c.store.records().FollowingRev != 0
	for _, m := range j.c.members {
		switch {
		case !m.up || !m.db.running:
		case t.tool && !follows && !m.sharer.following:
			j.fail("F8: the server of %s runs in primary cluster mode on storage that another tool configured as a standby", m.name)
		case follows && !m.sharer.following:
			j.fail("F8: the server of %s runs in primary cluster mode in a standby cluster", m.name)
		case follows && m.db.role == ha.RolePrimary:
			j.fail("F1: the server of %s accepts writes in a standby cluster", m.name)
		case t.writes && !t.split && m.db.role == ha.RolePrimary && j.c.volume.knows[m.i] && (!t.array || t.near):
			j.fail("F7: %s and the other site both accept writes, but no operator has acknowledged the risk of split brain", m.name)
		}
	}
}

// twinStored checks that the cluster changes between the primary and standby roles only as rule F2
// allows. It runs whenever the records change.
func (j *judge) twinStored(r *ha.Cluster) {
	was := j.following
	j.following = r
	if was == nil || (was.FollowingRev == 0) == (r.FollowingRev == 0) {
		return
	}
	if r.FollowingRev != 0 {
		if end := j.c.members[0].end(); was.Identity.SystemID != "" && r.Following.End != end {
			j.fail("F2: the cluster follows another cluster from position %s, but its WAL ends at %s", r.Following.End, end)
		}
		j.c.tell("the cluster follows the other site")
		return
	}
	j.c.tell("the cluster is no longer a standby cluster")
	if was.RequestRev == 0 || was.Request.Kind != ha.RequestPromote {
		j.fail("F2: the cluster is promoted without an operator's request")
		return
	}
	if v, t := &j.c.volume, &j.c.twin; !was.Request.Force && was.Request.UpTo != 0 && t.closed && !begins(t.log, v.log) {
		j.fail("F3: the cluster is promoted at %s but is missing rows from the other site, whose WAL ended at %s", j.c.members[0].end(), t.end())
	}
}

// twinHasAll checks that after a planned switchover, the other site has every row that this cluster
// acknowledged.
func (j *judge) twinHasAll() {
	has := map[int32]bool{}
	for _, row := range j.c.twin.log {
		has[row] = true
	}
	for row := range j.c.writer.rows {
		if w := &j.c.writer.rows[row]; w.acked && !w.lost && !has[int32(row)] {
			j.fail("F3: the other site is promoted at %s and lacks row %d", j.c.twin.end(), row)
			return
		}
	}
}
