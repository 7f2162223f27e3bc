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
	"github.com/gausskit/gausskit/internal/message/cause"
	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr"
)

// settleTime is how long the effect of a request may take to become visible.
const settleTime = 15 * time.Second

// work builds the steps for this site's part of a task.
type work struct {
	*Site
	other sdr.Site
	// recorded is set once the other site's current servers have been recorded. A member that joins
	// a moment later must not make the step fail.
	recorded *atomic.Bool
}

// Steps implements [sdr.Site].
func (s *Site) Steps(p sdr.Part, other sdr.Site) ([]plan.Step, error) {
	w, there := work{s, other, new(atomic.Bool)}, other.Name()
	step := func(name, does string, do func(context.Context, func(plan.Advance)) error, proof plan.Check, undo ...plan.Op) []plan.Step {
		return []plan.Step{{Name: name, Do: []plan.Op{plan.Call{What: does, Do: do}}, After: []plan.Check{proof}, Undo: undo, Awaits: true, Reworded: reworded()}}
	}
	undo := func(what string, do func(context.Context, func(plan.Advance)) error) plan.Op {
		return plan.Call{What: what, Do: do}
	}
	switch p {
	case sdr.PartOffer:
		return step("know the partner", "record "+there+" as the partner of "+s.cluster, w.offer,
			w.postcondition(there+" is the partner", func(st sdr.State) bool { return st.Role == sdr.RolePrimary && st.Partner == there }, w.knows, w.admits),
			undo("forget the partner", w.dissolve)), nil
	case sdr.PartJoin:
		return step("join", "make "+s.cluster+" a standby of "+there+"; members with different data make a full copy", w.join, w.follows(),
			undo("stop replication to "+s.cluster+" and keep it read-only", w.leave)), nil
	case sdr.PartYield:
		return step("yield", "stop writes on "+s.cluster+" and make it follow "+there+" from the end of its own WAL", w.yield, w.writesStopped(),
			undo("resume writes on "+s.cluster, w.resumeWrites)), nil
	case sdr.PartFence:
		return step("fence", "stop writes on all servers of "+s.cluster, w.fence, w.fenced(),
			undo("resume writes on "+s.cluster, w.resumeWrites)), nil
	case sdr.PartTake:
		return step("take over", "promote "+s.cluster+" as soon as it has all WAL of "+there, w.untilCommits(w.take), w.acceptsWrites()), nil
	case sdr.PartSeize:
		return step("take over", "promote "+s.cluster+" with the WAL that it has received", w.untilCommits(w.seize), w.acceptsWrites()), nil
	case sdr.PartFollow:
		return step("follow", "wait until "+s.cluster+" streams from "+there, w.follow, w.follows()), nil
	case sdr.PartDissolve:
		return step("forget the partner", "remove the partner record of "+s.cluster, w.revoking(w.dissolve),
			w.postcondition("there is no partner", func(st sdr.State) bool { return st.Role == sdr.RoleAlone },
				w.revoked), undo("record "+there+" as the partner again", w.offer)), nil
	case sdr.PartLeave:
		return step("leave", "stop replication to "+s.cluster+" and keep it read-only", w.revoking(w.leave),
			w.postcondition("the site has no replication source", func(st sdr.State) bool {
				return (st.Role == sdr.RoleAlone || st.Role == sdr.RoleOld) && !st.Writable
			}, w.revoked),
			undo("make "+s.cluster+" follow "+there+" again", w.join)), nil
	}
	return nil, nil // there are no temporary changes to clean up
}

// postcondition returns a check that waits up to settleTime for the site's state to satisfy a
// condition. The optional trailing arguments are additional conditions. Each returns "" if it is
// met, and otherwise describes what is missing.
func (w work) postcondition(what string, holds func(sdr.State) bool, also ...func(context.Context, sdr.State) string) plan.Check {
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

// knows checks that this site has recorded all of the other site's servers, and returns a message
// that names the missing ones. It returns "" if none is missing or the other site is unreachable.
func (w work) knows(ctx context.Context, st sdr.State) string {
	there, err := w.other.Look(ctx)
	if err != nil || w.recorded.Load() || len(st.Unknown(there)) == 0 {
		return ""
	}
	return fmt.Sprintf("%s does not know the servers of %s at %v", w.cluster, w.other.Name(), st.Unknown(there))
}

// learn records the other site's current servers before this cluster starts to depend on them.
// Errors are ignored, because the recorded addresses may be sufficient.
func (w work) learn(ctx context.Context) {
	if there, err := w.other.Look(ctx); err == nil && hasAddresses(&there) {
		_, _ = w.Site.learn(ctx, ha.Source{Cluster: w.other.Name(), Addresses: there.Addresses()})
	}
}

func (w work) writesStopped() plan.Check {
	return w.postcondition("no server accepts writes", func(st sdr.State) bool {
		return !st.Writable && (st.Role == sdr.RoleYielded || st.Role == sdr.RoleStandby) && st.Partner == w.other.Name()
	})
}

func (w work) acceptsWrites() plan.Check {
	return w.postcondition("it accepts writes", func(st sdr.State) bool {
		return st.Writable && (st.Role == sdr.RolePrimary || st.Role == sdr.RoleAlone)
	}, w.commits)
}

func (w work) follows() plan.Check {
	return plan.Check{
		What:   "all running servers are streaming",
		Within: settleTime,
		Look: plan.Holds{What: "status of " + w.cluster, Ask: func(ctx context.Context) (string, error) {
			st, err := w.status(ctx)
			if err != nil {
				return "", err
			}
			if _, _, why := countStreaming(&st, w.other.Name()); why != "" {
				return why, nil
			}
			return w.knows(ctx, stateOf(&st, time.Now())), nil
		}},
	}
}

// countStreaming counts the running members that stream the other cluster's WAL. It also returns a
// description of what is still missing, or "" if nothing is.
func countStreaming(st *ha.ClusterStatus, source string) (have, of int, why string) {
	var timeline uint32 // the main standby's timeline
	for _, m := range st.Members {
		if m.Name == st.Primary {
			timeline = m.Status.Timeline
		}
	}
	for _, m := range st.Members {
		if !m.Alive {
			continue
		}
		// A member that has not yet learned that its data must be replaced is still streaming the
		// old database, or the old timeline.
		current := m.Status.SystemID == st.SystemID && m.Status.Timeline >= timeline
		of++
		if m.Status.Streaming && m.Status.State != ha.StateRebuilding && current {
			have++
		}
	}
	switch f := st.Source; {
	case f == nil || f.Cluster != source || len(f.Addresses) == 0:
		return have, of, st.Cluster + " does not follow " + source
	case f.Main == "" || !f.Streams || !f.Status.Writable:
		return have, of, "it is not streaming from the primary of " + source
	case f.KeepsWrites(timeline): // the site still counts as stepped down, and the next task would be refused
		return have, of, "it has not received WAL from the primary of " + source + " yet"
	case have < of:
		return have, of, fmt.Sprintf("%d of %d servers are streaming", have, of)
	}
	return have, of, ""
}

// source describes the other cluster with the current addresses of its servers. It waits for
// managers that have just started to publish their addresses.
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
				return src, nil // the other site's remaining servers can be found through its standbys
			}
			return ha.Source{}, fmt.Errorf("hasite: %s does not report the addresses of its servers", w.other.Name())
		case <-again.C:
		}
	}
}

// submit submits a request unless its goal is already met. If an earlier run has already submitted
// the request, submit waits for that request to finish. If the cluster meanwhile discovers that its
// partner was promoted, it may reject a request meant for a primary cluster. In that case the
// request is submitted once more. If the store is unreachable, submit fails immediately, because
// the operator may have to proceed without the site.
func (w work) submit(ctx context.Context, done func(*ha.ClusterStatus) bool, give func() error) error {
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

// awaitLeader waits until the cluster has a leader that can carry out a request. After a leader
// fails, the cluster is briefly without one. If no new leader appears, awaitLeader gives up and
// lets the request fail.
func (w work) awaitLeader(ctx context.Context) {
	late, cancel := context.WithTimeout(ctx, settleTime)
	defer cancel()
	for st := range w.admin.Watch(late) {
		if st.Source == nil && st.Primary != "" || st.Source != nil && st.Source.Main != "" {
			return
		}
	}
}

// promote requests the promotion of the cluster. It does nothing if the done callback returns true.
func (w work) promote(ctx context.Context, done func(*ha.ClusterStatus) bool, give func() error) error {
	if _, err := w.status(ctx); err != nil {
		return err
	}
	w.awaitLeader(ctx)
	return w.submit(ctx, done, give)
}

const reason = "disaster recovery between sites"

func (w work) offer(ctx context.Context, _ func(plan.Advance)) error {
	src, err := w.source(ctx)
	if err != nil {
		return err
	}
	w.recorded.Store(true)
	return w.admin.SetPartner(ctx, ha.PartnerSpec{Partner: &src, Reason: reason})
}

func (w work) dissolve(ctx context.Context, _ func(plan.Advance)) error {
	return w.submit(ctx, func(st *ha.ClusterStatus) bool { return st.Partner == nil },
		func() error { return w.admin.SetPartner(ctx, ha.PartnerSpec{Reason: reason}) })
}

func (w work) join(ctx context.Context, say func(plan.Advance)) error {
	src, err := w.source(ctx)
	if err != nil {
		return err
	}
	err = w.submit(ctx, func(st *ha.ClusterStatus) bool {
		f := st.Source
		if slices.Contains(stateOf(st, time.Now()).OpenCodes, cause.SourceDiffers) {
			return false // the task has asked for consent
		}
		return f != nil && !f.KeepWrites && f.Cluster == src.Cluster && same(f.Addresses, src.Addresses)
	}, func() error {
		_, err := w.admin.FollowCluster(ctx, ha.FollowSpec{Source: src, Force: true, Replace: true, Reason: reason})
		return err
	})
	if err == nil {
		err = w.awaitStreaming(ctx, say)
	}
	if source := siteOf(w.other); source != nil && err == nil {
		source.retryLogins(ctx, w.Site)
	}
	return err
}

// follow completes a switchover at the old primary site. It allows this site's data to be rewound
// or replaced. No data can be lost, because the other site received all WAL before it took over.
func (w work) follow(ctx context.Context, say func(plan.Advance)) error {
	if there, err := w.other.Look(ctx); err == nil && there.Writable && !there.Seized {
		st, err := w.status(ctx)
		if err == nil && st.Source != nil && st.Source.KeepWrites {
			_, err = w.admin.FollowCluster(ctx, ha.FollowSpec{Source: st.Source.Source, Force: true, Reason: reason})
		}
		if err != nil {
			return err
		}
	}
	return w.awaitStreaming(ctx, say)
}

// awaitStreaming waits until all running members are streaming, no matter how long they take to
// copy the data. It reports the number of streaming members as progress.
func (w work) awaitStreaming(ctx context.Context, say func(plan.Advance)) error {
	if _, err := w.status(ctx); err != nil {
		return err
	}
	w.learn(ctx)
	w.recorded.Store(true)
	watch, cancel := context.WithCancel(ctx)
	defer cancel()
	told := -1
	for st := range w.admin.Watch(watch) {
		have, of, why := countStreaming(&st, w.other.Name())
		if why == "" {
			return nil
		}
		if have != told {
			told = have
			say(plan.Advance{Text: why, Part: float64(have) / float64(max(of, 1))})
		}
	}
	return fmt.Errorf("hasite: while waiting for %s to follow %s: %w", w.cluster, w.other.Name(), context.Cause(ctx))
}

// yield stops writes for a switchover and makes this cluster a standby of the other site.
func (w work) yield(ctx context.Context, _ func(plan.Advance)) error {
	src, err := w.source(ctx)
	if err != nil {
		return err
	}
	w.awaitLeader(ctx)
	return w.submit(ctx, func(st *ha.ClusterStatus) bool { return st.Source != nil && st.Source.Cluster == src.Cluster }, func() error {
		_, err := w.admin.FollowCluster(ctx, ha.FollowSpec{Source: src, KeepWrites: true, Reason: reason})
		return err
	})
}

// resumeWrites makes a cluster that has stepped down the primary again. The other cluster has
// already rejected the switchover.
func (w work) resumeWrites(ctx context.Context, _ func(plan.Advance)) error {
	st, err := w.Look(ctx)
	if err != nil {
		return err
	}
	return w.promote(ctx, func(st *ha.ClusterStatus) bool { return st.Source == nil }, func() error {
		_, err := w.admin.PromoteCluster(ctx, ha.PromoteClusterSpec{SourceStopped: true, UpTo: st.End, Reason: "a switchover of sites is taken back"})
		return err
	})
}

// isPromoted reports whether the cluster has been promoted. It first waits for any request from an
// earlier run to finish. A true result does not mean that the primary has already reported itself
// as writable.
func (w work) isPromoted(ctx context.Context) (promoted bool, err error) {
	err = w.submit(ctx, func(st *ha.ClusterStatus) bool {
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
		return fmt.Errorf("hasite: cannot get the end of the WAL of %s: %w", w.other.Name(), err)
	}
	if st.Role != sdr.RoleYielded || st.End == 0 {
		return fmt.Errorf("hasite: %s has not stepped down: its role is %q", w.other.Name(), st.Role)
	}
	w.learn(ctx) // record the other site as the partner of this primary cluster
	return w.promote(ctx, func(st *ha.ClusterStatus) bool { return st.Source == nil && st.Writable }, func() error {
		_, err := w.admin.PromoteCluster(ctx, ha.PromoteClusterSpec{SourceStopped: true, UpTo: st.End, Reason: "switchover of sites"})
		return err
	})
}

// seize promotes the cluster with the WAL that it has, after fetching whatever the other site's
// servers can still send.
func (w work) seize(ctx context.Context, _ func(plan.Advance)) error {
	if promoted, err := w.isPromoted(ctx); promoted || err != nil {
		return err
	}
	w.learn(ctx) // the addresses are needed to detect when the other site comes back
	return w.promote(ctx, func(st *ha.ClusterStatus) bool { return st.Source == nil && st.Writable }, func() error {
		const why = "failover of sites"
		_, err := w.admin.PromoteCluster(ctx, ha.PromoteClusterSpec{SourceStopped: true, Reason: why})
		if !errors.Is(err, ha.ErrRefused) {
			return err
		}
		// The operator has accepted data loss, but was warned about diverging databases only if the
		// other site was declared lost. So do not force the promotion while that site is reachable
		// and accepts writes. This can happen even after fencing, if a server runs without a
		// manager.
		if _, lerr := w.other.Look(ctx); lerr == nil && errors.Is(err, ha.ErrOtherWrites) {
			return fmt.Errorf("hasite: a server of %s was not fenced; stop it manually and resume, or fail over without that site: %w", w.other.Name(), err)
		}
		_, err = w.admin.PromoteCluster(ctx, ha.PromoteClusterSpec{SourceStopped: true, Force: true, Reason: why})
		return err
	})
}

func (w work) leave(ctx context.Context, _ func(plan.Advance)) error {
	// A former primary site still has its partner record, which would apply again after a promotion.
	// The status of a standby cluster does not show that record, and the request is refused if there is none.
	if err := w.admin.SetPartner(ctx, ha.PartnerSpec{Reason: reason}); err != nil && !errors.Is(err, ha.ErrRefused) {
		return err
	}
	return w.submit(ctx, func(st *ha.ClusterStatus) bool { return st.Source != nil && len(st.Source.Addresses) == 0 }, func() error {
		_, err := w.admin.FollowCluster(ctx, ha.FollowSpec{Source: ha.Source{Cluster: w.other.Name()}, Hold: true, Reason: reason})
		return err
	})
}
