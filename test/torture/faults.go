// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/test/testbed"
)

// kind is a kind of fault.
type kind uint8

// The kinds of faults.
const (
	killServer kind = iota
	killManager
	killBoth
	freezeServer
	freezeManager
	freezeBoth
	breakLink  // impair the connections between two parties
	isolate    // isolate a member from all other parties
	vanish     // isolate a member and kill it, as in a power failure
	stopEtcd   // stop etcd and restart it
	switchover // not a fault, but other faults are more dangerous during one
	restart    // a graceful restart of a member
	killStore  // kill a member's store node; this and the following kinds need the embedded store
	freezeStore
	wipeStore // kill the node and delete its directory
	numKinds
)

var kindNames = [numKinds]string{ // read-only
	"kill server", "kill manager", "kill both", "freeze server", "freeze manager", "freeze both",
	"break link", "isolate", "vanish", "stop etcd", "switchover", "restart",
	"kill store", "freeze store", "wipe store",
}

// String names the kind.
func (k kind) String() string { return kindNames[k] }

// weights holds the relative frequency of each kind.
var weights = [numKinds]int{4, 3, 4, 3, 4, 4, 10, 3, 2, 2, 4, 2, 8, 6, 4} // read-only

// allKinds returns all kinds.
func allKinds() []kind {
	var all []kind
	for k := range numKinds {
		all = append(all, k)
	}
	return all
}

// parseKinds parses a list such as "kill server,isolate". Empty means all.
func parseKinds(text string) ([]kind, error) {
	if text == "" {
		return allKinds(), nil
	}
	var kinds []kind
	for _, word := range strings.Split(text, ",") {
		i := slices.Index(kindNames[:], strings.TrimSpace(word))
		if i < 0 {
			return nil, fmt.Errorf("fault %q: want some of %s", word, strings.Join(kindNames[:], ", "))
		}
		kinds = append(kinds, kind(i))
	}
	return kinds, nil
}

// fault is one randomly selected fault. The seed determines all its fields, but the target also
// depends on which member is primary at the time.
type fault struct {
	kind    kind
	after   time.Duration   // delay from the start of the round
	hold    time.Duration   // time until the fault is undone
	primary bool            // targets the primary, if there is one
	member  int             // selects the target member when the primary is not targeted
	other   int             // the other party of a link, as an index into others()
	trouble testbed.Trouble // the kind of link fault
	gentle  bool            // kill only the postmaster, not its children
	reverse bool            // reverses the direction of a one-way fault
}

// draw selects the faults of one round. It always consumes the same number of random values.
func draw(rng *rand.Rand, kinds []kind) []fault {
	faults := make([]fault, 0, 3)
	n := 1 + []int{0, 1, 1, 2, 2}[rng.IntN(5)]
	for range 3 {
		f := fault{
			kind: pick(rng, kinds), after: millis(rng.IntN(2500)), hold: holdTime(rng),
			primary: rng.IntN(5) < 3, member: rng.IntN(3), other: rng.IntN(4), trouble: testbed.Trouble(rng.IntN(int(testbed.TroubleLossy))),
			gentle: rng.IntN(2) == 0, reverse: rng.IntN(2) == 0,
		}
		if len(faults) == 0 {
			f.after = 0
		}
		if len(faults) < n {
			faults = append(faults, f)
		}
	}
	return faults
}

func pick(rng *rand.Rand, kinds []kind) kind {
	sum := 0
	for _, k := range kinds {
		sum += weights[k]
	}
	n := rng.IntN(sum)
	for _, k := range kinds {
		n -= weights[k]
		if n < 0 {
			return k
		}
	}
	return kinds[0]
}

// holdTime returns a random duration from one of three ranges: very short, shorter than a lease, or
// longer than a lease.
func holdTime(rng *rand.Rand) time.Duration {
	from, to := [...]int{50, 1000, 4000, 8000}, [...]int{1000, 4000, 8000, 14000}
	class, share := []int{0, 0, 1, 1, 2, 2, 3}[rng.IntN(7)], rng.Float64()
	return millis(from[class] + int(share*float64(to[class]-from[class])))
}

func millis(n int) time.Duration { return time.Duration(n) * time.Millisecond }

// round rounds a duration for the event log.
func round(d time.Duration) time.Duration { return d.Round(time.Millisecond) }

// memberNames returns the names of the members.
func memberNames() []ha.MemberID { return []ha.MemberID{"m1", "m2", "m3"} }

// others returns all parties that a member has connections with. The order must not change, or
// existing seeds would select different faults.
func others(m ha.MemberID) []testbed.Party {
	all := []testbed.Party{testbed.PartyEtcd, testbed.PartyApp}
	for _, o := range memberNames() {
		if o != m {
			all = append(all, testbed.Party(o))
		}
	}
	return all
}
