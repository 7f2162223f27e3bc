// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
)

// publisher writes this member's status to the store, and remembers what the stored status may say.
type publisher struct {
	*round
	*publisherState

	server  observer
	store   storeWriter
	session session
	lock    leaderLock
}

type publisherState struct {
	published     MemberStatus
	sent          MemberStatus
	publishedAt   Instant
	revision      dcs.Revision
	promisedTerm  Term          // latest term for which the stored status may hold a promise
	writesFor     time.Duration // shortest claim to take writes that the stored status may hold
	verifiesGrant bool          // the write in progress succeeds only if this member holds the grant
}

// publish writes the status. It writes immediately if anything but a position or a statistic has
// changed, or if the position is urgent, and otherwise at most once per heartbeat.
func (pb *publisher) publish(st MemberStatus, urgent bool) {
	if st == pb.published {
		return
	}
	moved := st
	moved.Backlog = pb.published.Backlog
	moved.Usage = pb.published.Usage
	moved.Copy = pb.published.Copy
	moved.Work = pb.published.Work
	moved.Source.Safe = pb.published.Source.Safe
	if moved == pb.published && !pb.statisticsDue() {
		return
	}
	moved.LSN = pb.published.LSN
	moved.Applied = pb.published.Applied
	moved.Group.Index = pb.published.Group.Index
	moved.Source.LSN = pb.published.Source.LSN
	moved.Source.LagTime = pb.published.Source.LagTime
	moved.RecoveryTime = pb.published.RecoveryTime
	if st.Warnings.sameCodes(pb.published.Warnings) {
		moved.Warnings = pb.published.Warnings // a changed warning text can wait for the next heartbeat
	}
	if next := pb.publishedAt.Add(pb.set.Heartbeat); moved == pb.published && pb.now < next && pb.state != StateElecting && !urgent {
		pb.wakeAt(next)
		return
	}
	if moved == pb.published && pb.state == StatePrimary && pb.now.Sub(pb.in.View.ObsBegan) > pb.set.Heartbeat/4 && pb.in.View.ObsBegan >= pb.server.validFrom {
		if pb.idle(LaneObserve) {
			pb.server.observeNow() // other members compute their lag from this position
		}
		return
	}
	pb.sent = st
	pb.promisedTerm = max(pb.promisedTerm, st.Final)
	if c := st.WritesFor; c != 0 && (pb.writesFor == 0 || c < pb.writesFor) {
		pb.writesFor = c // the store may hold this value from now on, even if the write gets no response
	}
	k := pb.keys()
	// Write only if this member's status is unchanged in the store. Otherwise an earlier, delayed
	// write could overwrite this one and restore a promise that has since been withdrawn.
	last := pb.revision
	if pb.c.Revision >= last {
		last = 0
		if me := pb.c.Member(pb.in.Self.Name); me != nil {
			last = me.StatusRev
		}
	}
	txn := dcs.Txn{
		If:   []dcs.Cond{pb.session.unchanged(), {Key: k.member(pb.in.Self.Name), Modified: last}},
		Then: []dcs.Op{{Key: k.member(pb.in.Self.Name), Value: encode(st)}},
	}
	pb.verifiesGrant = pb.state == StatePrimary && pb.lock.held() && !pb.lock.lapsed()
	if pb.verifiesGrant {
		// If a primary's watch on the store lags, this is where the primary learns that it has lost the
		// leader lock.
		txn.If = append(txn.If, dcs.Cond{Key: k.grant(), Modified: pb.lock.revision})
	}
	pb.store.commit(ActPublish, txn)
}

// statisticsDue reports whether changed statistics alone justify a write to the store. They never do
// during an election, because a new revision of a voter's status can make the winner start over.
func (pb *publisher) statisticsDue() bool {
	return pb.state != StateElecting && pb.now >= pb.publishedAt.Add(statisticsInterval)
}

// absorb records a successful action on the store lane.
func (pb *publisher) absorb(o *Outcome) {
	if o.Kind != ActPublish {
		return
	}
	pb.writesFor = pb.sent.WritesFor
	pb.published = pb.sent
	pb.publishedAt = pb.now
	pb.revision = o.Revision
	if pb.published.Final == 0 {
		pb.promisedTerm = 0
	}
}

// learn corrects the published status from the stored record me, which may be nil.
func (pb *publisher) learn(me *Member) {
	if me != nil && me.StatusRev > pb.revision && pb.revision != 0 && !pb.inProgress(ActPublish) {
		// A delayed status write has overwritten a newer one. Treat the stored status as the
		// published one, because that is what the other members see.
		pb.published, pb.revision = me.Status, me.StatusRev
		if me.Status.Final == 0 && me.Status.Instance == pb.in.Self.Instance {
			pb.promisedTerm = 0
		}
	}
	if (me == nil || me.StatusRev == 0) && pb.revision != 0 && pb.c.Revision > pb.revision {
		pb.published = MemberStatus{} // the member was removed while offline and must publish its status again
	}
}

// showsRestart reports whether the published status shows the effect of the last restart. Only
// then can a caller that waits for the restart rely on the status.
func (pb *publisher) showsRestart() bool {
	o, told := &pb.in.View.Obs, &pb.published
	return told.PendingRestart == o.PendingRestart && told.Capacity == o.Capacity && told.Configured == o.Configured
}

// republish makes the node write its status again, because the store has lost it.
func (pb *publisher) republish() { pb.published = MemberStatus{} }
