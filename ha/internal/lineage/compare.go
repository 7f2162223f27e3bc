// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package lineage

import (
	"slices"

	"github.com/gausskit/gausskit/ha/wal"
)

// Copy is what one copy of the cluster's records shows about the WAL.
type Copy struct {
	List           List
	Timeline       uint32  // of the latest term
	Confirmed      wal.LSN // how far the statuses confirm that timeline
	Refilled       bool    // the copy combines a saved term with later statuses
	SavedConfirmed wal.LSN // how far the timeline was confirmed when the term was saved
}

// Floor returns the position that a member needs to have every write that the records confirm. It
// ignores writes from before a failover that may have lost them.
func (c *Copy) Floor() (timeline uint32, at wal.LSN) {
	for i, span := range slices.Backward(c.List) {
		if at := c.confirmedIn(c.List, i); at != 0 {
			return span.Timeline, at
		}
		if !span.Lossless {
			break
		}
	}
	return 0, 0
}

// confirmedIn returns how far the records confirm span i of l, which ends like their own lineage.
// It returns 0 if they confirm no WAL that was written in that span.
func (c *Copy) confirmedIn(l List, i int) wal.LSN {
	at := wal.LSN(0)
	if i+1 < len(l) {
		at = l[i+1].Previous
	} else if l[i].Timeline == c.Timeline {
		at = c.Confirmed
	}
	if at <= l[i].Start {
		return 0
	}
	return at
}

// confirmedInShared is like confirmedIn for the first span of l, which another copy of the records
// has too. A refilled store combines a saved term with statuses that may be much newer. Those can
// show WAL of a span that the term does not list, so only the saved position counts.
func (c *Copy) confirmedInShared(l List) wal.LSN {
	if !c.Refilled || len(l) > 1 {
		return c.confirmedIn(l, 0)
	}
	if l[0].Timeline == c.Timeline && c.SavedConfirmed > l[0].Start {
		return c.SavedConfirmed
	}
	return 0
}

// Conflict describes two copies of the records of which neither contains the other.
type Conflict struct {
	Found bool
	// Acknowledged is true if the store's side may hold acknowledged writes that the other lacks.
	Acknowledged bool
	// SameTimeline is true if both sides wrote different WAL under one timeline history.
	SameTimeline bool
}

// Compare compares the store's records with a copy that a member saved or read earlier.
func Compare(c, saved *Copy) Conflict {
	stored, kept := c.List.Since(saved.List)
	if stored == nil {
		return Conflict{}
	}
	// A side is refuted if it claims to have all writes of the shared span, and the other side
	// confirms WAL that it lacks.
	refuted := func(l List, confirmed wal.LSN) bool { return len(l) > 1 && l[1].Lossless && confirmed > l[1].Start }
	storeRefuted, savedRefuted := refuted(stored, saved.confirmedInShared(kept)), refuted(kept, c.confirmedInShared(stored))
	parted := len(stored) > 1 && len(kept) > 1
	if !parted && !storeRefuted && !savedRefuted {
		return Conflict{}
	}
	out := Conflict{Found: true, Acknowledged: savedRefuted}
	for i := 1; i < len(stored); i++ {
		out.Acknowledged = out.Acknowledged || c.confirmedIn(stored, i) != 0
	}
	resumes := func(l List) bool { return l[1].Timeline == l[0].Timeline }
	twins := parted && stored[1].Timeline == kept[1].Timeline && (resumes(stored) || stored[1].Start == kept[1].Start)
	overwrites := (storeRefuted && resumes(stored)) || (savedRefuted && resumes(kept))
	out.SameTimeline = twins || overwrites
	return out
}

// Parted returns the first position at which two lineages may have different WAL, if one of them has begun a span on the
// given timeline since then. Otherwise it returns 0.
func Parted(own, rival List, timeline uint32) wal.LSN {
	mine, theirs := own.Since(rival)
	if mine == nil {
		return 0
	}
	later := slices.Concat(mine[1:], theirs[1:])
	if !slices.ContainsFunc(later, func(s Span) bool { return s.Timeline == timeline }) {
		return 0
	}
	first := wal.LSN(0)
	for _, s := range later {
		if s.Start != 0 && (first == 0 || s.Start < first) {
			first = s.Start
		}
	}
	return first
}

// Holds reports whether records with the lineage l belong to the own side of a fork, and not to its
// rival. The second result is false if the lineages do not tell.
func Holds(own, rival, l List) (holds, known bool) {
	if l == nil || own == nil {
		return false, false
	}
	last := l[len(l)-1]
	inOwn, inRival := slices.Contains(own, last), slices.Contains(rival, last)
	return inOwn && (!inRival || last == own[len(own)-1]), inOwn || inRival
}
