// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package planner

import "github.com/gausskit/gausskit/ha/wal"

// Failover is what the risk of a requested failover depends on.
type Failover struct {
	Target, Holder       string // the next and the last primary
	Obstacle             string // why an election cannot show that no writes are lost, if so
	Forced, Asynchronous bool
	Shared               wal.LSN   // the end of the WAL that the target has from the last primary
	Lost                 wal.Bytes // what other members are known to have after that
	HolderMayRun         bool      // it can acknowledge writes without the store
	Unlisted             bool      // the holder has not named the target as a successor
	Cascade              bool      // the target is a cascade standby
}

// Risk describes what the failover can lose, or returns "".
func (f Failover) Risk() string {
	var p Plan
	if f.Cascade && f.Forced {
		p.risk("%s is a cascade standby, which never confirms writes: it may lack writes that other members have", f.Target)
	}
	if f.Asynchronous || (f.Forced && f.Lost > 0) {
		p.risk("acknowledged writes after %s may be lost, at least %s of WAL", f.Shared, f.Lost)
	} else if f.Obstacle != "" {
		p.risk("acknowledged writes may be lost: %s", f.Obstacle)
	}
	if f.Obstacle != "" && f.HolderMayRun {
		p.risk("make sure that the server of %s is stopped: if it is only cut off with its standbys, both primaries acknowledge writes", f.Holder)
	}
	if f.Unlisted {
		p.risk("%s has not named %s as a successor, and may still be accepting writes: make sure that its server is not running", f.Holder, f.Target)
	}
	return p.Risk
}
