// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "github.com/gausskit/gausskit/ha/dcs"

// This file detects and handles the promotion of a cluster's partner. No transaction spans the
// stores of two clusters, so each relies on what the other's servers report. If both accept writes,
// the one on the newer timeline was promoted later, by an operator. That cluster stays primary. The
// other one is superseded, which means that it becomes a standby cluster without a source. It
// accepts no writes and keeps all its data until an operator decides what to do.
//
// An unreachable partner changes nothing, because a partner that is far away or powered off must
// not stop this cluster.

// watchesPartner reports whether this member monitors the partner cluster. It is false if this
// cluster follows a source cluster or is preparing to, because the source is queried instead.
func (d *decider) watchesPartner() bool {
	prepares := d.c.RequestRev != 0 && d.c.Request.Kind == RequestFollow && (d.m.State == StatePrimary || d.m.State == StateLeading)
	return d.c.PartnerRev != 0 && d.in.Self.CanSeek && !d.follows() && !prepares
}

// watchPartner queries the partner's servers when that is due.
func (d *decider) watchPartner() {
	if d.watchesPartner() && d.m.SessionRev != 0 {
		d.seek(d.c.Partner.Addresses)
	}
}

// isRecent reports whether an observation of the partner at t is still current. Queries are sent once
// per heartbeat, and take some time.
func (d *decider) isRecent(t Instant) bool { return t != 0 && d.now.Sub(t) <= 2*d.set.TTL }

// rival reports whether a server of the partner was promoted to replace this cluster.
func (d *decider) rival() bool {
	s := &d.m.Source
	promotedLater := s.Best.Writable && s.Best.Timeline > d.c.ownTimelines()
	return d.watchesPartner() && promotedLater && d.isRecent(s.LookedAt) && d.c.Revision >= d.m.GrantRev
}

// yieldsToPartner reports whether this member must not become primary because the partner cluster
// was promoted. A server that already accepts writes is an exception: it is adopted first, and then
// stopped like any primary.
func (d grantArbiter) yieldsToPartner() bool {
	return d.rival() && !d.writable() && d.m.State != StatePrimary
}

// mustQueryPartner reports whether this member must query the partner cluster before it takes the
// grant (the leader key). The query is unnecessary if the member was in contact with the last
// primary until just now, because that primary was monitoring the partner.
func (d grantArbiter) mustQueryPartner() bool {
	heard := d.m.Sign != 0 && d.m.FreeSince != 0 && d.m.FreeSince.Sub(d.m.Sign) <= 2*d.set.TTL
	isPrimary := d.writable() || d.m.State == StatePrimary
	return d.watchesPartner() && !isPrimary && !heard && !d.isRecent(d.m.Source.LookedAt)
}

// supersededHere reports whether the server is being stopped because the partner was promoted. It
// returns false if the observation of the partner is out of date, as after a slow shutdown or a
// store outage. The grant is then released normally, and the next candidate checks the partner
// again.
func (d *decider) supersededHere() bool {
	s := &d.m.Source
	return s.Superseded && d.c.PartnerRev != 0 && !d.follows() && d.isRecent(s.LookedAt)
}

// standDown records that the partner was promoted to replace this cluster. The same transaction
// releases the grant, if it is held, so no member is elected afterwards. The record has no
// addresses, so no server attaches to the partner and nothing is rewound, even under a manager of
// an earlier release.
func (d grantArbiter) standDown(r Reign) {
	if !d.storeReady() {
		return
	}
	k, q, o := d.keys(), &d.c.Request, &d.in.View.Obs
	r.Released, r.To = true, d.in.Self.Name // this member has all WAL, or is the best candidate
	txn := d.returnTxn(r, d.sessionCond(), dcs.Cond{Key: k.rules(), Modified: d.c.RulesRev},
		dcs.Cond{Key: k.following(), Modified: d.c.FollowingRev}, dcs.Cond{Key: k.partner(), Modified: d.c.PartnerRev})
	f := Following{
		Source: Source{Cluster: d.c.Partner.Cluster}, Rival: d.m.Source.Best, End: max(o.LSN, r.End), Timeline: o.Timeline,
		By: string(d.in.Self.Name), Why: "it was promoted to replace this cluster", Wall: d.in.View.Wall,
	}
	d.onElection(&txn)
	if d.c.RequestRev != 0 {
		a := d.verdict(q.ID, AnswerRefused, f.Cluster+" was promoted to replace this cluster")
		d.c.end(k, &txn, dcs.Cond{Key: k.request(), Modified: d.c.RequestRev}, a)
	}
	txn.Then = append(txn.Then, dcs.Op{Key: k.following(), Value: encode(f)})
	d.commit(ActRelease, txn)
}

// partnerStatus returns what a primary publishes about its partner.
func (d *decider) partnerStatus() SourceStatus {
	s := &d.m.Source
	if !d.watchesPartner() || s.LookedAt == 0 {
		return SourceStatus{}
	}
	if s.Best.Writable {
		return SourceStatus{Address: s.Best.Address, Writable: true, Timeline: s.Best.Timeline, LSN: s.Best.LSN}
	}
	st := SourceStatus{Timeline: s.Far.Timeline, LSN: s.Far.LSN}
	if s.LostSince != 0 && d.now.Sub(s.LostSince) > d.set.SwitchoverLimit {
		st.Lost = s.LostWall
	}
	return st
}
