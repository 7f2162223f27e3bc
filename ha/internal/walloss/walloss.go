// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package walloss calculates how much acknowledged WAL a promotion may lose. The comment of ha.JudgeLoss
// derives the bound.
package walloss

import (
	"cmp"
	"math"

	"github.com/gausskit/gausskit/ha/wal"
)

// Input has the fields of ha.LossInput.
type Input struct {
	Rules    []Rule
	Degrades bool
	Seen     []End
	Chosen   string
	Old      End
	OldExact bool
	Branches []Branch
}

// Rule says that each acknowledged write is on the primary and on at least K of the members.
type Rule struct {
	Primary string
	K       int
	Members []string
}

// End is the end of a member's WAL. A timeline of 0 means unknown.
type End struct {
	Member   string
	Timeline uint32
	LSN      wal.LSN
}

// Branch describes where a timeline begins. Up to Start, the timeline shares the WAL of Parent.
type Branch struct {
	Timeline, Parent uint32
	Start            wal.LSN
}

// position is a point in the history of the WAL.
type position struct {
	timeline uint32
	lsn      wal.LSN
}

func (p position) compare(o position) int {
	return cmp.Or(cmp.Compare(p.timeline, o.timeline), cmp.Compare(p.lsn, o.lsn))
}

func (e *End) position() position { return position{e.Timeline, e.LSN} }

// Missing returns the acknowledged WAL that the chosen member may lack. If bounded is true, the amount
// is an upper bound, so 0 means that nothing is lost. Otherwise it is the WAL that the member is known to
// lack.
func (in *Input) Missing() (amount wal.Bytes, bounded bool) {
	chosen := in.end(in.Chosen)
	if chosen == endless {
		return 0, false
	}
	bound := in.acknowledged()
	switch missing, counted := in.missing(chosen, bound); {
	case bound.compare(chosen) <= 0, counted && missing == 0:
		return 0, true
	case counted && bound != endless:
		return missing, true
	}
	return in.atLeast(chosen), false
}

// endless is greater than every WAL position. It is used when the end of a member's WAL is unknown.
var endless = position{math.MaxUint32, math.MaxUint64} // read-only

// end returns an upper bound on a member's WAL position. That is its final position if the member
// was seen, and the value endless otherwise. A position without a timeline cannot be compared, so
// it counts as not seen.
func (in *Input) end(m string) position {
	for i := range in.Seen {
		if in.Seen[i].Member == m && in.Seen[i].Timeline != 0 {
			return in.Seen[i].position()
		}
	}
	return endless
}

// acknowledged returns the position beyond which nothing was acknowledged. If no such bound is
// known, it returns the value endless.
func (in *Input) acknowledged() position {
	last := in.primaryEnd(in.Old.Member)
	if len(in.Rules) == 0 || in.Degrades {
		return last
	}
	var bound position
	for i := range in.Rules {
		r := &in.Rules[i]
		bound = later(bound, earlier(in.primaryEnd(r.Primary), in.held(r)))
	}
	return earlier(bound, last)
}

// primaryEnd returns the end of a primary's WAL, or endless if it is unknown. A position without a
// timeline counts as unknown even if it is marked exact, unless nothing was ever written.
func (in *Input) primaryEnd(m string) position {
	p := in.end(m)
	neverWritten := m == "" && in.Old.LSN == 0
	exact := in.OldExact && m == in.Old.Member && (in.Old.Timeline != 0 || neverWritten)
	switch {
	case !exact:
		return p
	case p == endless:
		return in.Old.position()
	}
	return later(p, in.Old.position()) // if the two disagree, assume the later one
}

// held returns the furthest WAL position that at least K of a rule's members may have reached. If
// the rule has fewer than K members, the result precedes every write.
func (in *Input) held(r *Rule) position {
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
func (in *Input) missing(from, to position) (wal.Bytes, bool) {
	common, at := from.lsn, to.timeline
	for at > from.timeline {
		b := in.branch(at)
		if b == nil || b.Parent >= at {
			return 0, false
		}
		common, at = min(common, b.Start), b.Parent
	}
	return common.Behind(to.lsn), at == from.timeline
}

func (in *Input) branch(timeline uint32) *Branch {
	for i := range in.Branches {
		if in.Branches[i].Timeline == timeline {
			return &in.Branches[i]
		}
	}
	return nil
}

// atLeast counts the bytes that are known to have been written after the given position.
func (in *Input) atLeast(from position) wal.Bytes {
	var most wal.Bytes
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

func later(a, b position) position {
	if a.compare(b) >= 0 {
		return a
	}
	return b
}

func earlier(a, b position) position {
	if a.compare(b) <= 0 {
		return a
	}
	return b
}
