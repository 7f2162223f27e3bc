// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"fmt"
	"strings"

	"github.com/gausskit/gausskit/ha/internal/display"
)

// memberWithOtherDatabase returns a member whose data is not the cluster's database, or nil.
func memberWithOtherDatabase(c *Cluster) *Member {
	for i := range c.Members {
		if m := &c.Members[i]; c.Reign.Holder != "" && m.Status.SystemID != "" && m.Status.SystemID != c.Identity.SystemID {
			return m
		}
	}
	return nil
}

// planForget plans the deletion of the cluster's records.
func (p *Plan) planForget(c *Cluster) {
	var all, live []MemberID
	for i := range c.Members {
		m := &c.Members[i]
		all = append(all, m.Name)
		if m.Alive() {
			live = append(live, m.Name)
		}
	}
	p.Steps = []string{
		fmt.Sprintf("delete all records of %s in the store: members (%s), settings, history up to term %d", p.Cluster, display.Names(all), c.Reign.Term),
		"leave the members' servers and data unchanged; the first primary of the next cluster empties unlogged tables",
	}
	if c.Reign.Term != 0 && !c.Reign.Released {
		p.Risk = fmt.Sprintf("%s, the last primary, did not shut down cleanly: make sure that its server is not running", c.Reign.Holder)
	}
	if c.Identity.SystemID != "" {
		first := fmt.Sprintf("to keep the data of database %s, start %s before any other member", c.Identity.SystemID, c.Reign.Holder)
		if latestBackups(c).Restored.LSN != 0 { // the records cannot show whether the restore was undone on the hosts
			first = fmt.Sprintf("after set-aside --undo, start the primary from before the restore first; to keep the restored database %s instead, start %s first",
				c.Identity.SystemID, c.Reign.Holder)
		}
		p.Risk = strings.TrimPrefix(p.Risk+"; "+first+": the store will no longer know which member has the newest data", "; ")
	}
	if m := memberWithOtherDatabase(c); m != nil {
		p.Risk += fmt.Sprintf(". To keep database %s of %s instead, move the data directory of %s away and start it last", m.Status.SystemID, m.Name, c.Reign.Holder)
	}
	if c.Settings.Durability.K > 0 {
		p.risk("a new cluster takes its settings from the member files, and replicates asynchronously unless they set durability.k, which is now %d",
			c.Settings.Durability.K)
	}
	switch {
	case len(live) > 0:
		p.refuse("managers of %s are running; stop them first", display.Names(live))
	case c.GrantRev != 0:
		p.Refused = string(c.Grant.Holder) + ": holds the leader lock until its lease expires"
	case p.Order.Confirm != p.Cluster:
		p.refuse("to confirm, enter the cluster's name: it is %q, not %q", p.Cluster, p.Order.Confirm)
	}
}
