// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package sdr

import "github.com/gausskit/gausskit/plan"

// reworded lists the descriptions that changed before progress was saved with a plan's version. It
// keeps the fingerprints of those releases valid. The list is frozen: progress that is saved now does
// not depend on descriptions.
func reworded() []plan.Rewording {
	return []plan.Rewording{
		{Text: "Are all servers of %s prevented from accepting writes?", Released: "Is every server of %s kept from accepting writes?"},
		{Text: "Has %s started to follow %s?", Released: "Has %s begun to follow %s?"},
		{Text: " permanently rejects the pending takeover from ", Released: " gives its word not to take over from "},
		{Text: " has stopped accepting writes", Released: " has ceased to accept writes"},
		{Text: "state of both sites", Released: "where both stand"},
		{Text: "state of the site %s", Released: "where %s stands"},
		{Text: ". Continue?", Released: ". Go on?"},
		{Text: "Transactions that exist on %s but not on %s will be discarded", Released: "What %s has and %s lacks is thrown away"},
		{Text: ", and if %s still accepts writes, the two databases will diverge", Released: ", and if %s accepts writes, there are two databases"},
		{Text: "Transactions that %s has not received from %s will be lost", Released: "What %s has not received of %s is lost"},
		{Text: "All data of %s will be replaced with a copy of %s, and it will become read-only", Released: "All data of %s are replaced by those of %s, and it accepts no writes"},
	}
}
