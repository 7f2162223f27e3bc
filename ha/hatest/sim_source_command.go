// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"errors"

	"github.com/gausskit/gausskit/ha"
)

// This file implements the script commands for replication between two clusters.

func doSource(c *Cluster, args []string) error {
	if c.twin.c != nil {
		return c.twin.do(args[0])
	}
	o := &c.other
	if o.c == nil {
		return nil // there is no second cluster
	}
	lead := o.servers[o.lead]
	switch args[0] {
	case "stop":
		o.stop()
	case "promote": // promote the other cluster only if it has received all WAL
		if r := c.Records(); o.follows && !o.givenUp() && o.hasLogTo(r.Following.End) {
			o.promote(o.lead, newCluster)
		}
	case "seize": // promote the other cluster regardless of the cluster under test
		if o.follows && lead.up && !o.givenUpBy(ha.RequestPromote) {
			o.split = true
			o.promote(o.lead, newCluster)
		}
	case "crash":
		if lead.up {
			lead.tell("of the other cluster: crashes")
			lead.up = false
			lead.db.crash()
			lead.serverGone()
		}
	case "failover":
		if lead.up {
			return doSource(c, []string{"lost"})
		}
		if next := 1 - o.lead; !o.follows && !o.givenUp() {
			o.promote(next, 1)
		}
	case "lost": // the other cluster fails over to its second server
		if err := doSource(c, []string{"crash"}); err != nil || o.follows || o.givenUp() {
			return err
		}
		o.promote(1-o.lead, 1)
	case "start":
		o.follows = o.follows || (!lead.up && o.givenUp())
		for _, s := range o.servers {
			if !s.up {
				s.up = true
				s.db.running, s.db.role = true, ha.RoleStandby
				if s == lead && !o.follows {
					s.db.role = ha.RolePrimary
				}
			}
		}
	case "idle", "busy":
		o.idle = args[0] == "idle"
	case "lag", "even":
		o.lags = args[0] == "lag"
	case "cut", "reach":
		for _, s := range o.servers {
			for _, m := range c.members {
				c.cut[m.i][s.i], c.cut[s.i][m.i] = args[0] == "cut", args[0] == "cut"
				if args[0] == "reach" {
					m.resume()
				}
			}
		}
	default:
		return errors.New("want stop, promote, seize, crash, failover, start, idle, busy, lag, even, cut or reach")
	}
	return nil
}

// doFollowCluster turns the cluster under test into a standby of the other cluster.
func doFollowCluster(c *Cluster, args []string) error {
	if c.twin.c != nil {
		c.Order(ha.Order{Kind: ha.OrderFollowCluster, Source: c.twin.named(), Force: args[0] == "force", Reason: "move"})
		return nil
	}
	if c.other.c == nil {
		return nil
	}
	force := args[0] == "force"
	switch r := c.Records(); { // a forced request may lose data, as its plan warns
	case force && r.FollowingRev != 0 && r.Following.Rival.Address != "":
		c.writer.giveUp()
	case force && r.FollowingRev == 0 && r.GrantRev == 0:
		c.other.unled = true // the primary keeps writing until it learns of the change, and those writes are lost too
	}
	c.Order(ha.Order{Kind: ha.OrderFollowCluster, Source: c.other.named(), Force: force, Reason: "move"})
	return nil
}

// doPartner records the other cluster as the partner.
func doPartner(c *Cluster) {
	switch {
	case c.other.c != nil:
		c.Order(ha.Order{Kind: ha.OrderPartner, Source: c.other.named()})
	case c.twin.c != nil:
		c.Order(ha.Order{Kind: ha.OrderPartner, Source: c.twin.named()})
	}
}

// doPromoteCluster promotes the cluster under test. The request either gives the WAL position at
// which the other cluster stopped, or is forced. The argument "unseen" simulates an operator who
// declares the other cluster stopped without checking.
func doPromoteCluster(c *Cluster, args []string) error {
	if c.twin.c != nil {
		c.twin.promoteUs(args[0])
		return nil
	}
	o := &c.other
	if o.c == nil {
		return nil
	}
	order := ha.Order{Kind: ha.OrderPromoteCluster, SourceStopped: o.primary() == nil || args[0] == "unseen", Force: args[0] == "force", Reason: "move"}
	if o.stopped {
		order.UpTo = o.last.end
	}
	o.split = o.split || (args[0] != "" && o.primary() != nil)
	c.Order(order)
	return nil
}

// mainStandby returns the holder of the leader lock, or m1 if there is none.
func (c *Cluster) mainStandby() ha.MemberID {
	if r := c.Records(); r.GrantRev != 0 && c.member(r.Grant.Holder) != nil {
		return r.Grant.Holder
	}
	return c.members[0].name
}
