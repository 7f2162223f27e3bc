// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"fmt"

	"github.com/gausskit/gausskit/ha"
)

// checkFounding checks the preconditions for bootstrapping a DCF group from a single member. The
// member must have created the database, no client can have written to that database, and no other
// member may have a copy.
func checkFounding(in *ha.Input, a *ha.Action, c *ha.Cluster) error {
	op, ok := put(a, "/state/minority")
	if !ok {
		return nil
	}
	next := decode[ha.Minority](op)
	switch {
	case next.Survivor != in.Self.Name || !next.Founding || next.Step != ha.MinorityHold || c.MinorityRev != 0:
		return fmt.Errorf("G6: the group is created with an invalid record: %+v", next)
	case !in.View.Obs.Unserved:
		return fmt.Errorf("G6: %s creates a group from data that clients may have written to", in.Self.Name)
	}
	identity, _ := put(a, "/state/identity")
	return checkSole(c, in.Self.Name, decode[ha.Identity](identity).SystemID)
}

// checkOnlyCopy checks that the member that bootstraps a group has the only copy of the database.
func checkOnlyCopy(in *ha.Input, c *ha.Cluster, founder ha.MemberID) error {
	if g := in.View.Obs.Group; g == nil || (g.Majority && g.Leader != 0) {
		return fmt.Errorf("G6: %s creates a group that already has a leader", founder)
	}
	return checkSole(c, founder, c.Identity.SystemID)
}

func checkSole(c *ha.Cluster, founder ha.MemberID, system string) error {
	for i := range c.Members {
		if m := &c.Members[i]; m.Name != founder && m.Status.Data == ha.DataPresent && m.Status.SystemID == system {
			return fmt.Errorf("G6: %s creates a group although %s has the same database", founder, m.Name)
		}
	}
	return nil
}
