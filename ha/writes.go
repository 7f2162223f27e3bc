// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"
)

// Which member calls itself the one for writes (W3, docs/safety.md#one-member-takes-writes).

// WritesUntil is until when a member may call itself the one to which clients send
// their writes, as far as its node knows now; an instant that has passed says that
// it is not. At any moment this is so of one member at most, also in quorum mode
// while a former primary is cut off and does not know that another was elected:
//
//   - where a lease decides, the holder of the grant is the only one until its
//     deadline (R1);
//   - where standbys decide, the holder is, for a short time after each moment at which
//     the store, or enough of its standbys, still knew it as primary. Who was elected in
//     its place waits for as long.
//
// After a failover by force, a former primary that reaches neither the store nor its successor's
// server goes on beside it for as long as enough standbys stream from it.
//
// It is pure. [LocalStatus].TakesWrites and [Node.PrimaryContext] go by it.
func WritesUntil(now Instant, self *Self, m *Machine, v *View) Instant {
	c := v.Cluster
	if c == nil {
		c = &noCluster
	}
	set := c.settingsOr(self.Defaults)
	until, found := Instant(0), false
	switch {
	case m.State == StateLeading, m.State == StateMinority:
		return never // its group, or its storage, lets only one lead
	case m.State == StateStarting && !m.Loaded && self.expectsQuorum(v.Cluster) && v.Obs.Writable && !m.othersWrite(now, self, c):
		// By a new run of the node, see standbysDecide. Whether an earlier primary has to be
		// waited for is on record, which is there in a moment unless the store is away.
		if c.Reign.Hush != 0 || v.Cluster == nil && now < Instant(set.StoreLimit) {
			return 0
		}
		found = true
	case m.State != StatePrimary, now < m.Hush, m.succeeded(), m.othersWrite(now, self, c):
		return 0
	case m.WritesFor != 0:
		until = m.OwnAt.Add(m.WritesFor)
	case m.Quorum && !(m.Published.Writable && m.Publishing.Writable):
		// Its lease counts only while a successor waits for it, see othersWrite.
		until = m.OwnAt.Add(signLasts(&set))
	case m.Pledge.Unleased, m.Lease != 0 && m.Loaded: // a new lease says nothing of the grant until the records were read under it
		until = m.Deadline()
	}
	switch {
	case found:
		return lastsUntil(vouchedAt(v), signLasts(&set))
	case m.Quorum:
		lasts := cmp.Or(m.WritesFor, signLasts(&set))
		if told := m.Published.SignLasts; told != 0 {
			lasts = min(lasts, told) // a successor may not have read newer settings
		}
		return max(until, min(lastsUntil(max(m.VouchedAt, vouchedAt(v)), lasts), m.unsucceededUntil(self, lasts)))
	case !m.Pledge.Unleased && (m.Lease == 0 || !m.Loaded):
		return 0
	}
	return min(until, m.Deadline()) // R1 ends it
}

// signLasts is for how long a primary whose standbys decide calls itself the one for writes
// after the last sign that it is.
func signLasts(set *Settings) time.Duration { return set.SuspectAfter + set.Heartbeat }

// lastsUntil is until when a sign counts; 0 when there was none.
func lastsUntil(sign Instant, lasts time.Duration) Instant {
	if sign == 0 {
		return 0
	}
	return sign.Add(lasts)
}

// noteVouched notes the signs in a look at a primary's server. A later look that gets no answer
// takes nothing back: the server of a busy machine is late with one now and then, and a load
// balancer that hears no ends all sessions.
func (d *decider) noteVouched() {
	if d.m.State != StatePrimary {
		return
	}
	d.m.VouchedAt = max(d.m.VouchedAt, vouchedAt(&d.in.View))
	if d.in.View.ObsKnown && d.in.View.Obs.Writable {
		d.m.AnsweredAt = d.in.View.ObsBegan
	}
}

// presumedUntil is until when a primary's server that runs and has not answered the last
// question counts as one that accepts writes: the next answer should have come by then.
func presumedUntil(m *Machine, v *View, set *Settings) Instant {
	o := &v.Obs
	if m.State != StatePrimary || v.ObsKnown && (!o.Running || o.Answers || o.Recovering) {
		return 0
	}
	return lastsUntil(m.AnsweredAt, set.Heartbeat+signLasts(set))
}

// vouchedAt is when the standbys last vouched for a primary, as far as the newest look shows:
// enough of them for a commit were connected to it then. Another is elected only after enough
// have turned away that those left are too few.
func vouchedAt(v *View) Instant {
	o := &v.Obs
	if !v.ObsKnown || o.Sync.K == 0 {
		return 0
	}
	silent, last := make([]time.Duration, 0, 8), MemberID("")
	for i := range o.Receivers {
		r := &o.Receivers[i]
		switch {
		case !r.Streaming || !o.Sync.Has(r.Member):
		case r.Member == last: // a server shows the old connection, too, until it has timed out
			silent[len(silent)-1] = min(silent[len(silent)-1], r.Silent)
		default:
			silent, last = append(silent, r.Silent), r.Member
		}
	}
	if len(silent) < o.Sync.K {
		return 0
	}
	slices.Sort(silent)
	return v.ObsBegan.Add(-silent[o.Sync.K-1])
}

// othersWrite reports whether another member that lives says of itself that it is primary,
// and may not have heard yet that it is no more. Also one that decides by its lease now may
// have come after one that was outvoted, a few terms ago.
func (m *Machine) othersWrite(now Instant, self *Self, c *Cluster) bool {
	for i := range c.Members {
		x := &c.Members[i]
		s := &x.Status
		if x.Name == self.Name || !x.Alive() || !s.Writable || s.State != StatePrimary && s.State != StateDemoting {
			continue
		}
		bounded := s.WritesFor != 0 && s.Instance == x.Session.Instance && m.State == StatePrimary
		if !bounded || now < m.TookAt.Add(drifted(s.WritesFor)) {
			return true
		}
	}
	return false
}

// drifted is a time by this node's clock in which another one's has certainly advanced by d.
func drifted(d time.Duration) time.Duration { return d + d*2*MaxDrift/1000 }

// hushFor is for how long after the beginning of a term an earlier primary may still call
// itself the one for writes.
func (d *decider) hushFor(next *Reign) time.Duration {
	r := &d.c.Reign
	if next.Fenced != FenceLockedOut {
		return r.Hush
	}
	old, lasts := d.c.Member(r.Holder), time.Duration(0)
	for i := range d.c.Members { // also of one that was outvoted before the holder, and does not know it
		if x := &d.c.Members[i]; x == old || x.Status.Writable {
			lasts = max(lasts, x.Status.SignLasts)
		}
	}
	if needsPromises(d.c) && old != nil && old.Status.WritesFor != 0 && old.Status.Instance == r.Instance && !(d.election != nil && d.election.Forced) {
		return drifted(max(old.Status.WritesFor, lasts))
	}
	return 2 * max(signLasts(&d.set), lasts) // a node of the first release, or one whose engine cannot tell how silent a standby is
}

// writesFor is what this node tells of how long it goes on to take writes.
func (d *decider) writesFor() time.Duration {
	o := &d.in.View.Obs
	switch {
	case d.m.State == StateDemoting, d.m.State == StatePrimary && !o.Answers:
		return d.m.WritesFor
	case d.m.State == StatePrimary && d.m.Quorum && o.Hears && d.now >= d.m.Hush:
		return signLasts(&d.set)
	}
	return 0
}

// tellsSigns is for how long at most this member may count a sign, by the settings that it has
// read, and by those that a new run of its node goes by until it reaches the store.
func (d *decider) tellsSigns() time.Duration {
	if !d.set.Durability.Quorum && !d.m.Quorum {
		return 0
	}
	lasts := signLasts(&d.set)
	if first := d.in.Self.Defaults.WithDefaults(); first.Durability.Quorum {
		lasts = max(lasts, signLasts(&first))
	}
	return lasts
}

// ownStale is when the store should have said again that the grant is this node's. Most often
// the status that a primary writes once in a heartbeat does that.
func (d *decider) ownStale() Instant { return d.m.OwnAt.Add(d.set.Heartbeat + d.set.SuspectAfter/2) }

// keepWrites asks the store when it has said nothing for so long.
func (d grantArbiter) keepWrites() {
	d.at(d.m.Hush)
	switch due := d.ownStale(); {
	case (!d.m.Quorum || !d.in.View.Obs.Hears) && !d.m.succeeded():
	case d.now < due:
		d.at(due)
	default:
		d.confirm()
	}
}

// ErrNotPrimary is the cause of a context that ended with the role.
var ErrNotPrimary = errors.New("ha: not the primary")

// reign is the context that lives as long as this member is primary.
type reign struct {
	mu struct {
		sync.Mutex
		ctx    context.Context
		cancel context.CancelCauseFunc
	}
}

func (r *reign) init() {
	ctx, cancel := context.WithCancelCause(context.Background())
	cancel(ErrNotPrimary)
	r.mu.ctx, r.mu.cancel = ctx, cancel
}

// set is called by the loop after each decision.
func (r *reign) set(primary bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch alive := r.mu.ctx.Err() == nil; {
	case primary && !alive:
		r.mu.ctx, r.mu.cancel = context.WithCancelCause(context.Background())
	case !primary && alive:
		r.mu.cancel(ErrNotPrimary)
	}
}

func (r *reign) end() { r.set(false) }

func (r *reign) current() context.Context {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.mu.ctx
}

// PrimaryContext returns a context that ends, with [ErrNotPrimary] as its
// cause, when this member stops being primary, or when parent ends. It has
// ended already when the member is not primary. Of all members' contexts those of
// one live at a time, see [WritesUntil]. Call the returned function when the work
// is done.
func (n *Node) PrimaryContext(parent context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(parent)
	reign := n.reign.current()
	if reign.Err() != nil {
		cancel(ErrNotPrimary) // AfterFunc would do it a moment after the return
	}
	stop := context.AfterFunc(reign, func() { cancel(ErrNotPrimary) })
	return ctx, func() {
		stop()
		cancel(nil)
	}
}
