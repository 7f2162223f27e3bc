// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hasite

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr"
)

// settleTime is how long after an order its effect may take to be seen.
const settleTime = 15 * time.Second

// work makes the steps of one part.
type work struct {
	*Site
	other sdr.Site
	// told: the other site's servers were put on record as they were then. A member that comes
	// a moment later is no reason for the step to fail.
	told *atomic.Bool
}

// Steps implements [sdr.Site].
func (s *Site) Steps(p sdr.Part, other sdr.Site) ([]plan.Step, error) {
	w, there := work{s, other, new(atomic.Bool)}, other.Name()
	step := func(name, does string, do func(context.Context, func(plan.Advance)) error, proof plan.Check, undo ...plan.Op) []plan.Step {
		return []plan.Step{{Name: name, Do: []plan.Op{plan.Call{What: does, Do: do}}, After: []plan.Check{proof}, Undo: undo, Awaits: true}}
	}
	undo := func(what string, do func(context.Context, func(plan.Advance)) error) plan.Op {
		return plan.Call{What: what, Do: do}
	}
	switch p {
	case sdr.PartOffer:
		return step("know the partner", "put "+there+" on record as the partner of "+s.cluster, w.offer,
			w.proof(there+" is the partner", func(st sdr.State) bool { return st.Role == sdr.RolePrimary && st.Partner == there }, w.knows),
			undo("forget the partner", w.dissolve)), nil
	case sdr.PartJoin:
		return step("join", "let "+s.cluster+" follow "+there+"; members without its data copy it", w.join, w.follows(),
			undo("let "+s.cluster+" follow nobody, without writes", w.leave)), nil
	case sdr.PartYield:
		return step("yield", "stop writes: "+s.cluster+" follows "+there+" from where its WAL ends", w.yield, w.closed(),
			undo("let "+s.cluster+" accept writes again", w.back)), nil
	case sdr.PartFence:
		return step("fence", "let no server of "+s.cluster+" accept writes", w.fence, w.fenced(),
			undo("let "+s.cluster+" accept writes again", w.back)), nil
	case sdr.PartTake:
		return step("take over", "promote "+s.cluster+" as soon as it has all WAL of "+there, w.take, w.opened()), nil
	case sdr.PartSeize:
		return step("take over", "promote "+s.cluster+" with what it has", w.seize, w.opened()), nil
	case sdr.PartFollow:
		return step("follow", "wait until "+s.cluster+" streams from "+there, w.awaitWhole, w.follows()), nil
	case sdr.PartDissolve:
		return step("forget the partner", "let "+s.cluster+" have no partner on record", w.dissolve,
			w.proof("there is no partner", func(st sdr.State) bool { return st.Role == sdr.RoleAlone }), undo("put "+there+" on record again", w.offer)), nil
	case sdr.PartLeave:
		return step("leave", "let "+s.cluster+" follow nobody, without writes", w.leave,
			w.proof("it follows nobody", func(st sdr.State) bool {
				return (st.Role == sdr.RoleAlone || st.Role == sdr.RoleOld) && !st.Writable
			}),
			undo("let "+s.cluster+" follow "+there+" again", w.join)), nil
	}
	return nil, nil // nothing was changed for the time of the task
}

// proof looks at the site's state, and gives managers the time to tell.
// Also is what has to hold besides, and says what is missing.
func (w work) proof(what string, holds func(sdr.State) bool, also ...func(context.Context, sdr.State) string) plan.Check {
	return plan.Check{What: what, Within: settleTime, Look: plan.Holds{What: "status of " + w.cluster, Ask: func(ctx context.Context) (string, error) {
		st, err := w.Look(ctx)
		if err != nil {
			return "", err
		}
		if holds(st) {
			for _, missing := range also {
				if why := missing(ctx, st); why != "" {
					return why, nil
				}
			}
			return "", nil
		}
		return fmt.Sprintf("%s: role %q, partner %q, writable: %v", w.cluster, st.Role, st.Partner, st.Writable), nil
	}}}
}

// knows says which of the other site's servers are not on record here; "" for none, and while
// that site cannot be seen.
func (w work) knows(ctx context.Context, st sdr.State) string {
	there, err := w.other.Look(ctx)
	if err != nil || w.told.Load() || len(st.Unknown(there)) == 0 {
		return ""
	}
	return fmt.Sprintf("%s does not know the servers of %s at %v", w.cluster, w.other.Name(), st.Unknown(there))
}

// learn puts the other site's servers on record as they are now, before this cluster is to go
// by them for long. What hinders it hinders nothing else: the ones on record may do.
func (w work) learn(ctx context.Context) {
	if there, err := w.other.Look(ctx); err == nil && told(&there) {
		_, _ = w.Site.learn(ctx, ha.Source{Cluster: w.other.Name(), Addresses: there.Addresses()})
	}
}

func (w work) closed() plan.Check {
	return w.proof("no server accepts writes", func(st sdr.State) bool {
		return !st.Writable && (st.Role == sdr.RoleYielded || st.Role == sdr.RoleStandby) && st.Partner == w.other.Name()
	})
}

func (w work) opened() plan.Check {
	return w.proof("it accepts writes", func(st sdr.State) bool {
		return st.Writable && (st.Role == sdr.RolePrimary || st.Role == sdr.RoleAlone)
	})
}

func (w work) follows() plan.Check {
	return plan.Check{What: "all its running servers stream", Within: settleTime, Look: plan.Holds{What: "status of " + w.cluster, Ask: func(ctx context.Context) (string, error) {
		st, err := w.status(ctx)
		if err != nil {
			return "", err
		}
		if _, _, why := whole(&st, w.other.Name()); why != "" {
			return why, nil
		}
		return w.knows(ctx, stateOf(&st, time.Now())), nil
	}}}
}

// whole says how many of the running members have the other cluster's WAL, and what is
// missing; "" for nothing.
func whole(st *ha.ClusterStatus, source string) (have, of int, why string) {
	for _, m := range st.Members {
		if !m.Alive {
			continue
		}
		// Who has not heard yet that its data are to be replaced streams as before.
		if of++; m.Status.Streaming && m.Status.State != ha.StateRebuilding && m.Status.SystemID == st.SystemID {
			have++
		}
	}
	switch f := st.Source; {
	case f == nil || f.Cluster != source || len(f.Addresses) == 0:
		return have, of, st.Cluster + " does not follow " + source
	case f.Main == "" || !f.Streams || !f.Status.Writable:
		return have, of, "it does not stream from the primary of " + source
	case have < of:
		return have, of, fmt.Sprintf("%d of %d servers stream", have, of)
	}
	return have, of, ""
}

// source is the other cluster, with its servers as they are told now. Managers that have
// just been started have not told theirs, and are waited for.
func (w work) source(ctx context.Context) (ha.Source, error) {
	late := time.NewTimer(settleTime)
	defer late.Stop()
	for {
		st, err := w.other.Look(ctx)
		if err != nil {
			return ha.Source{}, err
		}
		src := ha.Source{Cluster: w.other.Name(), Addresses: st.Addresses()}
		if len(src.Addresses) > 0 && !slices.ContainsFunc(st.Members, func(m sdr.Member) bool { return m.Seen && m.Address == "" }) {
			return src, nil
		}
		again := time.NewTimer(100 * time.Millisecond)
		select {
		case <-ctx.Done():
			again.Stop()
			return ha.Source{}, context.Cause(ctx)
		case <-late.C:
			again.Stop()
			if len(src.Addresses) > 0 {
				return src, nil // standbys there lead to the others
			}
			return ha.Source{}, fmt.Errorf("hasite: %s does not tell the addresses of its servers", w.other.Name())
		case <-again.C:
		}
	}
}

// order gives an order unless what it is for holds already, also when an earlier run gave
// it: then its end is awaited. A cluster may see meanwhile that its partner was promoted in its
// place, and refuse what it was asked for as a primary one: then it is asked once more.
// A store that is away is not waited for: the operator may have to do without the site.
func (w work) order(ctx context.Context, done func(*ha.ClusterStatus) bool, give func() error) error {
	if _, err := w.status(ctx); err != nil {
		return err
	}
	watch, cancel := context.WithCancel(ctx)
	defer cancel()
	for st := range w.admin.Watch(watch) {
		if st.Request != nil {
			continue
		}
		for !done(&st) {
			err := give()
			if err == nil {
				return nil
			}
			now, lerr := w.status(ctx)
			if lerr != nil || (now.Source == nil) == (st.Source == nil) {
				return err
			}
			st = now
		}
		return nil
	}
	return fmt.Errorf("hasite: %s: %w", w.cluster, context.Cause(ctx))
}

// led waits until somebody leads the cluster who can carry out an order: when the last one has
// just died there is nobody for a moment. Without one the order says so.
func (w work) led(ctx context.Context) {
	late, cancel := context.WithTimeout(ctx, settleTime)
	defer cancel()
	for st := range w.admin.Watch(late) {
		if st.Source == nil && st.Primary != "" || st.Source != nil && st.Source.Main != "" {
			return
		}
	}
}

// promote orders that the cluster be one of its own, unless done holds.
func (w work) promote(ctx context.Context, done func(*ha.ClusterStatus) bool, give func() error) error {
	if _, err := w.status(ctx); err != nil {
		return err
	}
	w.led(ctx)
	return w.order(ctx, done, give)
}

const reason = "disaster recovery between sites"

func (w work) offer(ctx context.Context, _ func(plan.Advance)) error {
	src, err := w.source(ctx)
	if err != nil {
		return err
	}
	w.told.Store(true)
	return w.admin.SetPartner(ctx, ha.PartnerSpec{Partner: &src, Reason: reason})
}

func (w work) dissolve(ctx context.Context, _ func(plan.Advance)) error {
	return w.order(ctx, func(st *ha.ClusterStatus) bool { return st.Partner == nil },
		func() error { return w.admin.SetPartner(ctx, ha.PartnerSpec{Reason: reason}) })
}

func (w work) join(ctx context.Context, say func(plan.Advance)) error {
	src, err := w.source(ctx)
	if err != nil {
		return err
	}
	err = w.order(ctx, func(st *ha.ClusterStatus) bool {
		return st.Source != nil && st.Source.Cluster == src.Cluster && same(st.Source.Addresses, src.Addresses)
	}, func() error {
		_, err := w.admin.FollowCluster(ctx, ha.FollowSpec{Source: src, Force: true, Replace: true, Reason: reason})
		return err
	})
	if err != nil {
		return err
	}
	return w.awaitWhole(ctx, say)
}

// awaitWhole waits until all running members stream, however long they copy, and says how
// many do.
func (w work) awaitWhole(ctx context.Context, say func(plan.Advance)) error {
	if _, err := w.status(ctx); err != nil {
		return err
	}
	w.learn(ctx)
	w.told.Store(true)
	watch, cancel := context.WithCancel(ctx)
	defer cancel()
	told := -1
	for st := range w.admin.Watch(watch) {
		have, of, why := whole(&st, w.other.Name())
		if why == "" {
			return nil
		}
		if have != told {
			told = have
			say(plan.Advance{Text: why, Part: float64(have) / float64(max(of, 1))})
		}
	}
	return fmt.Errorf("hasite: wait until %s follows %s: %w", w.cluster, w.other.Name(), context.Cause(ctx))
}

// yield stops writes for a switchover. The cluster follows the other one from then on.
func (w work) yield(ctx context.Context, _ func(plan.Advance)) error {
	src, err := w.source(ctx)
	if err != nil {
		return err
	}
	w.led(ctx)
	return w.order(ctx, func(st *ha.ClusterStatus) bool { return st.Source != nil && st.Source.Cluster == src.Cluster }, func() error {
		_, err := w.admin.FollowCluster(ctx, ha.FollowSpec{Source: src, Reason: reason})
		return err
	})
}

// back makes a cluster that has yielded the primary one again. The other one has given its
// word not to take over.
func (w work) back(ctx context.Context, _ func(plan.Advance)) error {
	st, err := w.Look(ctx)
	if err != nil {
		return err
	}
	return w.promote(ctx, func(st *ha.ClusterStatus) bool { return st.Source == nil }, func() error {
		_, err := w.admin.PromoteCluster(ctx, ha.PromoteClusterSpec{SourceStopped: true, UpTo: st.End, Reason: "a switchover of sites is taken back"})
		return err
	})
}

// isPromoted waits for the end of a request that an earlier run may have made, and reports whether
// the cluster has been promoted. Its primary may not have reported that it accepts writes yet.
func (w work) isPromoted(ctx context.Context) (promoted bool, err error) {
	err = w.order(ctx, func(st *ha.ClusterStatus) bool {
		promoted = st.Source == nil && st.Reign.Cause == causePromoted
		return true
	}, nil)
	return promoted, err
}

func (w work) take(ctx context.Context, _ func(plan.Advance)) error {
	if promoted, err := w.isPromoted(ctx); promoted || err != nil {
		return err
	}
	st, err := w.other.Look(ctx)
	if err != nil {
		return fmt.Errorf("hasite: where the WAL of %s ends: %w", w.other.Name(), err)
	}
	if st.Role != sdr.RoleYielded || st.End == 0 {
		return fmt.Errorf("hasite: %s has not yielded: its role is %q", w.other.Name(), st.Role)
	}
	w.learn(ctx) // as the partner of a primary cluster
	return w.promote(ctx, func(st *ha.ClusterStatus) bool { return st.Source == nil && st.Writable }, func() error {
		_, err := w.admin.PromoteCluster(ctx, ha.PromoteClusterSpec{SourceStopped: true, UpTo: st.End, Reason: "switchover of sites"})
		return err
	})
}

// seize promotes the cluster with what it has. First it gets what the other site's servers
// still give.
func (w work) seize(ctx context.Context, _ func(plan.Advance)) error {
	if promoted, err := w.isPromoted(ctx); promoted || err != nil {
		return err
	}
	w.learn(ctx) // it is the only way to see that site when it comes back
	return w.promote(ctx, func(st *ha.ClusterStatus) bool { return st.Source == nil && st.Writable }, func() error {
		const why = "failover of sites"
		_, err := w.admin.PromoteCluster(ctx, ha.PromoteClusterSpec{SourceStopped: true, Reason: why})
		if !errors.Is(err, ha.ErrRefused) {
			return err
		}
		// The operator has confirmed that WAL may be lost. That there may be two databases
		// was said only of a site that is given up as lost: a fenced one can have a server
		// that no manager stops.
		if _, lerr := w.other.Look(ctx); lerr == nil && errors.Is(err, ha.ErrOtherWrites) {
			return fmt.Errorf("hasite: a server of %s was not fenced: stop it by hand and go on, or fail over without that site: %w", w.other.Name(), err)
		}
		_, err = w.admin.PromoteCluster(ctx, ha.PromoteClusterSpec{SourceStopped: true, Force: true, Reason: why})
		return err
	})
}

func (w work) leave(ctx context.Context, _ func(plan.Advance)) error {
	return w.order(ctx, func(st *ha.ClusterStatus) bool { return st.Source != nil && len(st.Source.Addresses) == 0 }, func() error {
		_, err := w.admin.FollowCluster(ctx, ha.FollowSpec{Source: ha.Source{Cluster: w.other.Name()}, Hold: true, Reason: reason})
		return err
	})
}
