// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"fmt"
	"slices"

	"github.com/gausskit/gausskit/ha/internal/display"
	"github.com/gausskit/gausskit/internal/message/cause"
)

// majorityLost advises on a DCF group without a leader.
func (v *adviser) majorityLost() {
	v.reviveAll()
	var absent []MemberID
	for i := range v.s.Members {
		switch m := &v.s.Members[i]; {
		case !m.Alive:
			absent = append(absent, m.Name)
		case !m.unseen():
			v.reconnect(m.Name)
		}
	}
	v.endDowntimes()
	v.wakeManager()
	o := Order{Kind: OrderRunMode, Mode: RunMinority, Stopped: absent}
	o.To = v.plan(o).Target
	t := terms{requires: "the other members cannot rejoin soon", loses: fmt.Sprintf("the acknowledged writes that %s lacks", o.To)}
	if len(absent) > 0 {
		t.requires = fmt.Sprintf("%s cannot return soon, and no server runs there", display.Names(absent))
	}
	v.offerOn(t, v.request(o))
}

// minorityMode advises on a DCF group that runs on one member, or is about to.
func (v *adviser) minorityMode() {
	v.reviveAll()
	v.endDowntimes()
	v.wakeManager()
	v.offer(step(RemedyWait, "", "Wait. The group returns to normal mode when a majority has the data."))
	survivor := v.c.Minority.Survivor
	absent := v.c.namesOf(func(m *Member) bool { return !m.Alive() && m.Name != survivor })
	if v.c.Minority.Step == MinorityHold {
		v.offerOn(terms{
			requires: fmt.Sprintf("no server runs on %s", display.Names(absent)),
			loses:    fmt.Sprintf("the acknowledged writes that %s lacks", survivor),
		}, v.request(Order{Kind: OrderRunMode, Mode: RunMinority, To: survivor, Stopped: absent}))
	}
	if m := v.c.Member(survivor); m == nil || !m.Alive() || m.Status.problemCode() == cause.SurvivorChanged {
		o := Order{Kind: OrderRunMode, Mode: RunMinority, Force: true, Stopped: v.c.namesOf(func(m *Member) bool { return !m.Alive() })}
		o.To = v.furthestExcept(survivor)
		v.offerOn(terms{
			requires: fmt.Sprintf("%s cannot continue, and its server is stopped", survivor),
			loses:    fmt.Sprintf("the acknowledged writes that %s lacks", o.To),
		}, v.request(o))
	}
}

// furthestExcept returns the running member with the most WAL, other than the given one, or "".
func (v *adviser) furthestExcept(name MemberID) MemberID {
	others := slices.DeleteFunc(slices.Clone(v.c.Members), func(m Member) bool { return !m.Alive() || m.Name == name })
	if len(others) == 0 {
		return ""
	}
	return slices.MaxFunc(others, func(a, b Member) int { return a.position().compare(b.position()) }).Name
}
