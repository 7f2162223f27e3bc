// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"sync"
	"time"
)

// storeBounds sort requests to the store: from one to the next room to one that its limit
// ends.
//
// read-only
var storeBounds = [...]time.Duration{
	time.Millisecond, 2 * time.Millisecond, 5 * time.Millisecond, 10 * time.Millisecond, 20 * time.Millisecond, 50 * time.Millisecond,
	100 * time.Millisecond, 200 * time.Millisecond, 500 * time.Millisecond, time.Second, 2 * time.Second, 5 * time.Second,
}

// Counts is what a node has done since it was started. Numbers only grow.
type Counts struct {
	Decisions uint64                     `json:"decisions"`
	States    map[State]uint64           `json:"states"`  // how often it came into each
	Actions   map[ActionKind]ActionCount `json:"actions"` // that have ended
	// Store is how long requests to the store took, those without an answer included,
	// and StoreTime all of them together.
	Store     []Latency     `json:"store"`
	StoreTime time.Duration `json:"storeTime"`
}

// Latency is how many requests took at most UpTo, and longer than the UpTo of the entry
// before. The last entry, with 0, is for those that took longer than all.
type Latency struct {
	UpTo time.Duration `json:"upTo,omitempty"`
	N    uint64        `json:"n"`
}

// ActionCount is how often actions of one kind ended, and how long they took together.
type ActionCount struct {
	Done   uint64        `json:"done"`
	Failed uint64        `json:"failed"` // or got no answer
	Took   time.Duration `json:"took"`
}

// counter is written by the loop, and read by whoever asks.
type counter struct {
	sync.Mutex
	decisions uint64
	states    [numStates]uint64
	actions   [numActions]ActionCount
	store     [len(storeBounds) + 1]uint64
	storeTime time.Duration
}

// ended counts actions.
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

// decided counts a decision, and the state that it has brought.
func (c *counter) decided(d *Decision) {
	c.Lock()
	defer c.Unlock()
	if c.decisions++; d.From != d.To && d.To < numStates {
		c.states[d.To]++
	}
}

// Counts returns what the node has done since it was started.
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

// Cluster is the cluster as the node knows it, as [Admin.Status] gives it, and false
// while the node has not read the records. It is worked out from memory and waits for
// nobody, so it is as old as the store's last word; see LocalStatus.StoreProblem.
func (n *Node) Cluster() (ClusterStatus, bool) {
	n.mu.Lock()
	c, by, ofStore := n.mu.cluster, n.mu.status, n.mu.ofStore
	n.mu.Unlock()
	if c == nil {
		return ClusterStatus{Cluster: n.cfg.Cluster}, false
	}
	s := StatusOf(n.cfg.Cluster, c).withWarnings(ofStore)
	if by.ByPledges {
		s.ByPledges, s.Primary, s.Writable = true, by.Primary, true
	}
	return s.withLocal(&by), true
}
