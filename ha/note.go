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

// If a node starts while the store is unreachable, it uses its configuration to decide whether its
// server may keep running. The cluster may no longer match that configuration. An earlier run
// therefore saves any difference in a note next to the data, before it writes records that depend
// on the difference (R1).

// Note is a marker that a manager saves on disk and reads at its next start. It records how the
// cluster's mode differs from the manager's configuration, and is zero if they match.
type Note struct {
	TakenOver bool `json:"takenOver,omitempty"` // the node is configured for shadow mode, but has taken over the cluster
	ByLease   bool `json:"byLease,omitempty"`   // the node is configured for quorum mode, but the cluster is in lease mode
	// The Asked flag is saved instead of TakenOver while a take-over is still pending. Saving it
	// only verifies that notes can be written; if they cannot, the take-over is rejected. A
	// restarted manager ignores the flag.
	Asked bool `json:"asked,omitempty"`
}

// NoteKeeper is an engine that can save a short text for the next manager of its data directory.
// The text is stored where it will not be copied along with the data. KeepNote replaces the text
// durably, and an empty text removes it. KeptNote returns "" if there is none. Both may be called
// concurrently with any other method.
//
// Without a NoteKeeper, a node that starts while the store is unreachable relies on its
// configuration alone. With Config.Shadow it stops no server, even if the cluster was taken over.
// With quorum settings it does not stop a server whose commits wait for standbys, even if the
// cluster is in lease mode.
type NoteKeeper interface {
	KeepNote(ctx context.Context, text string) error
	KeptNote(ctx context.Context) (string, error)
}

// noteBefore returns the note that must be saved before a transaction of this kind is sent, so that
// a restarted manager can find it. It returns nil if the note needs no change.
func (sw *storeWriter) noteBefore(k ActionKind) *Note {
	switch s := sw.in.Self; {
	case !s.Shadow && !s.Defaults.Durability.Quorum && s.Note == (Note{}):
	case k == ActAcquire && sw.adopting() && (s.Shadow || sw.watchdog.armed()):
		// The take-over request may still be withdrawn, and the server then belongs to the other HA tool
		// again (S1). Until the reign is recorded, a second writable server is prevented (R1)
		// either by the watchdog or by a reign that allows no other member to become primary.
		return &Note{Asked: true}
	case k == ActAcquire, k == ActReign:
		return &Note{TakenOver: s.Shadow, ByLease: s.Defaults.Durability.Quorum && !sw.nextSettings().Durability.Quorum}
	case k == ActPublish && sw.state == StateShadow: // also after a take-over that has failed
		return &Note{}
	}
	return nil
}

// nextSettings returns the settings that would apply if this member became primary.
func (sw *storeWriter) nextSettings() Settings {
	if t := sw.c.TakeOver.Settings; t != nil && sw.adopting() {
		return *t
	}
	return sw.set
}

// expectsQuorum reports whether a newly started manager may assume quorum mode before it has opened
// its session and read the records. c is nil if it has read no records at all.
func (s *Self) expectsQuorum(c *Cluster) bool {
	if c != nil && c.Reign.Term != 0 {
		return s.Defaults.Durability.Quorum && c.Reign.Quorum
	}
	return s.Defaults.Durability.Quorum && !s.Note.ByLease
}

// keptNote is the stored form of a note. A note of another cluster is ignored.
type keptNote struct {
	Cluster string `json:"cluster"`
	Note
}

// notebook caches the note that the engine stores.
type notebook struct {
	keeper  NoteKeeper // nil if the engine is not a NoteKeeper
	cluster string

	mu struct {
		sync.Mutex
		note Note
		sure bool // true if the cached note is known to match the stored one
	}
}

// open reads the note of the previous run.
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
		return fmt.Errorf("the previous manager's marker file is damaged (remove the file \"note\" in the run directory, and start while the store is reachable): %w", err)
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

var errNote = errors.New("cannot write the marker file for the next manager")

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
	err := b.keeper.KeepNote(ctx, text)
	if b.mu.sure = err == nil; err != nil {
		return fmt.Errorf("%w: %w", errNote, err)
	}
	b.mu.note = note
	return nil
}
