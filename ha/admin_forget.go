// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/internal/display"
	"github.com/gausskit/gausskit/ha/internal/purge"
)

// Clusters lists the clusters in a store, sorted by name. Use [Admin.Status] for details.
func Clusters(ctx context.Context, store dcs.Store) ([]string, error) {
	names, err := dcs.Names(ctx, store, "")
	var out []string
	for i := 0; i < len(names) && err == nil; i++ {
		var exists bool
		if exists, err = KeysOf(names[i]).exist(ctx, store); exists {
			out = append(out, names[i])
		}
	}
	if err != nil {
		return nil, fmt.Errorf("ha: cannot list clusters: %w", err)
	}
	return out, nil
}

// exist reports whether the store has records of the cluster, other than the one that remains after the
// cluster is deleted.
func (k Keys) exist(ctx context.Context, store dcs.Store) (bool, error) {
	if ValidateClusterName(k.cluster) != nil {
		return false, nil // belongs to another program
	}
	parts, err := dcs.Names(ctx, store, k.all())
	var state dcs.Snapshot
	if err == nil && slices.Contains(parts, "state") {
		state, err = store.Load(ctx, k.State())
	}
	return slices.Contains(parts, "history") || slices.ContainsFunc(state.Entries, func(e dcs.Entry) bool { return e.Key != k.forgotten() }), err
}

// Forget deletes all of the cluster's records from the store, so that its name can be reused.
// Servers and data are not touched. Use it for clusters whose data was deleted or that are no
// longer needed. As a safeguard, name must repeat the cluster's name. Forget is rejected while any
// of the cluster's managers is running; [Admin.Plan] with OrderForget shows what is known about the
// cluster. If it is interrupted, call it again.
//
// If members have saved the records (see [RecordSaver]), one small record stays in the store so
// that they do not restore the cluster.
func (a *Admin) Forget(ctx context.Context, name string) error {
	for try := 1; ; try++ {
		p, err := a.Plan(ctx, Order{Kind: OrderForget, Confirm: name})
		if err != nil {
			return err
		}
		if _, err = a.Apply(ctx, p); !errors.Is(err, ErrPlanStale) || try == replans || ctx.Err() != nil {
			return err
		}
	}
}

// all is the prefix of all of a cluster's keys, including those of other releases.
func (k Keys) all() string { return k.cluster + "/" }

// salvage decodes the cluster's records and skips those that cannot be parsed. A cluster can be
// deleted even if some of its records are unreadable.
func (k Keys) salvage(s dcs.Snapshot) *Cluster {
	c := &Cluster{Revision: s.Revision}
	for _, e := range s.Entries {
		if name, ok := strings.CutPrefix(e.Key, k.State()); ok {
			_ = c.decode(name, e, &Cluster{})
		}
	}
	slices.SortFunc(c.Members, func(a, b Member) int { return strings.Compare(string(a.Name), string(b.Name)) })
	return c
}

// leftovers reads all of the cluster's records.
func (a *Admin) leftovers(ctx context.Context) (dcs.Snapshot, error) {
	if ValidateClusterName(a.cluster) != nil { // an invalid name could match other clusters' keys
		return dcs.Snapshot{}, &RefusedError{Order: OrderForget, Why: fmt.Sprintf("%q is not a valid cluster name", a.cluster)}
	}
	s, err := a.store.Load(ctx, a.keys.all())
	if err != nil {
		return s, fmt.Errorf("ha: cannot read records of %s: %w", a.cluster, err)
	}
	s.Entries = slices.DeleteFunc(slices.Clone(s.Entries), func(e dcs.Entry) bool { return e.Key == a.keys.forgotten() })
	return s, nil
}

// voidSaved extends txn to invalidate the members' saved copies of the cluster's records.
func (a *Admin) voidSaved(ctx context.Context, txn *dcs.Txn, c *Cluster) error {
	if c.Identity.SystemID == "" || !c.has(func(m *Member) bool { return m.Status.Saves }) {
		return nil
	}
	s, err := a.store.Load(ctx, a.keys.forgotten())
	if err != nil {
		return fmt.Errorf("ha: cannot read records of %s: %w", a.cluster, err)
	}
	was := a.keys.salvage(s)
	forgotten := append(was.Forgotten, c.Identity.SystemID)
	txn.If = append(txn.If, dcs.Cond{Key: a.keys.forgotten(), Modified: was.ForgottenRev})
	txn.Then = append(txn.Then, dcs.Op{Key: a.keys.forgotten(), Value: encode(forgotten)})
	return nil
}

// forgetPlan returns the plan for deleting the cluster in snapshot s.
func forgetPlan(k Keys, s dcs.Snapshot, o Order) Plan {
	p := MakePlan(k.cluster, k.salvage(s), o, nil)
	switch leased := slices.IndexFunc(s.Entries, func(e dcs.Entry) bool { return e.Lease != 0 }); {
	case len(s.Entries) == 0:
		p.Steps, p.Refused = nil, fmt.Sprintf("the store has no cluster %q", k.cluster)
	case p.Refused == "" && leased >= 0:
		p.Refused = fmt.Sprintf("%s is in use until its lease expires", s.Entries[leased].Key)
	}
	return p
}

// forget executes the plan. One transaction deletes the records that define the cluster, and fails
// if a manager has started meanwhile. A manager that starts later creates a new cluster, whose
// records are left alone.
func (a *Admin) forget(ctx context.Context, p Plan) (Answer, error) {
	all, err := a.leftovers(ctx)
	if err != nil {
		return Answer{}, err
	}
	now := forgetPlan(a.keys, all, p.Order)
	if now.State != p.State {
		return Answer{}, fmt.Errorf("ha: cannot apply %s to %s: %w", p.Order.Kind, a.cluster, ErrPlanStale)
	}
	if now.Refused != "" {
		return Answer{}, &RefusedError{Order: OrderForget, Why: now.Refused}
	}
	txn := dcs.Txn{If: []dcs.Cond{{Key: a.keys.grant()}}}
	for _, m := range a.keys.salvage(all).Members {
		txn.If = append(txn.If, dcs.Cond{Key: a.keys.session(m.Name)})
	}
	for _, key := range []string{a.keys.identity(), a.keys.reign()} {
		if _, ok := all.Get(key); !ok {
			txn.If = append(txn.If, dcs.Cond{Key: key})
		}
	}
	if err := a.voidSaved(ctx, &txn, a.keys.salvage(all)); err != nil {
		return Answer{}, err
	}
	purge.Begin(&txn, all.Entries, a.keys.State())
	gone, err := a.store.Commit(ctx, txn)
	if errors.Is(err, dcs.ErrConflict) {
		err = ErrPlanStale
	}
	if err == nil {
		err = a.sweep(ctx, all.Revision, gone)
	}
	if err != nil {
		return Answer{}, fmt.Errorf("ha: cannot apply %s to %s: %w", p.Order.Kind, a.cluster, err)
	}
	return Answer{Code: AnswerDone}, nil
}

// sweep deletes the records that the first transaction has left; see [purge.Sweep].
func (a *Admin) sweep(ctx context.Context, read, gone dcs.Revision) error {
	early, err := purge.Sweep(ctx, a.store, read, gone, func() (dcs.Snapshot, []string, error) {
		rest, err := a.leftovers(ctx)
		return rest, display.Strings(a.keys.salvage(rest).namesOf(func(m *Member) bool { return m.Alive() && m.SessionRev <= gone })), err
	})
	if len(early) > 0 {
		return &RefusedError{Order: OrderForget, Failed: true, Why: fmt.Sprintf(
			"the records were deleted, but managers that started at that moment still use them; restart the manager of %s", strings.Join(early, ", "))}
	}
	return err
}
