// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

// A primary that was elected from a restored snapshot of the store reuses a term number, and
// therefore a timeline number. A standby that streams from the other side of such a [Fork]
// overwrites its own WAL and applies records that do not belong to its data. Members therefore
// rejoin before they stream. The rejoin compares the histories and saves the WAL that the primary
// lacks.

// sharesPromotion reports whether two terms are on a timeline created by the same promotion.
func (r *Reign) sharesPromotion(other *Reign) bool {
	rivals := r.Promoted && other.Promoted && r.Holder != other.Holder
	return r.Timeline == other.Timeline && r.Start == other.Start && !rivals
}

// mayHaveLostFork reports whether this member may have WAL from the discarded side of a [Fork].
// That is possible if both sides used the member's timeline ID and the member is not following the
// current primary yet.
func (sr *storeRecovery) mayHaveLostFork() bool {
	c := sr.c
	o := &sr.in.View.Obs
	rec := &sr.c.Recovery
	if rec.Fork.Primary == "" || c.recovering() || !c.numbered() {
		return false
	}
	if c.Reign.Holder == sr.in.Self.Name || o.Upstream == c.Reign.Holder {
		return false
	}
	if rejoined := o.Upstream != "" && sr.rejoin.hold.Basis >= int64(c.RecoveryRev); rejoined || o.Streaming {
		return false // a cascade standby
	}
	resolved := c.Identity.Timeline + uint32(max(rec.Settled, rec.Term+1))
	return o.Data == DataPresent && o.Timeline < resolved
}

// rejoinAfterFork overrides t to force a rejoin if this standby may have WAL from the discarded
// side of a [Fork]. The rejoin starts only when there is a primary.
func (sr *storeRecovery) rejoinAfterFork(t Trigger) Trigger {
	if t != TriggerSteady || sr.state != StateStandby || !sr.mayHaveLostFork() {
		return t
	}
	promoted := sr.c.GrantRev != 0 && sr.c.Reign.Promoted
	if promoted && sr.server.fresh() && !sr.engine.mustNotStartServer() {
		return TriggerDiverged
	}
	return t
}

// copiesAfterFork reports whether this member needs a full copy after a [Fork]. A rewind is unsafe
// if both sides have identical timeline histories.
func (sr *storeRecovery) copiesAfterFork() bool {
	f := &sr.c.Recovery.Fork
	affected := sr.in.View.Obs.Timeline == f.Timeline || f.Lineage != "" // later promotions can hide the shared timeline
	return f.SameStart && affected && sr.mayHaveLostFork()
}
