// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "fmt"

// A server can restart with less WAL than it had, because a disk snapshot was restored, the disk
// lied about a flush, or the server has a bug. It has lost writes that it confirmed, so its
// position may be before writes that were acknowledged. An election must not count this server's
// position, and must not promote the server based on the position that it had earlier.

// Reached is the furthest position that a standby has applied. Unlike the end of the received WAL,
// this position is always the end of a complete record, so a restarted server can reach it from its
// local WAL.
type Reached struct {
	Timeline uint32 `json:"timeline,omitempty"`
	LSN      LSN    `json:"lsn,omitempty"`
	// Short is true if the server was later seen at a WAL position before LSN. It stays true until
	// the server reaches LSN again or its data is replaced.
	Short bool `json:"short,omitempty"`
	// Asked is true once the engine has been asked to check again for local WAL.
	Asked bool `json:"asked,omitempty"`
	// Elected is true if the member won an election but its promotion did not replay all WAL. In that
	// case, LSN holds the position reported in the election instead of an applied position, and Void
	// is the timeline that the failed promotion may have created.
	Elected bool   `json:"elected,omitempty"`
	Void    uint32 `json:"void,omitempty"`
}

// noteReached tracks the furthest WAL position that the server has applied. It starts over when the
// data is replaced.
func (d *decider) noteReached() {
	o, was := &d.in.View.Obs, &d.m.Reached
	if me := d.c.Member(d.in.Self.Name); *was == (Reached{}) && me != nil && me.Status.Instance != d.in.Self.Instance && me.Status.Short != 0 {
		*was = Reached{Timeline: me.Status.Timeline, LSN: me.Status.Short, Short: true, Elected: me.Status.ShortVotes, Void: d.c.Reign.Void} // detected by an earlier run of this manager
	}
	switch {
	case !d.fresh(), was.Elected && d.m.State != StatePrimary && was.stillShort(o):
	case d.m.State == StateRebuilding, o.Data != DataPresent, o.Role == RolePrimary:
		*was = Reached{}
	case o.Answers && !o.Recovering:
		if o.Timeline > was.Timeline || o.Applied >= was.LSN {
			*was = Reached{Timeline: o.Timeline, LSN: o.Applied}
		} else {
			was.Short = true
		}
	}
}

// short detects a standby that has lost WAL. It returns the position that the standby had reached
// before the loss, or 0 if no WAL was lost.
func (d *decider) short() LSN {
	if d.m.Reached.Short {
		return d.m.Reached.LSN
	}
	return 0
}

// lacksWhatItHad reports whether this member has lost WAL, and therefore must not vote with its WAL
// position or be promoted. There are two exceptions: asynchronous replication, where only MaxLag
// matters, and a forced promotion, where the operator has been shown the loss.
func (d *decider) lacksWhatItHad() bool {
	return d.short() != 0 && confirming(d.c.Rules) && !d.c.forcedOn(d.in.Self.Name)
}

// knowsWhatItConfirmed reports whether the position in this member's status is at or after every
// write that the member has confirmed. Only then may the member vote with that position.
func (d *decider) knowsWhatItConfirmed() bool { return !d.lacksWhatItHad() || d.m.Reached.Elected }

// shortProblem returns the message that tells operators about this member's missing WAL.
func shortProblem(had LSN) string {
	return fmt.Sprintf("its server restarted with less WAL than before, when it had replayed up to %v; it is excluded from elections until it has followed a primary", had)
}
