// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha/internal/eventqueue"
	"github.com/gausskit/gausskit/ha/internal/panics"
)

// Events are callbacks that a manager calls in order, one at a time, on a separate goroutine. A slow
// callback delays later events but never the manager. If the callbacks fall too far behind, events are
// dropped and counted. Nil fields have no cost. A callback that panics raises [AlarmPanicRecovered],
// and still receives later events.
type Events struct {
	// StateChanged is called when the manager changes state.
	StateChanged func(StateChange)
	// Decided is called for each decision that changes the state or starts a non-routine action. Lease
	// renewals, observations and status reports are routine. The record contains the input, the
	// actions and the reason. After an election, it also contains a verdict on each member. It may
	// share memory with the manager, so do not modify it.
	Decided func(Record)
	// DurabilityChanged is called when a primary enters degraded mode, changes the number of
	// confirmations while degraded, or leaves degraded mode; see [Durability].Degrade.
	DurabilityChanged func(DurabilityChange)
	// ParentChanged is called when a cascade standby chooses another upstream.
	ParentChanged func(ParentChange)
	// Shadowed is called when a manager in shadow mode starts or ends a journal entry.
	Shadowed func(ShadowEvent)
	// Dropped reports how many events were dropped because the callbacks were too slow.
	Dropped func(n int)
}

// StateChange is a manager's transition from one state to another.
type StateChange struct {
	Member  MemberID  `json:"member"`
	From    State     `json:"from"`
	To      State     `json:"to"`
	Trigger Trigger   `json:"trigger"`
	Why     string    `json:"why"`
	Term    Term      `json:"term,omitempty"`
	LSN     LSN       `json:"lsn"`
	At      time.Time `json:"at"`
}

// DurabilityChange reports that a primary enters degraded mode, changes the number of confirming
// standbys while degraded, or leaves degraded mode. The event is sent when the manager makes the
// decision, before the server is changed.
type DurabilityChange struct {
	Member   MemberID  `json:"member"`
	From     int       `json:"from"` // number of standbys that had to confirm a write before the change
	To       int       `json:"to"`   // number of confirming standbys after the change; 0 means asynchronous
	Want     int       `json:"want"` // number of confirming standbys that the settings require
	Degraded bool      `json:"degraded"`
	Term     Term      `json:"term"`
	LSN      LSN       `json:"lsn"`
	At       time.Time `json:"at"`
}

// ParentChange is a cascade standby's change of upstream. The event is sent when the manager makes
// the decision; the server switches a moment later.
type ParentChange struct {
	Member MemberID     `json:"member"`
	Choice ParentChoice `json:"choice"`
	Term   Term         `json:"term"` // the latest term
	LSN    LSN          `json:"lsn"`
	At     time.Time    `json:"at"`
}

// eventQueue delivers events. It starts no goroutine if there are no callbacks.
type eventQueue struct {
	to     Events
	panics panics.Reporter
	eventqueue.Queue
}

func newEventQueue(to Events, report panics.Reporter) *eventQueue {
	q := &eventQueue{to: to, panics: report}
	wantsChanges := to.StateChanged != nil || to.DurabilityChanged != nil || to.ParentChanged != nil
	if wantsChanges || to.Decided != nil || to.Shadowed != nil {
		q.Start(q.dropped)
	}
	return q
}

// deliver calls a callback. After a panic, later events are still delivered.
func (q *eventQueue) deliver(call func()) { _ = q.panics.Run("an event callback", call) }

func (q *eventQueue) push(call func()) { q.Push(func() { q.deliver(call) }) }

func (q *eventQueue) dropped(n int) {
	if q.to.Dropped != nil {
		q.deliver(func() { q.to.Dropped(n) })
	}
}

func (q *eventQueue) stateChanged(c StateChange) {
	if q.to.StateChanged != nil {
		q.push(func() { q.to.StateChanged(c) })
	}
}

func (q *eventQueue) durabilityChanged(c DurabilityChange) {
	if q.to.DurabilityChanged != nil {
		q.push(func() { q.to.DurabilityChanged(c) })
	}
}

func (q *eventQueue) parentChanged(c ParentChange) {
	if q.to.ParentChanged != nil {
		q.push(func() { q.to.ParentChanged(c) })
	}
}

// ShadowEvent reports a journal entry of a manager in shadow mode. It is sent when the entry starts; if
// Entry.End is set, it reports that the entry has ended.
type ShadowEvent struct {
	Member MemberID    `json:"member"` // the member that reports the event
	Entry  ShadowEntry `json:"entry"`
	// Record is the decision that the manager would have made. It is set when the manager adds a journal
	// entry for such a decision. A Record can be stored and replayed.
	Record *Record `json:"record,omitempty"`
}

func (q *eventQueue) shadowed(e ShadowEvent) {
	if q.to.Shadowed != nil {
		q.push(func() { q.to.Shadowed(e) })
	}
}

func (q *eventQueue) decided(in *Input, d *Decision) {
	if q.to.Decided != nil {
		record := new(Record) // allocate on the heap, to keep the record off the loop's stack
		record.Input, record.Decision = *in, *d
		record.Input.Outcomes = slices.Clone(in.Outcomes) // the loop reuses the slice
		q.push(func() { q.to.Decided(*record) })
	}
}
