// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package datacheck

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/message/excerpt"
)

// damage is a damaged member's record in the store.
type damage struct {
	Objects []Object `json:"objects"`
	// IntactOn is the primary that has checked its own copy of Objects, and found no damage.
	IntactOn ha.MemberID `json:"intactOn,omitempty"`
}

// standing says how the damage of a member compares with the state of the primary.
type standing uint8

const (
	// alone: the primary is intact. The member is not promoted and confirms no commits.
	alone standing = iota
	// doubtful: the primary is damaged in another way, or may be. The member is not promoted. It
	// confirms commits if too few others can, because a new copy might have the same damage.
	doubtful
	// shared: the primary has all of the member's damage, so relying on the member loses nothing.
	shared
	// leading: the member is the primary, or was the last one. It may keep that role.
	leading
)

// judge returns the standing of a damaged member.
func judge(me, primary ha.MemberID, records map[ha.MemberID]damage) standing {
	mine, primarys := records[me], records[primary].Objects
	isMine := func(o Object) bool { return slices.Contains(mine.Objects, o) }
	onlyHere := func(o Object) bool { return !slices.Contains(primarys, o) }
	switch {
	case me == primary:
		return leading
	case len(mine.Objects) > 0 && !slices.ContainsFunc(mine.Objects, onlyHere):
		return shared
	case len(primarys) > 0, primary == "", mine.IntactOn != primary:
		return doubtful
	}
	// The primary can pass a check from its cache while its files are damaged. Two standbys with
	// the same damaged relation suggest that.
	for name, other := range records {
		if name != me && slices.ContainsFunc(other.Objects, isMine) {
			return doubtful
		}
	}
	return alone
}

// vacancy is a period in which the cluster has failed to replace a primary.
type vacancy struct {
	primary     ha.MemberID
	first, last time.Time
}

// observe returns how long the period has lasted. It continues across the pause between two elections.
func (v *vacancy) observe(now time.Time, primary ha.MemberID, leaderless bool) time.Duration {
	const longestPause = 10 * time.Second
	if primary != v.primary || now.Sub(v.last) > longestPause {
		*v = vacancy{primary: primary}
	}
	if leaderless {
		v.last = now
		if v.first.IsZero() {
			v.first = now
		}
	}
	return v.last.Sub(v.first)
}

// failed returns the state of a member with the given findings. needed is true if the cluster has found no other primary.
func (s standing) failed(me ha.MemberID, findings []Finding, needed bool) ha.DataCheck {
	const unfit = "its data is damaged"
	check, effect := ha.DataCheck{State: ha.DataCheckFailed}, ""
	switch s {
	case alone:
		check.Unfit, check.NoSync = unfit, true
		effect = "it is not promoted and confirms no commits"
	case doubtful:
		check.Unfit = unfit
		effect = "it is not promoted, and the primary is not known to be intact"
	case shared:
		effect = "the primary has the same damage, so a new copy would not help"
	case leading:
		effect = "it is the primary, so copies would repeat the damage"
	}
	if slices.ContainsFunc(findings, func(f Finding) bool { return f.Needs.AllIndexed }) {
		effect += "; only a check with --heapallindexed finds this damage"
	}
	// Damaged indexes lose no rows, and cannot spread to the tables of other members.
	check.IndexesOnly = !slices.ContainsFunc(findings, func(f Finding) bool { return !f.Rebuildable })
	if check.IndexesOnly {
		index, _, _ := strings.Cut(findings[0].Cause, ": ")
		check.NoSync, effect = false, fmt.Sprintf("the tables are intact, but the index %s must be rebuilt", index)
		if needed {
			check.Unfit = ""
		} else if check.Unfit != "" {
			effect += "; until then, it is promoted only if no other member is"
		}
	}
	check.Outvoted = slices.ContainsFunc(findings, func(f Finding) bool { return f.Outvoted })
	if check.Outvoted {
		effect = fmt.Sprintf("%s may have the only right rows, because copies repeat the damage of their source", me)
		switch {
		case check.NoSync:
			effect = "it is not promoted and confirms no commits; " + effect
		case check.Unfit != "":
			effect = "it is not promoted; " + effect
		}
	}
	what := excerpt.Shorten(findings[0].String(), 330)
	if len(findings) > 1 {
		what += fmt.Sprintf(" (and %d more in the manager's log)", len(findings)-1)
	}
	check.Detail = fmt.Sprintf("its data is damaged: %s; %s", what, effect)
	return check
}
