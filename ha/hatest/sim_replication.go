// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// stream is a standby's connection to its upstream.
type stream struct {
	up        *member // the upstream, or nil if there is none
	connected bool
	gen       int  // incremented for each connection; messages sent on an older one are dropped
	inflight  bool // WAL is in transit to the standby
	acking    bool // an acknowledgement is in transit to the upstream
	acked     int  // number of WAL records that the standby has acknowledged as flushed
	stalled   int64
	heard     int64 // when the upstream was last known to be alive
	told      bool  // the node has been notified that the upstream is not responding
	trying    bool  // a new connection attempt is scheduled
}

const (
	reconnectAfter = 300 * time.Millisecond
	// receiverTimeout is how long a silent connection is considered alive.
	receiverTimeout = 3 * time.Second
)

// meets reports whether the servers of two machines can communicate now.
func (m *member) meets(up *member) bool {
	return m != up && !m.quiet && m.up && up.up && up.db.running && !up.db.hung && m.c.reaches(m.i, up.i) && m.c.reaches(up.i, m.i)
}

// reconnect closes a server's replication connection if its role or upstream has changed, or if it
// has restarted. It then opens the connection that the server now needs.
func (m *member) reconnect() {
	m.disconnect()
	m.connect()
}

func (m *member) disconnect() {
	if m.stream.connected && m.watches() {
		// Treat the upstream as alive until now. If it had been silent for long, the node would
		// already have been notified.
		m.parted = m.c.now
		if p := m.db.upstream.Patience; p > 0 && m.silent() >= p {
			m.parted = m.stream.heard
		}
		m.poke()
	}
	if st := &m.stream; st.connected {
		m.streamedAt = m.c.now
		m.ended = endedStream{standby: m, up: st.up, served: st.up.db.served, acked: st.acked, heard: m.c.now - int64(m.unheard())}
	}
	gen, trying := m.stream.gen+1, m.stream.trying
	m.stream = stream{gen: gen, trying: trying}
}

// endedStream is a connection that a standby has closed.
type endedStream struct {
	standby, up *member
	served      int // identifies which run of the upstream's server served the stream
	acked       int
	heard       int64
}

// seems reports whether the upstream has not yet noticed that the standby closed the connection.
func (l *endedStream) seems(up *member) bool {
	return l.up == up && l.served == up.db.served && up.c.now-l.heard < int64(receiverTimeout) && !(l.standby.up && up.c.reaches(l.standby.i, up.i))
}

// hears reports whether the member's engine knows how long each standby has been silent. Three in
// four simulated engines do.
func (m *member) hears() bool { return mix(m.c.opt.Seed^0x4ea5^uint64(m.i))%4 != 0 }

// serverGone closes all connections of a server that has exited.
func (m *member) serverGone() {
	m.disconnect()
	for _, s := range m.c.members {
		if s.stream.up == m {
			s.disconnect()
			s.retry()
		}
	}
}

// watches reports whether the member's engine signals the end of a stream immediately. Half of the
// simulated engines do.
func (m *member) watches() bool { return mix(m.c.opt.Seed^uint64(m.i))%2 == 0 }

// alarm returns how long the upstream must be silent before the member's engine notifies its node.
// Half of the engines that watch their stream send this notification.
func (m *member) alarm() time.Duration {
	if !m.watches() || mix(m.c.opt.Seed^uint64(m.i))%4 != 0 {
		return 0
	}
	return m.db.upstream.Patience
}

// listen simulates the WAL receiver's keepalive for engines that monitor their stream. The receiver
// pings the upstream if nothing has arrived for half of the receiver timeout.
func (m *member) listen() {
	p, gen := m.db.upstream.Patience, m.stream.gen
	if p == 0 || !m.watches() {
		return
	}
	wait := p / 2
	if left := p - m.silent(); left > 0 {
		wait = min(wait, left)
	}
	m.c.after(int64(wait), func() {
		if m.stream.gen != gen || !m.stream.connected {
			return
		}
		silent := m.silent() >= p
		if silent && !m.stream.told && m.alarm() != 0 {
			m.poke()
		}
		if silent && !m.stream.told {
			m.giveUp()
		}
		m.stream.told = silent
		m.listen()
	})
}

// giveUp closes a monitored stream when the WAL receiver times out. It adds a short delay, because
// the receiver checks its timeout only ten times a second. A hung receiver keeps the stream open.
func (m *member) giveUp() {
	gen, after := m.stream.gen, mix(m.c.opt.Seed^uint64(m.c.now))%uint64(100*time.Millisecond)
	m.c.after(int64(after), func() {
		if m.stream.gen == gen && m.stream.connected && !m.quiet && !m.db.hung && m.silent() >= m.db.upstream.Patience {
			m.disconnect()
			m.retry()
		}
	})
}

func (m *member) retry() {
	if m.stream.trying || m.db.role != ha.RoleStandby || m.db.upstream.Address == "" {
		return
	}
	m.stream.trying = true
	m.c.after(int64(reconnectAfter), func() {
		m.stream.trying = false
		m.connect()
	})
}

// connect tries to start streaming replication on a standby, and schedules a retry if that fails.
func (m *member) connect() {
	db, c := m.db, m.c
	if m.stream.connected || !m.up || !db.running || db.hung || db.role != ha.RoleStandby || db.data != ha.DataPresent {
		return
	}
	up := c.serverOf(db.upstream)
	if up == nil {
		return
	}
	if c.now >= m.reading && !up.refuses && db.systemID == up.db.systemID && m.meets(up) && !up.copying && !db.beginsOf(up.db) {
		// The receiver appears to stream for a third of the time on average, independently of its
		// node's observations.
		m.flicker = c.now + int64(mix(c.opt.Seed^uint64(c.now))%uint64(reconnectAfter*2/3))
		if m.inStep {
			m.flicker = c.now + int64(reconnectAfter) + int64(time.Millisecond)
		}
	}
	if c.now < m.reading || !m.mayReceive(up) || m.full || up.refuses || up.address() != db.upstream.Address ||
		up.copying || db.systemID != up.db.systemID || !m.meets(up) || !db.beginsOf(up.db) {
		m.retry()
		return
	}
	m.stream.up = up
	m.stream.connected = true
	m.stream.heard = c.now
	db.damage, m.waits = damage{}, false
	m.stream.gen++
	c.judge.follows(m)
	m.listen()
	m.ack()
	m.pump()
}

// pump sends a standby the WAL that it lacks.
func (m *member) pump() {
	st, c := &m.stream, m.c
	if !st.connected || st.inflight || m.db.flushed >= st.up.db.flushed {
		return
	}
	st.inflight = true
	up, gen := st.up, st.gen
	batch := up.db.log[m.db.flushed:up.db.flushed:up.db.flushed]
	delay := c.span(m.i, drawNet, 300*time.Microsecond, 5*time.Millisecond) + int64(m.slowNet) + c.resent(m.i)
	c.after(delay, func() {
		if st.gen != gen {
			return
		}
		st.inflight = false
		if !c.reaches(up.i, m.i) || m.db.hung || m.quiet {
			m.stall()
			return
		}
		m.db.receive(batch)
		m.ack()
		m.pump()
		for _, s := range c.members {
			if s.stream.up == m {
				s.pump()
			}
		}
	})
}

// ack reports the flushed position to the upstream.
func (m *member) ack() {
	st, c := &m.stream, m.c
	if !st.connected || st.acking || st.acked == m.db.flushed {
		return
	}
	st.acking = true
	pos, gen := m.db.flushed, st.gen
	c.after(c.span(m.i, drawAck, 200*time.Microsecond, 3*time.Millisecond)+c.resent(m.i), func() {
		if st.gen != gen {
			return
		}
		st.acking = false
		if !c.reaches(m.i, st.up.i) || m.quiet {
			m.stall()
			return
		}
		st.acked = pos
		st.up.release()
		m.ack()
	})
}

// stall records that a message was lost. The connection is closed if messages keep getting lost.
func (m *member) stall() {
	st, c := &m.stream, m.c
	if st.stalled != 0 {
		return
	}
	st.stalled = c.now
	gen, since := st.gen, c.now
	c.after(int64(receiverTimeout), func() {
		if st.gen == gen && st.stalled == since {
			m.disconnect()
			m.retry()
		}
	})
}

// silent returns the time since the standby last heard from its upstream. Responses to the WAL
// receiver's pings count as contact.
func (m *member) silent() time.Duration {
	if m.meets(m.stream.up) {
		// Both the ping and its response took time to arrive.
		m.stream.heard = max(m.stream.heard, m.c.now-m.c.resent(m.i)-m.c.resent(m.i))
	}
	return time.Duration(m.c.now - m.stream.heard)
}

// unheard returns the time since the upstream last received a message from this standby.
func (m *member) unheard() time.Duration {
	if m.meets(m.stream.up) {
		return 0
	}
	return time.Duration(m.c.now - m.stream.heard)
}

// resume retransmits lost messages after the network has changed.
func (m *member) resume() {
	if m.stream.connected && m.meets(m.stream.up) {
		m.stream.stalled = 0
		m.ack()
		m.pump()
	}
}

// drained reports whether every connected standby can receive the rest of the WAL.
func (m *member) drained() bool {
	for _, s := range m.c.members {
		if s.stream.connected && s.stream.up == m && (!s.meets(m) || s.db.hung) {
			return false
		}
	}
	return true
}

// stopCleanly sends the rest of the WAL to the connected standbys and stops the server.
func (m *member) stopCleanly() {
	if t := &m.c.twin; t.c != nil && m.writable() && m.c.volume.knows[m.i] {
		if m.reformDue() {
			m.tell("a reform begins while the server stops: it ends by force")
			m.killServer()
			return
		}
		t.copy(true)
		m.c.volume.clean = true
	}
	m.db.stop()
	for _, s := range m.c.members {
		if s.stream.connected && s.stream.up == m {
			s.db.receive(m.db.log[s.db.flushed:m.db.flushed:m.db.flushed])
			for _, child := range m.c.members {
				if child.stream.up == s {
					child.pump()
				}
			}
		}
	}
}

// release acknowledges to the client the rows that enough synchronous standbys have confirmed.
func (m *member) release() {
	db := m.db
	if m.c.opt.Group {
		m.advance()
		m.groupPump()
		return
	}
	if !m.writable() || len(db.waiting) == 0 {
		return
	}
	safe := db.flushed
	if k := db.sync.K; k > 0 {
		m.c.judge.counts(m, db.sync)
		var acks [maxMembers]int
		n := 0
		for _, s := range m.c.members {
			if s.stream.connected && s.stream.up == m && db.sync.Has(s.called()) {
				acks[n] = s.stream.acked
				n++
			}
		}
		if n < k {
			return
		}
		slices.Sort(acks[:n])
		safe = min(safe, acks[n-k])
	}
	done := 0
	for done < len(db.waiting) && db.waiting[done].index <= safe {
		m.c.writer.acknowledged(m, db.waiting[done].row)
		done++
	}
	db.waiting = db.waiting[done:]
}
