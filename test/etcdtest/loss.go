// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package etcdtest

import (
	"math/rand/v2"
	"time"
)

// A proxy forwards a stream and cannot drop packets. Programs never see lost packets anyway, only
// their effect on TCP: all data arrives in order, but some of it late. Lose imitates that effect.
//
// The model treats each direction of a connection separately:
//
//   - The data of one read is split into segments of segmentSize. Each transmission and
//     retransmission of a segment is lost with the given probability.
//   - If at least dupAcks segments of the same read follow a lost segment, its first retransmission
//     is immediate (fast retransmit, RFC 5681, 3.2).
//   - Otherwise it is retransmitted after firstRTO, which doubles with each further loss (RFC 6298,
//     5.5, with Linux's minimum timeout of 200 ms). This is pessimistic, because a busy stream
//     reveals a loss to the sender sooner (RACK, tail loss probe).
//   - The delays of consecutive segments overlap instead of adding up, and delivery is in order.
//   - A new connection needs its SYN and SYN-ACK to arrive, which are retransmitted after synRTO,
//     doubled each time (RFC 6298, 2.1). The client's kernel has already connected to the proxy, so
//     its first data is delayed instead.
//   - Lost acknowledgements have no effect, because later ones replace them.
const (
	segmentSize = 1448
	dupAcks     = 3
	firstRTO    = 200 * time.Millisecond
	synRTO      = time.Second
	maxRTO      = 2 * time.Minute
)

// lateness returns a random delay for n bytes that were sent together, given that each packet is
// lost with probability p.
func lateness(rng *rand.Rand, n int, p float64) time.Duration {
	worst := time.Duration(0)
	segments := max(1, (n+segmentSize-1)/segmentSize)
	for i := range segments {
		if rng.Float64() >= p {
			continue
		}
		if segments-1-i >= dupAcks && rng.Float64() >= p {
			continue
		}
		worst = max(worst, repeated(rng, p, firstRTO))
	}
	return worst
}

// handshake returns a random duration for opening a connection.
func handshake(rng *rand.Rand, p float64) time.Duration {
	if both := 1 - (1-p)*(1-p); rng.Float64() < both {
		return repeated(rng, both, synRTO)
	}
	return 0
}

// repeated returns the time until a retransmission arrives.
func repeated(rng *rand.Rand, p float64, rto time.Duration) time.Duration {
	took := rto
	for rto < maxRTO && rng.Float64() < p {
		rto *= 2
		took += rto
	}
	return took
}
