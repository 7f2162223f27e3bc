// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package params

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
)

// Record is what the store holds for a cluster. The zero value describes a cluster whose values were
// never changed.
type Record struct {
	// Version increases with every write. Unlike a revision, it survives the loss of the store.
	Version int64 `json:"version"`
	// Current holds the values of all members except the one that runs a trial.
	Current Set `json:"current"`
	// Trial is nil unless a change is waiting for its first restart.
	Trial *Trial `json:"trial,omitempty"`
	// Changes lists the latest [ha.KeptChanges] changes, oldest first.
	Changes []Change `json:"changes,omitempty"`
}

// Trial holds values that only one member has received, because they need a restart.
type Trial struct {
	Member ha.MemberID `json:"member"`
	Set    Set         `json:"set"`
}

// Change records who changed the cluster's values, and how.
type Change struct {
	ID     int       `json:"id"` // sequence number, from 1
	By     string    `json:"by"`
	Why    string    `json:"why,omitempty"`
	Time   time.Time `json:"time"`
	Before Set       `json:"before"`
	After  Set       `json:"after"`
	// Failure explains why the change was rolled back. It is empty for all other changes.
	Failure string `json:"failure,omitempty"`
}

// Latest returns the cluster's values, including those of a trial.
func (r *Record) Latest() Set {
	if r.Trial != nil {
		return r.Trial.Set
	}
	return r.Current
}

func (r *Record) isTrying(m ha.MemberID) bool { return r.Trial != nil && r.Trial.Member == m }

// setFor returns the cluster's values for one member.
func (r *Record) setFor(m ha.MemberID) Set {
	if r.isTrying(m) {
		return r.Trial.Set
	}
	return r.Current
}

func (r *Record) lastChange() Change {
	if len(r.Changes) == 0 {
		return Change{}
	}
	return r.Changes[len(r.Changes)-1]
}

// withChange returns the record after a change. If first is empty, all members receive the change at
// once. The version is at least the time of the change, so that a change made in an empty store wins
// over the record that an absent member has saved.
func (r Record) withChange(c Change, first ha.MemberID) Record {
	c.ID, c.Before = r.lastChange().ID+1, r.Latest()
	if !c.Before.Equal(c.After) {
		r.Changes = append(slices.Clone(r.Changes[max(0, len(r.Changes)+1-ha.KeptChanges):]), c)
	}
	r.Version, r.Trial = max(r.Version+1, c.Time.UnixMilli()), &Trial{Member: first, Set: c.After}
	if first == "" {
		r.Current, r.Trial = c.After, nil
	}
	return r
}

// afterTrial returns the record after its trial has ended. An empty failure means success.
func (r Record) afterTrial(failure string) Record {
	if failure == "" {
		r.Current = r.Trial.Set
	} else {
		r.Changes = r.withFailure(fmt.Sprintf("%s: %s", r.Trial.Member, failure))
	}
	r.Version, r.Trial = r.Version+1, nil
	return r
}

// withFailure returns the changes with a failure recorded in those that the trial consists of. Later
// changes that needed no restart have reached all members, and stay.
func (r *Record) withFailure(failure string) []Change {
	changes, lost := slices.Clone(r.Changes), changedKeys(r.Current, r.Trial.Set)
	marked := false
	for i, c := range slices.Backward(changes) {
		keys := changedKeys(c.Before, c.After)
		kept := slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return slices.Contains(lost, key) })
		if len(kept) == len(keys) {
			continue
		}
		changes[i].Failure, marked = failure, true
		if len(kept) > 0 {
			changes[i].Failure += "; this does not affect " + strings.Join(kept, ", ")
		}
		lost = slices.DeleteFunc(lost, func(key string) bool { return slices.Contains(keys, key) })
	}
	if !marked && len(changes) > 0 { // the history no longer has the trial's change
		changes[len(changes)-1].Failure = failure
	}
	return changes
}

// rolledBackSince returns the latest change that was rolled back after an earlier version of the
// record, or the zero value.
func (r *Record) rolledBackSince(earlier *Record) Change {
	for _, c := range slices.Backward(r.Changes) {
		if slices.ContainsFunc(earlier.Changes, func(e Change) bool { return e.ID == c.ID && e.Failure != c.Failure }) {
			return c
		}
	}
	return Change{}
}

// Review is one member's answer to a proposed change.
type Review struct {
	// Problems lists the reasons why the member rejects the change.
	Problems []string `json:"problems,omitempty"`
	// Restart lists the changed parameters that take effect only when the member's server restarts.
	Restart []string `json:"restart,omitempty"`
	// Overridden lists the changed parameters for which the member has a value of its own.
	Overridden []string `json:"overridden,omitempty"`
	// Hidden describes the changed rules that an earlier rule on this member may keep from applying.
	Hidden []string `json:"hidden,omitempty"`
}

// report says which version of the record a member has processed, and with what result.
type report struct {
	Version int64  `json:"version"`
	Pending bool   `json:"pending,omitempty"` // the server needs a restart
	Failure string `json:"failure,omitempty"`
}

// keys is the prefix of a cluster's keys. A proposal and its reviews expire with the lease of the
// program that made the proposal.
type keys string

func keysOf(cluster string) keys { return keys(cluster + "/parameters/") }

func (k keys) record() string              { return string(k) + "record" }
func (k keys) report(m ha.MemberID) string { return string(k) + "members/" + string(m) }
func (k keys) proposal(id string) string   { return string(k) + "proposals/" + id }
func (k keys) review(id string, m ha.MemberID) string {
	return string(k) + "reviews/" + id + "/" + string(m)
}

// decode returns the value of a key and its revision, or zero values if the key is absent.
func decode[T any](s dcs.Snapshot, key string) (v T, rev dcs.Revision, err error) {
	e, ok := s.Get(key)
	if !ok {
		return v, 0, nil
	}
	if err := json.Unmarshal(e.Value, &v); err != nil {
		return v, e.Modified, fmt.Errorf("params: cannot read record %s: %w", key, err)
	}
	return v, e.Modified, nil
}

func encode(v any) []byte {
	text, _ := json.Marshal(v) // the records contain only types that JSON supports
	return text
}

// storeTimeout limits one request to the store.
const storeTimeout = 10 * time.Second

// replace writes a key, provided that it was last changed at the given revision.
func replace(ctx context.Context, store dcs.Store, key string, rev dcs.Revision, v any, lease dcs.LeaseID) error {
	ctx, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	_, err := store.Commit(ctx, dcs.Txn{If: []dcs.Cond{{Key: key, Modified: rev}}, Then: []dcs.Op{{Key: key, Value: encode(v), Lease: lease}}})
	return err
}

// memberIn returns a member's entry in a status, or the zero value.
func memberIn(s *ha.ClusterStatus, name ha.MemberID) ha.MemberReport {
	if i := slices.IndexFunc(s.Members, func(m ha.MemberReport) bool { return m.Name == name }); i >= 0 {
		return s.Members[i]
	}
	return ha.MemberReport{}
}
