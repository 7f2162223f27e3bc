// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgdata

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// Files whose presence signals a state to the server or to the engine.
const (
	StandbySignal  = "standby.signal"
	RecoverySignal = "recovery.signal"
	PromoteSignal  = "promote"

	// IncompleteMarker exists in the run directory while the data directory is being created,
	// rewound or replaced.
	IncompleteMarker = engine.IncompleteMarker
)

// ManagedFile holds the settings that the engine writes.
const ManagedFile = "gausskit.conf"

// State inspects the data directory.
func (d *Dir) State() (ha.DataState, error) {
	if d.Converting() {
		return ha.DataUnknown, ErrConverting
	}
	names, state, err := engine.Entries(d.DataDir, func() bool { return MayClear(d.DataDir) })
	if state == ha.DataNone {
		return d.emptyState()
	}
	if state != ha.DataUnknown || err != nil {
		return state, err
	}
	broken, err := engine.Exists(d.RunPath(IncompleteMarker))
	if err != nil {
		return ha.DataUnknown, err
	}
	control, err := engine.Exists(d.Path("global/pg_control"))
	if err != nil {
		return ha.DataUnknown, err
	}
	if broken {
		tagged, err := engine.Exists(d.Path(completeTag))
		if err != nil {
			return ha.DataUnknown, err
		}
		mark, _ := os.ReadFile(d.RunPath(IncompleteMarker))
		rewound := strings.HasPrefix(string(mark), rewindMark) // pg_rewind copies the upstream's tag
		if err := d.Incomplete().Check(control || !engine.IsPartialDatabase(names), tagged && !rewound); err != nil {
			return ha.DataUnknown, err
		}
	}
	version := slices.Contains(names, "PG_VERSION")
	switch {
	case broken && d.InitInterrupted():
		return ha.DataNone, nil // Init and Rejoin start over
	case broken, d.Superseded.Load() != nil:
		return ha.DataBroken, nil
	case version && control:
		return ha.DataPresent, nil
	case version && slices.Contains(names, "base") && slices.Contains(names, "global"):
		return ha.DataBroken, nil // pg_basebackup writes the control file last
	case slices.Contains(names, ManagedFile) && (version || control):
		return ha.DataPresent, nil // the member's data is incomplete; a reinit will replace it
	}
	return ha.DataForeign, nil
}

// emptyState returns the state of an empty directory.
func (d *Dir) emptyState() (ha.DataState, error) {
	if err := d.Volume().Missing(); err != nil {
		return ha.DataUnknown, err
	}
	return ha.DataNone, nil
}

// Volume returns the record of the file system that holds the data.
func (d *Dir) Volume() engine.Volume {
	return engine.Volume{DataDir: d.DataDir, Note: d.RunPath("volume"), Owner: d.Owner}
}

// ForeignError returns an error that lists the contents of a data directory without a database.
func (d *Dir) ForeignError() error {
	const limit = 3
	entries, err := os.ReadDir(d.DataDir)
	if errors.Is(err, syscall.ENOTDIR) {
		return fmt.Errorf("%w: %s is not a directory", ErrForeignData, d.DataDir)
	}
	names := make([]string, 0, limit+1)
	for _, entry := range entries {
		if len(names) == limit {
			names = append(names, "...")
			break
		}
		names = append(names, entry.Name())
	}
	return fmt.Errorf("%w: %s holds no PostgreSQL database but contains %s; move the contents away, or choose another directory",
		ErrForeignData, d.DataDir, strings.Join(names, ", "))
}

// LastRole returns the role that the data last had. A standby has a signal file.
func (d *Dir) LastRole() (ha.Role, error) {
	for _, name := range []string{StandbySignal, RecoverySignal} {
		switch found, err := engine.Exists(d.Path(name)); {
		case err != nil:
			return ha.RoleUnknown, err
		case found:
			return ha.RoleStandby, nil
		}
	}
	return ha.RolePrimary, nil
}

// RestoreSignal returns the signal file of an unfinished restore, or "" for other data. The server
// removes recovery.signal when the restore ends. Some backup tools use standby.signal instead; such
// data also has a backup_label, which the server removes soon after its first start.
func (d *Dir) RestoreSignal() (signal string, err error) {
	if there, err := engine.Exists(d.Path(RecoverySignal)); there || err != nil {
		return RecoverySignal, err
	}
	for _, name := range []string{StandbySignal, BackupLabel} {
		if there, err := engine.Exists(d.Path(name)); !there || err != nil {
			return "", err
		}
	}
	return StandbySignal, nil
}

// InitMark is the text of IncompleteMarker while a database is being initialized.
const InitMark = "initialisation"

// CopyMark begins the text of IncompleteMarker while data is copied directly into the data
// directory.
const CopyMark = "copy of "

// rewindMark begins the text of IncompleteMarker during a rewind.
const rewindMark = "rewind to "

// InitInterrupted reports whether an initialization was interrupted, in which case its files can be
// discarded.
func (d *Dir) InitInterrupted() bool {
	mark, err := os.ReadFile(d.RunPath(IncompleteMarker))
	return err == nil && strings.TrimSpace(string(mark)) == InitMark
}

// MarkIncomplete marks the data directory as incomplete before it is modified. From then on, Observe
// reports DataBroken.
func (d *Dir) MarkIncomplete(why string) error {
	if err := d.MakeRunDir(); err != nil {
		return err
	}
	if err := d.Incomplete().Unbind(); err != nil {
		return err
	}
	d.dropCompleteTag()
	return d.WritePath(d.RunPath(IncompleteMarker), why+"\n")
}

// Incomplete returns the binding of IncompleteMarker to the data directory.
func (d *Dir) Incomplete() engine.Incomplete {
	return engine.Incomplete{DataDir: d.DataDir, RunDir: d.RunDir, Owner: d.Owner}
}

// BindMarker creates the data directory if needed, and binds IncompleteMarker to it.
func (d *Dir) BindMarker() error {
	if err := d.MakeDir(d.DataDir); err != nil {
		return err
	}
	return d.Incomplete().Bind()
}

// completeTag is a file in data that a server has used while there was no IncompleteMarker. It identifies
// files that were moved into the directory of an interrupted restore. Backup tools skip its name.
const completeTag = "pgsql_tmp.complete"

// TagIfComplete updates completeTag before a start of the server. A failure only weakens the protection.
func (d *Dir) TagIfComplete() {
	incomplete, err := engine.Exists(d.RunPath(IncompleteMarker))
	if tagged, _ := engine.Exists(d.Path(completeTag)); incomplete {
		d.dropCompleteTag() // a backup that is a copy of a whole directory contains it
	} else if err == nil && !tagged {
		_ = d.Write(completeTag, "")
	}
}

func (d *Dir) dropCompleteTag() { _ = os.Remove(d.Path(completeTag)) } // if it stays, an interruption needs an operator

// MarkComplete removes the marker that MarkIncomplete wrote.
func (d *Dir) MarkComplete() error {
	d.Superseded.Store(nil)
	if err := atomicfile.Remove(d.RunPath(IncompleteMarker)); err != nil {
		return err
	}
	return d.Incomplete().Unbind()
}
