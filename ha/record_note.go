// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "context"

// If a node starts while the store is unreachable, it uses its configuration to decide whether its
// server may keep running. The cluster may no longer match that configuration. An earlier run
// therefore saves any difference in a note next to the data, before it writes records that depend
// on the difference (R1).

// Note is a marker that a manager saves on disk and reads at its next start. It records how the
// cluster's mode differs from the manager's configuration, and is zero if they match.
type Note struct {
	TakenOver bool `json:"takenOver,omitempty"` // the manager is configured for shadow mode, but has taken over the cluster
	ByLease   bool `json:"byLease,omitempty"`   // the manager is configured for quorum mode, but the cluster is in lease mode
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
// Without a NoteKeeper, a manager that starts while the store is unreachable relies on its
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
