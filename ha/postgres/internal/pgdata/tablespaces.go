// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgdata

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/internal/data/tablespace"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// pg_basebackup writes tablespaces to the same paths as on the upstream, and requires those
// directories to be empty or absent. The remains of an interrupted copy must be removed before the
// next attempt. To avoid mistaking another server's tablespace for such remains, the engine records
// the directories while they are still empty.

// tablespaceList is the file in the run directory that lists the tablespace directories of a
// running or interrupted copy.
const tablespaceList = "tablespaces"

// Tablespaces returns the directories that the data directory's tablespaces
// point to.
func (d *Dir) Tablespaces() ([]string, error) {
	entries, err := os.ReadDir(d.Path("pg_tblspc"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var dirs []string
	for _, entry := range entries {
		if dir, err := d.location("pg_tblspc/" + entry.Name()); err == nil {
			dirs = append(dirs, dir)
		}
	}
	return dirs, nil
}

// ReserveTablespaces returns the directories to empty before a copy: the tablespaces of the old
// data and those that the upstream's data needs. It returns an error if one of them contains
// unrelated files. It modifies only tablespaceList.
func (d *Dir) ReserveTablespaces(wanted []string) ([]string, error) {
	own, err := d.Tablespaces()
	if err != nil {
		return nil, err
	}
	noted, err := d.reservedTablespaces()
	if err != nil {
		return nil, err
	}
	// Earlier releases did not write tablespaceList, so a copy that they started can be recognized
	// only by IncompleteMarker.
	mark, err := os.ReadFile(d.RunPath(IncompleteMarker))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	cut := strings.HasPrefix(string(mark), CopyMark)
	if err := d.CheckUnshared(slices.Concat(wanted, own, noted)); err != nil {
		return nil, err
	}
	for _, dir := range wanted {
		if slices.Contains(own, dir) || slices.Contains(noted, dir) {
			continue
		}
		empty, err := d.isEmptyTablespace(dir)
		switch {
		case err != nil:
			return nil, err
		case !empty && !cut:
			return nil, fmt.Errorf("%w: the upstream has a tablespace in %s, but that directory is not empty on this host; if it belongs to another instance, run this member on another host, and otherwise move its contents elsewhere", ErrForeignData, dir)
		}
		noted = append(noted, dir)
	}
	if len(noted) > 0 {
		if err := d.MakeRunDir(); err != nil {
			return nil, err
		}
		if err := d.WritePath(d.RunPath(tablespaceList), strings.Join(noted, "\n")+"\n"); err != nil {
			return nil, err
		}
	}
	for _, dir := range noted {
		if !slices.Contains(own, dir) {
			own = append(own, dir)
		}
	}
	return own, nil
}

// CheckUnshared returns ErrForeignData if another instance is known to have a tablespace in one of the directories.
func (d *Dir) CheckUnshared(dirs []string) error {
	for _, dir := range dirs {
		if users := d.tablespaceUsers(dir); len(users) > 0 {
			return fmt.Errorf("%w: the copy would replace the tablespace in %s, but on this host that directory is in use by the server in %s",
				ErrForeignData, dir, users[0].DataDir)
		}
	}
	return nil
}

// ErrUnfitTablespace means that pg_basebackup would reject a tablespace directory.
var ErrUnfitTablespace = errors.New("cannot copy a tablespace")

// CheckOwnTablespaces returns an error if pg_basebackup would reject one of the wanted directories even
// after this member's files were removed from it. It changes nothing.
func (d *Dir) CheckOwnTablespaces(wanted []string, major int) error {
	own, err := d.Tablespaces()
	if err != nil {
		return err
	}
	for _, dir := range wanted {
		if !slices.Contains(own, dir) {
			continue // see ReserveTablespaces
		}
		if strings.HasPrefix(dir, d.Path("")+string(filepath.Separator)) {
			return fmt.Errorf("%w: %s is inside the data directory; move its tables to another tablespace, and drop it", ErrUnfitTablespace, dir)
		}
		entries, _ := os.ReadDir(dir) // pg_basebackup creates a missing directory, and reports an unreadable one
		for _, entry := range entries {
			if name := entry.Name(); !d.ignoredInTablespace(name) && !strings.HasPrefix(name, versionPrefix(major)) {
				return fmt.Errorf("%w: %s contains %q, which is not part of this database; move it elsewhere", ErrUnfitTablespace, dir, name)
			}
		}
	}
	return nil
}

// ignoredInTablespace reports whether an entry of a tablespace directory is no obstacle to a copy.
func (d *Dir) ignoredInTablespace(name string) bool {
	return name == lostFound || name == d.incoming() || strings.HasPrefix(name, tablespace.AsidePrefix)
}

// reservedTablespaces reads tablespaceList.
func (d *Dir) reservedTablespaces() ([]string, error) {
	text, err := os.ReadFile(d.RunPath(tablespaceList))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return slices.DeleteFunc(strings.Split(string(text), "\n"), func(s string) bool { return !filepath.IsAbs(s) }), err
}

// ReleaseTablespaces removes tablespaceList once the links in the data directory hold the same
// information.
func (d *Dir) ReleaseTablespaces() error { return atomicfile.Remove(d.RunPath(tablespaceList)) }

// isEmptyTablespace reports whether a tablespace could be created in dir.
func (d *Dir) isEmptyTablespace(dir string) (bool, error) {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return true, nil
	}
	for _, entry := range entries {
		if !d.ignoredInTablespace(entry.Name()) {
			return false, nil
		}
	}
	return err == nil && MayClear(dir), err
}

// VersionDirs returns the directories that a major version has in the tablespaces.
func (d *Dir) VersionDirs(major int) (dirs []string) {
	for _, oid := range d.namesIn("pg_tblspc", "") {
		location, err := d.location("pg_tblspc/" + oid)
		if err != nil {
			continue // the tablespace is inside the data directory
		}
		if !filepath.IsAbs(location) {
			location = filepath.Join(d.Path("pg_tblspc"), location)
		}
		for _, name := range d.namesIn("pg_tblspc/"+oid, versionPrefix(major)) {
			dirs = append(dirs, filepath.Join(location, name))
		}
	}
	return dirs
}

// tablespaceUsers returns the other instances that are known to have a tablespace in dir.
func (d *Dir) tablespaceUsers(dir string) []tablespace.Server {
	return tablespace.Sharers(dir, d.DataDir, d.RunDir)
}

// SharedTablespace returns the text of the alarm about a tablespace that another instance uses, or "".
func (d *Dir) SharedTablespace(w *tablespace.Watch) string {
	spaces, _ := d.Tablespaces() // CheckVolumes reports an error
	return w.Check(tablespace.Instance{DataDir: d.DataDir, RunDir: d.RunDir, Owner: d.Owner, Spaces: spaces, Collides: func(s tablespace.Server) bool {
		own, err := MajorOf(d.DataDir)
		theirs, terr := MajorOf(s.Path)
		return err == nil && terr == nil && own == theirs
	}})
}
