// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
)

// A node that starts while the store is away judges the server that it finds by its
// configuration. Where the cluster has left that behind, an earlier run has said so beside the
// data, before the records could come to depend on it (R1).

// Note is what a node leaves for its next run. It is zero as long as the configuration tells the
// truth.
type Note struct {
	TakenOver bool `json:"takenOver,omitempty"` // it is configured to look only, and is in charge
	ByLease   bool `json:"byLease,omitempty"`   // it is configured for quorum mode, and a lease decides
	// Asked stands in the place of TakenOver while a node asks for the first term. The next run does
	// not act on it: it is written so that a take-over is refused when no note can be kept.
	Asked bool `json:"asked,omitempty"`
}

// NoteKeeper is the ability of an engine to keep a short text for the next manager of its data
// directory, where a copy of the data does not carry it away. KeepNote replaces the text durably;
// an empty one removes it. KeptNote is empty when there is none. Both may be called while any
// other method runs.
//
// Without it a node that starts while the store is away goes by its configuration alone: with
// Config.Shadow it stops no server although the cluster was taken over, and with settings for
// quorum mode none whose commits wait for standbys although the cluster is in lease mode.
type NoteKeeper interface {
	KeepNote(ctx context.Context, text string) error
	KeptNote(ctx context.Context) (string, error)
}

// noteBefore is what a new run has to know once a transaction of this kind may have been
// committed; nil when that changes nothing.
func (d *decider) noteBefore(k ActionKind) *Note {
	switch s := d.in.Self; {
	case !s.Shadow && !s.Defaults.Durability.Quorum && s.Note == (Note{}):
	case k == ActAcquire && d.adopting() && (s.Shadow || d.m.armed()):
		// The order may be withdrawn instead, and a server that the next run finds is the
		// other manager's again (S1). Until the reign is put on record the watchdog keeps R1,
		// or the reign names no other successor.
		return &Note{Asked: true}
	case k == ActAcquire, k == ActReign:
		return &Note{TakenOver: s.Shadow, ByLease: s.Defaults.Durability.Quorum && !d.nextSettings().Durability.Quorum}
	case k == ActPublish && d.m.State == StateShadow: // also after a take-over that has failed
		return &Note{}
	}
	return nil
}

// nextSettings are those under which this node would lead.
func (d *decider) nextSettings() Settings {
	if t := d.c.TakeOver.Settings; t != nil && d.adopting() {
		return *t
	}
	return d.set
}

// expectsQuorum reports whether a new run, which has not read the records under its own session
// yet, may take it that standbys decide who is primary. c is nil when it has seen none at all.
func (s *Self) expectsQuorum(c *Cluster) bool {
	if c != nil && c.Reign.Term != 0 {
		return s.Defaults.Durability.Quorum && c.Reign.Quorum
	}
	return s.Defaults.Durability.Quorum && !s.Note.ByLease
}

// keptNote is a note as it is stored. One of another cluster says nothing.
type keptNote struct {
	Cluster string `json:"cluster"`
	Note
}

// notebook is a node's way to its engine's note.
type notebook struct {
	keeper  NoteKeeper // nil when the engine is none
	cluster string

	mu struct {
		sync.Mutex
		note Note
		sure bool // that is what the engine has
	}
}

// open reads what the run before has left.
func (b *notebook) open(ctx context.Context, e Engine, cluster string) error {
	b.cluster, b.mu.sure = cluster, true
	if b.keeper, _ = e.(NoteKeeper); b.keeper == nil {
		return nil
	}
	text, err := b.keeper.KeptNote(ctx)
	if err != nil || text == "" {
		return err
	}
	var kept keptNote
	if err := json.Unmarshal([]byte(text), &kept); err != nil {
		return fmt.Errorf("the note of the manager before is damaged (remove it, the file \"note\" in the run directory, and start while the store answers): %w", err)
	}
	if b.mu.sure = kept.Cluster == cluster; b.mu.sure {
		b.mu.note = kept.Note
	}
	return nil
}

func (b *notebook) read() Note {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.mu.note
}

var errNote = errors.New("no note can be left for the next manager")

// keep asks the engine only when the note changes: most nodes never write one.
func (b *notebook) keep(ctx context.Context, note Note) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.keeper == nil || b.mu.sure && b.mu.note == note {
		return nil
	}
	text := ""
	if note != (Note{}) {
		text = string(encode(keptNote{b.cluster, note}))
	}
	err := b.keeper.KeepNote(ctx, text)
	if b.mu.sure = err == nil; err != nil {
		return fmt.Errorf("%w: %w", errNote, err)
	}
	b.mu.note = note
	return nil
}
