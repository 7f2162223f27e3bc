// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "slices"

// This file decides whether a member of a DCF group may discard WAL that the leader lacks
// (docs/internals/dcf-proof.md#discarded-commits-g11). A server writes WAL only after the group has committed it, so no
// ordinary election leaves such a commit behind. It shows that an operator has used minority mode, or that other
// members have lost data.

// servingLeader returns the recorded leader if it is another member and accepts writes, or nil.
func (d groupArbiter) servingLeader() *Member {
	if lead := d.lock.leader(); lead != nil && lead.Alive() && lead.Status.Writable {
		return lead
	}
	return nil
}

// isRefused reports whether the gate keeps the server stopped until its data has been replaced. A refused start counts
// only while the leader that it was compared with serves. That leader may have been deposed, and the group may then
// need this member's WAL.
func (d groupArbiter) isRefused() bool {
	sameLeader := d.servingLeader() != nil && d.rejoin.hold.Basis == d.rejoin.holdBasis()
	return d.rejoin.hold.Held || (d.rejoin.needed && (sameLeader || d.inProgress(ActRejoin)))
}

// groupHoldReason returns why a copy that no operator has requested must wait for one, or "". It does not wait if the
// fork is unknown, because that is also the case for a member that is merely far behind.
func groupHoldReason(history []TermEntry, s *SavedWAL) string {
	if s.FirstCommit == 0 {
		return ""
	}
	for _, e := range slices.Backward(history) {
		switch {
		case e.Cause == causeRestored: // positions in earlier terms belong to other WAL
			return "the data of other members was restored"
		case e.Cause == causeMinority && s.Fork <= e.LSN:
			return ""
		}
	}
	return "the group had committed its WAL, so other members have lost data"
}

// groupMayHaveForked reports whether a member of a DCF group may have acknowledged WAL that the leader lacks. Neither
// minority mode nor a restore of the group changes the timeline. The history does not show the fork either, because
// clients can write before the new leader is recorded. A member that was removed can return after the Minority record is gone.
func groupMayHaveForked(c *Cluster, history []TermEntry) bool {
	if c.MinorityRev != 0 && !c.Minority.Founding {
		return true
	}
	return slices.ContainsFunc(history, func(e TermEntry) bool { return e.Elected != 0 && oneOf(e.Cause, causeRestored, causeMinority) })
}
