// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgdata

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"go.uber.org/zap"
)

// Several instances can have files in one tablespace directory, and no file shows its owner. A copy deletes
// only the files that it replaces. The others cannot stay, because the server would take them for its own
// when it reuses their names, so they are moved aside.

// asidePrefix begins the name of the subdirectory of a tablespace that receives those files.
const asidePrefix = "replaced-"

// Relations is a set of relations in tablespaces.
type Relations map[string]bool

// Add adds the relation of a file in a database's directory.
func (r Relations) Add(tablespace, database, file string) {
	r[relationKey(tablespace, database, file)] = true
}

// relationKey is the same for all forks and segments of a relation.
func relationKey(tablespace, database, file string) string {
	if i := strings.IndexAny(file, "._"); i > 0 && '0' <= file[0] && file[0] <= '9' {
		file = file[:i]
	}
	return path.Join(tablespace, database, file)
}

// ClearTablespaces removes one major version's files from the tablespaces. It deletes the given relations,
// and moves all other files aside.
func (t *CopyTarget) ClearTablespaces(major int, replaced Relations) error {
	if err := errors.Join(t.Check(), t.ClearIncoming()); err != nil {
		return err
	}
	for _, space := range t.spaces {
		names, err := space.names(".")
		if err != nil {
			return err
		}
		for _, version := range names {
			if !strings.HasPrefix(version, fmt.Sprintf("PG_%d_", major)) {
				continue
			}
			if err := t.d.sweep(space, version, replaced); err != nil {
				return fmt.Errorf("cannot empty the tablespace in %s: %w", space.Name(), err)
			}
		}
	}
	return nil
}

// sweep removes one version directory from a tablespace.
func (d *Dir) sweep(space HeldDir, version string, replaced Relations) error {
	oid, kept := d.ownerOf(space, version), 0
	err := fs.WalkDir(space.FS(), version, func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		database, file, _ := strings.Cut(strings.TrimPrefix(name, version+"/"), "/")
		temporary := database == "pgsql_tmp" || file == "pg_internal.init"
		if temporary || (oid != "" && replaced[relationKey(oid, database, file)]) {
			return space.Remove(name)
		}
		kept++
		return nil
	})
	if err != nil {
		return err
	}
	if kept == 0 {
		return space.RemoveAll(version)
	}
	aside := asidePrefix + time.Now().UTC().Format("20060102T150405Z-") + rand.Text()[:4]
	if err := space.Mkdir(aside, 0o755); err != nil {
		return err
	}
	d.Log.Warn("moving tablespace files aside that the copy does not replace; delete them unless they belong to another instance",
		zap.Int("files", kept), zap.String("to", filepath.Join(space.Name(), aside)))
	return space.Rename(version, path.Join(aside, version))
}

// ownerOf returns the OID under which the data directory links to a tablespace. It returns "" if there is no
// link, or if the tablespace's marks are not the ones that this member has left there.
func (d *Dir) ownerOf(space HeldDir, version string) string {
	oids := d.namesIn("pg_tblspc", "")
	i := slices.IndexFunc(oids, func(oid string) bool {
		dir, _ := d.location("pg_tblspc/" + oid) // "" unless it is a link
		return dir == space.Name()
	})
	if i < 0 {
		return ""
	}
	var m marks
	if text, err := d.ReadFile(d.Path(marksFile)); err == nil {
		_ = json.Unmarshal(text, &m) // then no mark is this member's
	}
	dir := path.Join("pg_tblspc", oids[i], version)
	all, own := d.namesIn(dir, markPrefix), d.namesIn(dir, markPrefix+m.Series+".")
	if len(all) != len(own) || (len(own) == 0 && slices.Contains(m.Spaces, dir)) {
		return ""
	}
	return oids[i]
}
