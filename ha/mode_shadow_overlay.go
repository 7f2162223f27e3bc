// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"slices"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/compare"
)

// This file builds the overlay, which consists of the records that the store would hold if these
// nodes had been managing the servers that they observe.

// primaryOf returns the current or last primary. That is the writable server on the latest timeline.
// If no server is writable, it is the former primary whose data is on the latest timeline. It
// returns nil if none has been seen.
func primaryOf(c *Cluster) *Member {
	var best *Member
	for i := range c.Members {
		m := &c.Members[i]
		hasPrimaryData := m.Known && m.Status.Role == RolePrimary && m.Status.Data == DataPresent
		if hasPrimaryData && (best == nil || morePrimary(m, best) > 0) {
			best = m
		}
	}
	return best
}

func morePrimary(a, b *Member) int {
	return cmp.Or(
		compare.Bools(leads(a), leads(b)),
		cmp.Compare(a.Status.Timeline, b.Status.Timeline),
		compare.Bools(a.Alive(), b.Alive()),
		cmp.Compare(a.Status.LSN, b.Status.LSN),
	)
}

// leads reports whether the member's manager is running and its server accepts writes.
func leads(m *Member) bool {
	return m.Alive() && m.Known && m.Status.Writable && m.Status.Instance == m.Session.Instance
}

// splitOf detects split brain. If more than one member accepts writes, it returns the second;
// otherwise it returns nil.
func splitOf(c *Cluster) *Member {
	p := primaryOf(c)
	return c.find(func(m *Member) bool { return m != p && p != nil && leads(m) && leads(p) })
}

// overlay builds the simulated records on top of the real ones. The revisions are synthetic: only a
// record's existence matters and, for the grant, whether it has changed. Each term is numbered
// after its primary's timeline.
func overlay(c *Cluster, set Settings) *Cluster {
	out := &Cluster{
		Revision: c.Revision, Settings: c.Settings, SettingsRev: c.SettingsRev, Changes: c.Changes, ChangesRev: c.ChangesRev,
		Members: slices.Clone(c.Members),
	}
	for i := range out.Members {
		m := &out.Members[i]
		st, r := &m.Status, &m.Shadow
		m.OrderRev = 0
		st.State = StateStandby
		st.Suspect = 0
		st.Final = 0
		st.QualifiedNames = false                                                 // the other tool chooses the names
		if m.ShadowRev != 0 && r.Instance == st.Instance && r.As != StateShadow { // a damaged record must not nest the simulation
			st.State = r.As
			st.Suspect = r.Suspect
			st.Final = r.Final
		}
	}
	p := primaryOf(c)
	if p == nil {
		return out
	}
	st, r := &p.Status, p.Shadow
	if p.ShadowRev == 0 || r.Instance != st.Instance {
		r = ShadowRecord{}
	}
	term := Term(st.Timeline)
	out.Identity, out.IdentityRev = Identity{SystemID: st.SystemID, By: p.Name, Timeline: st.Timeline}, 1
	out.Reign, out.ReignRev = Reign{
		Term: term, Holder: p.Name, Instance: st.Instance, Promoted: true, Timeline: st.Timeline, Start: cmp.Or(r.Start, st.LSN),
		Quorum: set.Durability.Quorum && r.Sync.K > 0,
	}, 1
	if p.Alive() {
		out.Reign.Instance = p.Session.Instance
	}
	if r.Released == term && term != 0 && !st.Writable {
		out.Reign.Released = true
		out.Reign.End = r.End
		out.Reign.Exact = r.Exact
		out.Reign.Lost = r.Lost
	} else if p.Alive() {
		out.Grant = Grant{Holder: p.Name, Term: term, Instance: p.Session.Instance, Claim: p.Session.Claim}
		out.GrantRev = p.SessionRev
	}
	if rules := inheritedRules(p.Name, &r); rules != nil {
		out.Rules, out.RulesRev = rules, 1
	}
	return out
}

// inheritedRules returns the rules for a synchronous set that another HA tool has configured. A set
// with unknown names guarantees nothing.
func inheritedRules(p MemberID, r *ShadowRecord) []SyncRule {
	switch {
	case r.Alien:
		return []SyncRule{{Primary: p}}
	case r.Sync.K > 0:
		return []SyncRule{ruleOf(p, r.Sync)}
	}
	return nil
}

// translated returns the observation with member names in place of the other HA tool's names. An
// upstream is identified by its address, and a standby by the name that it uses. The returned
// ShadowRecord lists what could not be translated.
func translated(o *Observation, c *Cluster) (Observation, ShadowRecord) {
	out := *o
	out.NeedsSetUp = false // ignore the flag, which is always set for a server that another HA tool runs
	rec := ShadowRecord{Alias: o.Alias}
	if out.Upstream == "" && out.Address != "" {
		for i := range c.Members {
			if c.Members[i].Status.Address == out.Address {
				out.Upstream = c.Members[i].Name
			}
		}
	}
	if !o.Writable {
		return out, rec
	}
	out.Receivers = nil
	for _, r := range o.Receivers {
		name, ok := named(c, r.Member)
		if !ok {
			rec.Strangers++
			continue
		}
		r.Member = name
		out.Receivers = append(out.Receivers, r)
	}
	set := SyncSet{K: o.Sync.K}
	for _, alias := range o.Sync.Members {
		name, ok := named(c, alias)
		rec.Alien = rec.Alien || !ok
		if !slices.Contains(set.Members, name) {
			set.Members = append(set.Members, name)
		}
	}
	slices.Sort(set.Members)
	rec.Alien = o.Sync.K > 0 && (rec.Alien || len(set.Members) != len(o.Sync.Members))
	if !rec.Alien {
		rec.Sync = set
	}
	out.Sync = rec.Sync
	return out, rec
}

// named finds the member that uses the given alias. It returns false unless exactly one member
// does.
func named(c *Cluster, alias MemberID) (MemberID, bool) {
	found := MemberID("")
	for i := range c.Members {
		m := &c.Members[i]
		a := m.Name
		if m.ShadowRev != 0 && m.Shadow.Alias != "" {
			a = m.Shadow.Alias
		}
		switch {
		case a != alias:
		case found != "":
			return "", false
		default:
			found = m.Name
		}
	}
	return found, found != ""
}

func statusRev(c *Cluster, name MemberID) dcs.Revision {
	if m := c.Member(name); m != nil {
		return m.StatusRev
	}
	return 0
}
