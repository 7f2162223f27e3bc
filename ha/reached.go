// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "fmt"

// A server can come back with less WAL than it had: somebody restored a snapshot of its
// disk, the disk had lied about a flush, or the server has a fault. What it confirmed is
// lost there, so its position says nothing of what was acknowledged: the others must not
// count it as one of those that know, and it must not be promoted for what it had.

// Reached is how far a standby has applied the WAL. Unlike the end of what it received,
// that is the end of a record, and a server that starts again gets there by itself.
type Reached struct {
	Timeline uint32 `json:"timeline,omitempty"`
	LSN      LSN    `json:"lsn,omitempty"`
	// Short: it was seen with less since. That stays until it is seen with as much, or has
	// other data.
	Short bool `json:"short,omitempty"`
	// Asked: its engine was asked once more what there is.
	Asked bool `json:"asked,omitempty"`
	// Elected: LSN is not what it had applied, but the position with which it won an election
	// before its promotion was short. Void is the timeline that this promotion may have begun.
	Elected bool   `json:"elected,omitempty"`
	Void    uint32 `json:"void,omitempty"`
}

// noteReached keeps the furthest point, for as long as the data are the same.
func (d *decider) noteReached() {
	o, was := &d.in.View.Obs, &d.m.Reached
	if me := d.c.Member(d.in.Self.Name); *was == (Reached{}) && me != nil && me.Status.Instance != d.in.Self.Instance && me.Status.Short != 0 {
		*was = Reached{Timeline: me.Status.Timeline, LSN: me.Status.Short, Short: true, Elected: me.Status.ShortVotes, Void: d.c.Reign.Void} // an earlier run of this manager has seen it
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

// short is how far this member's standby was when it has less now, and 0 else.
func (d *decider) short() LSN {
	if d.m.Reached.Short {
		return d.m.Reached.LSN
	}
	return 0
}

// lacksWhatItHad reports whether this member must neither promise its position nor be
// promoted. Without standbys that confirm, MaxLag is all that counts; and an operator who
// promotes by force was told what is lost.
func (d *decider) lacksWhatItHad() bool {
	return d.short() != 0 && confirming(d.c.Rules) && !d.c.forcedOn(d.in.Self.Name)
}

// knowsWhatItConfirmed reports whether the position in this member's status bounds all that it
// has confirmed, so that it may vote with it.
func (d *decider) knowsWhatItConfirmed() bool { return !d.lacksWhatItHad() || d.m.Reached.Elected }

// shortProblem is what an operator reads.
func shortProblem(had LSN) string {
	return fmt.Sprintf("its server came back with less WAL than it had, which was applied until %v: it is in no election until it has followed a primary", had)
}
