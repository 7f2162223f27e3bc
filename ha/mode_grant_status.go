// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

// This file adds to a member's status what elections need: its suspicion and its vote.

// status adds the state of replication and this member's vote in an election.
func (d grantArbiter) status(st *MemberStatus) {
	if !d.in.View.ObsKnown {
		return
	}
	d.addStopStatus(st)
	d.addReplicationStatus(st)
	if d.positionIsFinal() {
		st.Final = d.candidacy.term
		if d.set.MaxLagTime > 0 {
			st.LagTime = d.stream.lagTime()
		}
	}
}

// addReplicationStatus adds a primary's replication state, or a standby's assessment of its primary.
func (d grantArbiter) addReplicationStatus(st *MemberStatus) {
	o := &d.in.View.Obs
	st.WaitFor, st.Dry = d.worthWaiting(), d.stream.interruptedTooLong()
	st.Streaming = st.Streaming && !d.aheadOfRecords() && !st.Warnings.streamStalled()
	if d.state == StatePrimary && o.Writable {
		st.Narrow = d.set.Durability.Spread && syncMembersOf(d.c, d.in.Self.Name, d.syncSet.copies()).away == ""
		st.SyncK = o.Sync.K
		st.Degraded = d.syncSet.degraded
		st.DegradedSince = d.syncSet.degradedWall
	}
	if d.state == StatePrimary {
		st.Source = d.remote.partnerStatus()
	}
	if d.detector.suspects() {
		st.Suspect = d.c.Reign.Term
	}
}

// positionIsFinal reports whether this member can promise that its WAL will not grow under the old
// primary. Elections compare only positions that carry this promise.
func (d grantArbiter) positionIsFinal() bool {
	o := &d.in.View.Obs
	if d.state != StateElecting || d.candidacy.openSince == 0 {
		return false
	}
	observedSinceVacancy := d.server.fresh() && d.in.View.ObsBegan >= d.candidacy.openSince
	if !observedSinceVacancy || o.Writable || !o.knowsEndOfWAL() {
		return false
	}
	return d.engine.isDetached() && !d.myself().abstains(d.c) && d.wal.knowsWhatItConfirmed()
}
