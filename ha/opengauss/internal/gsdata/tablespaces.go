// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gsdata

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// HasTablespaces reports whether the data has a tablespace besides the built-in ones.
func (d *Dir) HasTablespaces() bool {
	links, err := os.ReadDir(d.Path(TablespaceLinks))
	return len(links) > 0 || (err != nil && !errors.Is(err, fs.ErrNotExist))
}

// TablespaceNodeName returns the node name saved in NodeMarker if a tablespace directory uses that
// name. Otherwise it returns "".
func (d *Dir) TablespaceNodeName() (string, error) {
	dirs, _ := fs.Glob(os.DirFS(d.Path(TablespaceLinks)), "*/PG_*") // the pattern is valid
	if len(dirs) == 0 {
		return "", nil
	}
	name, _, err := d.ReadMarker(NodeMarker)
	if err != nil {
		return "", err
	}
	if slices.ContainsFunc(dirs, func(dir string) bool { return isDirOfNode(filepath.Base(dir), name) }) {
		return name, nil
	}
	return "", nil
}

func isDirOfNode(dir, node string) bool {
	parts := strings.SplitN(dir, "_", 4)
	return len(parts) == 4 && parts[3] == node
}

// DatabaseFiles looks up one database's files in tablespaces.
type DatabaseFiles struct {
	links, node, database string

	listed map[string]map[string]bool // file names by tablespace; nil for an unreadable tablespace
	err    error
}

// DatabaseFiles returns a lookup of the files that the database with the given OID has on the given
// node.
func (d *Dir) DatabaseFiles(node, database string) *DatabaseFiles {
	return &DatabaseFiles{links: d.Path(TablespaceLinks), node: node, database: database}
}

// Refresh makes Has list the directories again.
func (f *DatabaseFiles) Refresh() { f.listed = nil }

// Err returns the last error in listing a tablespace.
func (f *DatabaseFiles) Err() error { return f.err }

// Has reports whether a relation has a file. It also returns true if that cannot be determined.
func (f *DatabaseFiles) Has(tablespace, file string) bool {
	names, ok := f.listed[tablespace]
	if !ok {
		var err error
		if names, err = f.list(tablespace); err != nil {
			f.err = err
		}
		if f.listed == nil {
			f.listed = map[string]map[string]bool{}
		}
		f.listed[tablespace] = names
	}
	return names == nil || names[file] || names[file+"_compress"]
}

func (f *DatabaseFiles) list(tablespace string) (map[string]bool, error) {
	names := map[string]bool{}
	root := filepath.Join(f.links, tablespace)
	dirs, err := os.ReadDir(root)
	for _, dir := range dirs {
		if !isDirOfNode(dir.Name(), f.node) {
			continue
		}
		var files []os.DirEntry
		files, err = os.ReadDir(filepath.Join(root, dir.Name(), f.database))
		for _, file := range files {
			names[file.Name()] = true
		}
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	return names, nil
}

// RemoveTablespacesOf removes a node's directory from each tablespace.
func (d *Dir) RemoveTablespacesOf(node string) error {
	links, _ := os.ReadDir(d.Path(TablespaceLinks)) // a member without data has none
	for _, link := range links {
		location := filepath.Join(d.Path(TablespaceLinks), link.Name())
		dirs, _ := os.ReadDir(location) // the link may dangle
		for _, dir := range dirs {
			if !strings.HasPrefix(dir.Name(), "PG_") || !isDirOfNode(dir.Name(), node) {
				continue
			}
			if err := os.RemoveAll(filepath.Join(location, dir.Name())); err != nil {
				return err
			}
		}
	}
	return nil
}
