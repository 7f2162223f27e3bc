// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
)

// The log describes an incident in one sentence per event. The code in this file only reads the
// decision and its input, so it cannot affect either. Each line has an "event" field, which stays
// the same when the sentence is reworded.

// maxLogText limits a log message, which can quote errors and an operator's text.
const maxLogText = 2000

// incidentLog is what the log remembers between decisions. It is owned by the loop.
type incidentLog struct {
	term    Term         // the newest term whose primary was logged
	request dcs.Revision // the newest request that was logged

	seenTerm   Term    // the newest term in the store
	seenAt     Instant // when this member learned of seenTerm
	silentTerm Term    // the term whose primary was logged as not responding
	silentAt   Instant // when the unresponsive primary was logged

	resuming bool // this member was promoted and has not accepted commits yet
}

// silence returns how long the current primary has been unresponsive. A response from an earlier
// primary does not count, so the result is at most the age of the term.
func (l *incidentLog) silence(now Instant, m *Machine) time.Duration {
	return now.Sub(max(m.Sign, l.seenAt))
}

// logEvent writes one sentence to the log.
func (n *Node) logEvent(level zapcore.Level, event, text string, fields ...zap.Field) {
	if n.log.Core().Enabled(level) {
		n.log.Log(level, oneLine(text, maxLogText), append([]zap.Field{zap.String("event", event)}, fields...)...)
	}
}

// logs reports whether the node has a logger. Without one, formatting sentences would only
// grow the loop's stack.
func (n *Node) logs() bool { return n.log.Core().Enabled(zapcore.ErrorLevel) }

// logDecision logs what a decision means for an operator.
func (n *Node) logDecision(in *Input, d *Decision) {
	if !n.logs() {
		return
	}
	if l, c := &n.journal.incident, in.View.Cluster; c != nil && c.Reign.Term != l.seenTerm {
		l.seenTerm, l.seenAt = c.Reign.Term, in.Now
	}
	if d.From != d.To {
		n.logTransition(in, d)
	}
	switch c := in.View.Cluster; {
	case c == nil:
	case d.To == StateStandby:
		n.logSilence(in.Now, c, &d.Machine)
	case d.To == StatePrimary:
		n.logPrimaryServer(in, d)
	}
}

// logTransition logs a change of state. It writes the raw transition at debug level, and a readable
// sentence for operators.
func (n *Node) logTransition(in *Input, d *Decision) {
	n.log.Debug("state changed", zap.Stringer("from", d.From), zap.Stringer("to", d.To), zap.Stringer("trigger", d.Trigger),
		zap.String("why", d.Why), zap.Stringer("term", d.Machine.Term))
	t := transitionText{in: in, d: d, c: cmp.Or(in.View.Cluster, &noCluster), set: n.settings(), silence: n.journal.incident.silence(in.Now, &d.Machine)}
	level, text := t.describe()
	var fields []zap.Field
	if table := d.Machine.Took.Table; d.From == StateElecting && d.To == StatePromoting && len(table) > 0 {
		fields = append(fields, zap.Strings("candidates", describeCandidates(table)))
	}
	n.logEvent(level, d.To.String(), text, fields...)
	n.journal.incident.resuming = d.To == StatePrimary && !d.Machine.Resumed && t.c.Reign.Former != ""
}

func describeCandidates(table []Verdict) []string {
	lines := make([]string, len(table))
	for i, v := range table {
		lines[i] = strings.TrimSuffix(fmt.Sprintf("%s at %s: %s: %s", v.Member, v.LSN, v.Reason.Description(), v.Why), ": ")
	}
	return lines
}

// logSilence logs that a standby suspects the primary but cannot start an election alone. It also
// logs when the primary responds again.
func (n *Node) logSilence(now Instant, c *Cluster, m *Machine) {
	switch l, r := &n.journal.incident, &c.Reign; {
	case l.silentTerm == r.Term && l.silentAt != 0 && m.Sign > l.silentAt:
		n.logEvent(zapcore.InfoLevel, "primary responding", fmt.Sprintf("primary %s is responding again", r.Holder))
		l.silentAt = 0
	case l.silentTerm == r.Term && l.silentAt != 0:
	case m.Publishing.Suspect != r.Term || m.Sign == 0 || r.Holder == n.cfg.Name:
	case needsPromises(c) && l.silence(now, m) >= n.settings().SuspectAfter:
		n.logEvent(zapcore.WarnLevel, "primary not responding", fmt.Sprintf("primary %s has not responded for %s; waiting for other standbys to confirm it",
			r.Holder, rounded(l.silence(now, m))))
		l.silentTerm, l.silentAt = r.Term, now
	}
}

// logPrimaryServer logs that the primary's server has exited. It also logs when commits become
// possible again, after a restart or a promotion.
func (n *Node) logPrimaryServer(in *Input, d *Decision) {
	m, o, l := &d.Machine, &in.View.Obs, &n.journal.incident
	switch was := in.Machine.FellAt; {
	case m.Job.ID != "": // an operator has requested the restart
	case was == 0 && m.FellAt != 0:
		n.logEvent(zapcore.ErrorLevel, "server down", fmt.Sprintf("the server of primary %s is not running; writes are unavailable", n.cfg.Name))
	case was != 0 && m.FellAt == 0:
		n.logEvent(zapcore.InfoLevel, "writes resumed", fmt.Sprintf("writes resumed on %s, %s after its server was found down", n.cfg.Name, rounded(in.Now.Sub(was))))
		l.resuming = false
	}
	if !l.resuming || !o.Writable || !enoughStream(o) {
		return
	}
	l.resuming = false
	text := fmt.Sprintf("writes resumed on %s", n.cfg.Name)
	if t := &m.Took; t.Phases.Detected > 0 {
		text += fmt.Sprintf(", within %s of the last response from %s", rounded(in.Now.Sub(t.Free)+t.Phases.Detected), in.View.Cluster.Reign.predecessor())
	}
	n.logEvent(zapcore.InfoLevel, "writes resumed", text)
}

// logRequest logs an operator's request to the cluster, once.
func (n *Node) logRequest(c *Cluster) {
	l, q := &n.journal.incident, &c.Request
	if c.RequestRev == 0 || c.RequestRev == l.request {
		return
	}
	l.request = c.RequestRev
	text := cmp.Or(q.Cause, q.Kind.String())
	if q.Force {
		text = "forced " + text
	}
	if q.To != "" {
		text += " to " + string(q.To)
	}
	text += " requested"
	if q.By != "" {
		text += " by " + q.By
	}
	n.logEvent(zapcore.InfoLevel, "request", strings.TrimSuffix(text+": "+q.Why, ": "))
}

// logNewTerm logs the outcome of a promotion on every member: the cause, and what was lost.
func (n *Node) logNewTerm(c *Cluster) {
	l, r := &n.journal.incident, &c.Reign
	if !r.Promoted || r.Term == l.term || !n.logs() {
		return
	}
	first := l.term == 0 && r.Instance != n.self.Instance
	l.term = r.Term
	if first && c.GrantRev == 0 && !needsPromises(c) {
		n.logEvent(zapcore.InfoLevel, "term", fmt.Sprintf("the last primary was %s, in term %s", r.Holder, r.Term))
		return
	}
	if !first && r.Quorum && r.Former == r.Holder {
		return // the primary has only renewed its term, as it does after an outage of the store
	}
	if former := r.predecessor(); first || former == "" || former == r.Holder {
		n.logEvent(zapcore.InfoLevel, "term", fmt.Sprintf("%s is the primary in term %s", r.Holder, r.Term))
		return
	}
	cause := r.Cause
	if r.Why != "" {
		cause += "; " + r.Why
	}
	level := zapcore.InfoLevel
	if r.Loss.Kind != LossSafe {
		level = zapcore.WarnLevel
	}
	n.logEvent(level, "term", fmt.Sprintf("%s replaced %s as primary in term %s (%s): %s", r.Holder, r.predecessor(), r.Term, cause, describeLoss(r.Loss)))
}

func describeLoss(l Loss) string {
	switch {
	case l.Kind == LossSafe:
		return "no acknowledged writes were lost"
	case l.Kind == LossUpTo:
		return fmt.Sprintf("up to %s of acknowledged WAL may be lost", l.Bytes)
	case l.Bytes > 0:
		return fmt.Sprintf("at least %s of WAL is missing, which may include acknowledged writes", l.Bytes)
	}
	return "acknowledged writes may be lost; the amount is unknown"
}

// logDurability logs that degraded mode has begun, changed or ended.
func (n *Node) logDurability(c DurabilityChange) {
	level, text := zapcore.WarnLevel, fmt.Sprintf("durability is degraded: commits wait for %d of %d required synchronous standbys", c.To, c.Want)
	if !c.Degraded {
		level, text = zapcore.InfoLevel, fmt.Sprintf("durability is restored: commits wait for %d of %d required synchronous standbys", c.To, c.Want)
	}
	n.logEvent(level, "durability", text, zap.Int("from", c.From), zap.Int("to", c.To), zap.Int("want", c.Want), zap.Bool("degraded", c.Degraded))
}

func rounded(d time.Duration) time.Duration { return d.Round(10 * time.Millisecond) }

// transitionText describes one change of state.
type transitionText struct {
	silence time.Duration // how long the primary has not responded

	in  *Input
	d   *Decision
	c   *Cluster
	set Settings
}

// describe returns the log level and message for the state change. The level is Warn only when
// something has failed.
func (t *transitionText) describe() (zapcore.Level, string) {
	const info, warn = zapcore.InfoLevel, zapcore.WarnLevel
	me, m := t.in.Self.Name, &t.d.Machine
	switch t.d.To {
	case StateElecting:
		return t.electionStart()
	case StatePromoting:
		return info, t.promotion()
	case StateDemoting:
		return t.demotion()
	case StateRebuilding:
		return t.rebuild()
	case StateStandby:
		return t.standby()
	case StatePrimary:
		if m.Resumed {
			return info, fmt.Sprintf("%s is running as primary (term %s)", me, m.Term)
		}
		return info, fmt.Sprintf("promoted %s to primary in %s (term %s)", me, rounded(m.Took.Phases.Promoted), m.Term)
	case StateFenced:
		return warn, "the data directory does not hold this cluster's database; the manager will not touch it"
	case StateStarting:
		if t.d.From == StateShadow {
			return info, "leaving shadow mode: gausskit now manages this server"
		}
		return info, "the data directory holds this cluster's database again"
	case StateShadow:
		return info, "running in shadow mode: the manager observes the server and changes nothing"
	case StateStopping:
		return info, "the manager is shutting down"
	case StateStopped:
		return info, "the manager has stopped"
	case StateLeading:
		return info, fmt.Sprintf("the database elected %s as its leader", me)
	case StateMinority:
		return warn, fmt.Sprintf("%s continues without a majority, as an operator requested", me)
	case StateHeld:
		if t.c.MinorityRev != 0 {
			return warn, "keeping the server stopped while another member runs without a majority"
		}
		return info, "keeping the server stopped, because its node is not in the DCF group"
	case StateJoining:
		if t.d.From == StateStarting {
			return info, "joining the shared storage"
		}
		return warn, "the server has left the shared storage; rejoining"
	case StateMainStandby:
		return info, fmt.Sprintf("%s is now the main standby and replicates from cluster %s", me, t.c.Following.Cluster)
	}
	return info, t.d.Why
}

// electionStart says what happened to the primary.
func (t *transitionText) electionStart() (zapcore.Level, string) {
	const next = "; starting an election"
	r, who := &t.c.Reign, "primary "+string(t.c.Reign.Holder)
	switch {
	case r.Main:
		who = "main standby " + string(r.Holder)
	case !r.Promoted:
		who = "candidate " + string(r.Holder)
	}
	switch failure := t.c.holderFailure(); {
	case r.Term == 0:
		return zapcore.InfoLevel, "the cluster has no primary yet" + next
	case r.Holder == t.in.Self.Name:
		return zapcore.InfoLevel, "the cluster has no primary" + next
	case r.Released && failure != "":
		return zapcore.WarnLevel, who + " stepped down: " + failure + next
	case r.Released && r.Exact:
		return zapcore.InfoLevel, fmt.Sprintf("%s shut down cleanly at %s%s", who, r.End, next)
	case r.Released:
		return zapcore.WarnLevel, who + " stepped down without a clean shutdown" + next
	case t.d.Machine.Sign == 0 || t.c.RecoveryRev != 0:
		return zapcore.WarnLevel, who + " is unavailable: " + failure + next
	}
	silence := rounded(t.silence)
	if needsPromises(t.c) {
		return zapcore.WarnLevel, fmt.Sprintf("%s has not responded for %s (seen by %s)%s", who, silence, t.observers(), next)
	}
	return zapcore.WarnLevel, fmt.Sprintf("the lease of %s has expired, and its server last responded %s ago%s", who, silence, next)
}

// observers lists the standbys that suspect the primary, including this one.
func (t *transitionText) observers() string {
	names := []string{string(t.in.Self.Name)}
	for i := range t.c.Members {
		if m := &t.c.Members[i]; m.suspects(t.c) && m.Name != t.c.Reign.Holder {
			names = append(names, string(m.Name))
		}
	}
	slices.Sort(names)
	return strings.Join(slices.Compact(names), ", ")
}

func (t *transitionText) promotion() string {
	me, m, r := t.in.Self.Name, &t.d.Machine, &t.c.Reign
	former := r.predecessor()
	if r.Term < m.Term { // the cached records are older than this member's term
		former = t.c.lastPrimary()
	}
	switch {
	case t.d.From == StateMainStandby:
		return fmt.Sprintf("promoting %s: the cluster no longer follows another one (term %s)", me, m.Term)
	case t.d.From == StateStarting && former == "", t.d.From == StateStarting && m.Adopted != 0:
		return fmt.Sprintf("adopting the running server as primary (term %s)", m.Term)
	case m.Resumed || former == me:
		return fmt.Sprintf("%s was the last primary and resumes that role (term %s)", me, m.Term)
	case former == "":
		return fmt.Sprintf("promoting %s as the first primary (term %s)", me, m.Term)
	}
	return fmt.Sprintf("promoting %s at %s to replace %s, %s behind its last reported position (term %s)", me, m.Took.LSN, former, m.Took.LSN.Behind(max(r.Last, r.End)), m.Term)
}

// demotion explains why the manager is stopping a server that may be writable.
func (t *transitionText) demotion() (zapcore.Level, string) {
	m, action := &t.d.Machine, "stepping down as primary: "
	if t.d.From == StatePromoting {
		action = "abandoning the promotion: "
	}
	switch t.d.Trigger {
	case TriggerClosing:
		return zapcore.InfoLevel, action + "the manager is shutting down"
	case TriggerHeld:
		return zapcore.InfoLevel, action + "the whole cluster is being stopped"
	case TriggerHandOver:
		if m.HandTo == "" {
			return zapcore.InfoLevel, action + "an operator's request requires it"
		}
		return zapcore.InfoLevel, action + "handing over to " + string(m.HandTo)
	case TriggerWritable:
		if !t.in.View.ObsKnown {
			return zapcore.WarnLevel, "stopping the server: it cannot be observed, and might accept writes without the leader lock"
		}
		return zapcore.WarnLevel, "stopping the server: it is running as a primary, but this member does not hold the leader lock"
	}
	return zapcore.WarnLevel, action + t.demotionCause()
}

func (t *transitionText) demotionCause() string {
	m, r := &t.d.Machine, &t.c.Reign
	switch t.d.Trigger {
	case TriggerDeadline:
		return strings.TrimSuffix("the lease was not renewed in time: "+t.in.View.StoreProblem, ": ")
	case TriggerGrantLost:
		if r.Holder != "" && r.Holder != t.in.Self.Name {
			return fmt.Sprintf("%s was elected for term %s", r.Holder, r.Term)
		}
		return "the leader lock is no longer in the store"
	case TriggerForeign:
		return "the data directory now holds another database"
	case TriggerSuperseded:
		return "the partner cluster was promoted"
	case TriggerUnfit:
		return cmp.Or(m.FailWhy, t.d.Why)
	case TriggerPromotionFailed:
		if !m.PromoFail && !m.NeedsRejoin && t.in.Now >= max(t.in.Machine.Since, m.AppliedAt).Add(t.set.PromoteLimit) {
			return fmt.Sprintf("it made no progress for %s (promoteLimit)", t.set.PromoteLimit)
		}
		return cmp.Or(m.Veto, m.Problem, "it failed")
	case TriggerServerLost:
		return t.serverFailure()
	}
	return t.d.Why
}

func (t *transitionText) serverFailure() string {
	switch m := &t.d.Machine; {
	case m.SilentSince != 0:
		return fmt.Sprintf("the server has not responded for %s", rounded(t.in.Now.Sub(m.SilentSince)))
	case m.DownSince != 0:
		return strings.TrimSuffix(fmt.Sprintf("the server has been down for %s: %s", rounded(t.in.Now.Sub(m.DownSince)), m.FailWhy), ": ")
	case m.NeedsRejoin:
		return "the server cannot start with its data"
	}
	return "the server is unexpectedly running as a standby"
}

// rebuild says why the data must be rejoined. The engine logs which method it then uses.
func (t *transitionText) rebuild() (zapcore.Level, string) {
	const info, warn = zapcore.InfoLevel, zapcore.WarnLevel
	o, m, r := &t.in.View.Obs, &t.d.Machine, &t.c.Reign
	me := t.c.Member(t.in.Self.Name)
	requested := me != nil && me.OrderRev != 0
	switch {
	case t.d.From == StateHeld:
		return info, "the data will be copied from the member that runs without a majority"
	case o.Data == DataNone:
		return info, "the data directory is empty; the data will be copied from the primary"
	case requested && (me.Status.Reinit || m.Publishing.Reinit || me.Order.Force):
		return info, "reinit was requested; the data will be replaced by a copy from the primary"
	case o.Data == DataBroken:
		return warn, strings.TrimSuffix("the data directory is unusable and must be copied again: "+o.Problem, ": ")
	case o.SystemID != "" && o.SystemID != t.c.Identity.SystemID:
		return info, "the data directory holds another database, which will be replaced by a copy from the primary"
	case o.Timeline != 0 && o.Timeline < r.Timeline && o.LSN > max(r.Start, r.Received):
		return warn, fmt.Sprintf("this member has WAL up to %s, but primary %s started timeline %d at %s; rejoining", o.LSN, r.Holder, r.Timeline, r.Start)
	case !o.Running && o.Role == RolePrimary:
		return info, fmt.Sprintf("this member was a primary and must compare its WAL with that of %s; rejoining", r.Holder)
	case !m.NeedsRejoin && t.in.Machine.DrySince != 0:
		return warn, fmt.Sprintf("the server has not received WAL for %s; rejoining primary %s", rounded(t.in.Now.Sub(t.in.Machine.DrySince)), r.Holder)
	}
	return warn, fmt.Sprintf("the server cannot follow primary %s with its current data; rejoining", r.Holder)
}

// standby says how the member became a standby.
func (t *transitionText) standby() (zapcore.Level, string) {
	const info = zapcore.InfoLevel
	m, r := &t.d.Machine, &t.c.Reign
	switch t.d.Trigger {
	case TriggerReleased:
		if m.EndLSN != 0 {
			return info, fmt.Sprintf("stepped down: the server is stopped, and its WAL ends at %s", m.EndLSN)
		}
		return info, "stepped down: this member does not accept writes"
	case TriggerRejoined:
		return info, "rejoined the cluster as a standby"
	case TriggerDeposed:
		return zapcore.WarnLevel, "this member is no longer the database's leader"
	case TriggerMajority:
		return info, "the DCF group has a majority again"
	case TriggerGrantLost:
		return zapcore.WarnLevel, "this member is no longer the main standby"
	case TriggerGrantElsewhere:
	default:
		return info, "the data directory holds this cluster's database; starting in the standby role"
	}
	switch {
	case r.Term > t.in.Machine.Doubt:
		return info, fmt.Sprintf("%s won the election for term %s", r.Holder, r.Term)
	case t.c.Paused():
		return info, "leaving the election, because the cluster is paused"
	case needsPromises(t.c) || t.c.GrantRev != 0:
		return info, fmt.Sprintf("the election ended without a winner; %s keeps term %s", r.Holder, r.Term)
	}
	return info, "leaving the election"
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
