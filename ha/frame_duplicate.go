// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"fmt"

	"github.com/gausskit/gausskit/ha/dcs"
)

// A manager whose name is in use cannot publish a status. It records its address instead, and the
// manager that holds the name raises the alarm.

// AlarmDuplicateName means that two running managers have the same member name.
const AlarmDuplicateName AlarmCode = "duplicate-name"

func (k Keys) duplicate(name MemberID) string { return k.State() + "duplicates/" + string(name) }

// awaitName handles a session under this member's name that another manager process opened. That
// process may be dead, as in a restored store, so it counts as running only once its session has
// outlasted its lease.
func (d *decider) awaitName(holder *Member) {
	s := d.in.Self
	if d.m.NameTaken == 0 {
		d.m.NameTaken = d.now
	}
	if !d.reached(d.m.NameTaken.Add(2 * d.set.TTL)) {
		return
	}
	d.setProblem("another manager is running under this member's name")
	if holder.DuplicateRev == 0 && d.m.State == StateStarting && !shadowed(s, d.c) {
		key := d.keys().duplicate(s.Name)
		d.commit(ActIdentify, dcs.Txn{If: []dcs.Cond{{Key: key}}, Then: []dcs.Op{{Key: key, Value: encode(s.Address), Lease: d.m.Lease}}})
	}
}

// duplicateAlarm returns the alarm about a second manager with this member's name, or "".
func (d *decider) duplicateAlarm() string {
	s := d.in.Self
	me := d.c.Member(s.Name)
	if me == nil || me.DuplicateRev == 0 || d.m.SessionRev == 0 {
		return ""
	}
	return fmt.Sprintf("a second manager uses this name: the member is at %s, and the other at %s. "+
		"Stop or rename one of them, or the other takes the member's place when it goes down", s.Address, me.Duplicate)
}
