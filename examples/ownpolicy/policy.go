// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"context"
	"errors"

	"github.com/gausskit/gausskit/ha"
)

// home is the zone where the application runs.
const home = "east"

// reports is the name of the member that serves long queries. A failover may promote it, but a
// switchover may not.
const reports ha.MemberID = "m3"

// preferHome is an [ha.Policy] that ranks eligible members in the home zone first, even if another
// member has slightly more WAL. With synchronous replication every eligible member has all
// acknowledged writes, so the preference loses no data. The default policy breaks ties.
func preferHome(a, b ha.Candidate) int {
	away := func(c ha.Candidate) int {
		if c.Tags.Zone == home {
			return 0
		}
		return 1
	}
	return cmp.Or(
		cmp.Compare(failed(a), failed(b)), // do not keep retrying a member whose promotion has just failed
		cmp.Compare(away(a), away(b)),
		ha.DefaultPolicy(a, b),
	)
}

func failed(c ha.Candidate) int {
	if c.Failed {
		return 1
	}
	return 0
}

// errReports is shown to an operator who requests a switchover to the reporting member.
var errReports = errors.New("m3 is reserved for reporting: choose another member")

// spareReports is an [ha.Hook] that vetoes switchovers to the reporting member. The old primary's
// manager calls it before stopping anything.
func spareReports(_ context.Context, info ha.HookInfo) error {
	if info.Phase == ha.HookSwitchover && info.To == reports {
		return errReports
	}
	return nil
}
