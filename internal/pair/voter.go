// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pair

import (
	"errors"
	"time"

	"github.com/gausskit/gausskit/internal/pair/turns"
)

const (
	// ProbeInterval is the pause between two probes.
	ProbeInterval = 250 * time.Millisecond
	// MaxProbeTimeout limits the store's election timeout, which is that of a probe. Slower probes could miss a turn; see [Decide].
	MaxProbeTimeout = time.Second
	// maxGap is the longest pause between probes across which the start of an outage can be estimated.
	maxGap = 2 * time.Second
)

// Seal identifies one period in which a node has found no majority, or has waited to start. A confirmation from the
// device counts only for the seal under which the call began. Zero is no seal.
type Seal uint64

// Probe is the result of one attempt to use the store through the local node.
type Probe struct {
	Began, Ended time.Duration // on the node's monotonic clock
	// Doubts is [Voter].Doubts when the probe began.
	Doubts int
	// Voters is the number of voters that the node knows, or 0 if it is not one of them.
	Voters int
	// Read is true if a linearizable read succeeded.
	Read bool
	// PeerOpen is true if, before that read, the other voter reported that it is a voter of the same store and is not sealed.
	PeerOpen bool
	// HostAnswered is true if the other host accepted or refused a connection.
	HostAnswered bool
	// Peer is what the other host's device has answered since the node became unsure.
	Peer Power
	// Fresh is a seal that was never used. It is zero if the node could not continue alone, as with a failed disk.
	Fresh Seal
}

// Voter is what a store node remembers of its probes and its clocks. It is never saved: that it is in memory proves that
// the host has not lost power since the node was armed. The zero value is that of a host that has just booted.
type Voter struct {
	// Cleared is true once the node has seen that the other host runs no store of its own. An operator may have
	// recovered one there while this host was off.
	Cleared bool
	// Armed is true once the node has seen that the other node holds no confirmation of this host's power-off.
	Armed bool
	// Seal is set while an armed node has no majority. The node then reports that it is sealed, so its peer cannot become armed.
	Seal Seal
	// Contested is true if the other host may be the only voter of another store, and only wait for this host to be off.
	// The node sets it from its saved state.
	Contested bool
	// Unsure is true if the node is the only voter, and the other host may have taken over during a suspension.
	Unsure bool
	// Doubts counts the calls of Disarm. A probe that spans one proves nothing.
	Doubts int

	wait       Seal // set while the node is not cleared
	alone      bool
	clocks     Clocks
	lost       bool
	probedAt   time.Duration
	workedAt   time.Duration
	answeredAt time.Duration
}

// Report is a node's answer to a probe.
type Report struct {
	Works bool `json:"works"` // the store has a majority
	Alone bool `json:"alone"` // the node is the only voter, or was before it began to wait
	Armed bool `json:"armed"`
	Seal  Seal `json:"seal,omitempty"`
	// Wait is set while the node does not start etcd, because it is not cleared.
	Wait Seal `json:"wait,omitempty"`
	// Unsure asks the manager to query the other host's device, although the store works.
	Unsure bool `json:"unsure,omitempty"`
	// Silent is how long the other host has been lost, by a measure that is about the same on both hosts.
	Silent time.Duration `json:"silent,omitempty"`
}

// Calm reports whether the manager has no reason to call the other host's device.
func (r Report) Calm() bool { return r.Works && !r.Unsure }

// Waits reports whether the node must not run etcd.
func (v Voter) Waits() bool { return !v.Cleared }

// Disarm returns the node's memory after a device may have reported this host as off.
func (v Voter) Disarm() Voter {
	v.Armed = false
	v.Seal, v.wait = 0, 0
	v.Doubts++
	return v
}

// Tick returns the node's memory after a reading of the clocks, and how long the host was suspended, or 0. A device reports a
// suspended machine as off, so the node then knows no more than after a boot.
func (v Voter) Tick(now Clocks) (Voter, time.Duration) {
	last := v.clocks
	v.clocks = now
	pause := now.since(last)
	if last == (Clocks{}) || pause <= maxPause {
		return v, 0
	}
	if v.alone && (v.Contested || pause >= longPause) {
		v.Unsure = true
	}
	return v.Disarm(), pause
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
	v.alone = p.Voters == 1
	switch {
	case p.Voters != 1 && p.Voters != 2:
		v.Armed, v.Seal = false, 0
	case p.Read:
		unopposed := p.Voters == 1 || p.PeerOpen
		v.Armed = v.Armed || (unopposed && p.Doubts == v.Doubts)
		v.Seal = 0
	case v.Armed && v.Seal == 0 && p.Voters == 2:
		v.Seal = p.Fresh
	}
	v = v.settle(p)
	if !v.Waits() {
		v.wait = 0
	} else if v.wait == 0 {
		v.wait = p.Fresh
	}
	r := Report{Works: p.Read, Alone: v.alone, Armed: v.Armed, Seal: v.Seal, Wait: v.wait, Unsure: v.Unsure}
	if v.lost {
		// For example, the last read succeeded at 10 s, and the other host refused connections until 13 s. At 15 s it has
		// been silent for 2 s. Refusals count for 8 s at most, so the silence begins at 18 s at the latest.
		r.Silent = p.Ended - max(v.workedAt, min(v.answeredAt, v.workedAt+turns.Patience))
	}
	return v, r
}

// settle ends the uncertainty after a suspension. The primary keeps running meanwhile, because a clock that is set looks the same.
// The node gives up only if the other host is on and silent. One that answers has no store node, or shows its store.
func (v Voter) settle(p Probe) Voter {
	switch {
	case !v.Unsure || p.Doubts != v.Doubts:
	case p.Voters == 2 || p.HostAnswered || p.Peer == PowerOff:
		v.Unsure = false
	case p.Peer == PowerOn:
		v.Unsure, v.Cleared = false, false
	}
	return v
}

var errOutdated = errors.New("since the device was called, the store has had a majority, its node has restarted, or this host was suspended")

// MayContinue returns nil if the node may become the only voter. The other host was off at some time after the node had
// reported the given seal.
func (v Voter) MayContinue(seal Seal) error {
	if seal == 0 || seal != v.Seal {
		return errOutdated
	}
	return nil
}

// MayStart is like MayContinue for a node that waits.
func (v Voter) MayStart(wait Seal) error {
	if wait == 0 || wait != v.wait {
		return errOutdated
	}
	return nil
}
