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

	"github.com/gausskit/gausskit/ha/dcs"
)

// The log describes an incident in one sentence per event. The code in this file only reads the
// decision and its input, so it cannot affect either. Each line has an "event" field, which stays
// the same when the sentence is reworded.

// incidentLog is what the log remembers between decisions. It is owned by the loop.
type incidentLog struct {
	term    Term         // the newest term whose primary was logged
	request dcs.Revision // the newest request that was logged
	pause   dcs.Revision // the pause that was logged last

	seenTerm   Term    // the newest term in the store
	seenAt     Instant // when this member learned of seenTerm
	silentTerm Term    // the term whose primary was logged as not responding
	silentAt   Instant // when the unresponsive primary was logged

	resuming bool // this member was promoted and has not accepted commits yet

	rejoining bool // this member has received no WAL since its rejoin
	rejoinLSN LSN  // its position when it first connected after the rejoin
}

// silence returns how long the current primary has been unresponsive. A response from an earlier
// primary does not count, so the result is at most the age of the term.
func (l *incidentLog) silence(now Instant, m *Machine) time.Duration {
	return now.Sub(max(m.Sign, l.seenAt))
}

// logDecision logs what a decision means for an operator. Without a logger, formatting sentences would
// only grow the loop's stack, so the caller checks that first.
func (n *Node) logDecision(in *Input, d *Decision) {
	if l, c := &n.incident, in.View.Cluster; c != nil && c.Reign.Term != l.seenTerm {
		l.seenTerm, l.seenAt = c.Reign.Term, in.Now
	}
	if d.From != d.To {
		n.logTransition(in, d)
	}
	switch c := in.View.Cluster; {
	case c == nil:
	case d.To == StateStandby:
		n.logSilence(in.Now, c, &d.Machine)
		n.logRejoined(c, &in.View.Obs)
	case d.To == StatePrimary:
		n.logPrimaryServer(in, d)
	}
}

// logTransition logs a change of state. It writes the raw transition at debug level, and a readable
// sentence for operators.
func (n *Node) logTransition(in *Input, d *Decision) {
	n.log.Debug("state changed", zap.Stringer("from", d.From), zap.Stringer("to", d.To), zap.Stringer("trigger", d.Trigger),
		zap.String("why", d.Why), zap.Stringer("term", d.Machine.Term))
	t := transitionText{in: in, d: d, c: cmp.Or(in.View.Cluster, &noCluster), set: n.settings(), silence: n.incident.silence(in.Now, &d.Machine)}
	level, text := t.describe()
	var fields []zap.Field
	if table := d.Machine.Took.Table; d.From == StateElecting && d.To == StatePromoting && len(table) > 0 {
		fields = append(fields, zap.Strings("candidates", describeCandidates(table)))
	}
	n.book.Event(level, d.To.String(), text, fields...)
	n.incident.resuming = d.To == StatePrimary && !d.Machine.Resumed && t.c.Reign.Former != ""
	n.incident.rejoining, n.incident.rejoinLSN = d.Trigger == TriggerRejoined, 0
}

// logRejoined logs the end of a rejoin once WAL has arrived, or none is missing. A connection alone proves nothing.
func (n *Node) logRejoined(c *Cluster, o *Observation) {
	l := &n.incident
	if !l.rejoining || !o.Streaming {
		return
	}
	l.rejoinLSN = cmp.Or(l.rejoinLSN, o.LSN)
	if o.LSN > l.rejoinLSN || o.LSN >= lastKnown(c) {
		n.book.Event(zapcore.InfoLevel, "rejoined", "rejoined the cluster as a standby")
		l.rejoining = false
	}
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
	switch l, r := &n.incident, &c.Reign; {
	case l.silentTerm == r.Term && l.silentAt != 0 && m.Sign > l.silentAt:
		n.book.Event(zapcore.InfoLevel, "primary responding", fmt.Sprintf("primary %s is responding again", r.Holder))
		l.silentAt = 0
	case l.silentTerm == r.Term && l.silentAt != 0:
	case m.Publishing.Suspect != r.Term || m.Sign == 0 || r.Holder == n.cfg.Name:
	case needsPromises(c) && l.silence(now, m) >= n.settings().SuspectAfter:
		n.book.Event(zapcore.WarnLevel, "primary not responding", fmt.Sprintf("primary %s has not responded for %s; waiting for other standbys to confirm it",
			r.Holder, rounded(l.silence(now, m))))
		l.silentTerm, l.silentAt = r.Term, now
	}
}

// logPrimaryServer logs that the primary's server has exited. It also logs when commits become
// possible again, after a restart or a promotion.
func (n *Node) logPrimaryServer(in *Input, d *Decision) {
	m := &d.Machine
	o := &in.View.Obs
	l := &n.incident
	switch was := in.Machine.FellAt; {
	case m.Job.ID != "": // an operator has requested the restart
	case was == 0 && m.FellAt != 0:
		n.book.Event(zapcore.ErrorLevel, "server down", fmt.Sprintf("the server of primary %s is not running; writes are unavailable", n.cfg.Name))
	case was != 0 && m.FellAt == 0:
		n.book.Event(zapcore.InfoLevel, "writes resumed",
			fmt.Sprintf("writes resumed on %s, %s after its server was found down", n.cfg.Name, rounded(in.Now.Sub(was))))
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
	n.book.Event(zapcore.InfoLevel, "writes resumed", text)
}

// logRequest logs an operator's request to the cluster, once.
func (n *Node) logRequest(c *Cluster) {
	l, q := &n.incident, &c.Request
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
	n.book.Event(zapcore.InfoLevel, "request", strings.TrimSuffix(text+": "+q.Why, ": "))
}

// logNewTerm logs the outcome of a promotion on every member: the cause, and what was lost.
func (n *Node) logNewTerm(c *Cluster) {
	l, r := &n.incident, &c.Reign
	if !r.Promoted || r.Term == l.term || !n.book.Enabled() {
		return
	}
	first := l.term == 0 && r.Instance != n.self.Instance
	l.term = r.Term
	if first && c.GrantRev == 0 && !needsPromises(c) {
		n.book.Event(zapcore.InfoLevel, "term", fmt.Sprintf("the last primary was %s, in term %s", r.Holder, r.Term))
		return
	}
	if !first && r.Quorum && r.Former == r.Holder {
		return // the primary has only renewed its term, as it does after an outage of the store
	}
	if former := r.predecessor(); first || former == "" || former == r.Holder {
		n.book.Event(zapcore.InfoLevel, "term", fmt.Sprintf("%s is the primary in term %s", r.Holder, r.Term))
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
	n.book.Event(level, "term", fmt.Sprintf("%s replaced %s as primary in term %s (%s): %s", r.Holder, r.predecessor(), r.Term, cause, describeLoss(r.Loss)))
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

func rounded(d time.Duration) time.Duration { return d.Round(10 * time.Millisecond) }

// logPause logs that a pause has begun, changed or ended.
func (n *Node) logPause(c *Cluster) {
	switch p := &c.Pause; {
	case c.PauseRev == n.incident.pause:
	case c.PauseRev == 0:
		n.log.Info("the cluster is no longer paused")
	case p.Automatic:
		n.log.Warn("automatic failover has paused itself", zap.String("reason", p.Reason))
	default:
		n.log.Info("the cluster is paused", zap.String("by", p.By), zap.String("reason", p.Reason))
	}
	n.incident.pause = c.PauseRev
}
