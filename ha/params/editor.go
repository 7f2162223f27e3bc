// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package params

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// Editor reads and changes a cluster's parameters and rules. Like [ha.Admin], it needs only the store.
type Editor struct {
	store dcs.Store
	admin *ha.Admin
	actor string
	keys  keys
}

// NewEditor returns an Editor for a cluster. The actor is recorded as the author of each change.
func NewEditor(store dcs.Store, cluster, actor string) *Editor {
	return &Editor{store: store, admin: ha.NewAdmin(store, cluster, actor), actor: actor, keys: keysOf(cluster)}
}

// view is what an Editor reads from the store.
type view struct {
	status   ha.ClusterStatus
	snapshot dcs.Snapshot
	record   Record
	rev      dcs.Revision
}

// load reads the members' status last, so that it is at least as new as their reports.
func (e *Editor) load(ctx context.Context) (v view, err error) {
	ctx, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	if v.snapshot, err = e.store.Load(ctx, string(e.keys)); err != nil {
		return v, fmt.Errorf("params: cannot read the parameters of %s: %w", e.admin.Cluster(), err)
	}
	if v.record, v.rev, err = decode[Record](v.snapshot, e.keys.record()); err != nil {
		return v, err
	}
	if v.status, err = e.admin.Status(ctx); err == nil && len(v.status.Members) == 0 {
		err = fmt.Errorf("params: the store has no cluster %q", e.admin.Cluster())
	}
	return v, err
}

// Record returns the cluster's values and their history.
func (e *Editor) Record(ctx context.Context) (Record, error) {
	v, err := e.load(ctx)
	return v.record, err
}

// await reads the store until missing returns no members, and returns the last view that it read. The
// what argument says what those members have yet to do.
func (e *Editor) await(ctx context.Context, what string, missing func(*view) []ha.MemberID) (last view, _ error) {
	who := "the members"
	for {
		switch v, err := e.load(ctx); {
		case err == nil:
			last, who = v, join(missing(&v))
			if who == "" {
				return v, nil
			}
		case !errors.Is(err, dcs.ErrUnavailable):
			return last, err
		}
		if !wait.For(ctx, pollInterval) {
			return last, fmt.Errorf("params: stopped waiting for %s to %s: %w", who, what, ctx.Err())
		}
	}
}

// Plan has every running member validate a request, and returns what the request would do. No server
// uses the values yet. If a member rejects them or does not answer within 30 s, the plan is refused.
func (e *Editor) Plan(ctx context.Context, q Request) (Plan, error) {
	v, err := e.load(ctx)
	if err != nil {
		return Plan{}, err
	}
	const maxReason = 1000
	p := Plan{Cluster: e.admin.Cluster(), Version: v.record.Version, Reason: fmt.Sprintf("%.*s", maxReason, q.Reason), Restart: q.Restart}
	after := v.record.Latest().clone()
	if q.Undo != 0 {
		i := slices.IndexFunc(v.record.Changes, func(c Change) bool { return c.ID == q.Undo })
		if i < 0 {
			p.Refused = fmt.Sprintf("change %d is not in the history of the parameters and rules", q.Undo)
			return p, nil
		}
		after = v.record.Changes[i].Before.clone()
	}
	if q.Edit != nil {
		if err := q.Edit(&after); err != nil {
			return Plan{}, err
		}
	}
	if err := after.Validate(); err != nil {
		p.Refused = err.Error()
		return p, nil
	}
	p.After = after
	status, err := e.collectReviews(ctx, &p)
	if err == nil && !p.Restart && p.objections(&status) == "" {
		p.Meanwhile, err = e.meanwhile(ctx, &p, v.record.Current)
	}
	if err != nil {
		return Plan{}, fmt.Errorf("params: cannot ask the members of %s to validate the change: %w", p.Cluster, err)
	}
	p.complete(&v.record, &status)
	return p, nil
}

// meanwhile returns the part of a plan that does not have to wait for a restart, or nil if all or
// none of it must wait. The members validate that part too, because a parameter may depend on one
// that needs the restart. In that case only the rules go ahead.
func (e *Editor) meanwhile(ctx context.Context, p *Plan, current Set) (*Set, error) {
	reloadable := p.withoutRestarts(current)
	if reloadable.Equal(p.After) {
		return nil, nil
	}
	for _, part := range []Set{reloadable, {Parameters: current.Parameters, Access: p.After.Access}} {
		if part.Equal(current) {
			break
		}
		trial := Plan{After: part}
		status, err := e.collectReviews(ctx, &trial)
		if err != nil || trial.objections(&status) == "" {
			return &part, err
		}
	}
	return nil, nil
}

// collectReviews proposes the plan's values to the members, and records their answers in the plan.
func (e *Editor) collectReviews(ctx context.Context, p *Plan) (ha.ClusterStatus, error) {
	wait, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	lease, err := e.store.Grant(wait, stepTimeout+storeTimeout)
	if err != nil {
		return ha.ClusterStatus{}, err
	}
	defer func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
		defer cancel()
		_ = e.store.Revoke(ctx, lease) // otherwise the lease expires
	}()
	id := rand.Text()
	if err := replace(wait, e.store, e.keys.proposal(id), 0, p.After, lease); err != nil {
		return ha.ClusterStatus{}, err
	}
	p.Reviews = map[ha.MemberID]Review{}
	v, err := e.await(wait, "answer", func(v *view) (silent []ha.MemberID) {
		for _, m := range participants(&v.status) {
			if r, rev, err := decode[Review](v.snapshot, e.keys.review(id, m)); rev != 0 && err == nil {
				p.Reviews[m] = r
			} else {
				silent = append(silent, m)
			}
		}
		return silent
	})
	if wait.Err() != nil && ctx.Err() == nil && len(v.status.Members) > 0 {
		err = nil // the plan names the members that did not answer
	}
	return v.status, err
}

// Result describes the state after [Editor.Apply].
type Result struct {
	Change    int           `json:"change"` // ID of the latest change
	Restarted []ha.MemberID `json:"restarted,omitempty"`
	// Pending lists the servers that still need a restart.
	Pending []ha.MemberID `json:"pending,omitempty"`
	// Trial is the member whose restart the other members are waiting for, if any.
	Trial ha.MemberID `json:"trial,omitempty"`
}

// Apply stores a plan's values, waits until the running members have processed them, and restarts the
// servers if the request asked for that. It calls restarting, which may be nil, before each restart.
//
// The error matches [ha.ErrRefused] or [ha.ErrPlanStale] if nothing was changed. It matches
// [ha.ErrFailed] if the change was rolled back, a member could not apply it, or a restart failed. If
// ctx is done first, the stored change remains; plan and apply the same request again to continue.
func (e *Editor) Apply(ctx context.Context, p Plan, restarting func(ha.MemberID)) (Result, error) {
	stored, err := e.commit(ctx, &p)
	if err != nil {
		return Result{}, err
	}
	result := Result{Change: stored.lastChange().ID}
	for {
		v, err := e.settle(ctx, &stored)
		result.Pending, result.Trial = v.status.RestartOrder(), ""
		if v.record.Trial != nil {
			result.Trial = v.record.Trial.Member
			result.Pending = []ha.MemberID{result.Trial}
		}
		if err != nil || !p.Restart || len(result.Pending) == 0 {
			return result, err
		}
		// One restart may be the trial, and one may follow the primary's; see RestartOrder.
		const maxRestarts = 2
		next := result.Pending[0]
		if len(slices.DeleteFunc(slices.Clone(result.Restarted), func(m ha.MemberID) bool { return m != next })) == maxRestarts {
			return result, failed("%s still needs a restart after %d restarts; check its server's log", next, maxRestarts)
		}
		if restarting != nil {
			restarting(next)
		}
		if err := e.restart(ctx, &v.status, next); errors.Is(err, ha.ErrRefused) {
			return result, failed("the change is stored, but %s was not restarted: %v", next, err)
		} else if err != nil {
			return result, err
		}
		result.Restarted = append(result.Restarted, next)
	}
}

func failed(format string, args ...any) error {
	return &ha.RefusedError{Order: ha.OrderConfig, Failed: true, Why: fmt.Sprintf(format, args...)}
}

// commit stores a plan's values, and returns the new record.
func (e *Editor) commit(ctx context.Context, p *Plan) (Record, error) {
	if p.Cluster != e.admin.Cluster() {
		p.Refused = fmt.Sprintf("the plan is for cluster %s, not %s", p.Cluster, e.admin.Cluster())
	}
	if err := errors.Join(p.Err(), p.After.Validate()); err != nil {
		return Record{}, err
	}
	v, err := e.load(ctx)
	if err != nil {
		return Record{}, err
	}
	next := v.record.withChange(Change{By: e.actor, Why: p.Reason, Time: time.Now().UTC(), After: p.After}, p.First)
	if p.First != "" && p.Meanwhile != nil {
		if err := p.Meanwhile.Validate(); err != nil {
			return Record{}, err
		}
		next.Current = *p.Meanwhile
	}
	err = dcs.ErrConflict
	if v.record.Version == p.Version {
		err = replace(ctx, e.store, e.keys.record(), v.rev, next, 0)
	}
	if errors.Is(err, dcs.ErrConflict) {
		err = ha.ErrPlanStale
	}
	if err != nil {
		return Record{}, fmt.Errorf("params: cannot change the parameters of %s: %w", p.Cluster, err)
	}
	return next, nil
}

// Settle waits until the running members have processed the latest record. The cluster's status then
// shows which servers need a restart. Call Settle between restarts that you request yourself, with
// the record from before the first restart. The error matches [ha.ErrFailed] if that record's trial
// was rolled back or a member could not apply the values.
func (e *Editor) Settle(ctx context.Context, before Record) error {
	if before.Version == 0 {
		return nil
	}
	_, err := e.settle(ctx, &before)
	return err
}

func (e *Editor) settle(ctx context.Context, before *Record) (view, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*stepTimeout)
	defer cancel()
	var failures []string
	v, err := e.await(ctx, "apply the cluster's parameters and rules", func(v *view) (missing []ha.MemberID) {
		failures = nil
		for _, name := range participants(&v.status) {
			m := memberIn(&v.status, name)
			r, _, _ := decode[report](v.snapshot, e.keys.report(name)) // an unreadable report counts as missing
			trialEnds := v.record.isTrying(name) && !r.Pending
			switch {
			case r.Version != v.record.Version || r.Pending != m.Status.PendingRestart || m.Status.Restarting:
				missing = append(missing, name)
			case r.Failure != "":
				failures = append(failures, fmt.Sprintf("%s: %s", name, r.Failure))
			case trialEnds:
				missing = append(missing, name)
			}
		}
		return missing
	})
	undone := v.record.rolledBackSince(before)
	switch last := v.record.lastChange(); {
	case err != nil:
		return v, err
	case last.ID != before.lastChange().ID:
		return v, failed("%s has made change %d in the meantime, so no further server is restarted", last.By, last.ID)
	case undone.ID != 0:
		return v, failed("change %d was rolled back, and no other member received the values that failed. %s", undone.ID, undone.Failure)
	case len(failures) > 0:
		return v, failed("not every member could apply change %d. Override the value in that member's file, or run gausskit edit-config --server --undo %[1]d\n%s",
			last.ID, strings.Join(failures, "\n"))
	}
	return v, nil
}

// restart restarts one server, and waits until the standbys that were streaming stream again. A
// leader that cannot restart in place, such as that of a DCF group, hands over first.
func (e *Editor) restart(ctx context.Context, before *ha.ClusterStatus, name ha.MemberID) error {
	awaitStandbys := func() (view, error) {
		return e.await(ctx, "stream again", func(v *view) (missing []ha.MemberID) {
			for i := range v.status.Members {
				m := &v.status.Members[i]
				replicated := m.Name == before.Primary || memberIn(before, m.Name).Status.Streaming
				if replicated && m.Alive && m.Name != v.status.Primary && !m.Status.Streaming {
					missing = append(missing, m.Name)
				}
			}
			return missing
		})
	}
	if name == before.Primary && memberIn(before, name).Status.State != ha.StatePrimary {
		if _, err := e.admin.Switchover(ctx, ""); err != nil {
			return err
		}
		if v, err := awaitStandbys(); err != nil || !memberIn(&v.status, name).Status.PendingRestart {
			return err
		}
	}
	if _, err := e.admin.Restart(ctx, name, false, true); err != nil {
		return err
	}
	_, err := awaitStandbys()
	return err
}

// Initialize stores the first values of a new cluster, and reports whether it did. It does nothing if the
// set is empty, or if the cluster's values were ever changed. It needs no running server: each member validates
// the values when it applies them, and raises an alarm if it cannot.
func (e *Editor) Initialize(ctx context.Context, s Set, reason string) (stored bool, err error) {
	if s.Equal(Set{}) {
		return false, nil
	}
	if err := s.Validate(); err != nil {
		return false, err
	}
	err = replace(ctx, e.store, e.keys.record(), 0, Record{}.withChange(Change{By: e.actor, Why: reason, Time: time.Now(), After: s}, ""), 0)
	if errors.Is(err, dcs.ErrConflict) {
		return false, nil
	}
	return err == nil, err
}
