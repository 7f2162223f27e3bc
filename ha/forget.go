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
)

// Clusters lists the clusters in a store, sorted by name. Use [Admin.Status] for details.
func Clusters(ctx context.Context, store dcs.Store) ([]string, error) {
	names, err := dcs.Names(ctx, store, "")
	if err != nil {
		return nil, fmt.Errorf("ha: cannot list clusters: %w", err)
	}
	var out []string
	for _, name := range names {
		if !validName(name) {
			continue // belongs to another program
		}
		k := KeysOf(name)
		parts, err := dcs.Names(ctx, store, k.all())
		if err != nil {
			return nil, fmt.Errorf("ha: cannot list clusters: %w", err)
		}
		var state []string
		if slices.Contains(parts, "state") {
			if state, err = stateKeys(ctx, store, k); err != nil {
				return nil, fmt.Errorf("ha: cannot list clusters: %w", err)
			}
		}
		if len(state) > 0 || slices.Contains(parts, "history") {
			out = append(out, name)
		}
	}
	return out, nil
}

// stateKeys lists the state records of a cluster, except the record that remains after the cluster
// is deleted.
func stateKeys(ctx context.Context, store dcs.Store, k Keys) ([]string, error) {
	s, err := store.Load(ctx, k.State())
	var keys []string
	for _, e := range s.Entries {
		if e.Key != k.forgotten() {
			keys = append(keys, e.Key)
		}
	}
	return keys, err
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
	if !validName(a.cluster) { // an invalid name could match other clusters' keys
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
	if c.Identity.SystemID == "" || !slices.ContainsFunc(c.Members, func(m Member) bool { return m.Status.Saves }) {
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

// memberWithOtherDatabase returns a member whose data is not the cluster's database, or nil.
func memberWithOtherDatabase(c *Cluster) *Member {
	for i := range c.Members {
		if m := &c.Members[i]; c.Reign.Holder != "" && m.Status.SystemID != "" && m.Status.SystemID != c.Identity.SystemID {
			return m
		}
	}
	return nil
}

func (p *Plan) planForget(c *Cluster) {
	var all, live []string
	for i := range c.Members {
		m := &c.Members[i]
		if all = append(all, string(m.Name)); m.Alive() {
			live = append(live, string(m.Name))
		}
	}
	p.Steps = []string{
		fmt.Sprintf("delete all records of %s in the store: members (%s), settings, history up to term %d", p.Cluster, strings.Join(all, ", "), c.Reign.Term),
		"leave the members' servers and data unchanged",
	}
	if r := &c.Reign; r.Term != 0 && !r.Released {
		p.Risk = fmt.Sprintf("%s, the last primary, did not shut down cleanly: make sure that its server is not running", r.Holder)
	}
	if id := c.Identity.SystemID; id != "" {
		p.Risk = strings.TrimPrefix(fmt.Sprintf("%s; to keep the data of database %s, start %s before any other member: the store will no longer know which member has the newest data", p.Risk, id, c.Reign.Holder), "; ")
	}
	if m := memberWithOtherDatabase(c); m != nil {
		p.Risk += fmt.Sprintf(". To keep database %s of %s instead, move the data directory of %s away and start it last", m.Status.SystemID, m.Name, c.Reign.Holder)
	}
	switch {
	case len(live) > 0:
		p.Refused = fmt.Sprintf("managers of %s are running; stop them first", strings.Join(live, ", "))
	case c.GrantRev != 0:
		p.Refused = string(c.Grant.Holder) + ": holds the leader lock until its lease expires"
	case p.Order.Confirm != p.Cluster:
		p.Refused = fmt.Sprintf("to confirm, enter the cluster's name: it is %q, not %q", p.Cluster, p.Order.Confirm)
	}
}

// forgetAtOnce is the maximum number of conditions, and of operations, in one transaction. etcd
// accepts 128 of each by default.
const forgetAtOnce = 100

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
	// Delete the cluster-wide records first, then the members', then the history.
	slices.SortStableFunc(all.Entries, func(x, y dcs.Entry) int { return a.keys.weight(x.Key) - a.keys.weight(y.Key) })
	deleteOf(&txn, all.Entries)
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

// sweep deletes a cluster's remaining records. This includes records written between revision
// "read", at which the cluster was read, and revision "gone", at which it was deleted. Records of a
// running manager are kept.
func (a *Admin) sweep(ctx context.Context, read, gone dcs.Revision) error {
	for {
		rest, err := a.leftovers(ctx)
		if err != nil {
			return err
		}
		var early []string
		for _, m := range a.keys.salvage(rest).Members {
			if m.Alive() && m.SessionRev <= gone {
				early = append(early, string(m.Name))
			}
		}
		old := slices.DeleteFunc(slices.Clone(rest.Entries), func(e dcs.Entry) bool {
			return e.Modified > gone || e.Lease != 0 || (len(early) > 0 && e.Modified > read)
		})
		switch {
		case len(old) == 0 && len(early) > 0:
			return &RefusedError{Order: OrderForget, Failed: true, Why: fmt.Sprintf(
				"the records were deleted, but managers that started at that moment still use them; restart the manager of %s", strings.Join(early, ", "))}
		case len(old) == 0:
			return nil
		}
		var txn dcs.Txn
		deleteOf(&txn, old)
		if _, err := a.store.Commit(ctx, txn); err != nil && !errors.Is(err, dcs.ErrConflict) {
			return err // a conflict only means that a new cluster has started writing there
		}
	}
}

// weight ranks a record for deletion; the records that define the cluster come first.
func (k Keys) weight(key string) int {
	name, state := strings.CutPrefix(key, k.State())
	switch {
	case !state:
		return 2
	case strings.Contains(name, "/"):
		return 1
	}
	return 0
}

// deleteOf adds as many deletions as fit into txn, each conditional on its entry's revision.
func deleteOf(txn *dcs.Txn, entries []dcs.Entry) {
	for _, e := range entries[:min(len(entries), max(1, forgetAtOnce-len(txn.If)))] {
		txn.If = append(txn.If, dcs.Cond{Key: e.Key, Modified: e.Modified})
		txn.Then = append(txn.Then, dcs.Op{Key: e.Key, Delete: true})
	}
}

// SettingsChange records one change of a running cluster's settings.
type SettingsChange struct {
	ID     int      `json:"id"` // sequence number, from 1
	By     string   `json:"by"`
	Why    string   `json:"why,omitempty"`
	Wall   int64    `json:"wall"` // Unix nanoseconds by the requester's clock
	Before Settings `json:"before"`
	After  Settings `json:"after"`
	Undoes int      `json:"undoes,omitempty"` // ID of the change that this one rolls back
}

// KeptChanges is the number of settings changes that the store keeps.
const KeptChanges = 16

// Changes returns the latest changes of the cluster's settings, at most [KeptChanges], oldest
// first.
func (a *Admin) Changes(ctx context.Context) ([]SettingsChange, error) {
	c, err := a.load(ctx)
	if err != nil {
		return nil, err
	}
	return c.Changes, nil
}

// RollBack restores the settings from before a change, which also undoes all later changes. The
// rollback is recorded as a new change. It is rejected if that change is no longer stored, or if
// the old settings are no longer valid.
func (a *Admin) RollBack(ctx context.Context, change int, why string) error {
	_, err := a.do(ctx, Order{Kind: OrderConfig, Undo: change, Reason: why})
	return err
}

// undo looks up the settings that a rollback restores.
func (p *Plan) undo(c *Cluster) {
	if p.Order.Undo == 0 || p.Order.Settings != nil {
		return
	}
	for i := range c.Changes {
		if ch := &c.Changes[i]; ch.ID == p.Order.Undo {
			before := ch.Before
			p.Order.Settings = &before
			p.Steps = []string{fmt.Sprintf("restore the settings from before change %d of %s", ch.ID, ch.By)}
			return
		}
	}
	p.Refused = fmt.Sprintf("change %d is not in the history", p.Order.Undo)
	if n := len(c.Changes); n > 0 {
		p.Refused += fmt.Sprintf("; the history has changes %d to %d", c.Changes[0].ID, c.Changes[n-1].ID)
	}
}

// changeOp appends a change to the stored list of settings changes.
func (p *Plan) changeOp(k Keys, c *Cluster, by Issue) (dcs.Cond, dcs.Op) {
	next := SettingsChange{
		ID: 1, By: by.Actor, Why: p.Order.Reason, Wall: by.Wall, Before: c.Settings, After: *p.Order.Settings, Undoes: p.Order.Undo,
	}
	if n := len(c.Changes); n > 0 {
		next.ID = c.Changes[n-1].ID + 1
	}
	all := append(append(make([]SettingsChange, 0, len(c.Changes)+1), c.Changes...), next)
	all = all[max(0, len(all)-KeptChanges):]
	return dcs.Cond{Key: k.changes(), Modified: c.ChangesRev}, dcs.Op{Key: k.changes(), Value: encode(all)}
}
