// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package upgrade

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// Phase is how far a major upgrade of PostgreSQL, or an upgrade of openGauss's catalogs, has progressed.
type Phase string

// The phases, in order. An upgrade can move to Undone from the first two.
const (
	Preparing  Phase = "preparing"  // the primary creates the new, empty database while it serves clients
	Converting Phase = "converting" // the primary's server is stopped, and pg_upgrade runs
	Committed  Phase = "committed"  // the new database is the cluster's; the servers are starting on it
	Analyzed   Phase = "analyzed"   // the planner has statistics; some members may not be streaming, or have not passed their data check
	Done       Phase = "done"
	Undone     Phase = "undone" // the cluster stays on the old version
)

// An upgrade of openGauss passes through [Preparing] (the first scripts and the restarts), [Converting] (the
// remaining scripts), Uncommitted, [Committed] and [Done].
const (
	Uncommitted Phase = "uncommitted" // the cluster runs the new release, and waits for [Client.Commit] or [Client.Revert]
	Undoing     Phase = "undoing"     // the plan of [Client.Revert] has begun
)

// Undoable reports whether an upgrade in this phase can still be undone.
func (p Phase) Undoable() bool { return p == Preparing || p == Converting || p == Uncommitted }

// Active reports whether an upgrade in this phase is still in progress.
func (p Phase) Active() bool { return p.Undoable() || p == Committed || p == Analyzed || p == Undoing }

// Record describes a cluster's latest upgrade that changes the system catalogs. It is zero if there has been none.
type Record struct {
	Phase   Phase         `json:"phase,omitempty"`
	From    int           `json:"from,omitempty"` // major version of PostgreSQL, or catalog version of openGauss
	To      int           `json:"to,omitempty"`
	Primary ha.MemberID   `json:"primary,omitempty"` // the member that runs pg_upgrade
	By      string        `json:"by,omitempty"`
	Why     string        `json:"why,omitempty"`
	Began   time.Time     `json:"began,omitzero"`
	Copies  []ha.MemberID `json:"copies,omitempty"`  // standbys that cannot keep their table files
	Notes   []string      `json:"notes,omitempty"`   // work that is left to the operator
	Problem string        `json:"problem,omitempty"` // why the upgrade was undone, or why statistics are missing

	// FromRelease and ToRelease are set only for openGauss, as in "openGauss 6.0.1 build 84c20a90".
	FromRelease string `json:"fromRelease,omitempty"`
	ToRelease   string `json:"toRelease,omitempty"`
}

// catalogRecord is the record of an upgrade of openGauss. It has its own key, which earlier releases ignore.
type catalogRecord struct {
	Record
	Converted bool `json:"converted,omitempty"` // the new programs may have run scripts
}

const (
	storeTimeout = 10 * time.Second       // for one request to the store
	pollInterval = 200 * time.Millisecond // between reads of the store during an upgrade
	// pauseLimit is how long the pause may outlast the conversion, if the primary's server does not
	// start.
	pauseLimit = time.Minute
)

// records reads and writes the keys of an upgrade. They are outside ha.Keys.State, so managers of
// earlier releases never see them.
type records struct {
	store   dcs.Store
	cluster string
}

func (r records) prefix() string     { return r.cluster + "/upgrade/" }
func (r records) key() string        { return r.prefix() + "major" }
func (r records) catalogKey() string { return r.prefix() + "catalogs" }

// checks returns the prefix of the checks that are addressed to a member.
func (r records) checks(m ha.MemberID) string { return r.prefix() + "checks/" + string(m) + "/" }

// state is an upgrade's record together with the cluster's records, which are at least as new.
type state struct {
	Record
	revision dcs.Revision // of the Record
	entries  dcs.Snapshot // all keys of the upgrade
	catalogs catalogRecord
	cluster  *ha.Cluster
}

func (r records) load(ctx context.Context) (s state, err error) {
	ctx, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	if s.entries, err = r.store.Load(ctx, r.prefix()); err != nil {
		return s, fmt.Errorf("cannot read the upgrade record of %s: %w", r.cluster, err)
	}
	if e, ok := s.entries.Get(r.key()); ok {
		s.revision = e.Modified
		if err := json.Unmarshal(e.Value, &s.Record); err != nil {
			return s, fmt.Errorf("record %s: %w", e.Key, err)
		}
	}
	if e, ok := s.entries.Get(r.catalogKey()); ok {
		if err := json.Unmarshal(e.Value, &s.catalogs); err != nil {
			return s, fmt.Errorf("record %s: %w", e.Key, err)
		}
	}
	keys := ha.KeysOf(r.cluster)
	snapshot, err := r.store.Load(ctx, keys.State())
	if err != nil {
		return s, fmt.Errorf("cannot read the records of %s: %w", r.cluster, err)
	}
	s.cluster, err = keys.Decode(snapshot)
	return s, err
}

// replace gives an entry a new value, provided that the entry is unchanged. The other transactions are
// committed atomically with it.
func (r records) replace(ctx context.Context, e dcs.Entry, value any, others ...dcs.Txn) (dcs.Revision, error) {
	text, err := json.Marshal(value)
	if err != nil {
		return 0, err
	}
	txn := dcs.Txn{If: []dcs.Cond{{Key: e.Key, Modified: e.Modified}}, Then: []dcs.Op{{Key: e.Key, Value: text, Lease: e.Lease}}}
	for _, t := range others {
		txn.If, txn.Then = append(txn.If, t.If...), append(txn.Then, t.Then...)
	}
	ctx, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	return r.store.Commit(ctx, txn)
}

// advance stores the record in s with a new phase. Every change of phase is conditional on the record's
// revision, so an upgrade is either committed or undone, never both.
func (r records) advance(ctx context.Context, s state, to Phase, others ...dcs.Txn) (dcs.Revision, error) {
	if pause := s.cluster.Pause; s.Phase == Converting && pause.Upgrade {
		pause.Until = time.Now().Add(pauseLimit).UnixNano()
		others = append(others, ha.KeysOf(r.cluster).SetPause(s.cluster, &pause))
	}
	s.Phase = to
	return r.replace(ctx, dcs.Entry{Key: r.key(), Modified: s.revision}, s.Record, others...)
}

// await reads the store until done returns true or an error. It retries after an outage of the store
// and after a conflict.
func (r records) await(ctx context.Context, done func(state) (bool, error)) error {
	for {
		s, err := r.load(ctx)
		ok := false
		if err == nil {
			ok, err = done(s)
		}
		retry := errors.Is(err, dcs.ErrUnavailable) || errors.Is(err, dcs.ErrConflict)
		if !retry && (ok || err != nil) {
			return err
		}
		if !wait.For(ctx, pollInterval) {
			return errors.Join(context.Cause(ctx), err)
		}
	}
}
