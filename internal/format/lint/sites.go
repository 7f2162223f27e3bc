// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package lint

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/gausskit/gausskit/replconn"
	"github.com/gausskit/gausskit/sdr/gssdr"
)

// crosses reports whether the channel leads to the other site.
func (c link) crosses() bool { return c.slot.IsCrossCluster() || c.IsCrossRegion.Bool() }

// isAnswered reports whether another member has a channel of the same kind between the same two hosts.
func (m mesh) isAnswered(member int, c link) bool {
	isReverse := func(back link) bool {
		return back.crosses() == c.crosses() && back.Local.Host.SameMachine(c.Remote.Host) && back.Remote.Host.SameMachine(c.Local.Host)
	}
	for i, peer := range m {
		if i != member && slices.ContainsFunc(linksOf(peer.Settings), isReverse) {
			return true
		}
	}
	return false
}

// isOneSite reports whether the members have channels to another site, but no member belongs to that site.
func (m mesh) isOneSite() (crosses bool) {
	for i, member := range m {
		for _, c := range linksOf(member.Settings) {
			if c.crosses() && m.isAnswered(i, c) {
				return false
			}
			crosses = crosses || c.crosses()
		}
	}
	return crosses
}

// needsOtherSite reports whether a conflict among the members of one site only means that the other site is missing.
func (m mesh) needsOtherSite(c replconn.Conflict) bool {
	has := func(match func(member string, c link) bool) bool {
		return slices.ContainsFunc(m, func(s replconn.MemberSettings) bool {
			return slices.ContainsFunc(linksOf(s.Settings), func(c link) bool { return match(s.Member, c) })
		})
	}
	switch c.Kind {
	case replconn.ConflictUnknownPeer:
		return has(func(member string, l link) bool { return member == c.Member && l.slot == c.Slot && l.crosses() })
	case replconn.ConflictRecovery:
		return !c.Slot.IsValid()
	case replconn.ConflictUnlinked: // members on shared storage have no channels to each other
		return !has(func(_ string, l link) bool { return !l.slot.IsCrossCluster() })
	}
	return false
}

// compareOtherSite warns if the members of one site disagree about the servers of the other.
func (l *Linter) compareOtherSite(m mesh) {
	l.unchecked = append(l.unchecked, "the other site's ends of the channels")
	for i, member := range m {
		for _, c := range linksOf(member.Settings) {
			isSame := func(o link) bool { return o.Remote.Host.SameMachine(c.Remote.Host) && o.Remote.Port == c.Remote.Port }
			lacking := slices.IndexFunc(m, func(peer replconn.MemberSettings) bool { return !slices.ContainsFunc(linksOf(peer.Settings), isSame) })
			if c.crosses() && lacking >= 0 {
				f := l.setting(l.servers[i], c.slot.String()).saying(fmt.Sprintf("%s has no channel to %s", m[lacking].Member, c.Remote),
					advice{"after a change of roles, the sites may not replicate", "compare the channels of both members, or pass the files of both sites"})
				f.Warning = true
				l.addOnce(f)
			}
		}
	}
}

// relation checks the JSON file that describes both sites to gs_sdr or gs_ddr.
func (l *Linter) relation(path string, raw []byte) error {
	_, err := gssdr.ParseJSON(path, raw)
	invalid, ok := errors.AsType[*gssdr.InputError](err)
	if !ok {
		return err
	}
	for _, p := range invalid.Problems {
		l.add(Finding{File: path, Line: p.Line, Key: p.Field}.saying(join(": ", quote(p.Got), p.What),
			advice{"the file does not describe two sites", cmp.Or(p.Mend, "correct the value")}))
	}
	return nil
}
