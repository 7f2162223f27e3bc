// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package planner

import (
	"fmt"
	"strings"
)

// memberWithOtherDatabase returns a member whose data is not the cluster's database, or nil.
func memberWithOtherDatabase(c *Cluster) *Member {
	for i := range c.Members {
		if m := &c.Members[i]; c.Holder != "" && m.SystemID != "" && m.SystemID != c.SystemID {
			return m
		}
	}
	return nil
}

// Forget plans the deletion of the cluster's records.
func (p *Plan) Forget(c *Cluster) {
	var all, live []string
	for i := range c.Members {
		m := &c.Members[i]
		if all = append(all, m.Name); m.Alive {
			live = append(live, m.Name)
		}
	}
	p.Steps = []string{
		fmt.Sprintf("delete all records of %s in the store: members (%s), settings, history up to term %d", c.Name, strings.Join(all, ", "), c.Term),
		"leave the members' servers and data unchanged; the first primary of the next cluster empties unlogged tables",
	}
	if c.Term != 0 && !c.Released {
		p.Risk = fmt.Sprintf("%s, the last primary, did not shut down cleanly: make sure that its server is not running", c.Holder)
	}
	if c.SystemID != "" {
		first := fmt.Sprintf("to keep the data of database %s, start %s before any other member", c.SystemID, c.Holder)
		if c.Restored { // the records cannot show whether the restore was undone on the hosts
			first = fmt.Sprintf("after set-aside --undo, start the primary from before the restore first; to keep the restored database %s instead, start %s first", c.SystemID, c.Holder)
		}
		p.Risk = strings.TrimPrefix(p.Risk+"; "+first+": the store will no longer know which member has the newest data", "; ")
	}
	if m := memberWithOtherDatabase(c); m != nil {
		p.Risk += fmt.Sprintf(". To keep database %s of %s instead, move the data directory of %s away and start it last", m.SystemID, m.Name, c.Holder)
	}
	if c.K > 0 {
		p.risk("a new cluster takes its settings from the member files, and replicates asynchronously unless they set durability.k, which is now %d", c.K)
	}
	switch {
	case len(live) > 0:
		p.refuse("managers of %s are running; stop them first", strings.Join(live, ", "))
	case c.Locked:
		p.Refused = c.Primary + ": holds the leader lock until its lease expires"
	case p.Order.Confirm != c.Name:
		p.refuse("to confirm, enter the cluster's name: it is %q, not %q", c.Name, p.Order.Confirm)
	}
}
