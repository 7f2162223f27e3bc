// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gsdata

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// BrokenMarker is a file in the run directory that exists while the data directory is being
// created, rewound or copied.
const BrokenMarker = engine.IncompleteMarker

// ClaimFile is the file in the run directory that a manager locks.
const ClaimFile = "claim"

// StartedConf is a file in the run directory with the postgresql.conf of the last start.
const StartedConf = "last-start.conf"

// InitMark is the content of BrokenMarker while a new database is being created.
const InitMark = "initialisation"

// BuiltMarker is a file in the run directory that exists from the end of a build until the first
// start. During that time, the control file is still a copy of the primary's.
const BuiltMarker = "built"

// UnservedMarker is a file in the run directory that marks a new, unused database. Init creates the
// file, and it is removed before anything can write to the database. The marker is outside the data
// directory, which builds and operators copy as a whole.
const UnservedMarker = "unserved"

// SystemMarker is a file that stores this member's system identifier once it is known to match the
// upstream's. Streaming from an upstream or being copied from it proves that the databases match.
const SystemMarker = "system"

// NodeMarker is a file in the run directory that holds the pgxc_node_name that the server last ran
// with. Configuration sync from an adopted primary overwrites that setting on a standby. Without
// the saved name, the standby could not find its tablespaces after a restart.
const NodeMarker = "node-name"

// MissingMarker is a file in the run directory that describes missing tablespace files. While it
// exists, the member is not eligible for promotion, even after a restart. It is removed when a
// later check passes or the data is copied again.
const MissingMarker = "missing-files"

// LoopbackMarker is a file in the run directory that lets the server also listen on the loopback address by default. Data
// of earlier releases lacks it, because another program on such a host may use the port there.
const LoopbackMarker = "listens-on-loopback"

// Mark writes a marker file with one line of content, and creates the run directory if needed.
func (d *Dir) Mark(name, why string) error {
	if err := d.MakeDir(d.RunDir); err != nil {
		return err
	}
	return d.Write(d.RunPath(name), []byte(why+"\n"))
}

// Unmark removes a marker file, if it exists.
func (d *Dir) Unmark(name string) error { return atomicfile.Remove(d.RunPath(name)) }

// ReadMarker returns the content of a marker file. found is false only if the file is known not to exist.
func (d *Dir) ReadMarker(name string) (text string, found bool, err error) {
	text, found, err = custody.Disk{Path: d.RunDir}.Read(name)
	if err != nil {
		return "", true, fmt.Errorf("cannot read the marker %s: %w", name, err)
	}
	return strings.TrimSpace(text), found, nil
}

// MayBeMarked reports whether a marker file exists, or cannot be inspected.
func (d *Dir) MayBeMarked(name string) bool {
	_, err := os.Lstat(d.RunPath(name))
	return !errors.Is(err, fs.ErrNotExist)
}

// IsMarkedWith reports whether a marker file is known to have the given content.
func (d *Dir) IsMarkedWith(name, want string) bool {
	text, found, err := d.ReadMarker(name)
	return err == nil && found && text == want
}

// AboutToServe permanently removes UnservedMarker. It is called before a client or an upstream can
// modify the database.
func (d *Dir) AboutToServe() error { return d.Unmark(UnservedMarker) }

// Incomplete returns the binding of BrokenMarker to the data directory.
func (d *Dir) Incomplete() engine.Incomplete {
	return engine.Incomplete{DataDir: d.DataDir, RunDir: d.RunDir, Owner: d.Owner}
}

// MarkIncomplete writes BrokenMarker, and binds it to the existing data directory.
func (d *Dir) MarkIncomplete(why string) error {
	if err := d.MakeDir(d.RunDir); err != nil {
		return err
	}
	if !d.MayBeMarked(BrokenMarker) {
		if err := d.Unmark(sweptMarker); err != nil { // an operator has removed BrokenMarker
			return err
		}
	}
	if err := d.Incomplete().Bind(); err != nil {
		return err
	}
	return d.Mark(BrokenMarker, why)
}

// MarkComplete undoes MarkIncomplete.
func (d *Dir) MarkComplete() error {
	if err := d.Unmark(BrokenMarker); err != nil {
		return err
	}
	if err := d.Incomplete().Unbind(); err != nil {
		return err
	}
	return d.Unmark(sweptMarker)
}

// RememberSystem writes SystemMarker, unless it has that identifier already.
func (d *Dir) RememberSystem(id string) error {
	if d.IsMarkedWith(SystemMarker, id) {
		return nil
	}
	return d.Write(d.RunPath(SystemMarker), []byte(id+"\n"))
}

// CatalogMarker is a file in the run directory that stores a [Catalog].
const CatalogMarker = "catalog-version"

// Catalog has the catalog versions of the first and the latest server that ran on one copy of a database.
type Catalog struct{ First, Latest int }

// copyID identifies this copy of the database with the given system identifier. A full copy or a restore creates PG_VERSION again.
func (d *Dir) copyID(system string) string {
	info, err := os.Stat(d.Path("PG_VERSION"))
	if err != nil {
		return system
	}
	return fmt.Sprintf("%s/%d", system, info.ModTime().Unix())
}

// Catalog reads CatalogMarker. The result is zero if there is no valid record, or if the data was replaced.
func (d *Dir) Catalog(system string) (c Catalog, err error) {
	text, _, err := d.ReadMarker(CatalogMarker)
	if err != nil {
		return Catalog{}, err
	}
	var id string
	if _, err := fmt.Sscan(text, &id, &c.First, &c.Latest); err != nil || id != d.copyID(system) {
		return Catalog{}, nil
	}
	return c, nil
}

// RememberCatalog adds the version of the running server to CatalogMarker, and returns the new record.
func (d *Dir) RememberCatalog(system string, running int) (Catalog, error) {
	c, err := d.Catalog(system)
	if err != nil || c.Latest == running {
		return c, err
	}
	c = Catalog{First: cmp.Or(c.First, running), Latest: running}
	return c, d.Write(d.RunPath(CatalogMarker), fmt.Appendln(nil, d.copyID(system), c.First, c.Latest))
}
