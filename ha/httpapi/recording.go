// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package httpapi

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/gausskit/gausskit/ha"
)

const (
	samplesPerWindow = 120
	keptEvents       = 300
	// longestGap limits the time between two observations: WAL written between them is counted only if
	// they are at most this far apart. After a longer gap, that WAL would appear as a burst that never
	// happened.
	longestGap = 15 * time.Second
)

var activityWindows = [...]time.Duration{10 * time.Minute, time.Hour, 24 * time.Hour} // read-only

// The values of MemberSample.Condition.
const (
	conditionStandby = "standby"
	conditionPrimary = "primary"
	conditionBusy    = "busy"
	conditionDown    = "down"
)

// recording keeps the recent past of one cluster in a fixed amount of memory.
type recording struct {
	cluster string

	mu      sync.Mutex
	since   time.Time
	last    *snapshot
	samples [len(activityWindows)][]ActivitySample
	events  []ActivityEvent
}

// snapshot is one observation of a cluster.
type snapshot struct {
	*ha.ClusterStatus
	at       time.Time
	alarms   []ha.Alarm
	blocked  bool
	position ha.LSN // of the primary; 0 if unknown
}

// add records a status. When the store is unreachable, the last argument names the one member whose
// status is still current.
func (r *recording) add(now time.Time, status *ha.ClusterStatus, only ha.MemberID) {
	s := &snapshot{ClusterStatus: status, at: now, alarms: status.ActiveAlarms()}
	_, s.blocked = status.WritesBlocked()
	sample := ActivitySample{Members: map[ha.MemberID]MemberSample{}}
	for i := range s.Members {
		switch m := &s.Members[i]; only {
		case "":
			sample.Members[m.Name] = s.sample(m)
			if m.Name == s.Primary {
				s.position = m.Status.LSN
			}
		case m.Name:
			sample.Members[m.Name] = MemberSample{Condition: s.condition(m), Lag: -1, Connections: -1}
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.last == nil {
		r.since, r.last = now, &snapshot{ClusterStatus: status, blocked: s.blocked} // only the active alarms become events
	}
	if r.last.position != 0 && now.Sub(r.last.at) <= longestGap {
		sample.Written = uint64(r.last.position.Behind(s.position))
	}
	for i, window := range activityWindows {
		sample.At = now.Truncate(window / samplesPerWindow)
		r.samples[i] = lastOf(addSample(r.samples[i], sample), samplesPerWindow+1)
	}
	r.events, r.last = lastOf(append(r.events, s.changesSince(r.last)...), keptEvents), s
}

// addSample adds a sample to a list, combining it with an existing sample of the same interval. It never
// modifies a map, because responses that are being written share the maps.
func addSample(list []ActivitySample, sample ActivitySample) []ActivitySample {
	list = slices.DeleteFunc(list, func(s ActivitySample) bool { return s.At.After(sample.At) }) // the clock was set back
	if len(list) == 0 || !list[len(list)-1].At.Equal(sample.At) {
		return append(list, sample)
	}
	bestFirst := []string{conditionStandby, conditionPrimary, conditionBusy, conditionDown}
	last := &list[len(list)-1]
	last.Written, last.Members = last.Written+sample.Written, maps.Clone(last.Members)
	for name, m := range sample.Members {
		if old, ok := last.Members[name]; ok {
			m.Condition = bestFirst[max(slices.Index(bestFirst, m.Condition), slices.Index(bestFirst, old.Condition))]
			m.Lag, m.Connections = max(m.Lag, old.Lag), max(m.Connections, old.Connections)
		}
		last.Members[name] = m
	}
	return list
}

// lastOf removes all but the last n elements.
func lastOf[T any](list []T, n int) []T { return slices.Delete(list, 0, max(0, len(list)-n)) }

// read returns the activity for the period activityWindows[scale].
func (r *recording) read(now time.Time, scale int) Activity {
	r.mu.Lock()
	defer r.mu.Unlock()
	window := activityWindows[scale]
	start := now.Add(-window)
	return Activity{
		Now: now, Since: cmp.Or(r.since, now), Window: window, Step: window / samplesPerWindow,
		Samples: slices.DeleteFunc(append([]ActivitySample{}, r.samples[scale]...), func(s ActivitySample) bool { return s.At.Before(start) }),
		Events:  slices.DeleteFunc(append([]ActivityEvent{}, r.events...), func(e ActivityEvent) bool { return e.At.Before(start) }),
	}
}

func (s *snapshot) condition(m *ha.MemberReport) string {
	switch {
	case !m.Alive || m.Stale || !m.Status.Running:
		return conditionDown
	case m.Role == ha.RolePrimary && m.Status.Writable && !s.blocked:
		return conditionPrimary
	case m.Role != ha.RolePrimary && m.Status.Streaming:
		return conditionStandby
	}
	return conditionBusy
}

func (s *snapshot) sample(m *ha.MemberReport) MemberSample {
	sample, st := MemberSample{Condition: s.condition(m), Lag: -1, Connections: -1}, &m.Status
	if sample.Condition == conditionDown {
		return sample
	}
	if m.Name != s.Primary && st.Applied != 0 {
		sample.Lag = int64(m.Lag + st.Applied.Behind(st.LSN))
	}
	if st.Usage.MaxConnections > 0 {
		sample.Connections = st.Usage.Connections
	}
	return sample
}

// changesSince describes the differences from an earlier snapshot.
func (s *snapshot) changesSince(old *snapshot) (events []ActivityEvent) {
	add := func(happened bool, format string, args ...any) {
		if happened {
			events = append(events, ActivityEvent{At: s.at, Text: fmt.Sprintf(format, args...)})
		}
	}
	if q := s.Request; q != nil {
		add(old.Request == nil || old.Request.ID != q.ID, "%s requested a %s", cmp.Or(q.By, "an operator"), q.Kind)
	}
	if s.Pause != nil {
		add(old.Pause == nil, "automatic role changes are paused: %s", s.Pause.Reason)
	}
	add(s.Pause == nil && old.Pause != nil, "automatic role changes have resumed")
	for i := range s.Members {
		m := &s.Members[i]
		at := slices.IndexFunc(old.Members, func(o ha.MemberReport) bool { return o.Name == m.Name })
		add(at < 0, "%s has joined", m.Name)
		if at < 0 || !m.Alive {
			continue // a missing manager is already reported by an alarm
		}
		was := &old.Members[at]
		add(m.Status.State != was.Status.State, "%s: %s → %s", m.Name, was.Status.State, m.Status.State)
		add(m.Status.Streaming && !was.Status.Streaming, "%s is streaming", m.Name)
	}
	for _, a := range alarmsNotIn(old.alarms, s.alarms) {
		accepted := len(alarmsNotIn([]ha.Alarm{a}, s.AcceptedAlarms())) == 0
		add(accepted, "alarm accepted: %s", a.Text)
		add(!accepted, "alarm cleared: %s", a.Text)
	}
	for _, a := range alarmsNotIn(s.alarms, old.alarms) {
		events = append(events, ActivityEvent{At: s.at, Text: "alarm: " + a.Text, Severity: a.Severity.String()})
	}
	role := "primary"
	if s.Source != nil {
		role = "main standby"
	}
	add(s.Primary != old.Primary && s.Primary != "", "%s has become %s", s.Primary, role)
	commits, committed := s.Writable && !s.blocked, old.Writable && !old.blocked
	add(commits && !committed, "%s accepts writes", s.Primary)
	add(!commits && committed, "no server accepts writes")
	return events
}

// alarmsNotIn returns the alarms that the other list lacks. It ignores the texts, because the counts
// and sizes in them keep changing.
func alarmsNotIn(alarms, other []ha.Alarm) []ha.Alarm {
	return slices.DeleteFunc(slices.Clone(alarms), func(a ha.Alarm) bool {
		return slices.ContainsFunc(other, func(b ha.Alarm) bool { return a.Code == b.Code && a.Member == b.Member })
	})
}
