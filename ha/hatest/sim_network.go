// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"cmp"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
)

// place returns the network address of a member, of "store" or of "client".
func (c *Cluster) place(name ha.MemberID) (int, bool) {
	switch name {
	case "store":
		return atStore, true
	case "client":
		return atClient, true
	}
	if m := c.member(name); m != nil {
		return m.i, true
	}
	return 0, false
}

// Cut drops every message from one endpoint to another, in that direction only. Endpoints are
// members, "store" and "client".
func (c *Cluster) Cut(from, to ha.MemberID) {
	a, ok := c.place(from)
	b, ok2 := c.place(to)
	if ok && ok2 {
		c.tell("cut %s -> %s", from, to)
		c.cut[a][b] = true
	}
}

// Partition splits the network so that only endpoints in the same group can communicate. An endpoint
// is a member name, "store" or "client". All endpoints that are not listed form one additional
// group.
func (c *Cluster) Partition(groups ...[]ha.MemberID) {
	c.tell("partition %v", groups)
	var in [maxMembers + 2]int
	for g, names := range groups {
		for _, name := range names {
			if at, ok := c.place(name); ok {
				in[at] = g + 1
			}
		}
	}
	for a := range in {
		for b := range in {
			c.cut[a][b] = in[a] != in[b]
		}
	}
}

// Heal removes all network partitions.
func (c *Cluster) Heal() {
	c.tell("network is whole")
	c.cut = [maxMembers + 2][maxMembers + 2]bool{}
	c.rewatch()
	for _, m := range c.members {
		m.resume()
	}
}

// SlowStore delays a member's store requests, responses and watch events by up to the given
// duration; 0 removes the delay.
func (c *Cluster) SlowStore(name ha.MemberID, by time.Duration) {
	if m := c.member(name); m != nil {
		m.tell("store is up to %v slower", by)
		m.slowStore = by
	}
}

// StoreDown stops the store. Requests get no response and leases do not expire, as in etcd without
// a leader.
func (c *Cluster) StoreDown() {
	if !c.store.down {
		c.tell("store is down")
		c.store.down, c.store.stopped = true, c.now
	}
}

// StoreUp undoes StoreDown.
func (c *Cluster) StoreUp() {
	s := &c.store
	if !s.down {
		return
	}
	c.tell("store is up")
	s.down = false
	s.offset += c.now - s.stopped
	s.sweepAt = 0
	s.plan()
	c.rewatch()
}

// DeleteGrant deletes the leader lock from the store, as a careless operator might.
func (c *Cluster) DeleteGrant() {
	r := c.Records()
	if c.store.down || r.GrantRev == 0 {
		return
	}
	c.tell("grant is deleted by hand")
	c.judge.excuseHolder(c.member(r.Grant.Holder), false)
	c.commit(dcs.Txn{Then: []dcs.Op{{Key: c.keys.State() + "grant", Delete: true}}})
}

// RevokeLease revokes the lease of a member's session without notifying the member.
func (c *Cluster) RevokeLease(name ha.MemberID) {
	r := c.Records().Member(name)
	if c.store.down || r == nil || !r.Alive() {
		return
	}
	c.tell("lease of %s is revoked by hand", name)
	c.judge.excuseHolder(c.member(name), true)
	c.store.tree.Expire(c.store.time())
	c.store.tree.Revoke(r.Lease)
	c.store.changed()
}

func (c *Cluster) commit(txn dcs.Txn) bool {
	if c.store.down {
		return false
	}
	_, err := c.store.tree.Commit(txn, c.store.time())
	c.store.changed()
	return err == nil
}

// Order submits a request to the cluster with the same checks as an Admin. It returns the reason
// for a rejection, or "" if the request was accepted.
func (c *Cluster) Order(o ha.Order) string {
	if c.store.down {
		return "store is down"
	}
	r := c.Records()
	p := ha.MakePlan(clusterName, r, o, c.opt.Policy)
	if p.Refused != "" {
		c.tell("order %s %s: refused: %s", o.Kind, cmp.Or(o.To, o.Member), p.Refused)
		return p.Refused
	}
	c.requests++
	c.tell("order %s %s", o.Kind, cmp.Or(o.To, o.Member))
	c.judge.ops.ordering = o.Kind
	defer func() { c.judge.ops.ordering = 0 }()
	if !c.commit(p.Txn(c.keys, r, ha.Issue{ID: "r" + ha.Term(c.requests).String(), Actor: "operator", Wall: c.wall()})) {
		return "conflict"
	}
	return ""
}

// Switchover requests a planned change of primary; to may be "".
func (c *Cluster) Switchover(to ha.MemberID) string {
	return c.Order(ha.Order{Kind: ha.OrderSwitchover, To: to})
}

// Failover requests a change of primary without the old primary's cooperation.
func (c *Cluster) Failover(to ha.MemberID, force bool) string {
	return c.Order(ha.Order{Kind: ha.OrderFailover, To: to, Force: force})
}

// Pause disables all automatic role changes.
func (c *Cluster) Pause() string {
	return c.Order(ha.Order{Kind: ha.OrderPause, Reason: "maintenance"})
}

// Resume enables automatic role changes again.
func (c *Cluster) Resume() string { return c.Order(ha.Order{Kind: ha.OrderResume}) }

// Configure changes the cluster's settings in the store.
func (c *Cluster) Configure(s ha.Settings) string {
	return c.Order(ha.Order{Kind: ha.OrderConfig, Settings: &s})
}

// HealAll ends all power, network, store and clock faults, resumes hung servers, and cancels any
// injected [Fate] that has not taken effect yet. Members that were set up to join late now join the
// cluster.
func (c *Cluster) HealAll() {
	c.tell("all faults end")
	c.healed = true
	defer func() { c.healed = false }()
	if c.pair == nil {
		c.StoreUp()
	}
	c.pair.healDevices()
	c.cut = [maxMembers + 2][maxMembers + 2]bool{}
	c.writer.big = false
	for _, m := range c.members {
		c.repairHost(m)
		m.sight = SightTrue
		m.quiet = false
		m.fates = nil
		m.slowIO = 0
		m.slowNet = 0
		m.slowWatch = 0
		m.slowStore = 0
		c.Awake(m.name)
		c.WakeServer(m.name)
		c.Thaw(m.name)
		c.LoseStorage(m.name, false)
		m.boot()
		m.resume()
	}
	c.rewatch()
}

// repairHost ends the faults of a member's disks, files and settings.
func (c *Cluster) repairHost(m *member) {
	c.GiveBack(m.name) // do this first, because the restored server may have faults too
	c.FillDisk(m.name, false)
	c.Spoil(m.name, false)
	c.corruptData(m.name, false)
	c.setFsync(m.name, true)
	m.hidden, m.crowded = false, nil
	m.health = ha.Health{}
	m.refuses = false
	m.db.unfit = ""
	m.skew = 0
}

// resent returns the delay of a message that was lost and retransmitted (Options.Loss).
func (c *Cluster) resent(who int) int64 {
	if c.opt.Loss <= 0 {
		return 0
	}
	late, again := int64(0), int64(200*time.Millisecond)
	for late < int64(time.Minute) && int(c.draw(who, drawNet)%100) < c.opt.Loss {
		late += again
		again *= 2
	}
	return late
}
