// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package inplace

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

// JournalName is the file in the run directory with a member's [Journal].
const JournalName = "restore-in-place.json"

// Journal is one member's progress. It is on disk, because a manager starts before it can read the store.
type Journal struct {
	Round int64 `json:"round"`
	// Parked is true while the manager must not start a node. Database then says which files are in place.
	Parked   bool     `json:"held,omitempty"`
	Database Database `json:"database"`
	Move     Move     `json:"move,omitzero"` // in progress
	// Restoring is true while the cluster has no database, and only the member with a Target may create one.
	Restoring bool    `json:"restoring,omitempty"`
	Target    *Target `json:"target,omitempty"`
	Aside     []Aside `json:"aside,omitempty"` // oldest first
}

// Move is a plan of package setaside.
type Move struct {
	ID     string   `json:"id"`
	Undoes string   `json:"undoes,omitempty"`
	To     Database `json:"to"`
}

// Aside names the plan that has set a database's files aside.
type Aside struct {
	ID       string   `json:"id"`
	Database Database `json:"database"`
}

// ReadJournal reads the journal in a run directory. The result is zero if there is none.
func ReadJournal(runDir string) (j Journal, err error) {
	path := filepath.Join(runDir, JournalName)
	text, err := os.ReadFile(path)
	if err == nil {
		err = json.Unmarshal(text, &j)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return Journal{}, fmt.Errorf("cannot read the progress of gausskit restore in %s: %w", path, err)
	}
	return j, nil
}

// asideOf returns the ID of the plan that has set a database aside, or "".
func (j *Journal) asideOf(db Database) string {
	for _, a := range slices.Backward(j.Aside) {
		if a.Database == db {
			return a.ID
		}
	}
	return ""
}

// without returns the list of what is set aside, except for one plan.
func (j *Journal) without(id string) []Aside {
	return slices.DeleteFunc(slices.Clone(j.Aside), func(a Aside) bool { return a.ID == id })
}

// after returns the journal after a move. A move without an ID has found no files.
func (j Journal) after(m Move) Journal {
	j.Aside = j.without(m.Undoes)
	if m.ID != "" {
		j.Aside = append(j.Aside, Aside{ID: m.ID, Database: j.Database})
	}
	j.Database, j.Move = m.To, Move{}
	return j
}
