// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package verify

import (
	"slices"

	"github.com/gausskit/gausskit/internal/data/datacheck"
)

// Record returns the finding as a manager keeps it. allIndexed is the option of the check.
func (f Finding) Record(allIndexed bool) datacheck.Finding {
	r := datacheck.Finding{Object: datacheck.Object{Database: f.Database, Relation: f.Relation}, Cause: f.Detail, Rebuildable: f.Rebuildable}
	r.Outvoted = f.Kind == RowsDiffer
	r.Outdated = f.Kind == OutdatedPage
	r.Needs.Comparison = f.compared
	r.Files = f.File
	r.Library = f.Library
	r.Evidence = datacheck.Stable
	switch {
	case f.Rebuildable:
	case f.Kind == MissingFile:
		r.Evidence = datacheck.Absent
	case f.Kind == TruncatedFile, f.Kind == FutureTransaction, f.Kind == FutureWAL:
		r.Evidence = datacheck.Fading
	}
	if f.Part != "" {
		r.Cause = f.Part + ": " + r.Cause
	}
	switch f.Kind {
	case RowsDiffer, SequenceDiffers, OutdatedPage, ZeroedPage: // a later VACUUM can remove the evidence of a zeroed page
		r.Needs.Comparison = true
	case CorruptHeap, CorruptIndex:
		r.Needs.Checker, r.Needs.AllIndexed = true, allIndexed && f.Kind == CorruptIndex
	}
	return r
}

// Verdict returns what the check has proven about a member. It clears only damage that was known
// before the check began, because the check may have read a relation before later damage occurred.
func (r Result) Verdict(o Options, m Member, known []datacheck.Object) (v datacheck.Verdict) {
	for _, f := range r.Damage() {
		if f.Member == m.Name && !f.Undecided {
			v.Findings = append(v.Findings, f.Record(o.AllIndexed))
		}
	}
	for _, f := range r.Findings {
		if f.Member == m.Name && f.Pending() {
			v.Pending = append(v.Pending, f.Record(false))
		}
	}
	if o.Quick || o.PagesOnly || !m.Complete || r.Omitted > 0 {
		return v
	}
	allCompared := !o.Partial && !slices.ContainsFunc(r.Members, func(m Member) bool { return !m.Complete })
	for _, object := range known {
		// A member that cannot read a relation drops out of its comparison.
		var doubted, damaged bool
		for _, f := range r.Findings {
			if concerns(f, object) {
				doubted, damaged = true, damaged || f.Member == m.Name
			}
		}
		for _, u := range r.unread {
			if u.table == Table(object) {
				doubted, damaged = true, damaged || u.member == m.Name
			}
		}
		if !damaged && r.covers(o, object) {
			with := datacheck.Methods{Checker: !m.noChecker, AllIndexed: o.AllIndexed, Comparison: allCompared && !doubted}
			v.Intact = append(v.Intact, datacheck.Proof{Object: object, With: with})
		}
	}
	return v
}

// concerns reports whether a finding is about a relation, or about its whole database.
func concerns(f Finding, object datacheck.Object) bool {
	return f.Database == object.Database && (f.Relation == "" || f.Relation == object.Relation)
}

// covers reports whether the check has read a relation, or has shown that it no longer exists.
func (r Result) covers(o Options, object datacheck.Object) bool {
	switch {
	case slices.Contains(r.Closed, object.Database):
		return false
	case len(o.Tables) > 0:
		return slices.Contains(r.Tables, Table(object))
	}
	return len(o.Databases) == 0 || slices.Contains(o.Databases, object.Database)
}
