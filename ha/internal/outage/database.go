// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package outage

import "time"

// These estimates are for openGauss with DCF or shared storage, where the servers themselves replace a primary.
const (
	// groupTakeOver is the time from a follower's election timeout until its first commit.
	groupTakeOver = 2500 * time.Millisecond
	// reform is the time in which the servers on shared storage agree on a primary, without its recovery.
	reform = 2500 * time.Millisecond
	// lostRequest is how long a reform usually waits for a request that dssserver has sent to the lost host (MES_WAIT_TIMEOUT).
	lostRequest = 6 * time.Second
)

// Election returns how long a DCF group needs to replace its leader, if the followers have no backlog.
func Election(timeout time.Duration) time.Duration { return timeout + groupTakeOver }

// Pool is what the estimates need to know about a cluster on shared storage.
type Pool struct {
	Restart time.Duration // of the primary's server, as from [Meter.Time]
	Paused  bool          // a crashed server is not restarted
	Elects  bool          // a standby may and can take over without an operator
	Fences  bool          // such a standby can also fence the primary's host

	// The settings of the same names.
	RestartLimit, TTL, Heartbeat time.Duration
}

// takeOver returns the time from a standby's taking the lock until its first commit. It replays the primary's WAL.
func (p *Pool) takeOver() time.Duration { return reform + max(p.Restart-gaussStart, 0) }

// HostLost returns the outage after the loss of the primary's host, or 0 if there is no estimate.
func (p *Pool) HostLost() time.Duration {
	if !p.Elects || !p.Fences {
		return 0
	}
	return p.TTL - p.Heartbeat/2 + lostRequest + p.takeOver()
}

// ServerKilled returns the outage after a crash of the primary's server, or 0 if there is no estimate.
func (p *Pool) ServerKilled() time.Duration {
	switch {
	case p.Paused:
		return 0
	case p.Elects && p.RestartLimit < 0:
		return p.takeOver()
	}
	return p.Restart + reform
}
