// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"encoding/json"
	"fmt"
	"math"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
)

// ends assigns WAL end positions to the model's members. Some positions are equal, and no standby
// is ahead of the primary. The turn argument varies the order of the standbys.
func ends(n, turn int) (e [9]int) {
	e[0] = 2 * n
	for i := 1; i < n; i++ {
		e[i] = 1 + (i*3+turn)%n
	}
	return e
}

// lossSize is the largest number of members that the tests enumerate. They run in one goroutine, so
// the race detector finds nothing and only makes them ten times slower.
func lossSize() int {
	if raceEnabled {
		return 6
	}
	return 9
}

// lossChecker compares verdicts with the model and counts the cases.
type lossChecker struct {
	t             *testing.T
	in            ha.LossInput
	configs, safe int
}

// check compares the loss verdict with the model. The verdict for the most advanced reporting
// member must be Safe if and only if the model shows that the member has every acknowledged write.
func (c *lossChecker) check(m *lossModel) ha.Loss {
	c.configs++
	best := m.furthest()
	if best < 0 { // no member to promote, so the verdict must be Unknown
		m.input(&c.in, 1)
		if got := ha.JudgeLoss(c.in); got != (ha.Loss{}) {
			c.t.Fatalf("%v: loss without any position = %v, want unknown", m, got)
		}
		return ha.Loss{}
	}
	m.input(&c.in, best)
	got := ha.JudgeLoss(c.in)
	want := ha.LossSafe
	if m.canBeOutOfSight() {
		want = ha.LossUnknown
	} else {
		c.safe++
	}
	if got.Kind != want {
		c.t.Fatalf("%v: promoting m%d: %v, want %v", m, best, got, want)
	}
	return got
}

// TestLossOneRule enumerates every configuration of two to nine members with one rule: every K from
// 0 to one more than the set's size, every set of standbys, and every set of reporting members.
func TestLossOneRule(t *testing.T) {
	c := &lossChecker{t: t}
	for n, most := 2, longtest.Size(5, lossSize()); n <= most; n++ {
		for members := set(0); members < 1<<n; members += 2 { // without m0, the primary
			for k := 0; k <= members.size()+1; k++ {
				for seen := set(0); seen < 1<<n; seen++ {
					m := &lossModel{rules: []modelRule{{0, k, members}}, seen: seen, ends: ends(n, k)}
					c.check(m)
				}
			}
		}
	}
	t.Logf("%d configurations, %d of them safe", c.configs, c.safe)
}

// orbit is a class of test cases that differ only in the names of the standbys. Each case consists
// of two synchronous rules and a set of reporting members. A verdict on the most advanced member
// does not depend on names; TestSymmetricRulesGetTheSameLossVerdict checks that for small sizes. Each standby is then
// described by three booleans: whether it is in the first set, whether it is in the second set, and
// whether it reported. The orbits of n-1 standbys are therefore the ways to distribute them over
// eight kinds.
type orbit struct {
	n      int
	k1, k2 int
	seenP  bool   // the primary was seen
	kinds  [8]int // indexed by three bits: in the first set, in the second set, and seen
	former int    // kind of the standby that was the first rule's primary, -1 for none
}

// model returns the orbit's representative, in which the standbys are sorted by kind. The former
// primary, if there is one, is m1; it is not in its own synchronous set.
func (o *orbit) model() *lossModel {
	r1, r2 := modelRule{k: o.k1}, modelRule{k: o.k2}
	m := &lossModel{ends: ends(o.n, o.k1+o.k2)}
	if o.seenP {
		m.seen |= 1
	}
	at := 1
	put := func(kind int) {
		b := set(1) << at
		if kind&1 != 0 {
			r1.members |= b
		}
		if kind&2 != 0 {
			r2.members |= b
		}
		if kind&4 != 0 {
			m.seen |= b
		}
		at++
	}
	if o.former >= 0 {
		r1.primary = 1
		put(o.former)
	}
	for kind, n := range o.kinds {
		for range n {
			put(kind)
		}
	}
	m.rules = []modelRule{r1, r2}
	return m
}

// orbits calls yield with every orbit of n members in which both rules have the same primary. If a
// former primary is requested, the first rule has a different primary instead.
func orbits(n int, former bool, yield func(*orbit)) {
	kinds, standbys := []int{-1}, n-1
	if former {
		kinds, standbys = []int{0, 2, 4, 6}, n-2 // the former primary is never in its own synchronous set
	}
	for _, f := range kinds {
		o := &orbit{n: n, former: f}
		share(&o.kinds, 0, standbys, func() {
			size1, size2 := 0, 0
			for kind, c := range o.kinds {
				size1 += c * (kind & 1)
				size2 += c * (kind >> 1 & 1)
			}
			if f >= 0 {
				size2 += f >> 1 & 1
			}
			for o.k1 = 0; o.k1 <= size1+1; o.k1++ {
				for o.k2 = 0; o.k2 <= size2+1; o.k2++ {
					o.seenP = false
					yield(o)
					o.seenP = true
					yield(o)
				}
			}
		})
	}
}

// share calls yield for every way to distribute n standbys among the elements of kinds[first:].
func share(kinds *[8]int, first, n int, yield func()) {
	if first == len(kinds)-1 {
		kinds[first] = n
		yield()
		return
	}
	for kinds[first] = 0; kinds[first] <= n; kinds[first]++ {
		share(kinds, first+1, n-kinds[first], yield)
	}
}

// TestLossTwoRules enumerates every configuration of two to nine members, ignoring the standbys'
// names. Each configuration has two rules that may both have been active. Either both rules belong
// to the same primary, or one belongs to the last primary and the other to an earlier one.
func TestLossTwoRules(t *testing.T) {
	for _, former := range []bool{false, true} {
		c := &lossChecker{t: t}
		for n, most := 2, longtest.Size(5, lossSize()); n <= most; n++ {
			orbits(n, former, func(o *orbit) { c.check(o.model()) })
		}
		t.Logf("former primary %v: %d configurations up to the names of standbys, %d of them safe", former, c.configs, c.safe)
	}
}

// TestLossCountsBytes varies the WAL end position of every member, not only that of the most
// advanced one. It covers up to four members, each of which is either missing or at one of three
// positions. It tries every synchronous set, every K and every candidate. The last primary's end
// position may be exact, a lower bound, or unknown. With up to three members it covers all pairs of
// rules, including a former primary's. The verdict and its byte count must match the model.
func TestLossCountsBytes(t *testing.T) {
	const beyond = 9 // a position that only unseen members can have
	var in ha.LossInput
	count, configs := map[ha.LossKind]int{}, 0
	for n := 2; n <= 4; n++ {
		allRules(n, func(rules []modelRule) {
			allEnds(n, 3, func(m *lossModel) {
				m.rules = rules
				for chosen := range n {
					if m.seen.has(chosen) {
						m.input(&in, chosen)
						count[checkBytes(t, m, &in, chosen, beyond)]++
						configs++
					}
				}
			})
		})
	}
	t.Logf("%d configurations: %v", configs, count)
	for _, kind := range []ha.LossKind{ha.LossSafe, ha.LossUpTo, ha.LossUnknown} {
		if count[kind] == 0 {
			t.Errorf("no case has the result %v, so the test does not cover it", kind)
		}
	}
}

// allRules calls yield with every rule of n members, and with every pair of rules if n is small.
func allRules(n int, yield func([]modelRule)) {
	var rules []modelRule
	for members := set(0); members < 1<<n; members += 2 {
		for k := 0; k <= members.size()+1; k++ {
			rules = append(rules, modelRule{0, k, members})
		}
	}
	for i, r := range rules {
		yield(rules[i : i+1])
		for _, other := range rules {
			if n <= 3 {
				yield([]modelRule{r, other})
				r.primary = 1
				r.members &^= 1 << r.primary
				yield([]modelRule{r, other})
			}
		}
	}
}

// allEnds calls yield with every combination of end positions for n members. Each member is either
// not seen, or has an end between 1 and the given maximum.
func allEnds(n, furthest int, yield func(*lossModel)) {
	states := 1
	for range n {
		states *= furthest + 1
	}
	for state := range states {
		m := &lossModel{}
		for i, s := 0, state; i < n; i, s = i+1, s/(furthest+1) {
			if m.ends[i] = s % (furthest + 1); m.ends[i] > 0 {
				m.seen |= 1 << i
			}
		}
		yield(m)
	}
}

// checkBytes compares one verdict with the model. It then repeats the comparison with the last
// primary's end position taken from the records instead of from a report.
func checkBytes(t *testing.T, m *lossModel, in *ha.LossInput, chosen, beyond int) ha.LossKind {
	t.Helper()
	known := 0
	for i, end := range m.ends {
		if m.seen.has(i) {
			known = max(known, end)
		}
	}
	judge := func(m *lossModel, known int) ha.Loss {
		t.Helper()
		got, has := ha.JudgeLoss(*in), m.ends[chosen]
		want := ha.Loss{}
		switch ack := m.furthestAck(beyond); {
		case ack <= has:
			want.Kind = ha.LossSafe
		case ack == beyond:
			want.Bytes = ha.Bytes(known - has)
		default:
			want = ha.Loss{Kind: ha.LossUpTo, Bytes: ha.Bytes(ack - has)}
		}
		if got != want {
			t.Fatalf("%v, old %+v exact %v: promoting m%d: %v, want %v", m, in.Old, in.OldExact, chosen, got, want)
		}
		return got
	}
	got := judge(m, known)
	if m.seen.has(0) {
		return got.Kind
	}
	for end := 1; end < beyond; end++ {
		in.Old.Timeline, in.Old.LSN = 1, ha.LSN(end)
		judge(m, max(known, end)) // a lower bound
		in.OldExact = true        // for the model, an exact end position is equivalent to seeing the old primary
		exact := *m
		exact.seen |= 1
		exact.ends[0] = end
		judge(&exact, known)
		in.Old, in.OldExact = ha.MemberEnd{Member: in.Old.Member}, false
	}
	return got.Kind
}

// TestLossWithoutEnforcedSynchronousRules covers asynchronous replication, and synchronous rules that are not enforced.
func TestLossWithoutEnforcedSynchronousRules(t *testing.T) {
	rule := ha.SyncRule{Primary: "a", K: 1, Members: []ha.MemberID{"b", "c"}}
	seen := []ha.MemberEnd{{"b", 1, 100}, {"c", 1, 80}}
	old := ha.MemberEnd{Member: "a", Timeline: 1, LSN: 164}
	for _, c := range []struct {
		name string
		in   ha.LossInput
		want string
	}{
		{"nothing known", ha.LossInput{Seen: seen, Chosen: "b"}, "unknown"},
		{"never a primary", ha.LossInput{Seen: seen, Chosen: "b", OldExact: true}, "safe"},
		{"asynchronous, end unknown", ha.LossInput{Seen: seen, Chosen: "b", Old: ha.MemberEnd{Member: "a"}}, "unknown"},
		{"asynchronous, end at least", ha.LossInput{Seen: seen, Chosen: "b", Old: old}, "unknown, at least 64 B not there"},
		{"asynchronous, end exact", ha.LossInput{Seen: seen, Chosen: "b", Old: old, OldExact: true}, "loses up to 64 B"},
		{"asynchronous, has all", ha.LossInput{Seen: []ha.MemberEnd{{"b", 1, 164}}, Chosen: "b", Old: old, OldExact: true}, "safe"},
		{"asynchronous, exact but no timeline", ha.LossInput{Seen: seen, Chosen: "b", Old: ha.MemberEnd{Member: "a", LSN: 164}, OldExact: true}, "unknown"},
		{"old primary back", ha.LossInput{Seen: append(seen[:2:2], ha.MemberEnd{Member: "a", Timeline: 1, LSN: 120}), Chosen: "b", Old: old}, "loses up to 20 B"},
		{"old primary itself", ha.LossInput{Seen: append(seen[:2:2], ha.MemberEnd{Member: "a", Timeline: 1, LSN: 120}), Chosen: "a", Old: old}, "safe"},
		{"old primary back with more than its exact end", ha.LossInput{Seen: []ha.MemberEnd{{"b", 1, 164}, {"a", 1, 170}}, Chosen: "b", Old: old, OldExact: true}, "loses up to 6 B"},
		{"old primary back with less than its exact end", ha.LossInput{Seen: []ha.MemberEnd{{"b", 1, 150}, {"a", 1, 140}}, Chosen: "b", Old: old, OldExact: true}, "loses up to 14 B"},
		{"old primary's end from an older timeline", ha.LossInput{Seen: []ha.MemberEnd{{"b", 2, 90}}, Chosen: "b", Old: old}, "unknown"},
		{"chosen without its timeline", ha.LossInput{Rules: []ha.SyncRule{rule}, Seen: []ha.MemberEnd{{"b", 0, 100}, {"c", 1, 80}}, Chosen: "b", Old: old}, "unknown"},
		{"member without its timeline", ha.LossInput{Rules: []ha.SyncRule{rule}, Seen: []ha.MemberEnd{{"b", 1, 100}, {"c", 0, 120}}, Chosen: "b", Old: old}, "unknown, at least 64 B not there"},
		{"branch of no timeline", ha.LossInput{Seen: seen, Chosen: "b", Old: old, Branches: []ha.Branch{{math.MaxUint32, 1, 50}}}, "unknown, at least 64 B not there"},
		{"rule", ha.LossInput{Rules: []ha.SyncRule{rule}, Seen: seen, Chosen: "b", Old: old}, "safe"},
		{"rule, second best", ha.LossInput{Rules: []ha.SyncRule{rule}, Seen: seen, Chosen: "c", Old: old}, "loses up to 20 B"},
		{"rule that the server leaves", ha.LossInput{Rules: []ha.SyncRule{rule}, Degrades: true, Seen: seen, Chosen: "b", Old: old}, "unknown, at least 64 B not there"},
		{"rule that it left, end exact", ha.LossInput{Rules: []ha.SyncRule{rule}, Degrades: true, Seen: seen, Chosen: "b", Old: old, OldExact: true}, "loses up to 64 B"},
		{"rule, asynchronous before", ha.LossInput{Rules: []ha.SyncRule{{Primary: "a"}, rule}, Seen: seen, Chosen: "b", Old: old}, "unknown, at least 64 B not there"},
		{"two needed, one had sufficed", ha.LossInput{Rules: []ha.SyncRule{{Primary: "a", K: 2, Members: rule.Members}, rule}, Seen: seen[:1], Chosen: "b", Old: old}, "unknown, at least 64 B not there"},
		{"two needed", ha.LossInput{Rules: []ha.SyncRule{{Primary: "a", K: 2, Members: rule.Members}}, Seen: seen[:1], Chosen: "b", Old: old}, "safe"},
		{"more needed than there are", ha.LossInput{Rules: []ha.SyncRule{{Primary: "a", K: 3, Members: rule.Members}}, Seen: seen[1:], Chosen: "c", Old: old}, "safe"},
		{"more needed, but left", ha.LossInput{Rules: []ha.SyncRule{{Primary: "a", K: 3, Members: rule.Members}}, Degrades: true, Seen: seen[1:], Chosen: "c", Old: old}, "unknown, at least 84 B not there"},
		{"chosen not seen", ha.LossInput{Rules: []ha.SyncRule{rule}, Seen: seen, Chosen: "d", Old: old}, "unknown"},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got := ha.JudgeLoss(c.in); got.String() != c.want {
				t.Errorf("%v, want %s", got, c.want)
			}
		})
	}
}

// TestLossAcrossTimelines checks that bytes are counted from where the logs diverge, and that this
// position is never guessed.
func TestLossAcrossTimelines(t *testing.T) {
	branches := []ha.Branch{{Timeline: 5, Parent: 3, Start: 80}, {Timeline: 3, Parent: 2, Start: 50}}
	for _, c := range []struct {
		name     string
		chosen   ha.MemberEnd
		old      ha.MemberEnd
		branches []ha.Branch
		want     string
	}{
		{"before the branch", ha.MemberEnd{"b", 3, 70}, ha.MemberEnd{"a", 5, 150}, branches, "loses up to 80 B"},
		{"beyond the branch: diverged", ha.MemberEnd{"b", 3, 100}, ha.MemberEnd{"a", 5, 150}, branches, "loses up to 70 B"},
		{"further than the new log, and diverged", ha.MemberEnd{"b", 3, 200}, ha.MemberEnd{"a", 5, 150}, branches, "loses up to 70 B"},
		{"nothing written after the branch", ha.MemberEnd{"b", 3, 80}, ha.MemberEnd{"a", 5, 80}, branches, "safe"},
		{"two branches", ha.MemberEnd{"b", 2, 100}, ha.MemberEnd{"a", 5, 150}, branches, "loses up to 100 B"},
		{"branch not known", ha.MemberEnd{"b", 3, 100}, ha.MemberEnd{"a", 5, 150}, nil, "unknown, at least 50 B not there"},
		{"one of two not known", ha.MemberEnd{"b", 2, 100}, ha.MemberEnd{"a", 5, 150}, branches[:1], "unknown, at least 50 B not there"},
		{"no ancestor", ha.MemberEnd{"b", 4, 100}, ha.MemberEnd{"a", 5, 150}, branches, "unknown, at least 50 B not there"},
		{"branches in a circle", ha.MemberEnd{"b", 1, 100}, ha.MemberEnd{"a", 5, 150}, []ha.Branch{{5, 5, 80}}, "unknown, at least 50 B not there"},
		{"newer timeline, smaller LSN", ha.MemberEnd{"b", 5, 90}, ha.MemberEnd{"a", 3, 150}, branches, "safe"},
	} {
		t.Run(c.name, func(t *testing.T) {
			in := ha.LossInput{Seen: []ha.MemberEnd{c.chosen}, Chosen: "b", Old: c.old, OldExact: true, Branches: c.branches}
			if got := ha.JudgeLoss(in); got.String() != c.want {
				t.Errorf("%v, want %s", got, c.want)
			}
		})
	}
}

// TestLossIsReadBack checks the text and JSON forms of a loss verdict. The zero value must not
// claim that any data is safe.
func TestLossIsReadBack(t *testing.T) {
	roundTrip(t, ha.LossUnknown, "unknown", "safe", "loses up to")
	for _, l := range []ha.Loss{{}, {Kind: ha.LossSafe}, {Kind: ha.LossUpTo, Bytes: 3 * ha.MiB}, {Bytes: 17}} {
		text, err := json.Marshal(l)
		if err != nil {
			t.Fatal(err)
		}
		var back ha.Loss
		if err := json.Unmarshal(text, &back); err != nil || back != l {
			t.Errorf("%s was decoded as %v, %v; want %v", text, back, err, l)
		}
	}
	if text, err := json.Marshal(ha.Loss{Kind: 9}); err == nil {
		t.Errorf("no such kind, and written as %s", text)
	}
}

func ExampleJudgeLoss() {
	in := ha.LossInput{
		Rules: []ha.SyncRule{{Primary: "m1", K: 1, Members: []ha.MemberID{"m2", "m3"}}},
		Seen: []ha.MemberEnd{
			{Member: "m2", Timeline: 1, LSN: 0x3000000},
			{Member: "m3", Timeline: 1, LSN: 0x3002000},
		},
		Old:    ha.MemberEnd{Member: "m1", Timeline: 1, LSN: 0x3001000}, // a lower bound
		Chosen: "m3",
	}
	fmt.Println("both standbys seen, m3:", ha.JudgeLoss(in))
	in.Chosen = "m2"
	fmt.Println("both standbys seen, m2:", ha.JudgeLoss(in))
	in.Seen = in.Seen[:1]
	fmt.Println("only m2 seen:", ha.JudgeLoss(in))
	// Output:
	// both standbys seen, m3: safe
	// both standbys seen, m2: loses up to 8 KiB
	// only m2 seen: unknown, at least 4 KiB not there
}

// BenchmarkLoss evaluates a promotion among nine members with two rules, which is more than any
// election needs.
func BenchmarkLoss(b *testing.B) {
	m := &lossModel{
		rules: []modelRule{{0, 4, 0x1fe}, {0, 3, 0x0fe}},
		seen:  0x1f8, ends: ends(9, 0),
	}
	var in ha.LossInput
	m.input(&in, m.furthest())
	b.ReportAllocs()
	for b.Loop() {
		if ha.JudgeLoss(in).Kind != ha.LossSafe {
			b.Fatalf("JudgeLoss = %v, want safe", ha.JudgeLoss(in))
		}
	}
}
