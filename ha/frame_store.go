// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
)

// This file implements a node's writes to the store. Each transaction is conditional on the
// revisions that the decision read, so it has no effect if they have changed.

// storeReady reports whether a transaction may start now. If the cached records lack this node's
// last write, a transaction based on them would only cause a conflict.
func (d *decider) storeReady() bool {
	return d.idle(LaneStore) && !d.recordsStale() && d.reached(d.m.StoreAt)
}

// recordsStale reports whether the records are missing, or known to be out of date.
func (d *decider) recordsStale() bool {
	return d.m.NeedLoad || d.m.Wrote != 0 || d.in.View.Cluster == nil
}

// syncRecords opens the session, reloads the records when needed, and publishes the status.
func (d *decider) syncRecords() {
	m := &d.m
	if !d.idle(LaneStore) || m.Lease == 0 {
		return
	}
	if d.now < m.StoreAt {
		d.at(m.StoreAt)
		return
	}
	switch {
	case d.recordsStale() || (m.SessionRev != 0 && !m.Loaded):
		d.order(Action{Kind: ActLoad, Limit: d.set.StoreLimit})
	case m.SessionRev == 0:
		d.openSession()
	case d.mustRefill(): // publishing would hide that the records are old
	default:
		d.publish()
		if m.State == StateShadow && d.idle(LaneStore) {
			d.shadow().publish()
		}
	}
}

// openSession binds the member's name to the lease. It takes the name from another manager process
// only if that process is known to be dead. The proof is that this process holds the lock on the
// same data directory.
func (d *decider) openSession() {
	s := d.in.Self
	cond := dcs.Cond{Key: d.keys().session(s.Name)}
	if me := d.c.Member(s.Name); me != nil && me.Alive() {
		if me.Session.Instance != s.Instance && (s.Claim == "" || me.Session.Claim != s.Claim) {
			d.awaitName(me)
			return
		}
		cond.Modified = me.SessionRev
	}
	d.clearProblem()
	ops := []dcs.Op{{Key: cond.Key, Value: encode(Session{Instance: s.Instance, Claim: s.Claim}), Lease: d.m.Lease}}
	if me := d.c.Member(s.Name); me != nil && me.DuplicateRev != 0 {
		ops = append(ops, dcs.Op{Key: d.keys().duplicate(s.Name), Delete: true}) // a manager that still waits writes it again
	}
	d.m.NameTaken = 0
	d.commit(ActOpenSession, dcs.Txn{If: []dcs.Cond{cond}, Then: ops})
}

// identify records systemID as the cluster's database. If systemID is empty, it claims the right to
// create that database instead.
func (d *decider) identify(systemID string) {
	if !d.storeReady() {
		return
	}
	op := dcs.Op{Key: d.keys().identity(), Value: encode(Identity{SystemID: systemID, By: d.in.Self.Name})}
	if systemID == "" {
		op.Lease = d.m.Lease
	} else {
		op.Value = encode(d.ownIdentity())
	}
	txn := dcs.Txn{
		If:   []dcs.Cond{{Key: op.Key, Modified: d.c.IdentityRev}, d.sessionCond()},
		Then: []dcs.Op{op},
	}
	if systemID != "" && d.c.SettingsRev == 0 {
		// The founding member's configuration becomes the cluster's settings.
		set := d.keys().settings()
		txn.If = append(txn.If, dcs.Cond{Key: set})
		txn.Then = append(txn.Then, dcs.Op{Key: set, Value: encode(d.in.Self.Defaults)})
	}
	d.group().founding(&txn, systemID)
	d.awaitPrimaryData(&txn, systemID)
	d.commit(ActIdentify, txn)
}

func (d *decider) sessionCond() dcs.Cond {
	return dcs.Cond{Key: d.keys().session(d.in.Self.Name), Modified: d.m.SessionRev}
}

// answer records the response to the current request.
func (d *decider) answer(code AnswerCode, why string) {
	d.finishRequest(dcs.Cond{Key: d.keys().request(), Modified: d.c.RequestRev}, d.verdict(d.c.Request.ID, code, why))
}

// refuseForWrites rejects the current request because the other cluster accepts writes.
func (d *decider) refuseForWrites(why string) {
	a := d.verdict(d.c.Request.ID, AnswerRefused, why)
	a.OtherWrites = true
	d.finishRequest(dcs.Cond{Key: d.keys().request(), Modified: d.c.RequestRev}, a)
}

// verdict builds the answer to a request in the current term.
func (d *decider) verdict(id string, code AnswerCode, why string) Answer {
	return Answer{ID: id, Code: code, Why: why, Term: d.c.Reign.Term, Primary: d.c.Grant.Holder}
}

// finishRequest deletes a request from the store and records its answer.
func (d *decider) finishRequest(order dcs.Cond, a Answer) {
	if d.storeReady() {
		txn := dcs.Txn{}
		d.c.end(d.keys(), &txn, order, a)
		d.commit(ActAnswer, txn)
	}
}

// notStreaming reports whether this member has received no WAL for a long time, although there is a
// primary. It is false while there is no primary.
func (d *decider) notStreaming() bool {
	if !oneOf(d.m.State, StateStandby, StateRebuilding) || d.m.DrySince == 0 || d.leader() == nil || !d.c.Reign.Promoted {
		return false
	}
	return d.reached(d.m.DrySince.Add(d.set.RejoinAfter))
}

// isDetached reports whether this member can receive no more WAL from the old holder, even after a
// restart of its server. This matters only for a term in quorum mode; otherwise the old holder's
// server is known to be stopped. Having no upstream is not enough: an unanswered follow action may
// still take effect, unless a later detach has succeeded.
func (d *decider) isDetached() bool {
	o := &d.in.View.Obs
	if d.leftInCycle() || d.feedsItself() {
		return false
	}
	hasNoUpstream := o.Upstream == "" && !o.Streaming
	if d.c.contested() && o.Running && !hasNoUpstream {
		return false // the next primary may be this upstream, with the other side's WAL
	}
	if !needsPromises(d.c) || d.c.Reign.Holder == d.in.Self.Name {
		return true
	}
	return d.m.Detached && o.Running && o.Role == RoleStandby && hasNoUpstream
}

// leftInCycle reports whether the server may have been left in a replication cycle (C2). This
// happens if the manager took the grant and exited before the promotion. The server is then still
// streaming, possibly from a member that now follows it.
func (d *decider) leftInCycle() bool {
	r, o := &d.c.Reign, &d.in.View.Obs
	abandonedTerm := r.Holder == d.in.Self.Name && r.Instance != d.in.Self.Instance && !r.Promoted && !r.Main
	return abandonedTerm && o.Streaming && o.Upstream != "" && d.m.Fails < 3
}

// feedsItself reports whether the records show a replication cycle through this server. The cycle
// can persist through later terms that have no promotion, so it cannot always be detected from the
// latest reign (C2).
func (d *decider) feedsItself() bool {
	o := &d.in.View.Obs
	if !o.Answers || d.m.Fails >= 3 {
		return false
	}
	up := o.Upstream
	for range d.c.Members {
		m := d.c.Member(up)
		if m == nil || !m.Alive() || !m.Status.Running {
			return false
		}
		if up = m.Status.Upstream; up == d.in.Self.Name {
			return true
		}
	}
	return false
}

// publish writes the status. It writes immediately if anything but a position or a statistic has
// changed, and otherwise at most once per heartbeat.
func (d *decider) publish() {
	st := d.status()
	if st == d.m.Published {
		return
	}
	moved := st
	moved.Backlog, moved.Usage, moved.Copy = d.m.Published.Backlog, d.m.Published.Usage, d.m.Published.Copy
	if moved == d.m.Published && !d.statisticsDue() {
		return
	}
	moved.LSN, moved.Applied, moved.Group.Index = d.m.Published.LSN, d.m.Published.Applied, d.m.Published.Group.Index
	moved.Source.LSN, moved.Source.LagTime = d.m.Published.Source.LSN, d.m.Published.Source.LagTime
	if st.Warnings.sameCodes(d.m.Published.Warnings) {
		moved.Warnings = d.m.Published.Warnings // a changed warning text can wait for the next heartbeat
	}
	if next := d.m.PublishedAt.Add(d.set.Heartbeat); moved == d.m.Published && d.now < next && d.m.State != StateElecting && !d.owesIndex() {
		d.at(next)
		return
	}
	if moved == d.m.Published && d.m.State == StatePrimary && d.now.Sub(d.in.View.ObsBegan) > d.set.Heartbeat/4 && d.in.View.ObsBegan >= d.m.ObsAfter {
		if d.idle(LaneObserve) {
			d.observeNow() // other members compute their lag from this position
		}
		return
	}
	d.m.Publishing = st
	d.m.Promised = max(d.m.Promised, st.Final)
	if c := st.WritesFor; c != 0 && (d.m.WritesFor == 0 || c < d.m.WritesFor) {
		d.m.WritesFor = c // the store may hold this value from now on, even if the write gets no response
	}
	k := d.keys()
	// Write only if this member's status is unchanged in the store. Otherwise an earlier, delayed
	// write could overwrite this one and restore a promise that has since been withdrawn.
	last := d.m.PublishedRev
	if d.c.Revision >= last {
		last = 0
		if me := d.c.Member(d.in.Self.Name); me != nil {
			last = me.StatusRev
		}
	}
	txn := dcs.Txn{
		If:   []dcs.Cond{d.sessionCond(), {Key: k.member(d.in.Self.Name), Modified: last}},
		Then: []dcs.Op{{Key: k.member(d.in.Self.Name), Value: encode(st)}},
	}
	if d.m.AskedOwn = d.m.State == StatePrimary && d.holding() && !d.lapsed(); d.m.AskedOwn {
		// If a primary's watch on the store lags, this is where the primary learns that it has lost the
		// leader lock.
		txn.If = append(txn.If, dcs.Cond{Key: k.grant(), Modified: d.m.GrantRev})
	}
	d.commit(ActPublish, txn)
}

// noteLag tracks when this member last had all WAL that the primary had reported.
func (d *decider) noteLag() {
	old, o, m := d.c.Member(d.c.Reign.Holder), &d.in.View.Obs, &d.m
	if d.c.Reign.Promoted && d.c.Reign.Holder == d.in.Self.Name {
		m.ToldRev, m.ToldAt, m.EvenAt = 0, 0, 0 // a primary has no lag, so forget any lag from its time as a standby
	}
	if old == nil || old.Name == d.in.Self.Name || !d.c.Reign.Promoted || old.Status.Timeline < d.c.Reign.Timeline {
		return
	}
	if old.StatusRev > m.ToldRev {
		m.ToldRev, m.ToldAt = old.StatusRev, d.now
	}
	if d.fresh() && (position{o.Timeline, o.LSN}).compare(old.position()) >= 0 {
		m.EvenAt = d.now
	}
}

// lags reports whether this member is more than MaxLag behind the primary. The primary reports its
// position once per heartbeat. A healthy standby reaches that position by its next observation, so
// only a member that has not caught up for two heartbeats is really behind. The member counts as
// lagging until it is within half of MaxLag, so that the synchronous set does not flap.
func (d *decider) lags() bool {
	old, o, limit := d.c.Member(d.c.Reign.Holder), &d.in.View.Obs, d.set.MaxLag
	if old == nil || !d.c.Reign.Promoted {
		return false
	}
	if d.set.Durability.K == 0 && !slices.ContainsFunc(d.c.Members, func(m Member) bool { return m.Status.Tags.Cascade }) {
		return false // only synchronous sets and cascade standbys use the flag
	}
	if d.m.Published.Lags {
		limit /= 2
	}
	return o.LSN.Behind(old.Status.LSN) > limit && d.now.Sub(d.m.EvenAt) > 2*d.set.Heartbeat
}

// lagTime returns the interval between the last moment at which this member was caught up and the
// primary's last report. It returns MaxLimit if that is unknown.
func (m *Machine) lagTime() time.Duration {
	switch {
	case m.ToldRev == 0:
		return 0 // there was no primary
	case m.EvenAt == 0:
		return MaxLimit
	default:
		return max(m.ToldAt.Sub(m.EvenAt), 0)
	}
}
