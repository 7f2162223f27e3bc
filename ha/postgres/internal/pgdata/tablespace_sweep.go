// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgdata

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/data/tablespace"
)

// versionPrefix begins the name of a major version's directory in a tablespace.
func versionPrefix(major int) string { return fmt.Sprintf("PG_%d_", major) }

// ClearTablespaces removes one major version's files from the tablespaces. It deletes the given relations,
// and moves the files aside that tablespace.Doubtful lists.
func (t *CopyTarget) ClearTablespaces(major int, own tablespace.Relations) error {
	if err := t.Check(); err != nil {
		return err
	}
	if err := t.ClearIncoming(); err != nil {
		return err
	}
	_, err := t.sweep(major, own, tablespace.Doubtful, HeldDir.RemoveAll)
	return err
}

// BeginRewind marks the data as incomplete, for a rewind to the server at an address. pg_rewind deletes
// everything in a tablespace's directory that the upstream lacks, so the given relations move to a
// subdirectory, and the link with them, until MoveIntoPlace. It reports whether other files were moved aside.
// Those may belong to a transaction in progress, in which case pg_rewind copies them again.
func (t *CopyTarget) BeginRewind(permit custody.Permit, source string, major int, own tablespace.Relations) (moved bool, err error) {
	if err := permit.Check(custody.Rewind); err != nil {
		return false, err
	}
	if err := t.begin(rewindMark + source); err != nil {
		return false, err
	}
	if err := t.ClearIncoming(); err != nil {
		return false, err
	}
	return t.sweep(major, own, tablespace.Others, func(space HeldDir, version string) error {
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

// sweep moves aside the files that list returns, and then calls finish, for each
// directory of a major version in the tablespaces.
func (t *CopyTarget) sweep(major int, own tablespace.Relations, list tablespace.Lister,
	finish func(space HeldDir, version string) error) (moved bool, err error) {
	for _, space := range t.spaces {
		names, err := space.names(".")
		if err != nil {
			return moved, err
		}
		for _, version := range names {
			if !strings.HasPrefix(version, versionPrefix(major)) {
				continue
			}
			others, err := list(space.Root, version, t.d.ownerOf(space, version), own)
			moved = moved || len(others) > 0
			if err == nil {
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

// removeUpgraded removes an old major version's directory from a tablespace. It deletes the files that the new
// version links to and the given relations, and moves all other files aside.
func (d *Dir) removeUpgraded(dir string, newMajor int, own tablespace.Relations) error {
	space, err := d.Hold(filepath.Dir(dir))
	if err != nil {
		return err
	}
	defer space.Close()
	eachFile := func(version string, visit func(name string, id fileID) error) error {
		return fs.WalkDir(space.FS(), version, func(name string, entry fs.DirEntry, err error) error {
			if err != nil || !entry.Type().IsRegular() {
				return err
			}
			info, err := entry.Info()
			if err != nil {
				return err
			}
			return visit(name, idOf(info))
		})
	}
	names, err := space.names(".")
	linked, version := map[fileID]bool{}, filepath.Base(dir)
	for _, name := range names {
		if err == nil && strings.HasPrefix(name, versionPrefix(newMajor)) {
			err = eachFile(name, func(_ string, id fileID) error { linked[id] = true; return nil })
		}
	}
	if err != nil {
		return err
	}
	if err := eachFile(version, func(name string, id fileID) error {
		if !linked[id] {
			return nil
		}
		return space.Remove(name)
	}); err != nil {
		return err
	}
	others, err := tablespace.Others(space.Root, version, d.ownerOf(space, version), own)
	if err != nil {
		return err
	}
	if err := tablespace.SetAside(space.Root, others, d.Owner, d.Log); err != nil {
		return err
	}
	return space.RemoveAll(version)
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
