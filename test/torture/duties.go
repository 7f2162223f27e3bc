// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"slices"
	"sync"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/test/testbed"
)

// duties records the periods in which managers could not do their work. Lease mode assumes that a
// manager is running whenever its server is writable. Without that assumption, two servers may
// accept writes at once (a violation of rule R1), so such cases are counted separately.
type duties struct {
	now func() time.Duration
	mu  sync.Mutex
	// The absent map holds the periods in which a manager was dead or frozen. The deaf map holds
	// the periods in which a manager could not reach etcd.
	absent, deaf map[ha.MemberID][]*testbed.Interval
}

func newDuties(now func() time.Duration) *duties {
	return &duties{now: now, absent: map[ha.MemberID][]*testbed.Interval{}, deaf: map[ha.MemberID][]*testbed.Interval{}}
}

// isAbsent records that a member's manager has been killed or frozen. Call the returned function
// when the manager is running again.
func (d *duties) isAbsent(m ha.MemberID) (end func()) { return d.begin(d.absent, m) }

// isDeaf records that a member has lost access to etcd. Call the returned function when access is
// restored.
func (d *duties) isDeaf(m ha.MemberID) (end func()) { return d.begin(d.deaf, m) }

func (d *duties) begin(in map[ha.MemberID][]*testbed.Interval, m ha.MemberID) func() {
	d.mu.Lock()
	defer d.mu.Unlock()
	i := &testbed.Interval{From: d.now(), To: testbed.Forever}
	in[m] = append(in[m], i)
	return func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		i.To = d.now()
	}
}

// holes returns the periods in which a member's server may have been writable without a lease,
// because its manager could not stop it.
func (d *duties) holes(m ha.MemberID, opts *options) []testbed.Interval {
	d.mu.Lock()
	defer d.mu.Unlock()
	clone := func(in []*testbed.Interval) []testbed.Interval {
		var out []testbed.Interval
		for _, i := range in {
			out = append(out, *i)
		}
		return out
	}
	out := holes(clone(d.absent[m]), clone(d.deaf[m]), opts.settings)
	if !opts.bare {
		for i := range out {
			out[i].To = min(out[i].To, out[i].From+guardLate)
		}
	}
	return out
}

// guardLate is how long a guard may need to stop the server after the lease expires.
const guardLate = 200 * time.Millisecond

// holes computes the periods in which a server may have been writable without a lease. If the lease
// was renewed until the fault began, it remains valid for a minimum time (the "lead" variable),
// during which the server is allowed to accept writes. A manager that resumes before its deadline
// stops the server in time. A manager that resumes later needs a moment to detect the expiry and
// stop the server.
func holes(absent, deaf []testbed.Interval, set ha.Settings) []testbed.Interval {
	set = set.WithDefaults()
	lead := set.TTL - set.Heartbeat - set.StoreLimit
	back := 3*set.Margin + set.StoreLimit
	troubles := merge(append(slices.Clone(absent), deaf...), set.Heartbeat+set.StoreLimit)
	var out []testbed.Interval
	for _, a := range absent {
		i := slices.IndexFunc(troubles, func(t testbed.Interval) bool { return t.Covers(a) })
		ends := max(troubles[i].From+lead, a.From)
		if a.To == testbed.Forever {
			out = append(out, testbed.Interval{From: ends, To: testbed.Forever})
		} else if ends < a.To+set.Margin {
			out = append(out, testbed.Interval{From: ends, To: a.To + back})
		}
	}
	return merge(out, 0)
}

// merge joins intervals that are separated by no more than the given duration.
func merge(all []testbed.Interval, near time.Duration) []testbed.Interval {
	slices.SortFunc(all, func(a, b testbed.Interval) int { return int(a.From - b.From) })
	var out []testbed.Interval
	for _, i := range all {
		if n := len(out); n > 0 && (out[n-1].To == testbed.Forever || i.From <= out[n-1].To+near) {
			out[n-1].To = max(out[n-1].To, i.To)
		} else {
			out = append(out, i)
		}
	}
	return out
}
