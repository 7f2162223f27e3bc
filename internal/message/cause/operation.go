// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package cause

import "cmp"

// Operation returns the noun for a kind of request, for use in messages such as "removal refused". The
// argument is the kind's stored name, which is often a verb and never changes.
func Operation(kind string) string { return cmp.Or(operations[kind], kind) }

var operations = map[string]string{ // read-only
	"config":          "configuration change",
	"resume":          "end of the pause",
	"cancel":          "cancellation",
	"approve":         "failover approval",
	"remove":          "member removal",
	"end downtime":    "end of a downtime",
	"take over":       "take-over",
	"run mode":        "run mode change",
	"follow cluster":  "source change",
	"promote cluster": "cluster promotion",
	"forget":          "deletion of the records",
	"set partner":     "partner change",
}

// UnreplicatedCommits is the risk of an operation that stops a primary which can commit without a standby.
const UnreplicatedCommits = "commits can be acknowledged without a standby (durability.k is 0, or durability.degrade is set): " +
	"if the primary does not come back, a failover loses those that the standbys lack, " +
	"so check first that a standby is streaming without lag"
