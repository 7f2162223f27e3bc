// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package drill

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// A trial is an event that strikes while some dependencies are out of order.
type trial struct {
	event
	defects []defect
}

func (t trial) String() string {
	names := []string{t.name}
	for _, f := range t.defects {
		names = append(names, f.String())
	}
	return strings.Join(names, "+")
}

func (t trial) admits(f defect) bool {
	repeated := slices.ContainsFunc(t.defects, func(other defect) bool { return other.dependency == f.dependency })
	return !repeated && !(f.preventsStart && t.needsStart)
}

// deck returns a function that deals shuffled rounds of the cards, so that a long run covers all of them.
func deck[T any](random *rand.Rand, cards []T) func() T {
	var left []int
	return func() T {
		if len(left) == 0 {
			left = random.Perm(len(cards))
		}
		card := cards[left[0]]
		left = left[1:]
		return card
	}
}

// drawTrials begins with the loss of the primary's host, so that the shortest run has a failover and a rejoin.
func drawTrials(random *rand.Rand, count int) []trial {
	nextEvent, nextDefect := deck(random, events()), deck(random, defects())
	trials := make([]trial, count)
	for i := range trials {
		t, wanted := trial{event: events()[0]}, 2
		if i > 0 {
			t.event, wanted = nextEvent(), random.IntN(3)
		}
		for len(t.defects) < wanted {
			if f := nextDefect(); t.admits(f) {
				t.defects = append(t.defects, f)
			}
		}
		trials[i] = t
	}
	return trials
}

func namedTrials(t *testing.T, list string) (trials []trial) {
	for text := range strings.SplitSeq(list, ",") {
		names := strings.Split(text, "+")
		i := slices.IndexFunc(events(), func(e event) bool { return e.name == names[0] })
		if i < 0 {
			t.Fatalf("-play %s: unknown event", text)
		}
		next := trial{event: events()[i]}
		for _, name := range names[1:] {
			i := slices.IndexFunc(defects(), func(f defect) bool { return f.String() == name })
			if i < 0 || !next.admits(defects()[i]) {
				t.Fatalf("-play %s: the defect %s is unknown, or does not fit", text, name)
			}
			next.defects = append(next.defects, defects()[i])
		}
		trials = append(trials, next)
	}
	return trials
}
