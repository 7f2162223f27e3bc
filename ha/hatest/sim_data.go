// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import "github.com/gausskit/gausskit/ha"

// This file simulates manual changes to data directories, and checks the rules for discarding data.

// strangeID is the system identifier of a database that no member has created.
const strangeID = "7310000000000999999"

// Exchange simulates mounting the wrong disk. It replaces a member's data with a different database
// that contains client writes. The member's server and manager must be stopped. The cluster must
// not modify that data. [Cluster.GiveBack] undoes the exchange. Exchange does nothing while another
// manager is in charge, because the cluster has no database of its own yet.
func (c *Cluster) Exchange(name ha.MemberID) {
	m := c.member(name)
	if m == nil || c.judge.looking() || m.alive || m.db.running || m.aside != nil || m.copying || m.db.data != ha.DataPresent {
		return
	}
	m.tell("its data is exchanged for another database")
	own := *m.db
	m.aside = &own
	m.barrier++
	m.db.create(strangeID, c.opt.Base)
	m.db.unserved = false
	m.db.flushed = m.db.write(0, ownRecord, 1)
	m.db.control = m.db.flushed
	m.reconnect()
}

// GiveBack restores a member's own data after Exchange. Call Restart to start its machine and
// manager again.
func (c *Cluster) GiveBack(name ha.MemberID) {
	m := c.member(name)
	if m == nil || m.aside == nil {
		return
	}
	c.Crash(name)
	m.tell("its own data is back")
	served := m.db.served + 1
	*m.db, m.aside = *m.aside, nil
	m.db.served = served
}

// disturbed checks that an action does not touch data that belongs to a different database. Such
// data may be discarded only if it was never written to.
func (j *judge) disturbed(m *member, a *ha.Action) {
	if m.aside == nil || m.db.data != ha.DataPresent {
		return
	}
	switch a.Kind {
	case ha.ActInit, ha.ActStart, ha.ActPromote, ha.ActFollow, ha.ActDetach, ha.ActRejoin, ha.ActSetSync:
		j.fail("identity: %s issues %q for a database that is not the cluster's", m.name, a.Kind)
	}
}

// replaced checks that a copy does not overwrite a different database that contains client writes.
func (j *judge) replaced(m, up *member) {
	if m.db.data != ha.DataPresent || m.copying || m.db.systemID == up.db.systemID {
		return
	}
	for _, r := range m.db.log {
		if r.row != 0 {
			j.fail("identity: %s discards rows that clients have written to another database", m.name)
			return
		}
	}
}
