// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/internal/logfilter"
)

// journal is the state that keeps the log free of repetition: each change is logged once, and each
// failure when it starts and when it ends. It is owned by the loop.
type journal struct {
	store   logfilter.Condition
	trouble logfilter.Condition
	problem string // the problem that was logged last

	problems  logfilter.Limiter
	failures  map[ActionKind]*logfilter.Limiter // for each kind of action that has failed
	greeted   bool                              // true once the configuration has been compared with the records
	pause     dcs.Revision
	pauseSeen bool

	incident incidentLog
}

// logStore logs the start and the end of a store outage.
func (n *Node) logStore(now Instant, problem string) {
	switch is, took := n.journal.store.Step(time.Duration(now), problem != "", n.settings().StoreLimit); is {
	case logfilter.Began:
		n.logEvent(zapcore.WarnLevel, "store lost", "the store is unavailable", zap.String("problem", problem))
	case logfilter.Ended:
		n.logEvent(zapcore.InfoLevel, "store back", "the store is available again", zap.Duration("after", took.Round(time.Millisecond)))
	}
}

// logProblem logs LocalStatus.Problem, unless it clears quickly.
func (n *Node) logProblem(now Instant, problem string) {
	j := &n.journal
	if j.trouble.Idle() && problem == "" {
		return
	}
	is, took := j.trouble.Step(time.Duration(now), problem != "", n.settings().StoreLimit)
	switch end := "the end of " + j.problem; {
	case is == logfilter.Ended && j.problems.Allow(time.Duration(now), end):
		n.logEvent(zapcore.InfoLevel, "problem resolved", "resolved: "+j.problem, zap.Duration("after", took.Round(time.Millisecond)))
	case is == logfilter.Began || (j.trouble.Logged() && problem != "" && problem != j.problem):
		if j.problems.Allow(time.Duration(now), problem) {
			n.logEvent(zapcore.WarnLevel, "problem", problem)
		}
		j.problem = problem
	}
	if is == logfilter.Ended {
		j.problem = ""
		j.problems.Recovered(time.Duration(now))
	}
}

// logOutcome logs an action that did not succeed. Store outages are left to logStore, and a race
// lost to another node is logged only at debug level.
func (n *Node) logOutcome(o *Outcome, superseded bool) {
	j := &n.journal
	of := j.failures[o.Kind]
	if o.Result == ResultDone {
		if of != nil {
			of.Recovered(time.Duration(n.last))
		}
		return
	}
	if of == nil {
		if j.failures == nil {
			j.failures = map[ActionKind]*logfilter.Limiter{}
		}
		of = &logfilter.Limiter{}
		j.failures[o.Kind] = of
	}
	level, message := outcomeLevel(o), failedAction(o.Kind)
	if m := &n.decision.Machine; o.Kind == ActStop && o.Result == ResultUncertain && m.State == StateDemoting && m.StopMode == StopFast {
		// A deposed primary gets very little time to shut down. The next attempt is logged as an error
		// if it fails.
		level, message, of = zapcore.WarnLevel, "the fast shutdown did not finish in time; stopping the server in immediate mode", &logfilter.Limiter{}
	}
	if superseded || !of.Allow(time.Duration(n.last), o.Detail) {
		level = zapcore.DebugLevel
	}
	if level > zapcore.DebugLevel {
		j.problems.Allow(time.Duration(n.last), o.Kind.String()+": "+o.Detail) // do not log it again as the status's problem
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
