// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
)

// This file implements the take-over of a cluster in shadow mode. The manager named in the request
// adopts its running primary and begins term 1. From then on, all other managers are active too.

// takeOverTracker keeps the journal of shadow mode until the take-over.
type takeOverTracker struct {
	*round
	*takeOverTrackerState
}

type takeOverTrackerState struct {
	journal   *Shadow
	noteError string // why the note for a take-over could not be saved
}

// inAdopting returns the trigger while this node is about to begin the first term (S2). No other
// member can be elected before term 1, so the server is left running. The server is stopped only if
// this node may already hold term 1 and its lease may have expired (R1).
func (d grantArbiter) inAdopting() Trigger {
	switch {
	case d.lock.recordedAsMine() && d.lock.held():
		return TriggerGrantMine
	case d.lock.requestedTerm != 0 && d.server.mayWrite() && d.lock.overdue():
		return TriggerWritable
	}
	return TriggerSteady
}

// dutyAdopt validates the request against this node's own observation, and then begins the first
// term or rejects the request.
func (d grantArbiter) dutyAdopt() {
	if !d.session.recordsLoaded || !d.server.fresh() || d.inProgress(ActAcquire) || d.inProgress(ActResources) {
		return
	}
	if d.in.View.ObsBegan < d.since {
		d.server.observeBy(d.now)
		return
	}
	switch why := d.takeOverObstacle(); {
	case why != "":
		d.refuseTakeOver(why)
	case !d.watchdog.allowsWrites() || !d.witnessed():
	case d.sharesStorage():
		d.adoptSharing()
	default:
		d.adopt()
	}
}

// witnessed reports whether all other members have observed their servers since the request.
func (d grantArbiter) witnessed() bool {
	t := &d.c.TakeOver
	waits := d.c.has(func(m *Member) bool {
		return m.Name != d.in.Self.Name && m.Alive() && (m.Shadow.Instance != m.Session.Instance || m.Shadow.Saw != t.ID)
	})
	if waits {
		d.passed(t.Wall, TakeOverLimit)
	}
	return !waits
}

// takeOverObstacle returns why this node cannot begin the first term, or "".
func (d grantArbiter) takeOverObstacle() string {
	t, o := &d.c.TakeOver, &d.in.View.Obs
	if age := time.Duration(d.in.View.Wall - t.Wall); age > TakeOverLimit || age < -TakeOverLimit {
		return fmt.Sprintf("the request is %v old by the clock of the primary's manager; check the clocks, or repeat the request", age.Round(time.Second))
	}
	set := d.adoptedSettings()
	switch {
	case d.in.View.Closing:
		return "the manager of the primary is stopping"
	case d.data.foreign(), o.SystemID == "":
		return "the database of the primary cannot be identified"
	case !o.Writable:
		return fmt.Sprintf("%s does not accept writes", d.in.Self.Name)
	case o.OtherManager != "":
		return stillManaged(d.in.Self.Name, o.OtherManager)
	case set.Validate() != nil:
		return set.Validate().Error()
	case set.Arbitration != d.set.Arbitration:
		return fmt.Sprintf("the take-over cannot change Arbitration from %v to %v", d.set.Arbitration, set.Arbitration)
	case set.Durability.K > 0 && !d.in.Self.CanSetSync:
		return "the engine of the primary does not support synchronous replication"
	case d.in.Self.NeedsWatchdog && d.watchdog.lastError != "":
		return d.watchdog.lastError
	case d.takeOver.noteError != "":
		return d.takeOver.noteError
	}
	for i := range d.c.Members {
		m := &d.c.Members[i]
		switch {
		case m.Name == d.in.Self.Name:
		case leads(m), m.Alive() && m.Shadow.Saw == t.ID && m.Shadow.Writes:
			return fmt.Sprintf("split brain: %s accepts writes, too, or is hung and would accept them when it resumes", m.Name)
		case m.Alive() && m.Shadow.Saw == t.ID && m.Shadow.OtherManager != "":
			return stillManaged(m.Name, m.Shadow.OtherManager)
		case !m.Alive() && !slices.Contains(t.Without, m.Name):
			return refusal(m.Name, ReasonDead)
		}
	}
	return ""
}

// checkOtherManager raises an alarm if another HA tool is connected to a server that is no longer
// in its charge.
func (wr *warner) checkOtherManager() {
	text := ""
	if tool := wr.in.View.Obs.OtherManager; tool != "" && wr.state != StateShadow && wr.session.recordsLoaded && !wr.c.Shadowed() {
		text = tool + " is connected to this server, and can stop or promote it"
	}
	wr.warn(AlarmOtherManager, text)
}

// adoptedSettings returns the settings that the cluster will use after the take-over.
func (d grantArbiter) adoptedSettings() Settings {
	if t := d.c.TakeOver.Settings; t != nil {
		return *t
	}
	if d.c.SettingsRev != 0 {
		return d.c.Settings
	}
	return d.in.Self.Defaults
}

// refuseTakeOver rejects the request and makes no other change.
func (d grantArbiter) refuseTakeOver(why string) {
	d.store.finishRequest(dcs.Cond{Key: d.keys().takeOver(), Modified: d.c.TakeOverRev}, d.newAnswer(d.c.TakeOver.ID, AnswerRefused, why))
}

// adopt begins the first term with the running server (S3).
func (d grantArbiter) adopt() {
	if !d.store.ready() || !d.idle(LaneEngine) || d.session.revision == 0 || d.now >= d.session.deadline() {
		return
	}
	k, s := d.keys(), d.in.Self
	next := d.adoptedReign()
	if s.Shadow && !d.watchdog.armed() {
		// If this manager exits now, the restarted manager does not know whether the term has begun, and
		// leaves the server alone (S1). No other member may be elected until the manager's marker file
		// records the take-over (E3).
		next.name(&FailSafe{Successors: []Successor{{s.Name, s.Claim}}, For: Duration(d.session.ttl)})
	}
	txn := d.adoptionTxn(next)
	_, seen := translated(&d.in.View.Obs, d.c)
	if rules := inheritedRules(s.Name, &seen); rules != nil {
		txn.Then = append(txn.Then, dcs.Op{Key: k.rules(), Value: encode(rules)})
	}
	d.syncSet.setAdopted(d.now)
	d.lock.noteTaking()
	txn.Then = append(txn.Then, dcs.Op{Key: k.term(next.Term), Value: encode(d.lock.termEntry(next))})
	d.take(next, txn, true)
}

// adoptedReign returns the record of the first term.
func (d grantArbiter) adoptedReign() Reign {
	o, t := &d.in.View.Obs, &d.c.TakeOver
	next := d.lock.nextReign("take over")
	next.Promoted = true
	next.Adopted = true
	next.Timeline = o.Timeline
	next.Start = o.LSN
	if sh := d.takeOver.journal; sh != nil && sh.Led == o.Timeline && sh.LedStart != 0 {
		next.Start = sh.LedStart
	}
	next.Last = o.LSN
	next.Former = d.in.Self.Name
	next.Fenced = FenceStopped
	next.Actor = t.By
	next.Why = strings.TrimSuffix("from "+t.Manager+": "+t.Why, ": ")
	return next
}

// adoptionTxn returns the transaction that begins the first term and answers the request. It fails if the request,
// this node's session, or any other member's status has changed.
func (d grantArbiter) adoptionTxn(next Reign) dcs.Txn {
	k, me := d.keys(), d.in.Self.Name
	txn := d.lock.takeTxn(next, dcs.Cond{Key: k.takeOver(), Modified: d.c.TakeOverRev}, dcs.Cond{Key: k.identity(), Modified: d.c.IdentityRev},
		dcs.Cond{Key: k.rules(), Modified: d.c.RulesRev}, dcs.Cond{Key: k.settings(), Modified: d.c.SettingsRev})
	txn.Then = append(txn.Then,
		dcs.Op{Key: k.identity(), Value: encode(Identity{SystemID: d.in.View.Obs.SystemID, By: me, Timeline: d.newestTimeline()})},
		dcs.Op{Key: k.settings(), Value: encode(d.adoptedSettings())})
	d.c.answer(k, &txn, Answer{ID: d.c.TakeOver.ID, Code: AnswerDone, Term: next.Term, Primary: me})
	for i := range d.c.Members {
		if m := &d.c.Members[i]; m.Name != me {
			txn.If = append(txn.If, dcs.Cond{Key: k.member(m.Name), Modified: m.StatusRev}, dcs.Cond{Key: k.shadow(m.Name), Modified: m.ShadowRev})
		}
	}
	return txn
}

// newestTimeline returns the highest timeline of any member's data. Later promotions use higher
// timelines, so leftover data can never be mistaken for data written after one of those promotions.
func (d grantArbiter) newestTimeline() uint32 {
	newest := d.in.View.Obs.Timeline
	for i := range d.c.Members {
		newest = max(newest, d.c.Members[i].Status.Timeline)
	}
	return newest
}

// renaming reports whether a new synchronous set must wait. After a take-over, the standbys keep
// their old names until they reconnect, and a set of member names would block writes until then.
// The delay is at most RejoinAfter. A NameQualifier waits in SetSync instead, because only the
// engine can tell a standby's qualified name from its plain one.
func (sk *syncKeeper) renaming(want SyncSet) bool {
	if sk.adoptedAt == 0 || want.K == 0 || sk.in.Self.CanQualify {
		return false
	}
	over, n := sk.reached(sk.adoptedAt.Add(sk.set.RejoinAfter)), 0
	for i := range sk.in.View.Obs.Receivers {
		if r := &sk.in.View.Obs.Receivers[i]; r.Streaming && want.Has(r.Member) {
			n++
		}
	}
	return n < want.K && !over
}

// takingCause extracts the cause of the new term from a transaction that takes the grant.
func takingCause(a *Action) string {
	for _, op := range a.Txn.Then {
		var r Reign
		if strings.HasSuffix(op.Key, "/state/reign") && json.Unmarshal(op.Value, &r) == nil {
			return r.Cause
		}
	}
	return ""
}

// enter discards what the next state does not need.
func (tt *takeOverTracker) enter(s State) {
	if s != StateStarting && s != StateShadow {
		tt.journal = nil
	}
	if s == StateStarting {
		tt.noteError = ""
	}
}

func (tt *takeOverTracker) noteFailure(o *Outcome) {
	if o.Fault == FaultNote {
		tt.noteError = o.Detail
	}
}

func (tt *takeOverTracker) setJournal(s *Shadow) { tt.journal = s }
