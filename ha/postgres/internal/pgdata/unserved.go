// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgdata

import (
	"context"

	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// UnservedMarker is a file in the run directory that marks a database as never used. Init creates
// the file, and it is removed before any client can write to the database. It is outside the data
// directory so that base backups and manual copies do not include it.
const UnservedMarker = "unserved"

// MarkUnserved writes the marker that says the database has not served clients yet. Init calls it
// before marking the data as complete.
func (cf *ControlFile) MarkUnserved(ctx context.Context) error {
	c, err := cf.Read(ctx)
	if err != nil {
		return err
	}
	text, err := engine.Birth{SystemID: c.SystemID, Checkpoint: c.Checkpoint, Timeline: c.Timeline}.Text()
	if err != nil {
		return err
	}
	return cf.dir.WritePath(cf.dir.RunPath(UnservedMarker), text+"\n")
}

// Unserved reports whether it is certain that nothing was written to the database after Init. It
// reports false on any read error.
func (cf *ControlFile) Unserved(ctx context.Context) bool {
	b, ok := engine.ReadBirth(cf.dir.RunPath(UnservedMarker))
	if !ok {
		return false
	}
	c, err := cf.Read(ctx)
	return err == nil && c.unchangedSince(b)
}

// unchangedSince reports whether the data is unchanged since Init, apart from having run as a
// standby.
func (c Control) unchangedSince(b engine.Birth) bool {
	switch c.State {
	case StateShutDown, stateShutInRecovery, stateArchRecovery:
		return b == engine.Birth{SystemID: c.SystemID, Checkpoint: c.Checkpoint, Timeline: c.CurrentTimeline()}
	}
	return false
}

// MarkInUse permanently removes the marker. Call it before starting a server that a client or an
// upstream could write to.
func (d *Dir) MarkInUse() error { return atomicfile.Remove(d.RunPath(UnservedMarker)) }
