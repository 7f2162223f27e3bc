// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"math"
	"slices"

	"github.com/gausskit/gausskit/internal/data/history"
)

// This file calculates the bound that the comment of JudgeLoss derives.

func (e *MemberEnd) position() position { return position{e.Timeline, e.LSN} }

// endless is greater than every WAL position. It is used when the end of a member's WAL is unknown.
var endless = position{math.MaxUint32, math.MaxUint64} // read-only

// end returns an upper bound on a member's WAL position. That is its final position if the member
// was seen, and the value endless otherwise. A position without a timeline cannot be compared, so
// it counts as not seen.
func (in *LossInput) end(m MemberID) position {
	for i := range in.Seen {
		if in.Seen[i].Member == m && in.Seen[i].Timeline != 0 {
			return in.Seen[i].position()
		}
	}
	return endless
}

// acknowledged returns the position beyond which nothing was acknowledged. If no such bound is
// known, it returns the value endless.
func (in *LossInput) acknowledged() position {
	last := in.primaryEnd(in.Old.Member)
	if len(in.Rules) == 0 || in.Degrades {
		return last
	}
	var bound position
	for i := range in.Rules {
		r := &in.Rules[i]
		bound = laterOf(bound, earlierOf(in.primaryEnd(r.Primary), in.held(r)))
	}
	return earlierOf(bound, last)
}

// primaryEnd returns the end of a primary's WAL, or endless if it is unknown. A position without a
// timeline counts as unknown even if it is marked exact, unless nothing was ever written.
func (in *LossInput) primaryEnd(m MemberID) position {
	p := in.end(m)
	neverWritten := m == "" && in.Old.LSN == 0
	exact := in.OldExact && m == in.Old.Member && (in.Old.Timeline != 0 || neverWritten)
	switch {
	case !exact:
		return p
	case p == endless:
		return in.Old.position()
	}
	return laterOf(p, in.Old.position()) // if the two disagree, assume the later one
}

// held returns the furthest WAL position that at least K of a rule's members may have reached. If
// the rule has fewer than K members, the result precedes every write.
//
// For example, K is 2, two standbys end at 100 and 80, and the third was not seen. The third may have anything, so two can
// have reached 100, and nothing after 100 was acknowledged.
func (in *LossInput) held(r *SyncRule) position {
	if r.K <= 0 {
		return endless
	}
	var held position
	for _, m := range r.Members {
		p := in.end(m)
		if p.compare(held) <= 0 {
			continue
		}
		n := 0
		for _, o := range r.Members {
			if in.end(o).compare(p) >= 0 {
				n++
			}
		}
		if n >= r.K {
			held = p
		}
	}
	return held
}

// missing returns the number of WAL bytes needed to get from the first position to the second. It
// also reports whether the branches between the two are known. WAL that continues on an old
// timeline past a branch point does not count towards the second position.
func (in *LossInput) missing(from, to position) (Bytes, bool) {
	shared := history.Compare(history.At(from.timeline, from.lsn), in.ancestry(to.timeline))
	return shared.End.Behind(to.lsn), shared.Relation != history.Unknown
}

// ancestry returns the history of a timeline, as far back as the branches are known.
func (in *LossInput) ancestry(timeline uint32) history.History {
	i := slices.IndexFunc(in.Branches, func(b Branch) bool { return b.Timeline == timeline })
	if i < 0 || in.Branches[i].Parent >= timeline {
		return history.At(timeline, history.Open)
	}
	return in.ancestry(in.Branches[i].Parent).Branch(timeline, in.Branches[i].Start)
}

// atLeast counts the bytes that are known to have been written after the given position.
func (in *LossInput) atLeast(from position) Bytes {
	var most Bytes
	for i := -1; i < len(in.Seen); i++ {
		e := &in.Old
		if i >= 0 {
			e = &in.Seen[i]
		}
		if e.Timeline < from.timeline {
			continue // an abandoned or unknown timeline
		}
		n, counted := in.missing(from, e.position())
		if !counted {
			n = from.lsn.Behind(e.LSN)
		}
		most = max(most, n)
	}
	return most
}

func laterOf(a, b position) position {
	if a.compare(b) >= 0 {
		return a
	}
	return b
}

func earlierOf(a, b position) position {
	if a.compare(b) <= 0 {
		return a
	}
	return b
}
