// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"fmt"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"github.com/gausskit/gausskit/ha/internal/logbook"
)

// logRecords logs what an operator should know from the records: requests, new terms, pauses, and
// configuration that the cluster overrides.
func (n *Node) logRecords(c *Cluster) {
	n.logRequest(c)
	n.logNewTerm(c)
	if !n.configChecked && c.SettingsRev != 0 && c.Reign.Term != 0 {
		n.configChecked = true
		if diff := ignoredSettings(n.cfg.Settings, c.Settings); len(diff) > 0 {
			n.log.Warn("ignoring configured settings that differ from the cluster's; change them with gausskit edit-config (in Go, Admin.SetConfig)",
				zap.Strings("settings", diff))
		}
		if idle := n.cfg.ignored(c); len(idle) > 0 {
			n.log.Warn("parts of the configuration have no effect", zap.Strings("parts", idle))
		}
	}
	n.logPause(c)
}

// logOutcome logs an action that did not succeed. Store outages are logged separately, and a race
// lost to another node is logged only at debug level.
func (n *Node) logOutcome(o *Outcome, superseded bool) {
	if o.Result == ResultDone {
		n.book.Succeeded(time.Duration(n.last), o.Kind.String())
		return
	}
	f := logbook.Failure{
		Action:     o.Kind.String(),
		Result:     o.Result.String(),
		Message:    failedAction(o.Kind),
		Detail:     o.Detail,
		Level:      outcomeLevel(o),
		Superseded: superseded,
	}
	if m := &n.decision.Machine; o.Kind == ActStop && o.Result == ResultUncertain && m.State == StateDemoting && m.StopMode == StopFast {
		// A deposed primary gets very little time to shut down. The next attempt is logged as an error
		// if it fails.
		f.Level = zapcore.WarnLevel
		f.Message = "the fast shutdown did not finish in time; stopping the server in immediate mode"
		f.Always = true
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

// logDurability logs the decision to begin, change or end degraded mode. The server is changed later, and not while the store is unavailable.
func (n *Node) logDurability(c DurabilityChange) {
	level, text := zapcore.WarnLevel, fmt.Sprintf("lowering durability: commits will wait for %d of %d required synchronous standbys", c.To, c.Want)
	if !c.Degraded {
		level, text = zapcore.InfoLevel, fmt.Sprintf("restoring durability: commits will wait for %d of %d required synchronous standbys", c.To, c.Want)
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
	ActDrain: "drain the clients",
}

// logWarnings logs the warnings that were raised or cleared between two sets. It is safe for concurrent
// use.
func logWarnings(log *zap.Logger, logged, active Warnings) {
	if logged.sameCodes(active) {
		return
	}
	for _, w := range active.List() {
		if old, ok := logged.Get(w.Code); !ok || w.severity() > old.severity() {
			log.Log(warningLevel(w), "alarm raised", zap.String("code", string(w.Code)), zap.String("alarm", w.Text))
		}
	}
	for _, w := range logged.List() {
		if _, ok := active.Get(w.Code); !ok {
			lasted := max(time.Since(w.Since), 0) // the clock may have been set back
			log.Info("alarm cleared", zap.String("code", string(w.Code)), zap.Duration("after", lasted.Round(time.Millisecond)))
		}
	}
}

func warningLevel(w Warning) zapcore.Level {
	switch w.severity() {
	case SeverityCritical:
		return zapcore.ErrorLevel
	case SeverityInfo:
		return zapcore.InfoLevel
	}
	return zapcore.WarnLevel
}
