// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package sdr

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/gausskit/gausskit/ha/wal"
	"github.com/gausskit/gausskit/plan"
)

// Status is a snapshot of both sites.
type Status struct {
	At    time.Time `json:"at"`
	Sites [2]Seen   `json:"sites"`
	// Primary is the site that accepts writes, and Standby is the site that follows it. Each is
	// empty if there is none or it is unknown.
	Primary string `json:"primary,omitempty"`
	Standby string `json:"standby,omitempty"`
	// Task is the task that is running or was interrupted. See [Unfinished].
	Task *TaskStatus `json:"task,omitempty"`
	// RPO is what a failover would lose now. It gives the amount of WAL that the primary site has
	// reported but the standby site has not received. It also gives an upper bound on the age of
	// the oldest write that may be missing. RTO is the WAL that the standby site has received but
	// must still replay before it can accept writes.
	RPO Measure `json:"rpo"`
	RTO Measure `json:"rto"`
	// Safe is the snapshot time (At) minus RPO.Time. Every commit acknowledged before this time
	// survives a failover to the standby site, whatever happens later. Safe is zero if unknown.
	Safe time.Time `json:"safe,omitzero"`
	// Targets are the recovery objectives configured in the [Monitor].
	Targets Targets `json:"targets,omitzero"`
	// Alarms describe inconsistencies, unfinished work and missed targets, in human-readable form.
	Alarms []string `json:"alarms,omitempty"`
	// AlarmCodes has a code for each of Alarms, at the same index. Unlike the texts, codes are the same
	// in every release. An entry is empty if the site gave no code.
	AlarmCodes []string `json:"alarmCodes,omitempty"`
}

// Seen is the observed state of a site, or the reason why it could not be observed.
type Seen struct {
	State
	Unseen string `json:"unseen,omitempty"` // why the site's state is unknown
}

// TaskStatus is the progress of a task.
type TaskStatus struct {
	Name string    `json:"name"`
	Done int       `json:"done"`           // number of completed steps
	Of   int       `json:"of,omitempty"`   // total number of steps; 0 if this version's plan differs from the recorded one
	Step string    `json:"step,omitempty"` // the step that was started and has not finished
	At   time.Time `json:"at,omitzero"`    // time of the last change
}

// Measure is the lag between two WAL positions, in bytes and in time.
type Measure struct {
	Known bool      `json:"known"`
	Bytes wal.Bytes `json:"bytes"`
	// Time is an upper bound on the lag in time. It is the age of the newest WAL that the lagging
	// side has reached. In JSON it is in nanoseconds.
	Time time.Duration `json:"time"`
	// Least is true if the actual lag may be larger than reported. This happens when the primary
	// site has been unreachable for a while, and on the first observation, which has no history to
	// compare with.
	Least bool `json:"least,omitempty"`
}

// String returns a human-readable description.
func (m Measure) String() string {
	if !m.Known {
		return "not known"
	}
	text := fmt.Sprintf("%s, %v", m.Bytes, m.Time.Round(time.Millisecond))
	if m.Least {
		text = "at least " + text
	}
	return text
}

// Targets are the operator's recovery objectives. A zero field sets no target.
type Targets struct {
	RPO      time.Duration `json:"rpo,omitempty"`
	RPOBytes wal.Bytes     `json:"rpoBytes,omitempty"`
	RTO      time.Duration `json:"rto,omitempty"`
}

// Monitor measures the replication between two sites. It computes the time lag by comparing with
// earlier observations, so the first observation reports no time lag. A Monitor is safe for
// concurrent use.
type Monitor struct {
	A, B    Site
	Targets Targets

	mu      sync.Mutex
	writer  string // the primary site
	written track  // history of the primary site's WAL end
	arrived track  // history of the standby site's WAL end
}

// Query observes two sites once.
func Query(ctx context.Context, a, b Site) Status { return (&Monitor{A: a, B: b}).Look(ctx) }

// Look observes both sites concurrently, without changing anything. An unreachable site is reported
// in the status.
func (m *Monitor) Look(ctx context.Context) Status {
	var s Status
	var wait sync.WaitGroup
	for i, site := range []Site{m.A, m.B} {
		wait.Go(func() {
			s.Sites[i] = seen(ctx, site)
		})
	}
	var task *TaskStatus
	wait.Go(func() { task = taskStatus(ctx, m.A, m.B) })
	wait.Wait()
	s.Task = task
	s.At = time.Now().Round(0)
	s.Targets = m.Targets
	m.mu.Lock()
	defer m.mu.Unlock()
	m.evaluate(&s)
	return s
}

func seen(ctx context.Context, s Site) Seen {
	state, err := s.Look(ctx)
	if err != nil {
		return Seen{State: State{Cluster: s.Name()}, Unseen: err.Error()}
	}
	return Seen{State: state}
}

// Watch sends a status immediately and then at the given interval. It closes the channel when ctx
// is done. A slow receiver misses intermediate statuses, but never the latest one.
func (m *Monitor) Watch(ctx context.Context, every time.Duration) <-chan Status {
	out := make(chan Status, 1)
	go func() {
		defer close(out)
		tick := time.NewTicker(max(every, time.Millisecond))
		defer tick.Stop()
		for ctx.Err() == nil {
			s := m.Look(ctx)
			select {
			case <-out:
			default:
			}
			out <- s
			select {
			case <-ctx.Done():
			case <-tick.C:
			}
		}
	}()
	return out
}

func taskStatus(ctx context.Context, a, b Site) *TaskStatus {
	p, err := joined(a, b).newest(ctx)
	if err != nil || p.Fingerprint == "" {
		return nil
	}
	t := &TaskStatus{Name: p.Plan}
	for name, r := range p.Steps {
		if r.State == plan.StateDone {
			t.Done++
		} else {
			t.Step = name
		}
		if r.At.After(t.At) {
			t.At = r.At
		}
	}
	if whole, err := Unfinished(ctx, a, b); err == nil && whole != nil {
		t.Of = len(whole.Plan.Steps)
	}
	return t
}
