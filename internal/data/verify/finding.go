// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package verify

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Kind classifies a finding. Every kind except [Unchecked] is damage.
type Kind string

// The kinds of finding.
const (
	MissingFile       Kind = "missing-file"       // a file does not exist
	TruncatedFile     Kind = "truncated-file"     // a file has lost its end
	InvalidPage       Kind = "invalid-page"       // a page has an invalid header, layout or checksum
	ZeroedPage        Kind = "zeroed-page"        // a page that had rows contains only zeros
	OutdatedPage      Kind = "outdated-page"      // a page of the primary is older than a standby's
	FutureTransaction Kind = "future-transaction" // a row has a transaction ID that is not assigned yet
	FutureWAL         Kind = "future-wal"         // a page was changed by WAL that the server does not have
	Unreadable        Kind = "unreadable"         // a query fails with an error that indicates corruption
	CorruptHeap       Kind = "corrupt-heap"       // the server's checker rejects a table
	CorruptIndex      Kind = "corrupt-index"      // the server's checker rejects an index
	RowsDiffer        Kind = "rows-differ"        // members have different rows
	SequenceDiffers   Kind = "sequence-differs"   // members disagree on a sequence
	Unchecked         Kind = "unchecked"          // no result, for example because of a lock
)

// Finding is one piece of damage, or one object that could not be checked.
type Finding struct {
	Member   string `json:"member,omitempty"`
	Database string `json:"database,omitempty"`
	// Relation is the quoted name of a table or sequence. For an index or a TOAST table, it is the
	// table that owns it, and Part names the index or TOAST table.
	Relation string `json:"relation,omitempty"`
	Part     string `json:"part,omitempty"`
	Kind     Kind   `json:"kind"`
	Detail   string `json:"detail"`
	Fix      string `json:"fix"`
	// Rebuildable is true if the damage is in an index, which can be rebuilt from its table.
	Rebuildable bool `json:"rebuildable,omitempty"`
	// Unlogged is true if only the primary has the relation's contents.
	Unlogged bool `json:"unlogged,omitempty"`
	// Undecided is true if Member differs from the primary, and no third member shows which is right.
	Undecided bool `json:"undecided,omitempty"`
	// File identifies the storage of the damaged relation, if it is known.
	File string `json:"file,omitempty"`
	// Library is set if the finding is a library that the server cannot load.
	Library string `json:"library,omitempty"`

	needsPrimary bool // a standby of this release cannot read the relation
	unflushed    bool // a restartpoint will show whether the relation is damaged
	compared     bool // only a comparison of the members shows this damage
}

// Damaged reports whether the finding is damage.
func (f Finding) Damaged() bool { return f.Kind != Unchecked }

// Pending reports whether an unchecked object needs another check once its obstacle is gone.
func (f Finding) Pending() bool { return f.Library != "" || f.unflushed }

// String names the object and describes the finding.
func (f Finding) String() string {
	var place []string
	if f.Member != "" {
		place = append(place, f.Member)
	}
	if f.Database != "" {
		place = append(place, fmt.Sprintf("database %q", f.Database))
	}
	if f.Part != "" {
		place = append(place, f.Relation+" ("+f.Part+")")
	} else if f.Relation != "" {
		place = append(place, f.Relation)
	}
	if len(place) == 0 {
		return f.Detail
	}
	return strings.Join(place, ", ") + ": " + f.Detail
}

// maxFindings limits the damage of each member in a report, and separately its unchecked objects.
const maxFindings = 100

// Report is the result of a check.
type Report struct {
	Databases int       `json:"databases"`
	Relations int       `json:"relations"`
	Findings  []Finding `json:"findings"`
	Omitted   int       `json:"omitted,omitempty"` // findings that were left out of a long report
}

// Damage returns the findings that are damage.
func (r Report) Damage() []Finding {
	return slices.DeleteFunc(slices.Clone(r.Findings), func(f Finding) bool { return !f.Damaged() })
}

// Unchecked returns the objects that could not be checked.
func (r Report) Unchecked() []Finding {
	return slices.DeleteFunc(slices.Clone(r.Findings), Finding.Damaged)
}

// Err describes the first damage that was found. It returns nil if there is none.
func (r Report) Err() error {
	const shown = 3
	damage := r.Damage()
	if len(damage) == 0 {
		return nil
	}
	var texts []string
	for _, f := range damage[:min(len(damage), shown)] {
		texts = append(texts, f.String())
	}
	if len(damage) > shown {
		texts = append(texts, fmt.Sprintf("and %d more", len(damage)-shown))
	}
	return errors.New("the data is damaged: " + strings.Join(texts, "; "))
}

// add records a finding, unless the relation already has one of the same kind.
func (r *Report) add(f Finding) {
	similar := 0
	for _, g := range r.Findings {
		if g.Member == f.Member && g.Damaged() == f.Damaged() {
			similar++
		}
		if f.Relation != "" {
			g.Detail, g.Fix = f.Detail, f.Fix
		}
		if g == f {
			return
		}
	}
	if similar == maxFindings {
		r.Omitted++
		return
	}
	r.Findings = append(r.Findings, f)
}
