// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gate

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/message/cause"
)

// Gate guards the data of one member. A new manager uses a new Gate.
type Gate struct {
	custody.Ledger
	Member ha.MemberID

	beganHold atomic.Bool // this manager has begun the hold, and raises the alarm itself
}

// OnDisk returns the gate of a member whose files are written by the given function.
func OnDisk(member ha.MemberID, dataDir, runDir string, write func(path, text string) error) *Gate {
	return &Gate{Member: member, Ledger: custody.Ledger{Data: custody.Disk{Path: dataDir, Replace: write}, Run: custody.Disk{Path: runDir, Replace: write}}}
}

// CheckStart returns a hold if the server must not be started or restarted. The argument is a position at which its
// WAL was found overwritten, or 0.
func (g *Gate) CheckStart(overwritten ha.LSN) error {
	m := g.Marks()
	var err error
	if overwritten != 0 && m.Overwritten == 0 {
		m.Doubts = m.Doubts | custody.Overwritten
		m.Overwritten = overwritten
		err = g.NoteOverwritten(overwritten)
	}
	return errors.Join(g.check(custody.Start, m, false), err)
}

// CheckPromotion returns a hold if not even force may promote the server. [Gate.Report] tells the election when force is needed.
func (g *Gate) CheckPromotion() error { return g.check(custody.Promote, g.Marks(), true) }

func (g *Gate) check(act custody.Act, m custody.Marks, consent bool) error {
	if v := custody.Judge(act, custody.Facts{Found: m.Doubts, Consent: consent}); v.Ruling != custody.Allow {
		return details{member: g.Member, marks: m}.refusal(v)
	}
	return nil
}

// CheckStream returns [ha.ErrNeedsRejoin] if only a rejoin may give the server an upstream. Otherwise it reports
// whether the server must wait for another comparison before it streams.
func (g *Gate) CheckStream(records custody.Records) (waits bool, err error) {
	v := custody.Judge(custody.Stream, custody.Facts{Found: g.Marks().Doubts | records.Doubt()})
	if v.Ruling == custody.Refuse {
		return true, fmt.Errorf("%w: %w", ha.ErrNeedsRejoin, v.Err())
	}
	return v.Ruling == custody.Retry, nil
}

// HoldFork records a fork on the same timeline that was found outside a rejoin, and returns the hold.
func (g *Gate) HoldFork(upstream ha.MemberID, at ha.LSN) error {
	return g.record(details{member: g.Member, upstream: upstream, fork: at}, custody.Verdict{Cause: custody.Forked})
}

// record returns the error for a verdict. If that is a hold, it first writes the marker.
func (g *Gate) record(d details, v custody.Verdict) error {
	refusal := d.refusal(v)
	if !errors.Is(refusal, ha.ErrDataAtRisk) {
		return refusal
	}
	if !g.Marks().Doubts.Has(anyHold) {
		g.beganHold.Store(true)
	}
	return errors.Join(refusal, g.Hold(d.fork))
}

const anyHold = custody.Held | custody.HeldUncompared

// JudgeUpgrade decides whether the data's system catalogs may be replaced. The first argument is true if the data is
// known to equal the primary's before the upgrade.
func (g *Gate) JudgeUpgrade(matched, consent bool) custody.Verdict {
	f := g.Marks().Facts()
	f.Checked |= custody.Forked // the WAL of two major versions cannot be compared, so only the marker counts
	f.Consent = consent
	f.Set(custody.Unmatched, !matched)
	return custody.Judge(custody.Upgrade, f)
}

// Report adds the consequences of the markers to an observation. An election compares only positions, which the two
// sides of a fork have in common, so it must learn which members it cannot promote or count.
func (g *Gate) Report(m custody.Marks, o *ha.Observation) {
	if o.Data != ha.DataPresent || o.Writable {
		return
	}
	if o.Answers && o.Applied > m.OwnEnd {
		o.OwnEnd = m.OwnEnd
	}
	if m.Doubts == 0 {
		return
	}
	// A pause or a downtime prevents the next rejoin, which would raise the alarm again.
	if m.Doubts.Has(anyHold) && !o.Streaming && !g.beganHold.Load() {
		o.Warnings = o.Warnings.Put(earlierHold(m))
	}
	o.Unfit = cmp.Or(o.Unfit, custody.Judge(custody.Promote, m.Facts()).Cause.String())
	if v := custody.Judge(custody.Vote, m.Facts()); v.Ruling != custody.Allow {
		// Its own WAL is hidden. It may have confirmed commits after the last position that is known.
		at := cmp.Or(m.Opened, 1)
		o.ConfirmedByOther = max(o.LSN, at)
		o.LSN = min(o.LSN, at)
		o.Applied = min(o.Applied, at)
		o.Unfit, o.ProblemCode = v.Cause.String(), cause.ServerUnfit
		o.Problem = fmt.Sprintf("%s, so its WAL after %v may not be the cluster's, and it does not vote", o.Unfit, at)
	}
}

// ConfirmedIn returns the position that enough synchronous standbys have flushed, or the zero value.
func ConfirmedIn(o *ha.Observation) custody.Confirmed {
	var flushed []ha.LSN
	var counted []ha.MemberID // a member can have two connections
	for _, r := range o.Receivers {
		if r.Streaming && o.Sync.Has(r.Member) && !slices.Contains(counted, r.Member) {
			flushed, counted = append(flushed, r.Flushed), append(counted, r.Member)
		}
	}
	if !o.Writable || o.Sync.K == 0 || len(flushed) < o.Sync.K {
		return custody.Confirmed{}
	}
	slices.Sort(flushed)
	return custody.Confirmed{SystemID: o.SystemID, Timeline: o.Timeline, LSN: flushed[len(flushed)-o.Sync.K]}
}
