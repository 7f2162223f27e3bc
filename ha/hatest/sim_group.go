// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"errors"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// This file simulates a group whose database elects its own leader (Options.Group). The group has
// terms, votes from a majority of reachable nodes, and a log that is committed when a majority has
// it. An election is a single event. Log entries and their confirmations take time and can be lost.
// As in real DCF, minority mode has no safeguards: a node in that mode needs only its own vote. A
// leader that is deposed or loses its majority exits.

// group holds the consensus state of one DCF node, both persistent and in-memory.
type group struct {
	term   int64
	voted  int // 1-based index of the member that this node voted for in the current term
	commit int // number of records that this node knows are committed and has applied
	// rosters holds the group's membership lists; see roleOf. The fields "starved" and "lacks"
	// simulate a leader that has removed WAL that this node needs. "starved" is that leader's 1-based
	// index, and "lacks" is the record count that this node must exceed before it can replicate again.
	rosters []roster
	starved int
	lacks   int

	applied  bool // the node has followed a leader since its start, so it refuses to remove committed entries
	role     ha.GroupRole
	leader   int // 1 + the index of the leader
	heard    int64
	minority bool
	votes    int
	jump     bool // the next election skips many terms
	ready    bool // this node has committed its first record as leader
	first    int
	match    [maxMembers]int
	answered [maxMembers]int64
	sending  [maxMembers]bool
}

const (
	groupElect = int64(time.Second)
	groupTick  = int64(100 * time.Millisecond)
	aloneStep  = 1000 // minority mode increases the term by this amount
)

var errNotElected = errors.New("hatest: the group has not elected this member")

// watchGroup runs each node of a group periodically.
func (c *Cluster) watchGroup() {
	for _, m := range c.members {
		c.after(c.span(m.i, drawNet, 0, time.Second), m.groupStep)
	}
}

// needed returns the number of votes that this node needs.
func (m *member) needed() int {
	if m.group.minority {
		return max(m.group.votes, 1)
	}
	return m.quorum()
}

// serves reports whether the server is running and responds.
func (m *member) serves() bool { return m.up && m.db.running && !m.db.hung && !m.copying }

func (m *member) groupStep() {
	c, g := m.c, &m.group
	c.after(groupTick+c.span(m.i, drawMisc, 0, 40*time.Millisecond), m.groupStep)
	if !m.serves() {
		return
	}
	if g.role == ha.GroupLeader {
		n := m.weight()
		for _, o := range c.members {
			if o != m && c.now-g.answered[o.i] < groupElect {
				n += m.weightOf(o)
			}
		}
		if n < m.needed() {
			m.groupEnd("the majority is lost")
			return
		}
		m.groupPump()
		return
	}
	patience := groupElect + c.span(m.i, drawMisc, 0, time.Second)
	if m.electable() && c.now-g.heard > patience {
		m.campaign(false)
	}
}

// groupStart initializes the node when its server starts.
func (m *member) groupStart() {
	g := &m.group
	*g = group{
		term: g.term, voted: g.voted, commit: min(g.commit, m.db.flushed), role: ha.GroupFollower, heard: m.c.now,
		rosters: g.rosters, starved: g.starved, lacks: g.lacks,
	}
	m.db.role, m.db.upstream = ha.RoleStandby, ha.Upstream{} // the group replicates to its nodes by itself
}

// groupEnd terminates the server of a deposed leader.
func (m *member) groupEnd(why string) {
	m.tell("server ends: %s", why)
	m.killServer()
	m.db.role = ha.RoleStandby
	m.group.role = ha.GroupUnknown
}

// meet updates the node's state when it sees another node's term.
func (m *member) meet(term int64) {
	g := &m.group
	if term <= g.term {
		return
	}
	led := g.role == ha.GroupLeader
	g.term = term
	g.voted = 0
	g.leader = 0
	g.role = ha.GroupFollower
	if led {
		m.groupEnd("its term is over")
	}
}

// behindOf reports whether the log of m ends before the log of o.
func (m *member) behindOf(o *member) bool {
	a, b := m.db, o.db
	if x, y := a.timelineAt(a.flushed), b.timelineAt(b.flushed); x != y {
		return x < y
	}
	return a.flushed < b.flushed
}

// campaign runs an election, requesting votes from all reachable voters. A forced election skips
// the preliminary check that the node has enough WAL to win.
func (m *member) campaign(forced bool) bool {
	c, g := m.c, &m.group
	reached := func(o *member) bool {
		same := o.group.minority == g.minority // nodes in different run modes ignore each other's requests
		return o != m && m.weightOf(o) > 0 && o.serves() && same && c.reaches(m.i, o.i) && c.reaches(o.i, m.i)
	}
	if !forced {
		n := m.weight()
		for _, o := range c.members {
			led := o.group.role == ha.GroupLeader || (o.group.leader != 0 && c.now-o.group.heard < groupElect*7/10)
			if reached(o) && !led && !m.behindOf(o) {
				n++
			}
		}
		g.role, g.leader = ha.GroupCandidate, 0
		if n < m.needed() {
			return false
		}
	}
	g.term++
	if g.jump {
		g.term, g.jump = g.term+aloneStep-1, false
	}
	g.voted = m.i + 1
	g.leader = 0
	g.role = ha.GroupCandidate
	n := m.weight()
	for _, o := range c.members {
		if !reached(o) || (n >= m.needed() && (forced || g.minority)) {
			continue
		}
		if o.group.term > g.term {
			m.meet(o.group.term)
			return false
		}
		o.meet(g.term)
		if o.serves() && o.group.voted == 0 && !m.behindOf(o) {
			o.group.voted, o.group.heard = m.i+1, c.now
			n++
		}
	}
	if n < m.needed() {
		return false
	}
	g.role = ha.GroupLeader
	g.leader = m.i + 1
	g.ready = false
	m.db.flushed = m.db.write(0, ownRecord, uint32(g.term))
	m.db.control, g.first = m.db.flushed, m.db.flushed
	g.match, g.sending = [maxMembers]int{}, [maxMembers]bool{}
	for i := range g.answered {
		g.answered[i] = c.now
	}
	m.tell("leads in term %d at %s", g.term, m.db.end())
	m.advance()
	m.groupPump()
	return true
}

// groupPump sends the other nodes the WAL that they lack.
func (m *member) groupPump() {
	c, g := m.c, &m.group
	if g.role != ha.GroupLeader || !m.serves() {
		return
	}
	for _, o := range c.members {
		if o == m || g.sending[o.i] || m.roleOf(o) == ha.GroupUnknown {
			continue
		}
		g.sending[o.i] = true
		term := g.term
		commit := g.commit
		served := m.db.served
		restored := c.restored
		log := m.db.log[:m.db.flushed:m.db.flushed]
		c.after(c.span(o.i, drawNet, 300*time.Microsecond, 5*time.Millisecond)+int64(o.slowNet), func() {
			same := func() bool {
				return m.serves() && m.db.served == served && g.term == term && g.role == ha.GroupLeader
			}
			if m.db.served == served && g.term == term {
				g.sending[o.i] = false
			}
			if !o.serves() || !c.reaches(m.i, o.i) || o.quiet || c.restored != restored {
				return
			}
			at, ok := o.append(m, term, log, commit)
			answer := o.group.term
			c.after(c.span(o.i, drawAck, 200*time.Microsecond, 3*time.Millisecond), func() {
				if !same() || !c.reaches(o.i, m.i) {
					return
				}
				if !ok {
					m.meet(answer)
					return
				}
				g.answered[o.i] = c.now
				g.match[o.i] = max(g.match[o.i], at)
				m.advance()
				if m.serves() && g.match[o.i] < m.db.flushed {
					m.groupPump()
				}
			})
		})
	}
}

// append accepts a leader's log. Conflicting entries are removed unless they were committed.
func (m *member) append(from *member, term int64, log []record, commit int) (int, bool) {
	g, db := &m.group, m.db
	if term < g.term {
		return 0, false
	}
	m.meet(term)
	if !m.serves() {
		return 0, false // this node was the leader, and has exited
	}
	if db.systemID != from.db.systemID {
		return 0, true // the sender belongs to a different group
	}
	g.role = ha.GroupFollower
	g.leader = from.i + 1
	g.heard = m.c.now
	if g.starved == g.leader {
		if db.flushed <= g.lacks {
			return 0, true
		}
		g.starved = 0 // the node has now received the records that the leader had removed
	}
	lo, hi := 0, min(len(log), db.flushed)
	for lo < hi { // binary search for the longest common prefix of the two logs
		if mid := (lo + hi + 1) / 2; log[mid-1] == db.log[mid-1] {
			lo = mid
		} else {
			hi = mid - 1
		}
	}
	if lo < len(log) {
		if lo < g.commit {
			m.c.judge.diverged(m, from, lo)
			if m.gate != nil && g.applied {
				return 0, true
			}
			m.tell("WAL after %s is overwritten by that of %s", db.lsn(lo), from.name)
			g.commit = lo
		}
		db.log = append(db.log[:lo:lo], log[lo:]...)
		db.flushed = len(db.log)
		db.control = min(max(db.control, lo), db.flushed)
		db.recycled = min(db.recycled, lo)
	}
	g.commit = max(g.commit, min(commit, len(log)))
	g.applied = true
	m.enrol(from, len(log))
	return len(log), true
}

// advance makes the leader commit the entries that enough voters have.
func (m *member) advance() {
	c, g := m.c, &m.group
	if g.role != ha.GroupLeader || !m.serves() {
		return
	}
	var at []int
	for _, o := range c.members {
		switch {
		case m.weightOf(o) == 0:
		case o == m:
			at = append(at, m.db.flushed)
		default:
			at = append(at, g.match[o.i])
		}
	}
	slices.SortFunc(at, func(a, b int) int { return b - a })
	if n := m.needed(); n <= len(at) && at[n-1] > g.commit && at[n-1] >= g.first {
		g.commit = at[n-1]
	}
	if !g.ready && g.commit >= g.first {
		g.ready = true
		m.db.role = ha.RolePrimary
		c.judge.groupLed(m)
		if m.alive {
			m.later(c.span(m.i, drawMisc, 100*time.Microsecond, 10*time.Millisecond), func() { m.decide(nil, true) })
		}
	}
	m.groupRelease()
}

// groupRelease acknowledges the rows that are committed.
func (m *member) groupRelease() {
	db, g := m.db, &m.group
	if !m.writable() || g.role != ha.GroupLeader || !g.ready {
		return
	}
	done := 0
	for done < len(db.waiting) && db.waiting[done].index <= g.commit {
		m.c.writer.acknowledged(m, db.waiting[done].row)
		done++
	}
	db.waiting = db.waiting[done:]
}

// Accepts reports whether a member's server accepts writes.
func (c *Cluster) Accepts(name ha.MemberID) bool {
	m := c.member(name)
	return m != nil && m.writable()
}

// performGroup executes the actions of a group's engine. It reports whether it has fully handled
// the action.
func (m *member) performGroup(a *ha.Action) (bool, error) {
	c := m.c
	db := m.db
	g := &m.group
	switch a.Kind {
	case ha.ActStart:
		switch {
		case m.copying || db.data != ha.DataPresent:
			return true, errNoData
		case db.running:
			return true, nil
		}
		if err := m.admitNode(a.Upstream); err != nil {
			return true, err
		}
		c.judge.startsNode(m)
		if err := db.start(ha.StartSpec{Mode: ha.StartStandby}); err != nil {
			return true, err
		}
		db.unserved = false
		m.groupStart()
		m.tell("server up at %s", db.end())
		return true, nil
	case ha.ActPromote:
		if !m.serves() {
			return true, errNotRunning
		}
		lead := (*member)(nil)
		if g.leader != 0 {
			lead = c.members[g.leader-1]
		}
		if lead == nil || lead == m || lead.group.role != ha.GroupLeader || !lead.serves() ||
			!c.reaches(m.i, lead.i) || !c.reaches(lead.i, m.i) || m.db.flushed < lead.db.flushed-2 {
			return true, errNotElected
		}
		lead.groupEnd("hands over")
		g.heard, g.leader = 0, 0
		for _, o := range c.members {
			o.group.heard = min(o.group.heard, c.now-groupElect)
		}
		if !m.campaign(false) {
			return true, errNotElected
		}
		return true, nil
	case ha.ActRegroup:
		if !m.serves() {
			return true, errNotRunning
		}
		return true, m.regroup(&a.Change)
	case ha.ActRunMode:
		if !m.serves() {
			return true, errNotRunning
		}
		m.tell("run mode %s, %d votes", a.RunMode, a.Votes)
		c.judge.runMode(m, a)
		// The election starts by itself when the node's wait for a leader times out.
		g.jump = a.RunMode == ha.RunMinority && !g.minority
		g.minority, g.votes = a.RunMode == ha.RunMinority, a.Votes
		m.advance()
		return true, nil
	}
	return false, nil
}

// groupCopied updates the node after its data was copied from another member.
func (m *member) groupCopied(up *member) {
	m.group = group{term: up.group.term, commit: min(up.group.commit, m.db.flushed)}
	m.enrol(up, m.db.flushed)
	m.c.judge.groups.copied(m, up)
}

// observeGroup adds the server's DCF status to the observation.
func (m *member) observeGroup(o *ha.Observation) {
	if !o.Answers && o.Data != ha.DataNone {
		return
	}
	c, g := m.c, &m.group
	out := &ha.Group{Node: m.i + 1, Role: g.role, Term: ha.Term(g.term), Leader: g.leader, Index: uint64(m.db.flushed)}
	if !o.Answers { // an unresponsive server is reported with its configured role
		out.Role = ha.GroupFollower
	}
	if own := m.roleOf(m); out.Role == ha.GroupFollower && own != ha.GroupUnknown {
		out.Role = own
	}
	if g.minority {
		out.Mode = ha.RunMinority
	}
	out.Majority = g.leader != 0 && (g.role == ha.GroupLeader || c.now-g.heard < groupElect)
	if !out.Majority && g.role != ha.GroupLeader {
		out.Leader = 0
	}
	if m.electable() && m.weight() < m.quorum() {
		out.Alone = m.weight()
	}
	for _, x := range c.members {
		n := ha.GroupNode{Node: x.i + 1, Role: m.roleOf(x), Weight: m.weightOf(x)}
		if n.Role == ha.GroupUnknown {
			continue
		}
		if g.role == ha.GroupLeader {
			n.Index = uint64(g.match[x.i])
		}
		out.Nodes = append(out.Nodes, n)
	}
	o.Group = out
	o.Upstream = ""
	o.Address = ""
	o.Writable = o.Writable && g.role == ha.GroupLeader && g.ready
	o.Streaming = out.Leader != 0 && out.Leader != out.Node
	if o.Streaming {
		o.Upstream = c.members[out.Leader-1].name
	}
}
