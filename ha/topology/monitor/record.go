// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package monitor

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/recovery"
)

// How many entries the store keeps for each cluster.
const (
	maxAudit   = 200
	maxHistory = 32
)

// record is what the store holds about a cluster. Every instance also has it in memory, so the
// record can be written again if the store is emptied.
type record struct {
	Name string `json:"name"`
	// Version increases with each write. It is a timestamp where possible, so that versions remain
	// comparable even after the store has lost its data.
	Version    int64 `json:"version"`
	Configured bool  `json:"configured,omitempty"` // the cluster comes from the configuration file
	Forgotten  bool  `json:"forgotten,omitempty"`

	Snapshot topology.Snapshot `json:"snapshot"`
	State    recovery.State    `json:"state"`
	Job      json.RawMessage   `json:"job,omitempty"` // the unfinished recovery.Job

	Alias        string                     `json:"alias,omitempty"`
	Recover      *bool                      `json:"recover,omitempty"` // overrides the configuration
	Traits       map[string]recovery.Traits `json:"traits,omitempty"`  // override the configuration
	Downtimes    map[string]Downtime        `json:"downtimes,omitempty"`
	CoolDowns    map[string]time.Time       `json:"cool_downs,omitempty"`
	Acknowledged *Event                     `json:"acknowledged,omitempty"`

	Events uint64 `json:"events,omitempty"` // the number of audit entries ever written
	Jobs   uint64 `json:"jobs,omitempty"`
	// Streaks holds the automatic operations whose last attempt failed, by cool-down key.
	Streaks map[string]streak `json:"streaks,omitempty"`
}

// streak is a series of failed attempts that share one entry of the history.
type streak struct {
	Job      uint64 `json:"job"` // the value of record.Jobs when the entry was created
	Attempts int    `json:"attempts"`
}

// repeats reports whether an operation is a further automatic attempt after a failure that is still
// in the history. Attempts to change the primary are always recorded separately.
func (r *record) repeats(operation *recovery.Record) bool {
	s, ok := r.Streaks[coolDownKey(operation.Plan.Request)]
	return ok && operation.Automatic && r.Jobs-s.Job < maxHistory
}

// remember adds a finished operation to the history, and reports whether it needed a new entry. The
// caller holds c.mu.
func (c *cluster) remember(r recovery.Record) (added bool) {
	key, entry := coolDownKey(r.Plan.Request), streak{Job: c.rec.Jobs}
	retried := r.Automatic && r.Outcome == recovery.Failed && !r.Plan.Request.Operation.ChangesPrimary()
	if added = !retried || !c.rec.repeats(&r); added {
		c.rec.Jobs++
	} else {
		entry = c.rec.Streaks[key]
		r.Attempts = entry.Attempts + 1
	}
	maps.DeleteFunc(c.rec.Streaks, func(other string, s streak) bool { return other == key || c.rec.Jobs-s.Job >= maxHistory })
	if retried {
		put(&c.rec.Streaks, key, streak{entry.Job, entry.Attempts + 1})
	}
	c.queue(keyHistory, entry.Job%maxHistory, r)
	return added
}

// inDowntime reports whether the member is currently in downtime. An empty member name refers to
// the whole cluster.
func (r *record) inDowntime(member string, now time.Time) bool {
	d, ok := r.Downtimes[member]
	return ok && (d.Until.IsZero() || d.Until.After(now))
}

func clusterKey(prefix, name string) string { return prefix + name + "/" }

// audit queues an entry of the audit log for the next save. The caller holds c.mu.
func (c *cluster) audit(actor, kind, member, format string, args ...any) Event {
	return c.record(Event{Member: member, Actor: actor, Kind: kind, Text: fmt.Sprintf(format, args...)})
}

// record is like audit, for an event that lacks only its time and cluster.
func (c *cluster) record(e Event) Event {
	e.At, e.Cluster = time.Now(), c.name
	c.log.Info(e.Text, zap.String("event", e.Kind), zap.String("actor", e.Actor))
	c.queue(keyAudit, c.rec.Events%maxAudit, e)
	c.rec.Events++
	return e
}

// queue buffers a log entry until the next save. In the store, entries reuse a fixed set of keys as
// a ring buffer. The caller holds c.mu.
func (c *cluster) queue(prefix string, slot uint64, entry any) {
	const most = 64 // transactions have a size limit, and the store may be down for a long time
	value, err := json.Marshal(entry)
	if err != nil {
		c.log.Error("cannot encode a record", zap.Error(err))
		return
	}
	key := fmt.Sprintf("%s%03d", clusterKey(prefix, c.name), slot)
	c.queued = slices.DeleteFunc(c.queued, func(op dcs.Op) bool { return op.Key == key })
	c.queued = append(c.queued[max(0, len(c.queued)-most):], dcs.Op{Key: key, Value: value})
	c.dirty = true
}

// save writes the cluster's record and queued log entries to the store if anything has changed. If
// the write fails, they stay in memory for the next attempt.
func (c *cluster) save(t *term) error {
	c.saving.Lock()
	defer c.saving.Unlock()
	c.mu.Lock()
	if !c.dirty || c.unreadable {
		c.mu.Unlock()
		return nil
	}
	rec, queued := c.rec, c.queued
	rec.Version = max(rec.Version+1, time.Now().UnixNano())
	value, err := json.Marshal(rec)
	c.dirty, c.queued = false, nil
	c.mu.Unlock()
	if err == nil {
		err = t.commit(append(slices.Clip(queued), dcs.Op{Key: clusterKey(keyClusters, c.name), Value: value})...)
	}
	c.mu.Lock()
	if err == nil {
		c.rec.Version = rec.Version
	} else {
		c.dirty, c.queued = true, append(queued, c.queued...)
		err = fmt.Errorf("cannot save cluster %s: %w", c.name, err)
	}
	c.mu.Unlock()
	c.m.notify(nil)
	return err
}

// adopt loads a cluster record from a store entry if it is newer than the copy in memory.
func (m *Monitor) adopt(e dcs.Entry) {
	var rec record
	name := strings.Trim(strings.TrimPrefix(e.Key, keyClusters), "/")
	err := json.Unmarshal(e.Value, &rec)
	m.mu.Lock()
	c := m.clusters[name]
	m.mu.Unlock()
	switch {
	case err != nil || rec.Name != name:
		m.log.Error("cannot read a cluster's record; no operation will run on the cluster", zap.String("key", e.Key), zap.Error(err))
		if c != nil {
			c.mu.Lock()
			c.unreadable = true
			c.mu.Unlock()
		}
		return
	case c == nil && (rec.Forgotten || rec.Configured): // the cluster was removed from the configuration file
		return
	case c == nil:
		c, _ = m.ensure(record{Name: name})
	}
	if c.adopt(rec) && rec.Forgotten && !c.configured() {
		m.remove(c)
	}
	m.notify(nil)
}

func (c *cluster) adopt(rec record) (newer bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.unreadable = false
	if rec.Version <= c.rec.Version {
		c.dirty = c.dirty && rec.Version < c.rec.Version
		return false
	}
	known := func(seed string) bool { return rec.Snapshot.Member(seed) != nil }
	if c.configured() && !slices.ContainsFunc(c.settings.Seeds, known) { // the configuration now uses this cluster name for different servers
		rec = record{Name: rec.Name, Version: rec.Version, Events: rec.Events, Jobs: rec.Jobs, Snapshot: c.rec.Snapshot}
	}
	rec.Configured, rec.Forgotten = c.configured(), false
	if merged := c.merge(rec.Snapshot); len(c.rec.Snapshot.Members) > 0 && sameAddresses(merged, c.rec.Snapshot) {
		rec.Snapshot = c.rec.Snapshot
	} else {
		rec.Snapshot = merged
		c.edits++
	}
	c.rec = rec
	c.dirty = false
	c.queued = nil
	c.running = nil
	c.barrier, c.traits = c.polls, nil
	if job := new(recovery.Job); rec.Job != nil && json.Unmarshal(rec.Job, job) == nil {
		c.running = new(job.Summary())
	}
	c.wake()
	return true
}

// merge adds this instance's newer observations and any new seeds to a stored snapshot, and returns
// the result.
func (c *cluster) merge(stored topology.Snapshot) topology.Snapshot {
	own := c.rec.Snapshot
	out := stored
	out.Members = nil
	for _, m := range own.Members {
		if m.Up() || stored.Member(m.Address) != nil {
			out.Members = append(out.Members, m)
		}
	}
	for _, m := range stored.Members {
		if mine := out.Member(m.Address); mine == nil {
			m.Failure, m.Error = topology.Unavailable, "not probed yet"
			out.Members = append(out.Members, m)
		} else if mine.Seen.IsZero() { // this instance has never reached the member, so use its stored state
			m.Failure = mine.Failure
			m.Error = mine.Error
			m.FailedSince = mine.FailedSince
			*mine = m
		}
	}
	if c.configured() {
		out.Seeds = c.settings.Seeds
	}
	for _, seed := range c.settings.Seeds {
		if len(out.Members) > 0 && out.Member(seed) == nil {
			out.Members = append(out.Members, topology.Member{Address: seed, Kind: out.Kind, Failure: topology.Unavailable})
		}
	}
	slices.SortFunc(out.Members, func(a, b topology.Member) int { return strings.Compare(a.Address, b.Address) })
	return out
}

func sameAddresses(a, b topology.Snapshot) bool {
	return slices.EqualFunc(a.Members, b.Members, func(x, y topology.Member) bool {
		return x.Address == y.Address && x.Seen.IsZero() == y.Seen.IsZero()
	})
}

// sameTree reports whether two snapshots agree on everything that must be remembered across a
// restart.
func sameTree(a, b topology.Snapshot) bool {
	return slices.EqualFunc(a.Members, b.Members, func(x, y topology.Member) bool {
		samePlace := x.Address == y.Address && x.Parent == y.Parent && x.Role == y.Role
		return samePlace && x.Labels == y.Labels && x.Sync.Required == y.Sync.Required && x.Sync.Setting == y.Sync.Setting
	})
}
