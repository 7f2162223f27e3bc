// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package logbook

import (
	"fmt"
	"strconv"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"github.com/gausskit/gausskit/ha/internal/chart"
	"github.com/gausskit/gausskit/ha/wal"
)

// Decision describes one decision of the manager. Fields whose names end in At or Since, and Now and
// ExitedBefore, are readings of the manager's clock, or 0 if the event has not occurred.
type Decision struct {
	Now      time.Duration
	From, To chart.State
	Trigger  chart.Trigger
	Why      string // the chart's reason

	Records                    Records // zero unless HasRecords is true
	HasRecords                 bool
	StoreProblem               string
	Server                     Server
	SuspectAfter, PromoteLimit time.Duration // the settings

	// As a standby.
	PrimaryAliveAt, DrySince time.Duration
	Suspect                  uint64   // the term whose primary this member suspects
	Suspecting               []string // the members that suspect the primary; needed only if the state changes
	ElectionTerm             uint64   // the term that this member has tried to end
	NeedsRejoin, Reinit      bool

	// During and after a promotion.
	Term                                           uint64
	Resumed, Adopted                               bool // the server was already the primary, under a manager or under another HA tool
	ElectedAt                                      wal.LSN
	Candidates                                     []string // the verdicts of the election; needed only if the state changes
	ElectionOpenedAt, DetectionTook, PromotionTook time.Duration
	PromotionStalled                               bool
	PromotionProblem                               string

	// As the primary, and while stepping down.
	ExitedBefore, ExitedAt time.Duration // when the server exited, as known before and after the decision
	SilentSince, DownSince time.Duration
	HasJob                 bool // a restart or reinit was requested
	HandTo, FailWhy        string
	EndLSN                 wal.LSN
}

// Server is the latest observation of the member's server.
type Server struct {
	Known, Running, IsPrimary bool
	Commits                   bool // it is writable, and enough standbys stream
	NoData, BrokenData        bool
	SystemID, Problem         string
	Timeline                  uint32
	LSN                       wal.LSN
}

// incident is what the log remembers between decisions.
type incident struct {
	seenTerm   uint64        // the newest term in the store
	seenAt     time.Duration // when this member learned of seenTerm
	silentTerm uint64        // the term whose primary was logged as not responding
	silentAt   time.Duration // when the unresponsive primary was logged
	resuming   bool          // this member was promoted and has not accepted commits yet
}

// silence returns how long the current primary has been unresponsive. A response from an earlier
// primary does not count, so the result is at most the age of the term.
func (l *incident) silence(d *Decision) time.Duration { return d.Now - max(d.PrimaryAliveAt, l.seenAt) }

// Decision logs what a decision means for an operator.
func (b *Book) Decision(d *Decision) {
	if l := &b.incident; d.HasRecords && d.Records.Term != l.seenTerm {
		l.seenTerm, l.seenAt = d.Records.Term, d.Now
	}
	if d.From != d.To {
		b.logTransition(d)
	}
	switch {
	case !d.HasRecords:
	case d.To == chart.StateStandby:
		b.logSilence(d)
	case d.To == chart.StatePrimary:
		b.logPrimaryServer(d)
	}
}

// logTransition logs a change of state. It writes the raw transition at debug level, and a readable
// sentence for operators.
func (b *Book) logTransition(d *Decision) {
	b.log.Debug("state changed", zap.Stringer("from", d.From), zap.Stringer("to", d.To), zap.Stringer("trigger", d.Trigger),
		zap.String("why", d.Why), zap.String("term", strconv.FormatUint(d.Term, 10)))
	t := transition{Decision: d, member: b.member, silence: b.incident.silence(d)}
	level, text := t.describe()
	var fields []zap.Field
	if d.From == chart.StateElecting && d.To == chart.StatePromoting && len(d.Candidates) > 0 {
		fields = append(fields, zap.Strings("candidates", d.Candidates))
	}
	b.Event(level, d.To.String(), text, fields...)
	b.incident.resuming = d.To == chart.StatePrimary && !d.Resumed && d.Records.Former != ""
}

// logSilence logs that a standby suspects the primary but cannot start an election alone. It also
// logs when the primary responds again.
func (b *Book) logSilence(d *Decision) {
	switch l, r := &b.incident, &d.Records; {
	case l.silentTerm == r.Term && l.silentAt != 0 && d.PrimaryAliveAt > l.silentAt:
		b.Event(zapcore.InfoLevel, "primary responding", fmt.Sprintf("primary %s is responding again", r.Holder))
		l.silentAt = 0
	case l.silentTerm == r.Term && l.silentAt != 0:
	case d.Suspect != r.Term || d.PrimaryAliveAt == 0 || r.Holder == b.member:
	case r.NeedsVotes && l.silence(d) >= d.SuspectAfter:
		b.Event(zapcore.WarnLevel, "primary not responding", fmt.Sprintf("primary %s has not responded for %s; waiting for other standbys to confirm it",
			r.Holder, rounded(l.silence(d))))
		l.silentTerm, l.silentAt = r.Term, d.Now
	}
}

// logPrimaryServer logs that the primary's server has exited. It also logs when commits become
// possible again, after a restart or a promotion.
func (b *Book) logPrimaryServer(d *Decision) {
	l := &b.incident
	switch was := d.ExitedBefore; {
	case d.HasJob: // an operator has requested the restart
	case was == 0 && d.ExitedAt != 0:
		b.Event(zapcore.ErrorLevel, "server down", fmt.Sprintf("the server of primary %s is not running; writes are unavailable", b.member))
	case was != 0 && d.ExitedAt == 0:
		b.Event(zapcore.InfoLevel, "writes resumed", fmt.Sprintf("writes resumed on %s, %s after its server was found down", b.member, rounded(d.Now-was)))
		l.resuming = false
	}
	if !l.resuming || !d.Server.Commits {
		return
	}
	l.resuming = false
	text := fmt.Sprintf("writes resumed on %s", b.member)
	if d.DetectionTook > 0 {
		text += fmt.Sprintf(", within %s of the last response from %s", rounded(d.Now-d.ElectionOpenedAt+d.DetectionTook), d.Records.Predecessor)
	}
	b.Event(zapcore.InfoLevel, "writes resumed", text)
}
