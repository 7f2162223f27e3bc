// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gsdata

import (
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/posix"
)

// Errors that package opengauss exports under the same names.
var (
	ErrForeignData = errors.New("opengauss: the data directory contains foreign data")
	ErrFormat      = errors.New("opengauss: unexpected format")
	ErrPermission  = errors.New("opengauss: wrong owner or permissions")
)

// State inspects the data directory.
func (d *Dir) State() (ha.DataState, error) {
	names, state, err := engine.Entries(d.DataDir, func() bool { return true })
	if state == ha.DataNone && err == nil {
		if err := d.Volume().Missing(); err != nil {
			return ha.DataUnknown, err
		}
	}
	if state != ha.DataUnknown || err != nil {
		return state, err
	}
	why, broken, err := d.ReadMarker(BrokenMarker)
	if err != nil {
		return ha.DataUnknown, err
	}
	control, err := engine.Exists(d.Path(ControlFile))
	if err == nil && broken {
		err = d.Incomplete().Check(control || !engine.IsPartialDatabase(names), false)
	}
	switch {
	case err != nil:
		return ha.DataUnknown, err
	case why == InitMark:
		return ha.DataNone, nil // a partly initialized database counts as no data
	case broken || slices.Contains(names, BuildMarker):
		return ha.DataBroken, nil
	case control && slices.Contains(names, "pg_xlog") && slices.Contains(names, "pg_csnlog"): // only openGauss has both
		return ha.DataPresent, nil
	case slices.Contains(names, "pg_xlog") || slices.Contains(names, "pg_csnlog"):
		return d.damagedState()
	}
	return ha.DataForeign, nil
}

// damagedState returns the state of an incomplete database, which is this member's own if it has ever followed an upstream.
func (d *Dir) damagedState() (ha.DataState, error) {
	_, followed, err := d.ReadMarker(SystemMarker)
	switch {
	case err != nil:
		return ha.DataUnknown, err
	case followed:
		return ha.DataPresent, nil
	}
	return ha.DataForeign, nil
}

// Volume returns the record of whether the data directory is a mount point.
func (d *Dir) Volume() engine.Volume {
	return engine.Volume{DataDir: d.DataDir, Note: d.RunPath("volume"), Owner: d.Owner}
}

// CheckUsable checks that a server can be started on the data directory.
func (d *Dir) CheckUsable() error {
	state, err := d.State()
	if err != nil {
		return err
	}
	switch state {
	case ha.DataNone:
		return fmt.Errorf("%w: the data directory is empty or missing", ha.ErrNeedsRejoin)
	case ha.DataBroken:
		return fmt.Errorf("%w: an initialization or a build was interrupted", ha.ErrNeedsRejoin)
	case ha.DataForeign:
		return fmt.Errorf("%w: it does not contain an openGauss database", ErrForeignData)
	}
	info, err := os.Stat(d.DataDir)
	if err != nil {
		return err
	}
	if st, ok := posix.StatOf(info); ok && int(st.UID) != d.Owner.UID {
		return fmt.Errorf("%w: %s belongs to uid %d, but the server runs as %s (uid %d)", ErrPermission, d.DataDir, st.UID, d.UserName, d.Owner.UID)
	}
	return d.repairPermissions()
}

// repairPermissions removes group and other permissions from the data directory and the private
// key, because the server rejects them.
func (d *Dir) repairPermissions() error {
	const private, write = 0o077, 0o022
	r := engine.Restricter{UID: d.Owner.UID, Log: d.Log}
	if err := errors.Join(r.Tree(d.DataDir, private), r.Tree(d.RunDir, write), r.File(d.Path("server.key"), private)); err != nil {
		return fmt.Errorf("%w: %w", ErrPermission, err)
	}
	return nil
}

// SharedState inspects the directory of an instance on shared storage, which has none of the clients' data.
func (d *Dir) SharedState() (ha.DataState, error) {
	entries, err := os.ReadDir(d.DataDir)
	switch {
	case errors.Is(err, os.ErrNotExist), err == nil && len(entries) == 0:
		return ha.DataNone, nil
	case err != nil:
		return ha.DataUnknown, err
	}
	ok, err := engine.Exists(d.Path("PG_VERSION"))
	switch {
	case err != nil:
		return ha.DataUnknown, err
	case !ok:
		return ha.DataForeign, nil
	}
	return ha.DataPresent, nil
}
