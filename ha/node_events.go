// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
)

// Events are callbacks that a node calls in order, one at a time, on a separate goroutine. A slow
// callback delays later events but never the node. If the callbacks fall too far behind, events are
// dropped and counted. Nil fields have no cost.
type Events struct {
	// StateChanged is called when the node changes state.
	StateChanged func(StateChange)
	// Decided is called for each decision that changes the state or starts a non-routine action. Lease
	// renewals, observations and status reports are routine. The record contains the input, the
	// actions and the reason. After an election, it also contains a verdict on each member. It may
	// share memory with the node, so do not modify it.
	Decided func(Record)
	// DurabilityChanged is called when a primary enters degraded mode, changes the number of
	// confirmations while degraded, or leaves degraded mode; see [Durability].Degrade.
	DurabilityChanged func(DurabilityChange)
	// ParentChanged is called when a cascade standby chooses another upstream.
	ParentChanged func(ParentChange)
	// Shadowed is called when a node in shadow mode starts or ends a journal entry.
	Shadowed func(ShadowEvent)
	// Dropped reports how many events were dropped because the callbacks were too slow.
	Dropped func(n int)
}

// StateChange is a node's transition from one state to another.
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

// eventBacklog is the number of events that can wait for a slow callback.
const eventBacklog = 256

// eventQueue delivers events. It starts no goroutine if there are no callbacks.
type eventQueue struct {
	to   Events
	ch   chan func()
	done sync.WaitGroup
	lost int // number of dropped events; only the node's loop uses it
}

func newEventQueue(to Events) *eventQueue {
	q := &eventQueue{to: to}
	wantsChanges := to.StateChanged != nil || to.DurabilityChanged != nil || to.ParentChanged != nil
	if !wantsChanges && to.Decided == nil && to.Shadowed == nil {
		return q
	}
	q.ch = make(chan func(), eventBacklog)
	q.done.Go(func() {
		for deliver := range q.ch {
			deliver()
		}
	})
	return q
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

// ShadowEvent reports a journal entry of a node in shadow mode. It is sent when the entry starts; if
// Entry.End is set, it reports that the entry has ended.
type ShadowEvent struct {
	Member MemberID    `json:"member"` // the member that reports the event
	Entry  ShadowEntry `json:"entry"`
	// Record is the decision that the node would have made. It is set when the node adds a journal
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

func (q *eventQueue) push(deliver func()) {
	if q.lost > 0 && q.to.Dropped != nil {
		n := q.lost
		select {
		case q.ch <- func() { q.to.Dropped(n) }:
			q.lost = 0
		default:
			q.lost++
			return
		}
	}
	select {
	case q.ch <- deliver:
	default:
		q.lost++
	}
}

// close delivers the queued events and waits for the last callback to return.
func (q *eventQueue) close() {
	if q.ch != nil {
		close(q.ch)
		q.done.Wait()
	}
}

// journal is the state that keeps the log free of repetition: each change is logged once, and each
// failure when it starts and when it ends. It is owned by the loop.
type journal struct {
	store   lastingCondition
	trouble lastingCondition
	problem string // the problem that was logged last

	problems  logLimiter
	failures  map[ActionKind]*logLimiter // for each kind of action that has failed
	greeted   bool                       // true once the configuration has been compared with the records
	pause     dcs.Revision
	pauseSeen bool

	incident incidentLog
}

// These intervals set how often a persistent failure is logged again, and how soon a failure is
// logged if it recurs after a recovery.
const (
	repeatAfter   = 10 * time.Minute
	logAgainAfter = 10 * time.Second
)

// logLimiter suppresses repeated log messages.
type logLimiter struct {
	told map[string]Instant
	well Instant // the last time that nothing was wrong
}

// withoutNumbers removes digits, so that messages that differ only in numbers count as one.
func withoutNumbers(text string) string {
	return strings.Map(func(r rune) rune {
		if '0' <= r && r <= '9' {
			return -1
		}
		return r
	}, text)
}

// due reports whether a message should be logged now.
func (s *logLimiter) due(now Instant, text string) bool {
	last, known := s.told[withoutNumbers(text)]
	ago := now.Sub(last)
	return !known || ago >= repeatAfter || (s.well > last && ago >= logAgainAfter)
}

// note records that a message was logged, if it was due.
func (s *logLimiter) note(now Instant, text string) {
	if !s.due(now, text) {
		return
	}
	if s.told == nil || len(s.told) >= 32 {
		s.told = map[string]Instant{}
	}
	s.told[withoutNumbers(text)] = now
}

// lastingCondition debounces a condition: a change in either direction is logged only after it has
// lasted for some time.
type lastingCondition struct {
	since Instant // when the condition began; 0 if it has not occurred
	over  Instant // when the condition ended; cleared once the end is logged
	told  bool
}

// news says which change in a lastingCondition should be logged, if any.
type news uint8

const (
	nothingNew news = iota
	hasBegun
	hasEnded
)

// step advances the condition to the given time. When it returns hasEnded, it also returns how long
// the condition lasted.
func (l *lastingCondition) step(now Instant, is bool, delay time.Duration) (news, time.Duration) {
	switch {
	case is && l.since == 0:
		l.since = now
	case is:
		l.over = 0
	case !l.told:
		l.since = 0
	case l.over == 0:
		l.over = now
	}
	switch {
	case is && !l.told && now.Sub(l.since) >= delay:
		l.told = true
		return hasBegun, 0
	case !is && l.told && now.Sub(l.over) >= delay:
		took := l.over.Sub(l.since)
		*l = lastingCondition{}
		return hasEnded, took
	}
	return nothingNew, 0
}

// logStore logs the start and the end of a store outage.
func (n *Node) logStore(now Instant, problem string) {
	switch is, took := n.journal.store.step(now, problem != "", n.settings().StoreLimit); is {
	case hasBegun:
		n.logEvent(zapcore.WarnLevel, "store lost", "the store is unavailable", zap.String("problem", problem))
	case hasEnded:
		n.logEvent(zapcore.InfoLevel, "store back", "the store is available again", zap.Duration("after", took.Round(time.Millisecond)))
	}
}

// logProblem logs LocalStatus.Problem, unless it clears quickly.
func (n *Node) logProblem(now Instant, problem string) {
	j := &n.journal
	if j.trouble.since == 0 && problem == "" {
		return
	}
	is, took := j.trouble.step(now, problem != "", n.settings().StoreLimit)
	switch end := "the end of " + j.problem; {
	case is == hasEnded && j.problems.due(now, end):
		n.logEvent(zapcore.InfoLevel, "problem resolved", "resolved: "+j.problem, zap.Duration("after", took.Round(time.Millisecond)))
		j.problems.note(now, end)
	case is == hasBegun || (j.trouble.told && problem != "" && problem != j.problem):
		if j.problems.due(now, problem) {
			n.logEvent(zapcore.WarnLevel, "problem", problem)
		}
		j.problem = problem
		j.problems.note(now, problem)
	}
	if is == hasEnded {
		j.problem, j.problems.well = "", now
	}
}

// logOutcome logs an action that did not succeed. Store outages are left to logStore, and a race
// lost to another node is logged only at debug level.
func (n *Node) logOutcome(o *Outcome, superseded bool) {
	j := &n.journal
	of := j.failures[o.Kind]
	if o.Result == ResultDone {
		if of != nil {
			of.well = n.last
		}
		return
	}
	if of == nil {
		if j.failures == nil {
			j.failures = map[ActionKind]*logLimiter{}
		}
		of = &logLimiter{}
		j.failures[o.Kind] = of
	}
	level, message := outcomeLevel(o), failedAction(o.Kind)
	if m := &n.decision.Machine; o.Kind == ActStop && o.Result == ResultUncertain && m.State == StateDemoting && m.StopMode == StopFast {
		// A deposed primary gets very little time to shut down. The next attempt is logged as an error
		// if it fails.
		level, message, of = zapcore.WarnLevel, "the fast shutdown did not finish in time; stopping the server in immediate mode", &logLimiter{}
	}
	if superseded || !of.due(n.last, o.Detail) {
		level = zapcore.DebugLevel
	} else {
		of.note(n.last, o.Detail)
	}
	if level > zapcore.DebugLevel {
		j.problems.note(n.last, o.Kind.String()+": "+o.Detail) // do not log it again as the status's problem
	}
	if n.log.Core().Enabled(level) {
		n.logEvent(level, "action failed", message, zap.String("detail", oneLine(o.Detail, maxLogText)), zap.Stringer("action", o.Kind), zap.Stringer("result", o.Result))
	}
}

// outcomeLevel returns the log level for a failure. The level is Error if the failure leaves the
// server in the wrong state.
func outcomeLevel(o *Outcome) zapcore.Level {
	switch o.Fault {
	case FaultConflict, FaultLeaseGone: // the node rereads the records or opens a new session
		return zapcore.DebugLevel
	case FaultUnavailable:
		if l := o.Kind.Lane(); l == LaneStore || l == LaneRenew {
			return zapcore.DebugLevel
		}
	case FaultNeedsRejoin:
		return zapcore.InfoLevel // a rejoin follows
	case FaultVeto:
		return zapcore.WarnLevel
	}
	switch o.Kind {
	case ActInit, ActStart, ActStop, ActPromote, ActRejoin, ActFence, ActKick:
		return zapcore.ErrorLevel
	case ActAsk: // this check can fail even in a healthy cluster; its findings are logged separately
		return zapcore.DebugLevel
	}
	return zapcore.WarnLevel
}

// logRecords logs what an operator should know from the records: requests, new terms, pauses, and
// configuration that the cluster overrides.
func (n *Node) logRecords(c *Cluster) {
	n.logRequest(c)
	n.logNewTerm(c)
	j := &n.journal
	if !j.greeted && c.SettingsRev != 0 && c.Reign.Term != 0 {
		j.greeted = true
		if diff := ignoredSettings(n.cfg.Settings, c.Settings); len(diff) > 0 {
			n.log.Warn("ignoring configured settings that differ from the cluster's; change them with gausskit edit-config (in Go, Admin.SetConfig)", zap.Strings("settings", diff))
		}
		if idle := n.cfg.ignored(c); len(idle) > 0 {
			n.log.Warn("parts of the configuration have no effect", zap.Strings("parts", idle))
		}
	}
	if c.PauseRev == j.pause && j.pauseSeen {
		return
	}
	switch p := &c.Pause; {
	case c.PauseRev != 0 && p.Automatic:
		n.log.Warn("automatic failover has paused itself; run gausskit resume to enable it again", zap.String("reason", p.Reason))
	case c.PauseRev != 0:
		n.log.Info("the cluster is paused", zap.String("by", p.By), zap.String("reason", p.Reason))
	case j.pause != 0:
		n.log.Info("the cluster is no longer paused")
	}
	j.pause, j.pauseSeen = c.PauseRev, true
}
