// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package remedy

// reasons has the advice for the reasons why a member is not promoted. Only [Search] and the manual use it.
var reasons = []advice{ // read-only
	{
		messages: []string{
			"no node lives under its name",
			"its manager is not running",
			"its manager is not running, or cannot reach the store",
		},
		do: "Start its manager, or check its connection to the store",
	},
	{
		messages: []string{
			"its server does not run",
			"its server is not running",
		},
		do: "Read the server's log",
	},
	{
		messages: []string{"does not stream from the primary"},
		do:       "Check the network, the password and `pg_hba.conf`, or wait for its copy to finish",
	},
	{
		messages: []string{"too far behind"},
		do:       "Wait, or raise `maxLag` if `durability.k` is 0. After a planned stop of the primary, start it again instead, and end its downtime. `gausskit failover --force` loses the WAL that the member lacks",
	},
	{
		messages: []string{
			"lacks log that another member has",
			"it lacks WAL that another member has",
		},
		do: "The member with more WAL has priority. That member may be down, and may have confirmed writes before replication became " +
			"asynchronous. Start it, or run `gausskit failover --force`",
	},
	{
		messages: []string{
			"position not fixed yet",
			"it has not reported its final WAL position yet",
		},
		do: "Wait a moment",
	},
	{
		messages: []string{
			"no whole database",
			"it has no complete database",
		},
		do: "Its data is being copied, or a copy has failed",
	},
	{
		messages: []string{
			"data of another database",
			"its data directory holds a different database",
		},
		do: "Point the member at the store of its own cluster, or run `gausskit reinit --force`, which moves its data aside and copies the " +
			"primary's",
	},
	{
		messages: []string{
			"its server could not become primary now",
			"one of its probes vetoes",
			"a probe of another member vetoes",
			"one of its probes has failed",
			"a probe of another member forbids it",
		},
		do: "See that member's alarms for the cause",
	},
	{
		messages: []string{"its data is being checked"},
		do:       "Wait for [the check](../operate/data-checks.md#the-check-after-an-operation), at most 30 seconds. A switchover waits by itself",
	},
	{
		messages: []string{"in downtime"},
		do:       "Run `gausskit downtime NAME --end`",
	},
	{
		messages: []string{
			"its node is ending or rebuilding its data",
			"it is shutting down or rebuilding its data",
		},
		do: "Wait until it has finished",
	},
	{
		messages: []string{
			"its last promotion failed",
			"cools down after failures as primary",
			"it is in a cool-down period after failures as primary",
		},
		do: "Other members have priority for some minutes. This member is still promoted if it is the only candidate",
	},
	{
		messages: []string{
			"tagged never to be promoted",
			"cascade standby, not tagged promotable",
		},
		do: "Change its `tags`, or use `--force`",
	},
	{
		messages: []string{
			"cascade standby, the others come first",
			"it is a cascade standby, and other members take precedence",
		},
	},
	{
		messages: []string{
			"is the primary",
			"chosen",
			"eligible, another is better",
			"eligible, but another member ranks higher",
			"the grant is handed to another member",
			"the leader lock is reserved for another member",
			"no such member",
		},
	},
	{
		messages: []string{
			"not known to have the log of the primary that was taken over",
			"its timeline is not known to be the cluster's",
		},
		do: "This occurs after a [take-over](../deploy/migrate.md), if the member followed the [other site](../operate/second-site.md), " +
			"or if its server was promoted by hand. Wait until it streams from the primary",
	},
	{
		messages: []string{
			"its group cannot elect it",
			"one member of its group decides alone",
			"its group is in minority mode",
		},
		do: "See [DCF](../opengauss/dcf.md)",
	},
	{
		messages: []string{
			"its server has not come together with the others yet",
			"its server has not joined the other members yet",
		},
		do: "Wait for the reform (the cluster reconfiguration) to finish; see [shared storage](../opengauss/shared-storage.md)",
	},
	{
		messages: []string{"the last primary has not named it as a successor"},
		do:       "In [fail-safe mode](../start/fail-safe.md) or after an interrupted take-over, start the primary's manager or a member that joined earlier. Or make sure that the last primary's server is stopped, and run `gausskit failover --force`",
	},
}
