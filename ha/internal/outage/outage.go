// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package outage estimates how long writes would stop if the primary failed now. A [Meter] turns the
// observations of one server into its recovery time, and a [Cluster] combines the times of all
// members. The estimates only choose among actions that are safe; no proof depends on them.
package outage

import (
	"cmp"
	"slices"
	"time"

	"github.com/gausskit/gausskit/internal/pair/turns"
)

const (
	// takeOver is the time from the start of an election until a standby without a backlog commits.
	takeOver = 350 * time.Millisecond
	// gaussTakeOver is the same for openGauss.
	gaussTakeOver = 750 * time.Millisecond
	// sessionExit is how long each session delays the exit of a crashed server, and sessionLogin how long
	// each client that connects again delays the first commit.
	sessionExit, sessionLogin = 3 * time.Millisecond, 700 * time.Microsecond
	// worthFailover is the least time that a failover must save. A restart is preferred otherwise,
	// because after a failover the former primary has to be rewound.
	worthFailover = time.Second
	// noticeable is the least difference in replay time that ranks candidates. Smaller backlogs come
	// and go under load, and must not override the operator's tags.
	noticeable = 500 * time.Millisecond
)

// Cluster is what the estimates need to know about a cluster with a primary.
type Cluster struct {
	Restart  time.Duration // the primary's restart after a crash; 0 if unknown
	Standbys []Standby

	// Gauss is true for openGauss. Its sessions are threads, which exit together.
	Gauss bool

	Paused   bool // a crashed server is not restarted
	Elects   bool // the standbys may and can elect a successor without an operator
	Lossless bool // a successor would have every acknowledged write
	Quorum   bool
	K        int  // confirmations that a commit needs
	LimitSet bool // the operator has chosen RestartLimit

	// The settings of the same names. Degrade is 0 if commits wait indefinitely.
	Degrade, RestartLimit, SuspectAfter, ElectionWait, TTL, Heartbeat time.Duration
	// FenceTimeout is that of the device with which the standby of two hosts fences the primary, or 0.
	FenceTimeout time.Duration
}

// Standby is a running standby of the primary.
type Standby struct {
	Replay   time.Duration // the time to replay its backlog; 0 if unknown
	Leads    bool          // it could be promoted
	Confirms bool          // it could confirm commits
}

// confirmed returns when K standbys other than the given one can stream again. PostgreSQL opens a
// new stream only after it has replayed all the WAL that it has (WaitForWALToBecomeAvailable in
// xlogrecovery.c), so a backlog delays commits even if another standby is promoted.
func (c *Cluster) confirmed(except int) (time.Duration, bool) {
	if c.K <= 0 {
		return 0, true
	}
	var times []time.Duration
	for i, s := range c.Standbys {
		if i != except && s.Confirms && s.Replay != 0 {
			times = append(times, s.Replay)
		}
	}
	slices.Sort(times)
	if len(times) < c.K || (c.Degrade > 0 && c.Degrade < times[c.K-1]) {
		return c.Degrade, c.Degrade > 0
	}
	return times[c.K-1], true
}

// Replay returns the time that replay backlogs add to a failover. The second result is false if
// writes would not resume after a failover, or if it is not known when.
func (c *Cluster) Replay() (best time.Duration, ok bool) {
	for i, s := range c.Standbys {
		if !c.Elects || !s.Leads || s.Replay == 0 {
			continue
		}
		if others, enough := c.confirmed(i); enough && (!ok || max(s.Replay, others) < best) {
			best, ok = max(s.Replay, others), true
		}
	}
	return best, ok
}

// inPlace returns the time until a restarted primary commits, or 0 if that is unknown.
func (c *Cluster) inPlace() time.Duration {
	standbys, ok := c.confirmed(-1)
	if !ok || c.Restart == 0 || c.Paused {
		return 0
	}
	return max(c.Restart, standbys)
}

// FailsOverAtOnce reports whether a crashed primary should be replaced instead of restarted.
func (c *Cluster) FailsOverAtOnce() bool {
	strict := *c
	strict.Degrade = 0 // a degraded successor would commit sooner only by giving up its confirmations
	replay, ok := strict.Replay()
	permitted := c.Lossless && !c.LimitSet
	return ok && permitted && c.inPlace() > c.resume(0)+replay+worthFailover
}

// Slow reports whether a crash recovery takes so long that an election should not wait for it.
func Slow(restart time.Duration) bool { return restart > takeOver+worthFailover }

// HostLost returns the outage after the loss of the primary's host, or 0 if there is no estimate.
func (c *Cluster) HostLost(sessions int) time.Duration {
	switch {
	case c.FenceTimeout != 0: // the survivor finds the host off, and revokes its lease
		return c.failover(turns.First, sessions)
	case c.Quorum:
		return c.failover(c.SuspectAfter, sessions)
	}
	return c.failover(c.TTL-c.Heartbeat/2, sessions) // on average, the last renewal was half a heartbeat ago
}

// HostHung returns the outage if the primary's host must be powered off, or 0 if it need not or there is no estimate.
func (c *Cluster) HostHung(sessions int) time.Duration {
	if c.FenceTimeout == 0 {
		return 0
	}
	return c.failover(turns.First+turns.Length(c.FenceTimeout), sessions)
}

// failover returns the outage if the election begins after the given time, or 0 if there is no estimate. The standbys
// keep replaying while they wait, but the time until a primary degrades begins with its promotion.
func (c *Cluster) failover(detect time.Duration, sessions int) (outage time.Duration) {
	strict, alone := *c, *c
	strict.Degrade, alone.K = 0, 0
	if replay, ok := strict.Replay(); ok {
		outage = max(detect, replay) + c.resume(sessions)
	}
	if replay, ok := alone.Replay(); ok && c.Degrade > 0 {
		degraded := max(detect, replay) + c.Degrade + c.resume(sessions)
		outage = min(cmp.Or(outage, degraded), degraded)
	}
	return outage
}

// resume returns the time from the start of an election until the first commit.
func (c *Cluster) resume(sessions int) time.Duration {
	logins := time.Duration(sessions) * sessionLogin
	if c.Gauss {
		return gaussTakeOver + logins
	}
	return takeOver + logins
}

// ServerKilled returns the outage after a crash of the primary's server, or 0 if there is no estimate.
func (c *Cluster) ServerKilled(sessions int) time.Duration {
	restart, exit := c.inPlace(), time.Duration(sessions)*sessionExit
	if c.Gauss {
		exit = 0
	}
	if restart != 0 {
		restart += exit
	}
	if c.Quorum {
		exit = min(exit, c.SuspectAfter) // the standbys then elect without the primary's manager
	}
	replay, ok := c.Replay()
	switch {
	case !ok || restart == 0:
		return restart
	case c.FailsOverAtOnce():
		return max(exit, replay) + c.resume(sessions)
	}
	wait := max(c.RestartLimit, 0)
	if c.Quorum {
		wait = min(wait, c.SuspectAfter+max(c.ElectionWait, c.SuspectAfter, replay))
	}
	if restart <= wait {
		return restart
	}
	return max(wait, replay) + c.resume(sessions)
}

// Delays replaces the replay times of candidates with how much longer each takes than the quickest,
// rounded down. If a time is unknown, all delays are 0: that member may run a release which ranks
// without them, and candidates that disagree would each wait for the other.
func Delays(times []time.Duration) {
	if len(times) == 0 {
		return
	}
	least := slices.Min(times)
	for i := range times {
		times[i] = (times[i] - least).Truncate(noticeable)
		if least == 0 {
			times[i] = 0
		}
	}
}

// Seconds returns an estimate in the unit and precision in which it is shown.
func Seconds(d time.Duration) float64 { return float64(d.Milliseconds()/10) / 100 }
