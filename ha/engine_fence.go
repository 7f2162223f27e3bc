// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/gausskit/gausskit/internal/message/cause"
	"github.com/gausskit/gausskit/internal/message/enum"
)

// FenceLevel describes how a member knows, before its promotion, that the former primary can no
// longer acknowledge writes. Higher levels rely on fewer assumptions.
type FenceLevel uint8

// The fencing levels.
const (
	// FenceNone means that there is no evidence that the former primary is fenced. No promotion
	// happens at this level.
	FenceNone FenceLevel = iota
	// FenceLease means that the former primary's lease has expired, and its manager is expected to
	// have stopped the server before expiry. This protection fails if the manager is frozen while
	// the server keeps running.
	FenceLease
	// FenceLockedOut means that so many standbys have permanently detached from the former primary
	// that it cannot acknowledge writes (quorum mode).
	FenceLockedOut
	// FenceStorage means that a [Fencer] revoked the former primary's write access to the storage.
	FenceStorage
	// FenceWatchdog means that the former primary's lease has expired, and its machine had an armed
	// watchdog that fires before expiry.
	FenceWatchdog
	// FenceDevice means that a [Fencer] powered the former primary's machine off.
	FenceDevice
	// FenceStopped means that the former primary's manager has reported that it stopped the server,
	// or there was no former primary.
	FenceStopped
)

var fenceNames = [...]string{"none", "lease", "locked out", "storage", "watchdog", "device", "stopped"} // read-only

// String returns the level in lower case.
func (f FenceLevel) String() string { return enum.StoredName(f, fenceNames[:]) }

// MarshalText returns the same text as String.
func (f FenceLevel) MarshalText() ([]byte, error) { return enum.Marshal(f, fenceNames[:]) }

// UnmarshalText parses the text that String returns.
func (f *FenceLevel) UnmarshalText(text []byte) error { return enum.Unmarshal(f, fenceNames[:], text) }

// Fencer is a user-supplied device that fences a former primary, such as a power switch (IPMI), a
// cloud API, or the storage's reservations.
type Fencer interface {
	// Level returns what a successful Fence proves: FenceStorage or FenceDevice. It is called once.
	Level() FenceLevel
	// Fence returns nil once it is certain that the server of info.Old cannot write. The server must
	// stay fenced until an operator or its manager brings it back. Fence also returns nil if the
	// server was already fenced. A manager calls Fence before it promotes its own server, except in a
	// handover. It must return soon after ctx is done. After an error, a promotion that requires
	// fencing is abandoned.
	Fence(ctx context.Context, info FenceInfo) error
}

// FenceInfo identifies the server to fence.
type FenceInfo struct {
	Cluster string
	Member  MemberID // member whose manager calls the Fencer
	Term    Term     // term of the member whose manager calls the Fencer
	Old     MemberID // member that must stop writing
	Address string   // host:port of its server; empty when it is not known
}

// askFencer calls the user's Fencer. A panic counts as a failure.
func (n *Node) askFencer(ctx context.Context, a Action) error {
	info := FenceInfo{Cluster: n.cfg.Cluster, Member: n.cfg.Name, Term: a.Term, Old: a.To, Address: a.Upstream.Address}
	if err := n.panics.Call("the Fencer", func() error { return n.cfg.Fencer.Fence(ctx, info) }); err != nil {
		return fmt.Errorf("ha: cannot fence %s: %w", a.To, err)
	}
	return ctx.Err() // a late success does not count
}

// kick asks the engine to fence another member's host at the shared storage, and falls back to the
// user's Fencer.
func (n *Node) kick(ctx context.Context, a Action, e Engine) error {
	s, ok := e.(StorageMember)
	if !ok {
		return errNoAbility
	}
	err := s.FenceHost(ctx, a.Host)
	if err != nil && n.cfg.Fencer != nil {
		if deviceErr := n.askFencer(ctx, a); deviceErr != nil {
			return errors.Join(err, deviceErr)
		}
		return nil
	}
	return err
}

// The code below enforces the fencing rule L1: a server is promoted, or continues as primary after a
// promotion, only if the former primary is fenced at the required level or was stopped by its own
// manager. Members that are not fenced yet are recorded in Reign.ToFence. The next term inherits the
// list if a promotion is abandoned, so a failed attempt never counts as fencing.

// fenceOf returns the fencing level that the store's records prove for the last grant holder. It
// assumes that the given member is now allowed to take the grant.
func fenceOf(c *Cluster, me MemberID) FenceLevel {
	r := &c.Reign
	if r.Term == 0 || r.Released || r.Holder == me {
		return FenceStopped
	}
	old := c.Member(r.Holder)
	alive := old != nil && old.Alive()
	switch {
	case alive && old.Status.Final == r.Term+1:
		return FenceStopped
	case needsPromises(c):
		return FenceLockedOut
	case alive && oldPrimaryStopped(c):
		return FenceStopped
	case old != nil && old.Status.Guarded && old.Status.Instance == r.Instance:
		return FenceWatchdog
	}
	return FenceLease
}

// fenceDebt returns the fencing state at the start of the next term: the level reached, and the
// former primaries that are not known to be stopped.
func fenceDebt(c *Cluster, me MemberID) (FenceLevel, []MemberID) {
	r, level := &c.Reign, fenceOf(c, me)
	var debt []MemberID
	if !r.Promoted { // the last holder abandoned its promotion, perhaps because fencing failed
		for _, m := range r.ToFence {
			if m != me {
				debt = append(debt, m)
			}
		}
	}
	if len(debt) > 0 {
		level = min(level, r.Fenced)
	}
	if fenceOf(c, me) < FenceStopped && !slices.Contains(debt, r.Holder) {
		debt = append(debt, r.Holder)
	}
	return level, debt
}

// reachableFenceLevel returns the level that this member could reach in the next term. If that is below the
// required level, the member does not take the grant.
func (pr *promotion) reachableFenceLevel() FenceLevel {
	level, debt := fenceDebt(pr.c, pr.in.Self.Name)
	if len(debt) > 0 {
		level = max(level, pr.in.Self.Fence)
	}
	return level
}

// fencing is the progress of fencing the former primaries.
type fencing uint8

const (
	fencingDone    fencing = iota // this member's server may accept writes
	fencingUnknown                // this term's record, which lists the members to fence, has not arrived yet
	fencingDue                    // a former primary has to be fenced
	fencingTooWeak                // all attempts have ended without reaching the required fencing level
)

func (pr *promotion) fencing() fencing {
	r, device := &pr.c.Reign, pr.in.Self.Fence != FenceNone
	switch {
	case !device && pr.set.Fencing == FenceNone:
		return fencingDone
	case r.Term != pr.lock.term:
		return fencingUnknown
	case device && pr.fenced < len(r.ToFence) && pr.fenceError == "":
		return fencingDue
	case pr.fenceLevel() < pr.set.Fencing:
		return fencingTooWeak
	}
	return fencingDone
}

// fence fences the next former primary, or abandons the promotion.
func (pr *promotion) fence(is fencing) {
	switch {
	case pr.failed:
	case is == fencingDue && pr.idle(LaneEngine) && pr.idle(LaneStop):
		old := pr.c.Reign.ToFence[pr.fenced]
		pr.order(Action{Kind: ActFence, Term: pr.lock.term, To: old, Upstream: pr.upstreamOf(pr.c.Member(old)), Limit: pr.set.SwitchoverLimit})
	case is == fencingTooWeak:
		pr.fail(cause.FencingFailed, pr.fencingProblem())
		pr.decideAgain()
	}
}

// fencingProblem explains that the former primary is not fenced at the required level.
func (pr *promotion) fencingProblem() string {
	why := "fencing level " + pr.set.Fencing.String() + " is required, and only " + pr.fenceLevel().String() + " was reached"
	if pr.fenceError != "" {
		why += ": " + pr.fenceError
	}
	return why
}

// fenceLevel returns the level that this term has reached.
func (pr *promotion) fenceLevel() FenceLevel {
	r := &pr.c.Reign
	if n := len(r.ToFence); n > 0 && pr.fenced >= n {
		return max(r.Fenced, pr.in.Self.Fence)
	}
	return r.Fenced
}

// noteFence stores the fencing result in the term record r.
func (pr *promotion) noteFence(r *Reign) {
	r.Fenced = pr.fenceLevel()
	if pr.fenced >= len(r.ToFence) {
		r.ToFence = nil
	}
}

func (pr *promotion) absorbFence(o *Outcome) {
	if o.Result == ResultDone {
		pr.fenced++
		return
	}
	pr.fenceError = o.Detail
}
