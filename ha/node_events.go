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

// Events are functions that a node calls when something happens, one at a time, in
// order, on a goroutine of their own. A slow one delays later events and never the node;
// when it is too far behind, events are dropped and counted. Nil fields cost nothing.
type Events struct {
	// StateChanged: the node went from one state to another.
	StateChanged func(StateChange)
	// Decided: a decision changed the state or ordered more than the regular renewals,
	// observations and status reports. The record holds what was
	// seen, done and why, with a verdict on each member when there was an
	// election. It may share memory with the node: read it, do not change it.
	Decided func(Record)
	// DurabilityChanged: a primary goes on with fewer confirmations than the
	// settings ask for, with even fewer, or with more again; see
	// [Durability].Degrade.
	DurabilityChanged func(DurabilityChange)
	// ParentChanged: a cascade standby streams from another member from now on.
	ParentChanged func(ParentChange)
	// Shadowed: a node in shadow mode has begun or ended an entry of its journal.
	Shadowed func(ShadowEvent)
	// Dropped: the listener was too slow for this many events.
	Dropped func(n int)
}

// StateChange is a node's step from one state to the next.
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

// DurabilityChange is a step of a primary into degraded mode, within it, or out
// of it. It is told when it is decided: writes are confirmed by fewer only after
// that, and by more a little later.
type DurabilityChange struct {
	Member   MemberID  `json:"member"`
	From     int       `json:"from"` // standbys that confirm a write, before
	To       int       `json:"to"`   // and from now on; 0 is asynchronous
	Want     int       `json:"want"` // what the settings ask for
	Degraded bool      `json:"degraded"`
	Term     Term      `json:"term"`
	LSN      LSN       `json:"lsn"`
	At       time.Time `json:"at"`
}

// ParentChange is a cascade standby's step from one parent to another. It is
// told when it is decided; the server follows a moment later.
type ParentChange struct {
	Member MemberID     `json:"member"`
	Choice ParentChoice `json:"choice"`
	Term   Term         `json:"term"` // of the newest reign
	LSN    LSN          `json:"lsn"`
	At     time.Time    `json:"at"`
}

// eventBacklog is how many events wait for a slow listener.
const eventBacklog = 256

// eventQueue delivers events. It has no goroutine when nobody listens.
type eventQueue struct {
	to   Events
	ch   chan func()
	done sync.WaitGroup
	lost int // owned by the loop
}

func newEventQueue(to Events) *eventQueue {
	q := &eventQueue{to: to}
	if to.StateChanged == nil && to.Decided == nil && to.DurabilityChanged == nil && to.ParentChanged == nil && to.Shadowed == nil {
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

// ShadowEvent is an entry of a shadow node's journal that has just begun, or
// ended (Entry.End is set then).
type ShadowEvent struct {
	Member MemberID    `json:"member"` // whose node tells
	Entry  ShadowEntry `json:"entry"`
	// Record is, when the entry begins and says what the node would do, the
	// decision that it would have made: it can be stored and replayed.
	Record *Record `json:"record,omitempty"`
}

func (q *eventQueue) shadowed(e ShadowEvent) {
	if q.to.Shadowed != nil {
		q.push(func() { q.to.Shadowed(e) })
	}
}

func (q *eventQueue) decided(in *Input, d *Decision) {
	if q.to.Decided != nil {
		record := new(Record) // never on the loop's stack
		record.Input, record.Decision = *in, *d
		record.Input.Outcomes = slices.Clone(in.Outcomes) // the loop uses the slice again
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

// close delivers what is queued and returns when the listener is done.
func (q *eventQueue) close() {
	if q.ch != nil {
		close(q.ch)
		q.done.Wait()
	}
}

// journal decides what of a node's life stands in its log: changes, once each, and
// failures when they begin, at the level that they deserve. Who reads warnings only
// learns of all that is wrong, and that it is over. It is owned by the loop.
type journal struct {
	store   lasting
	trouble lasting
	problem string // that was told last

	problems  seldom
	failures  map[ActionKind]*seldom // of kinds that have failed
	greeted   bool                   // the configuration was compared with the records
	pause     dcs.Revision
	pauseSeen bool

	incident incidentLog
}

// How often the same is told again while it lasts, and how soon after it was over.
const (
	repeatAfter = 10 * time.Minute
	againAfter  = 10 * time.Second
)

// seldom remembers what was told, so that it is not told each time that it happens.
type seldom struct {
	told map[string]Instant
	well Instant // when nothing was wrong last
}

// withoutNumbers is what a text has in common with others that are told as one.
func withoutNumbers(text string) string {
	return strings.Map(func(r rune) rune {
		if '0' <= r && r <= '9' {
			return -1
		}
		return r
	}, text)
}

// due reports whether a text is to be told now.
func (s *seldom) due(now Instant, text string) bool {
	last, known := s.told[withoutNumbers(text)]
	ago := now.Sub(last)
	return !known || ago >= repeatAfter || s.well > last && ago >= againAfter
}

// note remembers that a text that was due is told.
func (s *seldom) note(now Instant, text string) {
	if !s.due(now, text) {
		return
	}
	if s.told == nil || len(s.told) >= 32 {
		s.told = map[string]Instant{}
	}
	s.told[withoutNumbers(text)] = now
}

// lasting is a state of affairs that is told when it has lasted, and when its end has.
type lasting struct {
	since Instant // when it began; 0 for never
	over  Instant // when it ended, while that is not told
	told  bool
}

// news is what is to be told of such a state of affairs now.
type news uint8

const (
	nothingNew news = iota
	hasBegun
	hasEnded
)

// step goes on to now. When the end is to be told it says how long it took.
func (l *lasting) step(now Instant, is bool, patience time.Duration) (news, time.Duration) {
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
	case is && !l.told && now.Sub(l.since) >= patience:
		l.told = true
		return hasBegun, 0
	case !is && l.told && now.Sub(l.over) >= patience:
		took := l.over.Sub(l.since)
		*l = lasting{}
		return hasEnded, took
	}
	return nothingNew, 0
}

// tellStore tells that the store was lost, and that it is back.
func (n *Node) tellStore(now Instant, problem string) {
	switch is, took := n.journal.store.step(now, problem != "", n.settings().StoreLimit); is {
	case hasBegun:
		n.logEvent(zapcore.WarnLevel, "store lost", "the store is unavailable", zap.String("problem", problem))
	case hasEnded:
		n.logEvent(zapcore.InfoLevel, "store back", "the store is available again", zap.Duration("after", took.Round(time.Millisecond)))
	}
}

// tellProblem tells what LocalStatus.Problem says, unless it passes at once.
func (n *Node) tellProblem(now Instant, problem string) {
	j := &n.journal
	if j.trouble.since == 0 && problem == "" {
		return
	}
	is, took := j.trouble.step(now, problem != "", n.settings().StoreLimit)
	switch end := "the end of " + j.problem; {
	case is == hasEnded && j.problems.due(now, end):
		n.logEvent(zapcore.InfoLevel, "problem resolved", "resolved: "+j.problem, zap.Duration("after", took.Round(time.Millisecond)))
		j.problems.note(now, end)
	case is == hasBegun || j.trouble.told && problem != "" && problem != j.problem:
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

// tellOutcome tells of an action that did not succeed. That the store does not answer
// is told by tellStore, and that another node was quicker is nothing to be told.
func (n *Node) tellOutcome(o *Outcome, superseded bool) {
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
			j.failures = map[ActionKind]*seldom{}
		}
		of = &seldom{}
		j.failures[o.Kind] = of
	}
	level := gravity(o)
	if superseded || !of.due(n.last, o.Detail) {
		level = zapcore.DebugLevel
	} else {
		of.note(n.last, o.Detail)
	}
	if level > zapcore.DebugLevel {
		j.problems.note(n.last, o.Kind.String()+": "+o.Detail) // what the status will say is told by this
	}
	if n.log.Core().Enabled(level) {
		n.logEvent(level, "action failed", failedAction(o.Kind), zap.String("detail", oneLine(o.Detail, maxLogText)), zap.Stringer("action", o.Kind), zap.Stringer("result", o.Result))
	}
}

// gravity is the level that a failure deserves: an error when the server is not in
// the state in which it has to be.
func gravity(o *Outcome) zapcore.Level {
	switch o.Fault {
	case FaultConflict, FaultLeaseGone: // records are read again, a session is opened anew
		return zapcore.DebugLevel
	case FaultUnavailable:
		if l := o.Kind.Lane(); l == LaneStore || l == LaneRenew {
			return zapcore.DebugLevel
		}
	case FaultNeedsRejoin:
		return zapcore.InfoLevel // and is rejoined
	case FaultVeto:
		return zapcore.WarnLevel
	}
	switch o.Kind {
	case ActInit, ActStart, ActStop, ActPromote, ActRejoin, ActFence, ActKick:
		return zapcore.ErrorLevel
	case ActAsk: // a probe that "fails" also when all is well; its findings are logged separately
		return zapcore.DebugLevel
	}
	return zapcore.WarnLevel
}

// tellRecords tells what the records say to an operator: what of the configuration
// they overrule, and who stopped automation.
func (n *Node) tellRecords(c *Cluster) {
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
