// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package topology_test

import (
	"math/rand/v2"
	"slices"
	"testing"

	. "github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/wal"
)

// TestWALPositionsMatchModel compares random histories with a model that remembers, for each byte, which
// primary wrote it. Promotions reuse timeline numbers, as they do without a shared archive.
func TestWALPositionsMatchModel(t *testing.T) {
	type server struct {
		at      Position
		writers []int
	}
	for seed := range uint64(300) {
		random := rand.New(rand.NewPCG(seed, 0))
		servers := []server{{Position{LSN: 40, Timeline: 1}, make([]int, 40)}}
		// Use distinct fork positions, because two promotions with the same position and timeline
		// number are indistinguishable.
		for writer, end := range random.Perm(30)[:6] {
			from := servers[random.IntN(len(servers))]
			end++
			if n := len(from.at.History); n > 0 && wal.LSN(end) <= from.at.History[n-1].End {
				continue
			}
			history := append(slices.Clone(from.at.History), Fork{from.at.Timeline, wal.LSN(end)})
			writers := append(slices.Clone(from.writers[:end]), slices.Repeat([]int{writer + 1}, 40-end)...)
			servers = append(servers, server{Position{LSN: 40, Timeline: from.at.Timeline + 1 + random.Uint32N(2), History: history}, writers})
		}
		pick := func() (Position, []int) {
			s, n := servers[random.IntN(len(servers))], 1+random.IntN(40)
			s.at.LSN = wal.LSN(n)
			return s.at, s.writers[:n]
		}
		for range 50 {
			p, pWriters := pick()
			q, qWriters := pick()
			shared := 0
			for shared < min(len(pWriters), len(qWriters)) && pWriters[shared] == qWriters[shared] {
				shared++
			}
			want := map[[2]bool]Order{{true, true}: Equal, {true, false}: Behind, {false, true}: Ahead, {}: Diverged}[[2]bool{shared == len(pWriters), shared == len(qWriters)}]
			if got, lacks := p.Compare(q), p.Lacks(q).Bytes; got != want || lacks != uint64(len(qWriters)-shared) {
				t.Fatalf("seed %d: %#v is %s and lacks %d of %#v, want %s and %d", seed, p, got, lacks, q, want, len(qWriters)-shared)
			}
		}
	}
}

func TestUnknownPositionsProveNothing(t *testing.T) {
	known := Position{LSN: 5, Timeline: 1}
	for _, p := range []Position{{}, {LSN: 9, Timeline: 2}, executed(":1")} {
		if p.Compare(known) != Unknown || p.Contains(known) || known.Contains(p) {
			t.Errorf("%s is %s; want no order between the positions", p, p.Compare(known))
		}
	}
}
