// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"time"

	"github.com/gausskit/gausskit/ha"
)

// This file checks the rules for a standby cluster, independently of its members' decisions.

// sourceCheck checks after every event that no server in a standby cluster accepts writes (rule
// F1).
func (j *judge) sourceCheck() {
	if j.c.twin.c != nil {
		j.twinCheck()
		return
	}
	o, r := &j.c.other, j.c.store.records()
	if r.FollowingRev == 0 {
		if p := o.primary(); p != nil && !o.split && j.c.Primary() != "" && !j.byQuorum() && !j.unguarded(j.c.member(j.c.Primary())) {
			j.fail("F7: %s and %s accept writes, but no operator has accepted that risk", j.c.Primary(), p.name)
		}
		return
	}
	for _, m := range j.c.members {
		if !m.readsStore() {
			m.unreadAt = j.c.now
		}
		if j.unseen && j.byQuorum() && m == j.top && j.c.now-m.unreadAt < int64(2*time.Second) {
			// The request's plan warns that the old primary may keep running briefly. That server
			// cannot acknowledge writes, and its manager will stop it.
			continue
		}
		if j.byQuorum() && r.Following.Rival.Address != "" {
			continue // the old primary has stopped or lost its standbys; see the acknowledges method
		}
		// In quorum mode a deposed primary may not know that it was replaced, but it cannot
		// acknowledge writes.
		if m.writable() && !(j.byQuorum() && m != j.top) && j.c.now >= j.excused[m.i].until && !j.unguarded(m) {
			j.fail("F1: the server of %s accepts writes in a standby cluster", m.name)
		}
	}
}

// readsStore reports whether a member's manager is running and can read the records.
func (m *member) readsStore() bool {
	return m.alive && !m.frozen && !m.c.store.down && m.c.reaches(m.i, atStore) && m.c.reaches(atStore, m.i)
}

// sourceStored checks that the cluster starts or stops following the other cluster only as rule F2
// allows. It runs whenever the records change.
func (j *judge) sourceStored(r *ha.Cluster) {
	if j.c.twin.c != nil {
		j.twinStored(r)
		return
	}
	was := j.following
	j.following = r
	if was != nil && (was.FollowingRev == 0) != (r.FollowingRev == 0) && was.RequestRev != 0 && was.Request.Force {
		j.c.writer.giveUp() // a forced role change may lose rows that only one cluster has
	}
	if was != nil && was.FollowingRev == 0 && r.FollowingRev != 0 {
		unled := was.GrantRev == 0 && was.RequestRev == 0
		j.unseen = unled || r.Following.Rival.Address != ""
		if j.unseen {
			for _, m := range j.c.members {
				m.unreadAt = j.c.now // no member has read the change yet
			}
		}
		if r.Following.Rival.Address == "" && (unled || j.c.other.split) {
			// The operator accepted data loss, either by making the request while there was no
			// primary or by promoting the other cluster.
			j.c.writer.giveUp()
		}
	}
	if was == nil || was.FollowingRev == 0 || r.FollowingRev != 0 {
		return
	}
	j.c.tell("the cluster is no longer a standby cluster")
	if was.RequestRev == 0 || was.Request.Kind != ha.RequestPromote {
		j.fail("F2: the cluster is promoted without an operator's request")
	}
	if r.GrantRev == 0 || r.Grant.Holder != was.Grant.Holder {
		j.fail("F2: the cluster is promoted, but %q is not the main standby", r.Grant.Holder)
	}
	j.promotes = &was.Request
}

// sourcePromoted is called when a server begins to accept writes. It checks that, after a planned
// switchover, the server has every row that was written on the source cluster (rule F3).
func (j *judge) sourcePromoted(m *member) {
	o := &j.c.other
	if o.c == nil || j.promotes == nil {
		return
	}
	q := j.promotes
	j.promotes = nil
	if !q.Force && q.UpTo != 0 && o.stopped && (m.db.flushed < o.end || m.db.log[o.end-1] != o.last) {
		j.fail("F3: %s was promoted at %s and is missing rows from the source cluster, whose WAL ended at %s", m.name, m.db.end(), o.last.end)
	}
}
