// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"hash"
	"hash/fnv"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/hatest"
)

// printDigests prints one hash of all decisions for each batch of seeds. The second argument is the
// batch size.
func printDigests(p plan, every int, texts bool, out io.Writer) int {
	p.all = true // otherwise the set of seeds would depend on scheduling
	hashes := make([]hash.Hash64, p.seeds)
	_, worst := simulate(p, func(n uint64, o *hatest.Options) {
		h := fnv.New64a()
		hashes[n] = h
		o.Decided = func(in *ha.Input, d *ha.Decision) { digest(h, in, d, texts) }
	}, func(*hatest.Report) {})
	for i := 0; i < p.seeds; i += every {
		end, sum := min(i+every, p.seeds), fnv.New64a()
		for _, h := range hashes[i:end] {
			sum.Write(h.Sum(nil))
		}
		fmt.Fprintf(out, "seeds %d to %d: %016x\n", p.first+uint64(i), p.first+uint64(end)-1, sum.Sum64())
	}
	if worst != nil {
		fmt.Fprintf(out, "seed %d: %v\n", worst.Seed, worst.Broken)
		return 1
	}
	return 0
}

// digest hashes a decision: its findings, its actions with their reasons, and its next wake-up
// time. The node's internal state is omitted, because any relevant difference in it shows up in
// later decisions. If texts is false, the hash does not depend on the wording of reasons and
// problems.
func digest(h hash.Hash64, in *ha.Input, d *ha.Decision, texts bool) {
	io.WriteString(h, string(in.Self.Name))
	if texts {
		io.WriteString(h, d.Why)
		io.WriteString(h, d.Machine.Problem)
	}
	number := func(n uint64) {
		var b [8]byte
		binary.BigEndian.PutUint64(b[:], n)
		h.Write(b[:])
	}
	for _, n := range []uint64{uint64(in.Now), uint64(d.From), uint64(d.Trigger), uint64(d.To), uint64(d.Wake), uint64(d.Leaving)} {
		number(n)
	}
	for i := range d.Actions {
		a := &d.Actions[i]
		number(a.ID)
		number(uint64(a.Kind))
		number(uint64(a.Limit))
		if a.Kind != ha.ActRenew && a.Kind != ha.ActObserve { // routine actions, which carry no further data
			write(h, canonical(*a, texts))
		}
	}
	if d.Election != nil {
		write(h, d.Election)
	}
	if d.Parent != nil {
		write(h, d.Parent)
	}
	if d.Would != nil {
		for _, a := range d.Would.Decision.Actions {
			write(h, canonical(a, texts))
		}
	}
}

// prose matches the human-readable parts of a record.
var prose = regexp.MustCompile(`"(why|problem)":"(\\.|[^"\\])*"`) // read-only

// problemCode matches the code of a member's problem in a record. It only selects advice for
// operators, and the releases that a digest is compared with do not write it.
var problemCode = regexp.MustCompile(`,"problemCode":"[^"]*"`) // read-only

// canonical returns an action with its transaction sorted by key. No key occurs twice, so the order
// is irrelevant.
func canonical(a ha.Action, texts bool) ha.Action {
	a.Txn.If, a.Txn.Then = slices.Clone(a.Txn.If), slices.Clone(a.Txn.Then)
	slices.SortStableFunc(a.Txn.If, func(x, y dcs.Cond) int { return strings.Compare(x.Key, y.Key) })
	slices.SortStableFunc(a.Txn.Then, func(x, y dcs.Op) int { return strings.Compare(x.Key, y.Key) })
	for i := range a.Txn.Then {
		op := &a.Txn.Then[i]
		op.Value = problemCode.ReplaceAll(op.Value, nil)
		if !texts {
			op.Value = prose.ReplaceAll(op.Value, nil)
		}
	}
	return a
}

func write(h hash.Hash64, what any) {
	text, err := json.Marshal(what)
	if err != nil {
		text = []byte(err.Error())
	}
	h.Write(text)
}
