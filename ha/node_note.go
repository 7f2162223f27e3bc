// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"

	"github.com/gausskit/gausskit/ha/internal/panics"
)

// keptNote is the stored form of a note. A note of another cluster is ignored.
type keptNote struct {
	Cluster string `json:"cluster"`
	Note
}

// notebook caches the note that the engine stores.
type notebook struct {
	keeper  NoteKeeper // nil if the engine keeps no notes
	cluster string
	panics  panics.Reporter

	mu struct {
		sync.Mutex
		note Note
		sure bool // true if the cached note is known to match the stored one
	}
}

// open reads the note of the previous run. The engine keeps notes if it is a [NoteKeeper].
func (b *notebook) open(ctx context.Context, engine Engine, cluster string) error {
	b.cluster, b.mu.sure = cluster, true
	b.keeper, _ = engine.(NoteKeeper)
	if b.keeper == nil {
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
	b.mu.sure = kept.Cluster == cluster
	if b.mu.sure {
		b.mu.note = kept.Note
	}
	return nil
}

// read returns the current note.
func (b *notebook) read() Note {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.mu.note
}

// errNoteNotSaved means that keep has failed.
var errNoteNotSaved = errors.New("cannot write the marker file for the next manager")

// keep saves the note. It calls the engine only if the note has changed, so most nodes never write
// a note.
func (b *notebook) keep(ctx context.Context, note Note) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.keeper == nil || (b.mu.sure && b.mu.note == note) {
		return nil
	}
	text := ""
	if note != (Note{}) {
		text = string(encode(keptNote{b.cluster, note}))
	}
	err := b.panics.Call(sourceEngine, func() error { return b.keeper.KeepNote(ctx, text) })
	b.mu.sure = err == nil
	if err != nil {
		return fmt.Errorf("%w: %w", errNoteNotSaved, err)
	}
	b.mu.note = note
	return nil
}
