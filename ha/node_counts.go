// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"sync"
	"time"
)

// storeBounds are the histogram buckets for store latency. They range from the latency of a nearby
// store to that of a request that times out.
//
// read-only
var storeBounds = [...]time.Duration{
	time.Millisecond, 2 * time.Millisecond, 5 * time.Millisecond, 10 * time.Millisecond, 20 * time.Millisecond, 50 * time.Millisecond,
	100 * time.Millisecond, 200 * time.Millisecond, 500 * time.Millisecond, time.Second, 2 * time.Second, 5 * time.Second,
}

// Counts holds a manager's counters since its start. They never decrease.
type Counts struct {
	Decisions uint64                     `json:"decisions"`
	States    map[State]uint64           `json:"states"`  // transitions into each state
	Actions   map[ActionKind]ActionCount `json:"actions"` // finished actions
	// Store is the latency histogram of store requests, including unanswered ones. StoreTime is
	// their total duration.
	Store     []Latency     `json:"store"`
	StoreTime time.Duration `json:"storeTime"`
}

// Latency is a histogram bucket: N requests took at most UpTo, and longer than the previous
// bucket's UpTo. The last bucket has UpTo 0 and no upper bound.
type Latency struct {
	UpTo time.Duration `json:"upTo,omitempty"`
	N    uint64        `json:"n"`
}

// ActionCount is the number and total duration of the finished actions of one kind.
type ActionCount struct {
	Done   uint64        `json:"done"`
	Failed uint64        `json:"failed"` // failed actions, including those that got no response
	Took   time.Duration `json:"took"`
}

// counter holds a node's counters. The node's main loop updates them, and Node.Counts reads them.
type counter struct {
	sync.Mutex
	decisions uint64
	states    [numStates]uint64
	actions   [numActions]ActionCount
	store     [len(storeBounds) + 1]uint64
	storeTime time.Duration
}

// ended counts finished actions.
func (c *counter) ended(outcomes []Outcome) {
	if len(outcomes) == 0 {
		return
	}
	c.Lock()
	defer c.Unlock()
	for i := range outcomes {
		o := &outcomes[i]
		if o.Kind >= numActions {
			continue
		}
		took, a := max(o.Ended.Sub(o.Began), 0), &c.actions[o.Kind]
		a.Took += took
		if o.Result == ResultDone {
			a.Done++
		} else {
			a.Failed++
		}
		if l := o.Kind.Lane(); l == LaneStore || l == LaneRenew {
			b := 0
			for b < len(storeBounds) && took > storeBounds[b] {
				b++
			}
			c.store[b]++
			c.storeTime += took
		}
	}
}

// decided counts a decision and its state change.
func (c *counter) decided(d *Decision) {
	c.Lock()
	defer c.Unlock()
	c.decisions++
	if d.From != d.To && d.To < numStates {
		c.states[d.To]++
	}
}

// Counts returns the manager's counters since its start.
func (n *Node) Counts() Counts {
	c := &n.counter
	c.Lock()
	defer c.Unlock()
	out := Counts{Decisions: c.decisions, States: map[State]uint64{}, Actions: map[ActionKind]ActionCount{}, StoreTime: c.storeTime}
	for i, n := range c.store {
		l := Latency{N: n}
		if i < len(storeBounds) {
			l.UpTo = storeBounds[i]
		}
		out.Store = append(out.Store, l)
	}
	for s, times := range c.states {
		if times > 0 {
			out.States[State(s)] = times
		}
	}
	for k, a := range c.actions {
		if a.Done+a.Failed > 0 {
			out.Actions[ActionKind(k)] = a
		}
	}
	return out
}

// Cluster returns the manager's view of the cluster, in the form of [Admin.Status]. It returns false
// until the manager has read the records. It works from memory and does not block, so the result is
// only as recent as the last update from the store; see LocalStatus.StoreProblem.
func (n *Node) Cluster() (ClusterStatus, bool) {
	n.mu.Lock()
	c := n.mu.cluster
	by := n.mu.status
	ofStore := n.mu.ofStore
	n.mu.Unlock()
	if c == nil {
		return ClusterStatus{Cluster: n.cfg.Cluster}, false
	}
	s := statusAt(n.cfg.Cluster, c, time.Now(), n.cfg.Policy).withWarnings(ofStore)
	if by.ByPledges {
		s.ByPledges = true
		s.Primary = by.Primary
		s.Writable = true
	}
	return s.withLocal(&by).advised(c), true
}
