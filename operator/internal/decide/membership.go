// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package decide

import (
	"cmp"
	"slices"
)

// create returns the steps of a cluster without a database. The store is created only when all peers
// run, so they are added without waiting for each other.
func (v View) create() []Step {
	if len(v.Members) < v.Instances {
		return step(Add, Member{}, "creating member %d of %d", len(v.Members)+1, v.Instances)
	}
	outdated := v.where(func(m Member) bool { return m.Outdated && !m.Stopping })
	acceptsNoWrites := v.Store != nil && (v.Store.Status.SystemID == "" || v.Store.Status.Source != nil)
	if acceptsNoWrites && len(outdated) > 0 { // as after a failed restore or import
		return step(Delete, outdated[0], "%s differs from the spec, and there is no database yet", outdated[0].Name)
	}
	return step(Wait, Member{}, "the members are creating the database")
}

// membership adds and removes members. A member is replaced by adding a new one under a new name, and
// is removed only when enough others work. A mistake that strands the new member therefore loses nothing.
func (v View) membership() []Step {
	var steps []Step
	for _, m := range v.where(func(m Member) bool { return m.Leaving }) {
		steps = append(steps, v.leave(m)...)
	}
	staying := v.where(func(m Member) bool { return !m.Leaving })
	if len(steps) == 0 && len(staying) > v.Instances {
		steps = v.shrink(staying)
	}
	steps = append(steps, v.grow(staying)...)
	working := v.where(func(m Member) bool { return m.Problem == "" })
	if len(working) >= 3 && v.Store.Status.Settings.Durability.K == 0 {
		steps = append(steps, step(Synchronize, Member{}, "three members work")...)
	}
	return steps
}

// rescue adds members beside the only one, if the spec asks for them.
func (v View) rescue() []Step {
	if v.Store == nil {
		return nil
	}
	return v.grow(v.Members)
}

func (v View) leave(m Member) []Step {
	switch {
	case !m.HasPod:
		return step(Remove, m, "%s is leaving the cluster", m.Name)
	case m.Stopping:
		return step(Wait, m, "%s is shutting down", m.Name)
	case !m.Started:
		return step(Delete, m, "%s is leaving the cluster", m.Name)
	}
	return step(Evict, m, "%s is leaving the cluster", m.Name)
}

// isLost reports whether a member should be replaced. A member that has never joined is not, because
// its replacement would fail in the same way.
func (v View) isLost(m Member) bool {
	return m.Condemned || (m.Joined && m.Stranded > 0 && m.Stranded >= v.ReplaceAfter)
}

func (v View) grow(staying []Member) []Step {
	usable := slices.DeleteFunc(slices.Clone(staying), v.isLost)
	if i := slices.IndexFunc(usable, func(m Member) bool { return !m.Joined }); i >= 0 {
		return step(Wait, usable[i], "%s is joining", usable[i].Name)
	}
	if len(usable) >= v.Instances || (v.Instances == 1 && len(staying) > 0) { // two voters cannot lose one
		return nil
	}
	const most = 9 // openGauss has eight replication channels
	if len(v.Members) >= most {
		return step(Wait, Member{}, "%d members cannot be joined by another one", most)
	}
	return step(Add, Member{}, "%d of %d members have a usable node and volume", len(usable), v.Instances)
}

func (v View) shrink(staying []Member) []Step {
	rank := func(m Member) int {
		isStandby := m.ID != v.Store.Status.Primary
		return slices.Index([]bool{m.Problem != "", m.Crowded && isStandby, isStandby, true}, true)
	}
	// A member that is still joining must not make way for the one that it is meant to replace.
	candidates := staying
	if lost := slices.DeleteFunc(slices.Clone(staying), func(m Member) bool { return !v.isLost(m) }); len(lost) > 0 {
		candidates = lost
	}
	victim := slices.MinFunc(candidates, func(a, b Member) int { return cmp.Or(rank(a)-rank(b), b.Number-a.Number) })
	others := v.where(func(m Member) bool { return m.Number != victim.Number && m.Problem == "" })
	switch {
	case len(others) < v.Instances:
		return step(Wait, victim, "%s is to leave; waiting until %d other members work", victim.Name, v.Instances)
	case victim.Problem != "" && victim.ID != v.Store.Status.Primary:
		return step(Retire, victim, "%s does not work, and %d other members do", victim.Name, len(others))
	}
	return v.stop(Retire, victim, "is no longer needed")
}
