// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package datacheck

import (
	"errors"
	"fmt"
	"slices"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/message/excerpt"
)

// Object names a relation.
type Object struct {
	Database string `json:"database"`
	Relation string `json:"relation"`
}

// Name returns the name for messages.
func (o Object) Name() string {
	if o.Relation == "" {
		return fmt.Sprintf("database %q", o.Database)
	}
	return fmt.Sprintf("database %q, %s", o.Database, o.Relation)
}

// Finding is a damaged relation.
type Finding struct {
	Object
	Cause string `json:"cause"`
	// Needs is what a check must include to find this damage again.
	Needs Methods `json:"needs,omitzero"`
	// Rebuildable is true if only indexes of the relation are damaged.
	Rebuildable bool `json:"rebuildable,omitempty"`
	// Outvoted is true if the only evidence is that the other members have different rows. They may have been
	// copied from one damaged member.
	Outvoted bool `json:"outvoted,omitempty"`
	// Outdated is true if a standby has a newer page, which reading the relation here could overwrite.
	Outdated bool `json:"outdated,omitempty"`
	// Files lists the damaged files, separated by spaces. It is empty if they are not known yet.
	Files    string   `json:"files,omitempty"`
	Evidence Evidence `json:"evidence,omitempty"`
	// Library is set if the finding is no damage, but a library that the server cannot load.
	Library string `json:"library,omitempty"`
}

// Methods are the parts of a full check that do not always run.
type Methods struct {
	Checker    bool `json:"checker,omitempty"`    // the server's own checker of tables and indexes
	AllIndexed bool `json:"allIndexed,omitempty"` // the search for rows that have no index entry
	Comparison bool `json:"comparison,omitempty"` // the comparison of all members
}

func (m Methods) union(o Methods) Methods {
	return Methods{m.Checker || o.Checker, m.AllIndexed || o.AllIndexed, m.Comparison || o.Comparison}
}

// Proof says that a full check with the given methods has found no damage in a relation.
type Proof struct {
	Object
	With Methods `json:"with,omitzero"`
}

// clears reports whether the check could have found the damage.
func (p Proof) clears(f Finding) bool { return p.Object == f.Object && p.With.union(f.Needs) == p.With }

// String names the relation and the cause.
func (f Finding) String() string { return f.Name() + ": " + f.Cause }

// Verdict is the result of a check of one member.
type Verdict struct {
	Findings []Finding `json:"findings,omitempty"`
	Intact   []Proof   `json:"intact,omitempty"`
	Pending  []Finding `json:"pending,omitempty"` // see Report.Pending
}

// Limits that keep the records in the store small.
const (
	maxFindings = 100
	maxCause    = 300 // bytes
)

// applyTo returns the known damage after the verdict, with one finding for each relation.
func (v Verdict) applyTo(known []Finding) []Finding {
	known = slices.DeleteFunc(slices.Clone(known), func(f Finding) bool {
		return slices.ContainsFunc(v.Intact, func(p Proof) bool { return p.clears(f) })
	})
	for _, f := range v.Findings {
		if i := slices.Index(objectsOf(known), f.Object); i >= 0 {
			known[i].Files, known[i].Evidence = known[i].filesWith(f), max(known[i].evidence(), f.evidence())
			if known[i].Rebuildable && !f.Rebuildable {
				known[i].Cause, known[i].Rebuildable = excerpt.Shorten(f.Cause, maxCause), false
			}
			known[i].Needs = known[i].Needs.union(f.Needs)
			known[i].Outvoted = known[i].Outvoted && f.Outvoted
			known[i].Outdated = known[i].Outdated || f.Outdated
		} else if len(known) < maxFindings {
			f.Cause = excerpt.Shorten(f.Cause, maxCause)
			known = append(known, f)
		}
	}
	return known
}

func objectsOf(findings []Finding) []Object {
	var objects []Object
	for _, f := range findings {
		objects = append(objects, f.Object)
	}
	return objects
}

// Outcome reports whether a member's server is running and no check of its data is pending. The
// error is set if the data is damaged or could not be checked. A manager of an older release runs
// no checks, so its member is done as soon as its server runs.
func Outcome(s *ha.MemberStatus) (done bool, err error) {
	switch state := s.DataCheck.State; {
	case state == ha.DataCheckFailed, state == ha.DataCheckInconclusive:
		return true, errors.New(s.DataCheck.Detail)
	case state == ha.DataCheckPassed:
		return s.Running && s.ServerVersion != "", nil // a new version makes the check pending
	default:
		return s.Running && state == "", nil
	}
}
