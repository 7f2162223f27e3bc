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

// Clusters lists the clusters that a store knows, sorted by name. [Admin.Status]
// tells more of each.
func Clusters(ctx context.Context, store dcs.Store) ([]string, error) {
	names, err := dcs.Names(ctx, store, "")
	if err != nil {
		return nil, fmt.Errorf("ha: list clusters: %w", err)
	}
	var out []string
	for _, name := range names {
		if !validName(name) {
			continue // another program's
		}
		k := KeysOf(name)
		parts, err := dcs.Names(ctx, store, k.all())
		if err != nil {
			return nil, fmt.Errorf("ha: list clusters: %w", err)
		}
		var state []string
		if slices.Contains(parts, "state") {
			if state, err = stateKeys(ctx, store, k); err != nil {
				return nil, fmt.Errorf("ha: list clusters: %w", err)
			}
		}
		if len(state) > 0 || slices.Contains(parts, "history") {
			out = append(out, name)
		}
	}
	return out, nil
}

// stateKeys lists the state records of a cluster, except the one that outlives it.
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

// Forget deletes everything that the store has of the cluster, so that a new one can
// begin under its name, and nothing else: servers and data stay as they are. It is
// for clusters whose data were deleted, or that are not wanted any more. Name is the
// cluster's name once more, against mistakes. It is refused while a node of the
// cluster lives; [Admin.Plan] of an OrderForget shows what is known of it. One that
// was interrupted is ended by another.
//
// Where members have saved the records (see [RecordSaver]), one small record stays in the
// store, so that they do not bring the cluster back.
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

// all is the prefix of everything that the store has of a cluster, also of what
// other releases keep there.
func (k Keys) all() string { return k.cluster + "/" }

// salvage reads what can be read: who wants to forget a cluster need not understand
// each record.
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

// leftovers reads all that the store has of the cluster.
func (a *Admin) leftovers(ctx context.Context) (dcs.Snapshot, error) {
	if !validName(a.cluster) { // the prefix of no name is that of all
		return dcs.Snapshot{}, &RefusedError{Order: OrderForget, Why: fmt.Sprintf("%q is no name of a cluster", a.cluster)}
	}
	s, err := a.store.Load(ctx, a.keys.all())
	if err != nil {
		return s, fmt.Errorf("ha: read records of %s: %w", a.cluster, err)
	}
	s.Entries = slices.DeleteFunc(slices.Clone(s.Entries), func(e dcs.Entry) bool { return e.Key == a.keys.forgotten() })
	return s, nil
}

// voidSaved makes txn void the copies of the records c that members have saved.
func (a *Admin) voidSaved(ctx context.Context, txn *dcs.Txn, c *Cluster) error {
	if c.Identity.SystemID == "" || !slices.ContainsFunc(c.Members, func(m Member) bool { return m.Status.Saves }) {
		return nil
	}
	s, err := a.store.Load(ctx, a.keys.forgotten())
	if err != nil {
		return fmt.Errorf("ha: read records of %s: %w", a.cluster, err)
	}
	was := a.keys.salvage(s)
	forgotten := append(was.Forgotten, c.Identity.SystemID)
	txn.If = append(txn.If, dcs.Cond{Key: a.keys.forgotten(), Modified: was.ForgottenRev})
	txn.Then = append(txn.Then, dcs.Op{Key: a.keys.forgotten(), Value: encode(forgotten)})
	return nil
}

// forgetPlan is the plan to forget a cluster of which the store has this.
func forgetPlan(k Keys, s dcs.Snapshot, o Order) Plan {
	p := MakePlan(k.cluster, k.salvage(s), o, nil)
	switch leased := slices.IndexFunc(s.Entries, func(e dcs.Entry) bool { return e.Lease != 0 }); {
	case len(s.Entries) == 0:
		p.Steps, p.Refused = nil, fmt.Sprintf("the store has no cluster %q", k.cluster)
	case p.Refused == "" && leased >= 0:
		p.Refused = fmt.Sprintf("%s is in use until its lease ends", s.Entries[leased].Key)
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
		"leave the members' servers and data as they are",
	}
	if r := &c.Reign; r.Term != 0 && !r.Released {
		p.Risk = fmt.Sprintf("%s, the last primary, did not shut down cleanly: make sure that its server is not running", r.Holder)
	}
	if id := c.Identity.SystemID; id != "" {
		p.Risk = strings.TrimPrefix(fmt.Sprintf("%s; to keep the data of database %s, start %s first, and alone: the store will not know any more who has the newest", p.Risk, id, c.Reign.Holder), "; ")
	}
	if m := memberWithOtherDatabase(c); m != nil {
		p.Risk += fmt.Sprintf(". To keep database %s of %s instead, move the data directory of %s away and start it last", m.Status.SystemID, m.Name, c.Reign.Holder)
	}
	switch {
	case len(live) > 0:
		p.Refused = fmt.Sprintf("managers of %s are running; close them first", strings.Join(live, ", "))
	case c.GrantRev != 0:
		p.Refused = string(c.Grant.Holder) + ": holds the grant until its lease runs out"
	case p.Order.Confirm != p.Cluster:
		p.Refused = fmt.Sprintf("to confirm, give the cluster's name: it is %q, not %q", p.Cluster, p.Order.Confirm)
	}
}

// forgetAtOnce is how many conditions and changes one transaction has: etcd takes
// 128 of each, unless it is told otherwise.
const forgetAtOnce = 100

// forget carries the plan out. What makes a cluster goes in one transaction, which
// fails when a node has come meanwhile; who comes later finds a new cluster, whose
// records are left alone.
func (a *Admin) forget(ctx context.Context, p Plan) (Answer, error) {
	all, err := a.leftovers(ctx)
	if err != nil {
		return Answer{}, err
	}
	now := forgetPlan(a.keys, all, p.Order)
	if now.State != p.State {
		return Answer{}, fmt.Errorf("ha: apply %s to %s: %w", p.Order.Kind, a.cluster, ErrPlanStale)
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
	// What belongs to the cluster first, then its members, then its past.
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
		return Answer{}, fmt.Errorf("ha: apply %s to %s: %w", p.Order.Kind, a.cluster, err)
	}
	return Answer{Code: AnswerDone}, nil
}

// sweep deletes what is left of a cluster that was read at one revision and forgotten
// at another. What came between the two goes as well, unless it is a node's.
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
			return e.Modified > gone || e.Lease != 0 || len(early) > 0 && e.Modified > read
		})
		switch {
		case len(old) == 0 && len(early) > 0:
			return &RefusedError{Order: OrderForget, Failed: true, Why: fmt.Sprintf(
				"the records are deleted, but managers that started at that moment still use them: restart that of %s", strings.Join(early, ", "))}
		case len(old) == 0:
			return nil
		}
		var txn dcs.Txn
		deleteOf(&txn, old)
		if _, err := a.store.Commit(ctx, txn); err != nil && !errors.Is(err, dcs.ErrConflict) {
			return err // a conflict is with a new cluster, which has begun to write there
		}
	}
}

// weight orders records by how much they make a cluster.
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

// deleteOf adds as many entries as there is room for, as they are.
func deleteOf(txn *dcs.Txn, entries []dcs.Entry) {
	for _, e := range entries[:min(len(entries), max(1, forgetAtOnce-len(txn.If)))] {
		txn.If = append(txn.If, dcs.Cond{Key: e.Key, Modified: e.Modified})
		txn.Then = append(txn.Then, dcs.Op{Key: e.Key, Delete: true})
	}
}

// SettingsChange is one change of a cluster's settings while it ran.
type SettingsChange struct {
	ID     int      `json:"id"` // counts the cluster's changes, from 1
	By     string   `json:"by"`
	Why    string   `json:"why,omitempty"`
	Wall   int64    `json:"wall"` // Unix nanoseconds by the asker's clock
	Before Settings `json:"before"`
	After  Settings `json:"after"`
	Undoes int      `json:"undoes,omitempty"` // it puts back what was before that change
}

// KeptChanges is how many changes of the settings a cluster remembers.
const KeptChanges = 16

// Changes returns the newest changes of the cluster's settings, [KeptChanges]
// at most, oldest first.
func (a *Admin) Changes(ctx context.Context) ([]SettingsChange, error) {
	c, err := a.load(ctx)
	if err != nil {
		return nil, err
	}
	return c.Changes, nil
}

// RollBack puts the settings back to what they were before a change, as a new
// change: what came after it is undone, too. It is refused when that change is
// not remembered any more, or when what was before is not valid now.
func (a *Admin) RollBack(ctx context.Context, change int, why string) error {
	_, err := a.do(ctx, Order{Kind: OrderConfig, Undo: change, Reason: why})
	return err
}

// undo finds the settings that an order to undo a change wants.
func (p *Plan) undo(c *Cluster) {
	if p.Order.Undo == 0 || p.Order.Settings != nil {
		return
	}
	for i := range c.Changes {
		if ch := &c.Changes[i]; ch.ID == p.Order.Undo {
			before := ch.Before
			p.Order.Settings = &before
			p.Steps = []string{fmt.Sprintf("put back what was before change %d of %s", ch.ID, ch.By)}
			return
		}
	}
	p.Refused = fmt.Sprintf("change %d is not on record", p.Order.Undo)
	if n := len(c.Changes); n > 0 {
		p.Refused += fmt.Sprintf("; there are %d to %d", c.Changes[0].ID, c.Changes[n-1].ID)
	}
}

// changeOp adds a change of the settings to those that are remembered.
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
