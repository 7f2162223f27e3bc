// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package notebook stores the note that a manager leaves for the next manager of its data directory.
package notebook

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
)

// Note has the fields of ha.Note.
type Note struct {
	TakenOver bool `json:"takenOver,omitempty"`
	ByLease   bool `json:"byLease,omitempty"`
	Asked     bool `json:"asked,omitempty"`
}

// Keeper has the methods of ha.NoteKeeper.
type Keeper interface {
	// KeepNote replaces the text durably.
	KeepNote(ctx context.Context, text string) error
	// KeptNote returns "" if there is no text.
	KeptNote(ctx context.Context) (string, error)
}

// keptNote is the stored form of a note. A note of another cluster is ignored.
type keptNote struct {
	Cluster string `json:"cluster"`
	Note
}

// Book caches the note that the engine stores.
type Book struct {
	keeper  Keeper // nil if the engine keeps no notes
	cluster string

	mu struct {
		sync.Mutex
		note Note
		sure bool // true if the cached note is known to match the stored one
	}
}

// Open reads the note of the previous run. The engine keeps notes if it is a [Keeper].
func (b *Book) Open(ctx context.Context, engine any, cluster string) error {
	b.cluster, b.mu.sure = cluster, true
	if b.keeper, _ = engine.(Keeper); b.keeper == nil {
		return nil
	}
	text, err := b.keeper.KeptNote(ctx)
	if err != nil || text == "" {
		return err
	}
	var kept keptNote
	if err := json.Unmarshal([]byte(text), &kept); err != nil {
		return fmt.Errorf("the previous manager's marker file is damaged (remove the file \"note\" in the run directory, and start while the store is reachable): %w", err)
	}
	if b.mu.sure = kept.Cluster == cluster; b.mu.sure {
		b.mu.note = kept.Note
	}
	return nil
}

// Read returns the current note.
func (b *Book) Read() Note {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.mu.note
}

// ErrNotSaved means that Keep has failed.
var ErrNotSaved = errors.New("cannot write the marker file for the next manager")

// Keep saves the note. It calls the engine only if the note has changed, so most nodes never write
// a note.
func (b *Book) Keep(ctx context.Context, note Note) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.keeper == nil || (b.mu.sure && b.mu.note == note) {
		return nil
	}
	text := ""
	if note != (Note{}) {
		encoded, _ := json.Marshal(keptNote{b.cluster, note}) // strings and booleans cannot fail
		text = string(encoded)
	}
	err := b.keeper.KeepNote(ctx, text)
	if b.mu.sure = err == nil; err != nil {
		return fmt.Errorf("%w: %w", ErrNotSaved, err)
	}
	b.mu.note = note
	return nil
}
