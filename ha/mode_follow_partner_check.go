// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

// This file detects and handles the promotion of a cluster's partner. No transaction spans the
// stores of two clusters, so each relies on what the other's servers report. If both accept writes,
// the one on the newer timeline was promoted later, by an operator. That cluster stays primary. The
// other one is superseded, which means that it becomes a standby cluster without a source. It
// accepts no writes and keeps all its data until an operator decides what to do.
//
// An unreachable partner changes nothing, because a partner that is far away or powered off must
// not stop this cluster.

// remoteCluster queries the servers of the source or partner cluster.
type remoteCluster struct {
	*round
	*remoteClusterState

	server observer

	session   *sessionState
	lock      *leaderLockState
	stream    *walStreamState
	candidacy *candidacyState
}

type remoteClusterState struct {
	source SourceMemory
	links  LinkMemory
}

// watchesPartner reports whether this member monitors the partner cluster. It is false if this
// cluster follows a source cluster or is preparing to, because the source is queried instead.
func (rc *remoteCluster) watchesPartner() bool {
	return rc.c.PartnerRev != 0 && rc.in.Self.CanSeek && !rc.isStandbyCluster() && !rc.preparesToFollow()
}

// preparesToFollow reports whether this member is a primary that has been requested to follow another cluster.
func (rc *remoteCluster) preparesToFollow() bool {
	return rc.c.requested(RequestFollow) && oneOf(rc.state, StatePrimary, StateLeading)
}

// watchPartner queries the partner's servers when that is due.
func (rc *remoteCluster) watchPartner() {
	if rc.watchesPartner() && rc.session.revision != 0 {
		rc.seek(rc.c.Partner.Addresses)
	}
}

func (rc *remoteCluster) queryNow() { rc.source.AskAt = rc.now }

// noteSuperseded records whether the primary steps down because the partner was promoted.
func (rc *remoteCluster) noteSuperseded(is bool) { rc.source.Superseded = is }

// isRecent reports whether an observation of the partner at t is still current. Queries are sent once
// per heartbeat, and take some time.
func (rc *remoteCluster) isRecent(t Instant) bool { return t != 0 && rc.now.Sub(t) <= 2*rc.set.TTL }

// rival reports whether a server of the partner was promoted to replace this cluster.
func (rc *remoteCluster) rival() bool {
	s := &rc.source
	promotedLater := s.Best.Writable && s.Best.Timeline > rc.c.ownTimelines()
	return rc.watchesPartner() && promotedLater && rc.isRecent(s.LookedAt) && rc.c.Revision >= rc.lock.revision
}

// yieldsToPartner reports whether this member must not become primary because the partner cluster
// was promoted. A server that already accepts writes is an exception: it is adopted first, and then
// stopped like any primary.
func (rc *remoteCluster) yieldsToPartner() bool {
	return rc.rival() && !rc.server.writable() && rc.state != StatePrimary
}

// mustQueryPartner reports whether this member must query the partner cluster before it takes the
// grant (the leader key). The query is unnecessary if the member was in contact with the last
// primary until just now, because that primary was monitoring the partner.
func (rc *remoteCluster) mustQueryPartner() bool {
	heard := rc.stream.upstreamAliveAt != 0 && rc.candidacy.openSince != 0 && rc.candidacy.openSince.Sub(rc.stream.upstreamAliveAt) <= 2*rc.set.TTL
	isPrimary := rc.server.writable() || rc.state == StatePrimary
	return rc.watchesPartner() && !isPrimary && !heard && !rc.isRecent(rc.source.LookedAt)
}

// supersededHere reports whether the server is being stopped because the partner was promoted. It
// returns false if the observation of the partner is out of date, as after a slow shutdown or a
// store outage. The grant is then released normally, and the next candidate checks the partner
// again.
func (rc *remoteCluster) supersededHere() bool {
	s := &rc.source
	return s.Superseded && rc.c.PartnerRev != 0 && !rc.isStandbyCluster() && rc.isRecent(s.LookedAt)
}

// partnerStatus returns what a primary publishes about its partner.
func (rc *remoteCluster) partnerStatus() SourceStatus {
	s := &rc.source
	if !rc.watchesPartner() || s.LookedAt == 0 {
		return SourceStatus{}
	}
	if s.Best.Writable {
		return SourceStatus{Address: s.Best.Address, Writable: true, Timeline: s.Best.Timeline, LSN: s.Best.LSN}
	}
	st := SourceStatus{Timeline: s.Far.Timeline, LSN: s.Far.LSN}
	if s.LostSince != 0 && rc.now.Sub(s.LostSince) > rc.set.SwitchoverLimit {
		st.Lost = s.LostWall
	}
	return st
}

// attachTo returns the server of the other cluster to follow. Its address is empty if there is
// none.
func (rc *remoteCluster) attachTo() Peer {
	if rc.c.Following.held() {
		return Peer{}
	}
	return rc.source.Best
}
