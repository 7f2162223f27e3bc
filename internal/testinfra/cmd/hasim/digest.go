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

// printDigests prints a hash of all decisions for each of the next every seeds.
func printDigests(p plan, every int, texts bool, out io.Writer) int {
	p.all = true // or the seeds would depend on who is first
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

// digest adds a decision: what it found, what it does and why, and when it wants to be
// asked again. What the node remembers is left out; where it matters, it shows. Without
// texts it does not depend on how reasons and problems are worded.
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
		if a.Kind != ha.ActRenew && a.Kind != ha.ActObserve { // the daily round, and it has nothing else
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

// prose finds what a record has for people to read.
var prose = regexp.MustCompile(`"(why|problem)":"(\\.|[^"\\])*"`) // read-only

// canonical is an action whose transaction has its parts in order of the keys: no two are
// about one key, so the order means nothing.
func canonical(a ha.Action, texts bool) ha.Action {
	a.Txn.If, a.Txn.Then = slices.Clone(a.Txn.If), slices.Clone(a.Txn.Then)
	slices.SortStableFunc(a.Txn.If, func(x, y dcs.Cond) int { return strings.Compare(x.Key, y.Key) })
	slices.SortStableFunc(a.Txn.Then, func(x, y dcs.Op) int { return strings.Compare(x.Key, y.Key) })
	for i := range a.Txn.Then {
		if op := &a.Txn.Then[i]; !texts {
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
