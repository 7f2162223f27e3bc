// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"time"

	"github.com/gausskit/gausskit/ha"
)

// This file simulates how a manager observes its own server.

// observe simulates a status query. It samples the server's state at some point between the start
// and the end of the query.
func (m *member) observe(a *ha.Action) {
	c := m.c
	took := c.span(m.i, drawObserve, time.Millisecond, 15*time.Millisecond)
	if m.db.hung {
		took += int64(200 * time.Millisecond)
	}
	how := m.fate(a.Kind)
	if how == FateLost || how == FateUnanswered || how == FateLate {
		took = m.clock.span(a.Limit) + 1
	}
	began := m.clock.local(c.now)
	var obs ha.Observation
	m.later(took/2, func() { obs = m.observation() })
	m.later(took, func() {
		if !m.flying(a) {
			return
		}
		var err error
		switch {
		case how != 0:
			err = errNotRunning
		case m.hidden:
			err = errHidden
		default:
			m.view.Obs = obs
		}
		m.view.ObsBegan, m.view.ObsKnown = began, err == nil
		m.finish(a, failed(err))
	})
}

// observation returns the database's state, together with the standbys that receive its WAL.
func (m *member) observation() ha.Observation {
	if m.copying {
		return ha.Observation{Data: ha.DataBroken}
	}
	if presumed := m.shutOut(); presumed != nil {
		return *presumed
	}
	o := m.db.observe()
	if !o.Running && m.c.now < m.booting && m.booted == m.barrier+1 {
		o.Running = true
		o.Recovering = true
		o.Clean = false
	}
	if m.closing() {
		o.Answers = false
		o.Writable = false
		o.Recovering = true
		o.Problem = "the database system is shutting down"
	}
	if left := m.unapplied(); o.Answers && !o.Writable {
		o.Applied -= min(o.Applied, ha.LSN(left/int64(time.Millisecond)))
	}
	if o.Answers && !o.Writable {
		o.Recovering = m.c.now < m.reading
		if o.Recovering {
			o.LSN = min(o.LSN, m.db.lsn(m.db.control))
			o.Timeline, o.Applied = m.db.timelineAt(min(m.db.control, m.db.flushed)), o.LSN
		}
		o.Streaming = m.stream.connected
		if o.Streaming {
			o.Silent = m.silent()
			o.Watched = m.watches()
			o.Alarm = m.alarm()
			if o.Silent >= o.Alarm {
				o.Alarm = 0
			}
		} else if m.watches() && m.parted != 0 {
			o.Silent = time.Duration(m.c.now - m.parted)
		}
		// The standby's WAL receiver appears to stream briefly before the upstream rejects it.
		o.Streaming = o.Streaming || (m.c.now < m.flicker && m.stream.trying)
	}
	if m.c.opt.Storage {
		m.observeStorage(&o)
		return o
	}
	if m.c.opt.Group {
		m.observeGroup(&o)
		if m.gate != nil {
			m.gate.Report(m.db.marks, &o)
		}
		return o
	}
	o.RecoveryTime = m.recoveryTime(&o)
	if o.Answers {
		o.Hears = m.hears()
		for _, s := range m.c.members {
			if s.stream.connected && s.stream.up == m {
				at := m.db.lsn(s.stream.acked)
				o.Receivers = append(o.Receivers, ha.Receiver{
					Member: s.called(), Streaming: true, Sync: m.db.sync.Has(s.called()), Flushed: at, Applied: at, Silent: s.unheard(),
				})
			} else if o.Hears && s.ended.seems(m) {
				at := m.db.lsn(min(s.ended.acked, m.db.flushed))
				o.Receivers = append(o.Receivers, ha.Receiver{
					Member: s.called(), Streaming: true, Sync: m.db.sync.Has(s.called()), Flushed: at, Applied: at, Silent: time.Duration(m.c.now - s.ended.heard),
				})
			}
		}
	}
	m.observeData(&o)
	return o
}

// unapplied returns the time that is still needed to apply the received WAL.
func (m *member) unapplied() int64 {
	if m.applied != 0 {
		return max(m.applied-m.c.now, 0)
	}
	return m.backlog
}

// recoveryTime returns the engine's estimate. One engine in eight has none, like an older release. A
// primary's estimate is often too high, which must do no harm.
func (m *member) recoveryTime(o *ha.Observation) time.Duration {
	luck := mix(m.c.opt.Seed ^ 0x7ec0 ^ uint64(m.i)<<32)
	switch {
	case !m.c.opt.estimates || luck%8 == 0 || o.Clean:
	case o.Role == ha.RolePrimary:
		return 300*time.Millisecond + time.Duration(m.backlog) + time.Duration(luck/8%3)*2*time.Second
	case o.Answers && !o.Recovering:
		return 10*time.Millisecond + time.Duration(m.unapplied()).Truncate(100*time.Millisecond)
	}
	return 0
}

// givenSettings returns the settings in a member's configuration.
func (o *Options) givenSettings() ha.Settings {
	s := o.Settings
	if o.estimates && s.RestartLimit == ha.DefaultRestartLimit {
		s.RestartLimit = 0 // lets the estimates choose between a restart and a failover
	}
	return s
}
