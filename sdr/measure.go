// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package sdr

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/wal"
	"github.com/gausskit/gausskit/internal/message/cause"
)

// point is a WAL end position and the last time it was observed.
type point struct {
	at  time.Time
	end wal.LSN
}

// track is the history of a WAL end position, oldest first. When the history grows too long,
// intermediate points are dropped instead of the oldest ones, because a standby may be hours
// behind.
type track []point

const maxPoints = 512

func (t *track) add(at time.Time, end wal.LSN) {
	if n := len(*t); n > 0 && (*t)[n-1].end > end {
		*t = nil // start over: this position belongs to another site or to a different WAL history
	}
	if n := len(*t); n > 0 && (*t)[n-1].end == end {
		(*t)[n-1].at = at
		return
	}
	*t = append(*t, point{at, end})
	if len(*t) > maxPoints {
		kept := (*t)[:0]
		for i, p := range *t {
			if i%2 == 0 || i > maxPoints*3/4 {
				kept = append(kept, p)
			}
		}
		*t = kept
	}
}

// safe returns the time of the last observation in which the WAL ended at or before the given
// position. A site that has all WAL up to that position has every commit acknowledged before that
// time. safe returns zero if there is no such observation.
func (t track) safe(at wal.LSN) time.Time {
	for _, p := range slices.Backward(t) {
		if p.end <= at {
			return p.at
		}
	}
	return time.Time{}
}

// since returns an upper bound on the age of the WAL written after the given position. The bound is
// the time elapsed since the end of the WAL was last observed at or before that position.
func (t track) since(now time.Time, at wal.LSN) time.Duration {
	i := slices.IndexFunc(t, func(p point) bool { return p.end > at })
	if i < 0 {
		return 0
	}
	return max(now.Sub(t[max(i-1, 0)].at), 0)
}

// evaluate derives the overall status from the states of both sites.
func (m *Monitor) evaluate(s *Status) {
	a, b := &s.Sites[0], &s.Sites[1]
	for _, x := range []*Seen{a, b} {
		switch {
		case x.Unseen != "":
			s.alarm(cause.SiteUnreachable, "%s is unreachable: %s", x.Cluster, x.Unseen)
		case x.Writable:
			if s.Primary != "" {
				s.Primary = "" // the primary site is ambiguous
			} else {
				s.Primary = x.Cluster
			}
		}
		for i, o := range x.Open {
			code := ""
			if i < len(x.OpenCodes) {
				code = x.OpenCodes[i]
			}
			s.alarm(code, "%s: %s", x.Cluster, o)
		}
	}
	for _, pair := range [][2]*Seen{{a, b}, {b, a}} {
		p, st := pair[0], pair[1]
		if st.Role == RoleStandby && st.Partner == p.Cluster {
			s.Standby = st.Cluster
			m.measure(s, p, st)
		}
	}
	s.contradictions(a, b)
	if t := s.Task; t != nil {
		s.alarm(cause.TaskUnfinished, "%s is unfinished: if it is not running now, resume it or undo it", t.Name)
	}
	s.miss(cause.RPOMissed, "RPO", s.RPO, m.Targets.RPO, m.Targets.RPOBytes)
	s.miss(cause.RTOMissed, "RTO", s.RTO, m.Targets.RTO, 0)
}

// measure compares the WAL positions of two sites. While the primary site is unreachable, its last
// known position is used.
func (m *Monitor) measure(s *Status, p, standby *Seen) {
	if m.writer != p.Cluster {
		m.writer, m.written = p.Cluster, nil
	}
	// Only a running primary, or one that has stopped for a switchover, knows where the WAL ends. A
	// position from any other source is only a lower bound, and cannot be used to measure the lag
	// in time.
	sameHistory := p.Unseen == "" && p.Timeline == standby.Timeline
	current := sameHistory && p.End != 0 && (p.Writable || p.Role == RoleYielded)
	if current {
		at := p.At
		if at.IsZero() {
			at = s.At
		}
		m.written.add(at.Add(-p.Age), p.End)
	}
	newest := wal.LSN(0)
	if n := len(m.written); n > 0 {
		newest = m.written[n-1].end
	}
	if sameHistory && p.End > standby.End {
		newest = max(newest, p.End)
	}
	m.arrived.add(s.At, standby.End)
	s.Safe = m.written.safe(standby.End)
	if standby.Safe.After(s.Safe) {
		s.Safe = standby.Safe
	}
	s.RPO = Measure{
		Known: newest != 0 || (p.Unseen != "" && standby.End != 0), Least: !current || s.Safe.IsZero(),
		Bytes: max(standby.End.Behind(newest), standby.Lag), Time: standby.LagTime,
	}
	if !s.Safe.IsZero() {
		s.RPO.Time = max(s.At.Sub(s.Safe), 0)
	} else if len(m.written) > 0 {
		s.RPO.Time = max(s.RPO.Time, s.At.Sub(m.written[0].at))
	}
	if standby.Applied != 0 {
		s.RTO = Measure{Known: true, Bytes: standby.Applied.Behind(standby.End), Time: m.arrived.since(s.At, standby.Applied)}
	}
}

func (s *Status) alarm(code, format string, args ...any) {
	s.AlarmCodes = append(s.AlarmCodes, code)
	s.Alarms = append(s.Alarms, fmt.Sprintf(format, args...))
}

// contradictions raises alarms for inconsistent states of two related sites.
func (s *Status) contradictions(a, b *Seen) {
	if a.Unseen != "" || b.Unseen != "" || a.Partner != b.Cluster && b.Partner != a.Cluster {
		return // the sites are unrelated
	}
	for _, pair := range [][2]*Seen{{a, b}, {b, a}} {
		if x, other := pair[0], pair[1]; len(x.Unknown(other.State)) > 0 {
			s.alarm(cause.ServersUnknown, "%s does not know the servers of %s at %s: start disaster recovery again to record them",
				x.Cluster, other.Cluster, strings.Join(x.Unknown(other.State), ", "))
		}
	}
	switch {
	case a.Writable && b.Writable:
		old, now := a, b
		if a.Seized && !b.Seized {
			old, now = b, a
		}
		if !now.Seized {
			s.alarm(cause.BothSitesWrite,
				"%s and %s both accept writes: keep clients away from one of them, and return that site as the standby of the other", a.Cluster, b.Cluster)
			return
		}
		s.alarm(cause.OldSiteWrites,
			"%s accepts writes although %s has taken over: keep clients away from the old primary site, and return it as the standby", old.Cluster, now.Cluster)
	case a.Role == RoleYielded || b.Role == RoleYielded:
		if !a.Writable && !b.Writable {
			s.alarm(cause.NoSiteTookOver, "no site accepts writes: the old primary has stepped down, and the other site has not taken over")
		}
	case a.Role == RoleStandby && b.Role == RoleStandby:
		s.alarm(cause.BothSitesStandby, "no site accepts writes: both are standbys")
	case a.Writable && b.Role == RoleStandby && b.Partner != a.Cluster, b.Writable && a.Role == RoleStandby && a.Partner != b.Cluster:
		s.alarm(cause.WrongSource, "the standby site follows another cluster instead of the primary site")
	}
}

// miss raises an alarm when a target is missed.
func (s *Status) miss(code, name string, m Measure, target time.Duration, bytes wal.Bytes) {
	if s.Standby == "" || target == 0 && bytes == 0 {
		return
	}
	switch {
	case !m.Known:
		s.alarm(cause.NotMeasured, "%s is unknown", name)
	case target != 0 && m.Time > target:
		s.alarm(code, "%s is %v, and its target is %v", name, m, target)
	case bytes != 0 && m.Bytes > bytes:
		s.alarm(code, "%s is %v, and its target is %s", name, m, bytes)
	}
}
