// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgdata

import (
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/internal/tablespace"
)

// versionPrefix begins the name of a major version's directory in a tablespace.
func versionPrefix(major int) string { return fmt.Sprintf("PG_%d_", major) }

// ClearTablespaces removes one major version's files from the tablespaces. It deletes the given relations,
// and moves all other files aside.
func (t *CopyTarget) ClearTablespaces(major int, own tablespace.Relations) error {
	if err := errors.Join(t.Check(), t.ClearIncoming()); err != nil {
		return err
	}
	_, err := t.sweep(major, own, HeldDir.RemoveAll)
	return err
}

// BeginRewind marks the data as incomplete, for a rewind to the server at an address. pg_rewind deletes
// everything in a tablespace's directory that the upstream lacks, so the given relations move to a
// subdirectory, and the link with them, until MoveIntoPlace. It reports whether other files were moved aside.
// Those may belong to a transaction in progress, in which case pg_rewind copies them again.
func (t *CopyTarget) BeginRewind(source string, major int, own tablespace.Relations) (moved bool, err error) {
	if err := errors.Join(t.begin(rewindMark+source), t.ClearIncoming()); err != nil {
		return false, err
	}
	return t.sweep(major, own, func(space HeldDir, version string) error {
		inner := filepath.Join(space.Name(), t.d.incoming())
		if err := t.d.MakeDir(inner); err != nil {
			return err
		}
		if err := t.d.relink(t.d.Path("pg_tblspc/"+t.d.linkTo(space)), inner); err != nil {
			return err
		}
		return space.Rename(version, path.Join(t.d.incoming(), version))
	})
}

// sweep moves aside the files that are not part of the given relations, and then calls finish, for each
// directory of a major version in the tablespaces.
func (t *CopyTarget) sweep(major int, own tablespace.Relations, finish func(space HeldDir, version string) error) (moved bool, err error) {
	for _, space := range t.spaces {
		names, err := space.names(".")
		if err != nil {
			return moved, err
		}
		for _, version := range names {
			if !strings.HasPrefix(version, versionPrefix(major)) {
				continue
			}
			others, err := tablespace.Others(space.Root, version, t.d.ownerOf(space, version), own)
			if moved = moved || len(others) > 0; err == nil {
				err = tablespace.SetAside(space.Root, others, t.d.Owner, t.d.Log)
			}
			if err == nil {
				err = finish(space, version)
			}
			if err != nil {
				return moved, fmt.Errorf("cannot prepare the tablespace in %s: %w", space.Name(), err)
			}
		}
	}
	return moved, nil
}

// linkTo returns the OID under which the data directory links to a tablespace, or "".
func (d *Dir) linkTo(space HeldDir) string {
	for _, oid := range d.namesIn("pg_tblspc", "") {
		if dir, _ := d.location("pg_tblspc/" + oid); dir == space.Name() { // "" unless it is a link
			return oid
		}
	}
	return ""
}

// ownerOf is like linkTo, but returns "" if the tablespace's marks are not the ones that this member has left there.
func (d *Dir) ownerOf(space HeldDir, version string) string {
	oid := d.linkTo(space)
	var m marks
	if text, err := d.ReadFile(d.Path(marksFile)); err == nil {
		_ = json.Unmarshal(text, &m) // then no mark is this member's
	}
	dir := path.Join("pg_tblspc", oid, version)
	all, own := d.namesIn(dir, markPrefix), d.namesIn(dir, markPrefix+m.Series+".")
	if len(all) != len(own) || (len(own) == 0 && slices.Contains(m.Spaces, dir)) {
		return ""
	}
	return oid
}
