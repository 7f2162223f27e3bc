// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package verify

import (
	"fmt"
	"maps"
	"math/big"
	"slices"
	"strings"
)

// difference describes how a standby differs from the primary. It is zero if they agree.
type difference struct {
	kind                 Kind
	ofStandby, ofPrimary string // the same facts, as seen from either side
	signature            uint64 // equal for standbys that have the same data
}

// rowVersion is a row version that only one side has.
type rowVersion struct {
	position, hash uint64
	onStandby      bool
}

type rowDifference map[rowVersion]bool

// differingRows compares two results of [session.rowVersions].
func differingRows(primary, standby numbers) rowDifference {
	d := rowDifference{}
	for i := 0; i+1 < len(primary); i += 2 {
		d[rowVersion{primary[i], primary[i+1], false}] = true
	}
	for i := 0; i+1 < len(standby); i += 2 {
		if v := (rowVersion{standby[i], standby[i+1], false}); d[v] {
			delete(d, v)
		} else {
			d[rowVersion{v.position, v.hash, true}] = true
		}
	}
	return d
}

func (d rowDifference) intersect(other rowDifference) rowDifference {
	maps.DeleteFunc(d, func(v rowVersion, _ bool) bool { return !other[v] })
	return d
}

// describe counts the rows by the side that has them. The comparison stops at the first blocks that
// differ, so the counts are lower bounds.
func (d rowDifference) describe() difference {
	const onPrimary, onStandby = 1, 2
	result := difference{kind: RowsDiffer}
	sides := map[uint64]int{}
	for v := range d {
		result.signature += v.hash
		if v.onStandby {
			sides[v.position] |= onStandby
		} else {
			sides[v.position] |= onPrimary
		}
	}
	var counts [4]int
	for _, side := range sides {
		counts[side]++
	}
	first := slices.Min(slices.Collect(maps.Keys(sides)))
	text := func(missing, extra int) string {
		var parts []string
		for i, n := range []int{missing, extra, counts[onPrimary|onStandby]} {
			if n > 0 {
				parts = append(parts, fmt.Sprintf("%d %s", n, [...]string{"missing", "extra", "changed"}[i]))
			}
		}
		return fmt.Sprintf("rows differ (at least %s), first at ctid (%d,%d)", strings.Join(parts, ", "), first>>16, first&0xffff)
	}
	result.ofStandby, result.ofPrimary = text(counts[onPrimary], counts[onStandby]), text(counts[onStandby], counts[onPrimary])
	return result
}

// judgeTable compares two results of [session.tableDigest].
func judgeTable(primary, standby numbers) difference {
	if primary.at(0) == standby.at(0) && primary.at(1) == standby.at(1) {
		return difference{}
	}
	const text = "rows differ (%d rows instead of %d)"
	if primary.at(0) == standby.at(0) {
		return difference{RowsDiffer, "rows have other values", "rows have other values", standby.at(1)}
	}
	return difference{RowsDiffer, fmt.Sprintf(text, standby.at(0), primary.at(0)), fmt.Sprintf(text, primary.at(0), standby.at(0)), standby.at(1)}
}

// sequence is the state of a sequence.
type sequence struct {
	last, called, increment, cache int64
	logged                         int64 // number of further values that the WAL already covers
}

func sequenceOf(n numbers) sequence {
	return sequence{int64(n.at(0)), int64(n.at(1)), int64(n.at(2)), int64(n.at(3)), int64(n.at(4))}
}

// next returns the value that nextval would return, ignoring the limits of the sequence.
func (s sequence) next() *big.Int {
	return new(big.Int).Add(big.NewInt(s.last), big.NewInt(s.called*s.increment))
}

// judgeSequence compares two results of [session.sequenceValues]. The primary logs values in advance
// (sequence.c: SEQ_LOG_VALS), so a standby may be ahead by that many. Only a former primary may be
// behind, by the values that it has logged and not used.
func judgeSequence(primary, standby numbers) difference {
	const loggedInAdvance = 32
	p, s := sequenceOf(primary), sequenceOf(standby)
	switch {
	case p.increment == 0 && s.increment == 0:
		return difference{}
	case p.increment == 0:
		return difference{kind: SequenceDiffers, ofStandby: "the sequence should not exist", ofPrimary: "the sequence is missing"}
	case s.increment == 0:
		return difference{kind: SequenceDiffers, ofStandby: "the sequence is missing", ofPrimary: "the sequence should not exist"}
	}
	steps := new(big.Int).Sub(s.next(), p.next())
	steps.Quo(steps, big.NewInt(p.increment))
	behind := steps.Cmp(big.NewInt(-s.logged)) < 0
	if beyondCache := new(big.Int).Sub(steps, big.NewInt(p.cache)); !behind && beyondCache.Cmp(big.NewInt(loggedInAdvance)) <= 0 {
		return difference{}
	}
	const text = "the next value is %d instead of about %d"
	return difference{SequenceDiffers, fmt.Sprintf(text, s.next(), p.next()), fmt.Sprintf(text, p.next(), s.next()), uint64(s.last)}
}
