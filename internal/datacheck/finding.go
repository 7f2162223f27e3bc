// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package datacheck

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha"
)

// Object names a relation.
type Object struct {
	Database string `json:"database"`
	Relation string `json:"relation"`
}

// Finding is a damaged relation.
type Finding struct {
	Object
	Cause string `json:"cause"`
}

// String names the relation and the cause.
func (f Finding) String() string {
	if f.Relation == "" {
		return fmt.Sprintf("database %q: %s", f.Database, f.Cause)
	}
	return fmt.Sprintf("database %q, %s: %s", f.Database, f.Relation, f.Cause)
}

// Verdict is the result of a check of one member.
type Verdict struct {
	Findings []Finding `json:"findings,omitempty"`
	// Intact lists relations that were checked in full and have no damage.
	Intact []Object `json:"intact,omitempty"`
	// Complete is true if all relations were checked in full, so Findings replaces the known damage.
	Complete bool `json:"complete,omitempty"`
}

// Limits that keep the records in the store small.
const (
	maxFindings = 100
	maxCause    = 300 // bytes
)

// applyTo returns the known damage after the verdict, with one finding for each relation.
func (v Verdict) applyTo(known []Finding) []Finding {
	known = slices.DeleteFunc(slices.Clone(known), func(f Finding) bool { return v.Complete || slices.Contains(v.Intact, f.Object) })
	for _, f := range v.Findings {
		if len(known) < maxFindings && !slices.Contains(objectsOf(known), f.Object) {
			known = append(known, Finding{f.Object, shorten(f.Cause, maxCause)})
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

func shorten(text string, limit int) string {
	if len(text) <= limit {
		return text
	}
	return strings.ToValidUTF8(text[:limit], "") + "..."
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
