// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pair

import (
	"errors"
	"time"
)

// The paths that a store node serves to the manager on its own host.
const (
	PathProbe    = "/v1/pair/probe"    // returns a Report
	PathContinue = "/v1/pair/continue" // takes a Seal
)

const (
	// ProbeInterval is the pause between two probes.
	ProbeInterval = 250 * time.Millisecond
	// MaxProbeTimeout limits the store's election timeout, which is that of a probe. Slower probes could miss a turn; see [Decide].
	MaxProbeTimeout = time.Second
	// patience is how long a host that still answers may take to restart its store node.
	patience = 8 * time.Second
	// maxGap is the longest pause between probes across which the start of an outage can be estimated.
	maxGap = 2 * time.Second
)

// Seal identifies one period in which a node has found no majority. A confirmation from the device counts only for
// the seal under which the call began. Zero is no seal.
type Seal uint64

// Probe is the result of one attempt to use the store through the local node.
type Probe struct {
	Began, Ended time.Duration // on the node's monotonic clock
	// Voters is the number of voters that the node knows, or 0 if it is not one of them.
	Voters int
	// Read is true if a linearizable read succeeded.
	Read bool
	// PeerOpen is true if, before that read, the other voter reported that it is a voter of the same store and is not sealed.
	PeerOpen bool
	// HostAnswered is true if the other host accepted or refused a connection.
	HostAnswered bool
	// Fresh is a seal that was never used. It is zero if the node could not continue alone, as with a failed disk.
	Fresh Seal
}

// Voter is what a store node remembers of its probes. It is never saved: that it is in memory proves that the host
// has not been off since the node was armed.
type Voter struct {
	// Armed is true once the node has seen that the other node holds no confirmation of this host's power-off.
	Armed bool
	// Seal is set while an armed node has no majority. The node then reports that it is sealed, so its peer cannot become armed.
	Seal Seal

	lost       bool
	probedAt   time.Duration
	workedAt   time.Duration
	answeredAt time.Duration
}

// Report is a node's answer to a probe.
type Report struct {
	Works bool `json:"works"` // the store has a majority
	Alone bool `json:"alone"` // the node is the only voter
	Armed bool `json:"armed"`
	Seal  Seal `json:"seal,omitempty"`
	// Silent is how long the other host has been lost, by a measure that is about the same on both hosts.
	Silent time.Duration `json:"silent,omitempty"`
}

// After returns the node's memory after a probe, and its report.
func (v Voter) After(p Probe) (Voter, Report) {
	if p.Read || (!v.lost && p.Began-v.probedAt > maxGap) {
		v.workedAt = p.Began
	}
	if p.HostAnswered {
		v.answeredAt = p.Began
	}
	v.lost, v.probedAt = !p.Read, p.Ended
	switch {
	case p.Voters != 1 && p.Voters != 2:
		v.Armed, v.Seal = false, 0
	case p.Read:
		v.Armed, v.Seal = v.Armed || p.Voters == 1 || p.PeerOpen, 0
	case v.Armed && v.Seal == 0 && p.Voters == 2:
		v.Seal = p.Fresh
	}
	r := Report{Works: p.Read, Alone: p.Voters == 1, Armed: v.Armed, Seal: v.Seal}
	if v.lost {
		r.Silent = p.Ended - max(v.workedAt, min(v.answeredAt, v.workedAt+patience))
	}
	return v, r
}

// MayContinue returns nil if the node may become the only voter. The other host was off at some time after the node had
// reported the given seal.
func (v Voter) MayContinue(seal Seal) error {
	if seal == 0 || seal != v.Seal {
		return errors.New("the store has had a majority, or its node has restarted, since the device was called")
	}
	return nil
}
