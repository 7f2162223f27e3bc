// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"github.com/gausskit/gausskit/ha/internal/chart"
	"github.com/gausskit/gausskit/ha/internal/display"
	"github.com/gausskit/gausskit/ha/internal/logbook"
)

// This file passes the facts of each decision to package logbook, which words the log.

// logDecision logs what a decision means for an operator. Without a logger, collecting the facts would
// only grow the loop's stack, so the caller checks that first.
func (n *Node) logDecision(in *Input, d *Decision) {
	m, was, o, set := &d.Machine, &in.Machine, &in.View.Obs, n.settings()
	c := cmp.Or(in.View.Cluster, &noCluster)
	facts := logbook.Decision{
		Now: time.Duration(in.Now), From: chart.State(d.From), To: chart.State(d.To), Trigger: chart.Trigger(d.Trigger), Why: d.Why,
		Records: c.forLog(), HasRecords: in.View.Cluster != nil, StoreProblem: in.View.StoreProblem,
		SuspectAfter: set.SuspectAfter, PromoteLimit: set.PromoteLimit,
		Server: logbook.Server{
			Known: in.View.ObsKnown, Running: o.Running, IsPrimary: o.Role == RolePrimary, Commits: o.Writable && enoughStream(o),
			NoData: o.Data == DataNone, BrokenData: o.Data == DataBroken, SystemID: o.SystemID, Problem: o.Problem, Timeline: o.Timeline, LSN: o.LSN,
		},

		PrimaryAliveAt: time.Duration(m.Sign), DrySince: time.Duration(was.DrySince),
		Suspect: uint64(m.Publishing.Suspect), ElectionTerm: uint64(was.Doubt), NeedsRejoin: m.NeedsRejoin,

		Term: uint64(m.Term), Resumed: m.Resumed, Adopted: m.Adopted != 0, ElectedAt: m.Took.LSN,
		ElectionOpenedAt: time.Duration(m.Took.Free), DetectionTook: m.Took.Phases.Detected, PromotionTook: m.Took.Phases.Promoted,
		PromotionStalled: !m.PromoFail && !m.NeedsRejoin && in.Now >= max(was.Since, m.AppliedAt).Add(set.PromoteLimit),
		PromotionProblem: cmp.Or(m.Veto, m.Problem),

		ExitedBefore: time.Duration(was.FellAt), ExitedAt: time.Duration(m.FellAt),
		SilentSince: time.Duration(m.SilentSince), DownSince: time.Duration(m.DownSince),
		HasJob: m.Job.ID != "", HandTo: string(m.HandTo), FailWhy: m.FailWhy, EndLSN: m.EndLSN,
	}
	if me := c.Member(in.Self.Name); me != nil && me.OrderRev != 0 {
		facts.Reinit = me.Status.Reinit || m.Publishing.Reinit || me.Order.Force
	}
	if d.From != d.To {
		facts.Candidates = convert(m.Took.Table, Verdict.forLog)
		facts.Suspecting = display.Strings(c.namesOf(func(x *Member) bool { return x.suspects(c) && x.Name != c.Reign.Holder }))
	}
	n.book.Decision(&facts)
}

func (v Verdict) forLog() string {
	return strings.TrimSuffix(fmt.Sprintf("%s at %s: %s: %s", v.Member, v.LSN, v.Reason.Description(), v.Why), ": ")
}

func (c *Cluster) forLog() logbook.Records {
	r := &c.Reign
	return logbook.Records{
		Term: uint64(r.Term), Holder: string(r.Holder), Former: string(r.Former), Cause: r.Cause, Why: r.Why,
		Promoted: r.Promoted, Main: r.Main, Quorum: r.Quorum, Released: r.Released, Exact: r.Exact,
		Timeline: r.Timeline, Start: r.Start, Received: r.Received, Last: r.Last, End: r.End, Reported: lastKnown(c),
		Predecessor: string(r.predecessor()), LastPrimary: string(c.lastPrimary()), Failure: c.holderFailure(),
		Lossless: r.Loss.Kind == LossSafe, LossBounded: r.Loss.Kind == LossUpTo, Lost: r.Loss.Bytes,
		Locked: c.GrantRev != 0, NeedsVotes: needsPromises(c), Paused: c.Paused(), Recovered: c.RecoveryRev != 0, Minority: c.MinorityRev != 0,
		SystemID: c.Identity.SystemID, Source: c.Following.Cluster,
	}
}

// logRecords logs what an operator should know from the records: requests, new terms, pauses, and
// configuration that the cluster overrides.
func (n *Node) logRecords(c *Cluster) {
	q, p, records := &c.Request, &c.Pause, c.forLog()
	if c.RequestRev != 0 {
		n.book.Request(logbook.Request{Revision: int64(c.RequestRev), Kind: cmp.Or(q.Cause, q.Kind.String()), To: string(q.To), By: q.By, Why: q.Why, Force: q.Force})
	}
	n.book.Term(&records, c.Reign.Instance == n.self.Instance)
	if !n.configChecked && c.SettingsRev != 0 && c.Reign.Term != 0 {
		n.configChecked = true
		if diff := ignoredSettings(n.cfg.Settings, c.Settings); len(diff) > 0 {
			n.log.Warn("ignoring configured settings that differ from the cluster's; change them with gausskit edit-config (in Go, Admin.SetConfig)", zap.Strings("settings", diff))
		}
		if idle := n.cfg.ignored(c); len(idle) > 0 {
			n.log.Warn("parts of the configuration have no effect", zap.Strings("parts", idle))
		}
	}
	n.book.Pause(logbook.Pause{Revision: int64(c.PauseRev), By: p.By, Reason: p.Reason, Automatic: p.Automatic})
}

// logOutcome logs an action that did not succeed. Store outages are logged separately, and a race
// lost to another node is logged only at debug level.
func (n *Node) logOutcome(o *Outcome, superseded bool) {
	if o.Result == ResultDone {
		n.book.Succeeded(time.Duration(n.last), o.Kind.String())
		return
	}
	f := logbook.Failure{Action: o.Kind.String(), Result: o.Result.String(), Message: failedAction(o.Kind), Detail: o.Detail, Level: outcomeLevel(o), Superseded: superseded}
	if m := &n.decision.Machine; o.Kind == ActStop && o.Result == ResultUncertain && m.State == StateDemoting && m.StopMode == StopFast {
		// A deposed primary gets very little time to shut down. The next attempt is logged as an error
		// if it fails.
		f.Level, f.Message, f.Always = zapcore.WarnLevel, "the fast shutdown did not finish in time; stopping the server in immediate mode", true
	}
	n.book.Failed(time.Duration(n.last), f)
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

// logDurability logs that degraded mode has begun, changed or ended.
func (n *Node) logDurability(c DurabilityChange) {
	level, text := zapcore.WarnLevel, fmt.Sprintf("durability is degraded: commits wait for %d of %d required synchronous standbys", c.To, c.Want)
	if !c.Degraded {
		level, text = zapcore.InfoLevel, fmt.Sprintf("durability is restored: commits wait for %d of %d required synchronous standbys", c.To, c.Want)
	}
	n.book.Event(level, "durability", text, zap.Int("from", c.From), zap.Int("to", c.To), zap.Int("want", c.Want), zap.Bool("degraded", c.Degraded))
}

// failedAction is the log message for an action that did not succeed.
func failedAction(k ActionKind) string {
	if int(k) < len(actionGoals) && actionGoals[k] != "" {
		return "cannot " + actionGoals[k]
	}
	return "cannot complete the action " + k.String()
}

var actionGoals = [...]string{ // read-only
	ActLease: "create a lease in the store", ActRenew: "renew the lease", ActRevoke: "revoke the lease",
	ActLoad: "read the cluster's records", ActConfirm: "confirm the leader lock", ActOpenSession: "register this member in the store",
	ActIdentify: "record the database's system identifier", ActAcquire: "acquire the leader lock", ActRelease: "release the leader lock",
	ActReign: "record the promotion", ActSyncRules: "record the synchronous standbys", ActPublish: "publish this member's status",
	ActAnswer: "answer a request", ActObserve: "check the server's state", ActInit: "create the database",
	ActStart: "start the server", ActStop: "stop the server", ActPromote: "promote the server",
	ActFollow: "change the server's upstream", ActDetach: "disconnect the server from its upstream", ActRejoin: "rejoin the primary",
	ActSetSync: "change the synchronous standbys", ActCheckpoint: "run a checkpoint", ActHook: "get the hook's approval",
	ActPause: "pause automatic failover", ActExpire: "end an expired pause or downtime", ActDue: "start the scheduled switchover",
	ActFence: "fence the former primary", ActArm: "arm the watchdog", ActFeed: "feed the watchdog", ActDisarm: "disarm the watchdog",
	ActAsk: "probe the primary's server", ActShadow: "record the shadow decision", ActMinority: "record the progress of minority mode",
	ActRunMode: "set the DCF run mode", ActResources: "record the members of the shared storage", ActKick: "fence a host at the shared storage",
	ActNodes: "record a change of the DCF group", ActRegroup: "change the DCF group", ActSeek: "query the other cluster's servers",
	ActPledge: "get fail-safe acknowledgements from all members", ActCheck: "confirm that the server would restart",
}
