// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package inplace

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
)

// Action is what an operator requests.
type Action string

// The actions. A discard is not a round, because the cluster keeps running.
const (
	Restore Action = "restore"
	Undo    Action = "undo"
	Discard Action = "discard"
)

// Phase is the progress of a round.
type Phase string

// The phases, in order. A round has either Restoring or Starting.
const (
	Parking   Phase = "holding"   // the servers stop, and the managers end their nodes
	Moving    Phase = "moving"    // the members move their files
	Replacing Phase = "replacing" // the cluster's records are replaced
	Restoring Phase = "restoring" // one member restores the backup
	Starting  Phase = "starting"  // the database that was brought back is about to start
	Joining   Phase = "joining"   // the standbys copy or follow the primary
	Done      Phase = "done"
)

// parks reports whether no node may run.
func (p Phase) parks() bool { return p == Parking || p == Moving || p == Replacing }

// Database identifies one of the databases that a cluster has had, by the round that has restored it. The system
// identifier cannot do that, because openGauss keeps it in a restore.
type Database int64

// unfinished stands for the files of an interrupted attempt.
const unfinished Database = -1

// Target describes what to restore.
type Target struct {
	Time    time.Time `json:"time,omitzero"` // zero for the end of the archive
	Archive string    `json:"archive,omitempty"`
	Backup  string    `json:"backup,omitempty"`
}

const timeLayout = "2006-01-02 15:04:05.999999-07:00"

// String describes the point that the restore stops at.
func (t Target) String() string {
	if t.Time.IsZero() {
		return "the end of the archive"
	}
	return t.Time.Format(timeLayout)
}

// answers reports whether t is a result of the given request.
func (t Target) answers(q Target) bool {
	return t.Time.Equal(q.Time) && slices.Contains([]string{"", t.Archive}, q.Archive) && slices.Contains([]string{"", t.Backup}, q.Backup)
}

// Record describes the latest round. It is the zero value if there was none.
type Record struct {
	Round    int64       `json:"round"`
	Action   Action      `json:"action,omitempty"`
	Phase    Phase       `json:"phase,omitempty"`
	By       string      `json:"by,omitempty"`
	Reason   string      `json:"reason,omitempty"`
	Began    time.Time   `json:"began,omitzero"`
	Target   Target      `json:"target,omitzero"`
	Restorer ha.MemberID `json:"restorer,omitempty"`
	// Current is the database that the cluster's records describe, and Wanted is the one that the round leads to.
	Current Database `json:"current"`
	Wanted  Database `json:"wanted"`
	// Stopped is true if an operator had stopped the database that is set aside or brought back.
	Stopped bool     `json:"stopped,omitempty"`
	Members []Member `json:"members,omitempty"`
	// Formers lists the databases that can be brought back, the latest last.
	Formers []Former      `json:"formers,omitempty"`
	End     ha.RestoreEnd `json:"end,omitzero"`
	// Reported is true once a command has shown the result. Until then, a repeated request does not begin another round.
	Reported bool `json:"reported,omitempty"`
}

// Member is one member's part of a [Record].
type Member struct {
	Name ha.MemberID `json:"name"`
	// Absent is true if the round does not wait for the member. It catches up when its manager reads the record.
	Absent bool     `json:"absent,omitempty"`
	Leads  bool     `json:"leads,omitempty"` // its tags let it create a database
	Parked bool     `json:"held,omitempty"`
	Has    Database `json:"has"`
	// Lacks is true if the files that an undo would bring back were deleted. The member then copies the primary.
	Lacks   bool     `json:"lacks,omitempty"`
	Discard []string `json:"discard,omitempty"` // the IDs of the moves whose files it has yet to delete
	Problem string   `json:"problem,omitempty"`
}

// Former is a database that was set aside.
type Former struct {
	Database Database    `json:"database"`
	Until    time.Time   `json:"until"`
	Primary  ha.MemberID `json:"primary,omitempty"`
	Stopped  bool        `json:"stopped,omitempty"`
}

func (r *Record) member(name ha.MemberID) *Member {
	if i := slices.IndexFunc(r.Members, func(m Member) bool { return m.Name == name }); i >= 0 {
		return &r.Members[i]
	}
	return nil
}

// present lists the members that the round waits for and that satisfy f.
func (r *Record) present(f func(*Member) bool) (names []ha.MemberID) {
	for i := range r.Members {
		if m := &r.Members[i]; !m.Absent && f(m) {
			names = append(names, m.Name)
		}
	}
	return names
}

func (r *Record) active() bool { return r.Phase != "" && r.Phase != Done }

func (r *Record) clone() Record {
	next := *r
	next.Members, next.Formers = slices.Clone(r.Members), slices.Clone(r.Formers)
	return next
}

// keys names the keys of the cluster whose name it is.
type keys string

func (k keys) all() string                { return string(k) + "/" }
func (k keys) own() string                { return k.all() + "restore/" }
func (k keys) record() string             { return k.own() + "record" }
func (k keys) checks() string             { return k.own() + "checks/" }
func (k keys) replies(id string) string   { return k.own() + "replies/" + id + "/" }
func (k keys) events() string             { return k.own() + "history/" }
func (k keys) event(round int64) string   { return fmt.Sprint(k.events(), round) }
func (k keys) formers() string            { return k.all() + "replaced/" }
func (k keys) former(db Database) string  { return fmt.Sprint(k.formers(), db, "/") }
func (k keys) state() ha.Keys             { return ha.KeysOf(string(k)) }
func (k keys) forgotten() string          { return k.state().State() + "forgotten" }
func (k keys) pause() string              { return k.state().State() + "pause" }
func (k keys) reply(id, by string) string { return k.replies(id) + by }

// state is what the decisions know about the store.
type state struct {
	Record
	keys     keys
	revision dcs.Revision // of the record
	own      dcs.Snapshot // the record, the history, the checks and their replies
	cluster  *ha.Cluster
	entries  []dcs.Entry // all of the cluster's, while they are being replaced
}

// loadOwn reads the keys of this package, and leaves the cluster empty.
func (k keys) loadOwn(ctx context.Context, store dcs.Store) (s *state, err error) {
	s = &state{keys: k, cluster: &ha.Cluster{}}
	if s.own, err = store.Load(ctx, k.own()); err != nil {
		return nil, fmt.Errorf("cannot read the progress of the restore: %w", err)
	}
	if e, found := s.own.Get(k.record()); found {
		s.revision = e.Modified
		if err := json.Unmarshal(e.Value, &s.Record); err != nil {
			return nil, fmt.Errorf("cannot parse %s: %w", e.Key, err)
		}
	}
	return s, nil
}

// loadCluster adds the cluster's records. They are newer than the record, which every transaction requires to be unchanged.
func (s *state) loadCluster(ctx context.Context, store dcs.Store) error {
	prefix := s.keys.state().State()
	if s.Phase == Moving || s.Phase == Replacing {
		prefix = s.keys.all()
	}
	snapshot, err := store.Load(ctx, prefix)
	if err != nil {
		return fmt.Errorf("cannot read the records of %s: %w", s.keys, err)
	}
	s.entries = snapshot.Entries
	s.cluster, err = s.keys.state().Decode(snapshot)
	return err
}

func (k keys) load(ctx context.Context, store dcs.Store) (*state, error) {
	s, err := k.loadOwn(ctx, store)
	if err != nil {
		return nil, err
	}
	return s, s.loadCluster(ctx, store)
}

// guarded adds the condition that the record is unchanged to a transaction.
func (s *state) guarded(txn dcs.Txn) dcs.Txn {
	txn.If = append(txn.If, dcs.Cond{Key: s.keys.record(), Modified: s.revision})
	return txn
}

// replace adds the replacement of the record to a transaction.
func (s *state) replace(next Record, txn dcs.Txn) dcs.Txn {
	txn.Then = append(txn.Then, dcs.Op{Key: s.keys.record(), Value: encode(next)})
	return s.guarded(txn)
}

// update changes the record, and repeats that if another writer was faster.
func (k keys) update(ctx context.Context, store dcs.Store, change func(*Record)) error {
	for {
		s, err := k.loadOwn(ctx, store)
		if err != nil || s.revision == 0 {
			return err
		}
		next := s.clone()
		change(&next)
		if _, err := store.Commit(ctx, s.replace(next, dcs.Txn{})); !errors.Is(err, dcs.ErrConflict) {
			return err
		}
	}
}

func encode(v any) []byte {
	text, _ := json.Marshal(v) // the values have only types that JSON supports
	return text
}
