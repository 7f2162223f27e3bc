// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgdata

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
)

// fileStamp changes whenever a file is written. Creating a hard link does not change it.
type fileStamp struct{ size, modified int64 }

func stampOf(info fs.FileInfo) fileStamp { return fileStamp{info.Size(), info.ModTime().UnixNano()} }

// Stamps records the state of a stopped database's table files, by path.
type Stamps map[string]fileStamp

// walkTables visits the files of the old database that pg_upgrade may link into the new one.
func (d *Dir) walkTables(major int, visit func(name string, info fs.FileInfo)) error {
	for _, dir := range []string{"base", "pg_tblspc"} {
		err := walkDatabase(d.DataDir, dir, major, func(name string, _ bool, info fs.FileInfo) error {
			visit(name, info)
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// oldNames returns the paths of the old database's files.
func (d *Dir) oldNames(major int) (map[fileID]string, error) {
	names := map[fileID]string{}
	return names, d.walkTables(major, func(name string, info fs.FileInfo) { names[idOf(info)] = name })
}

// StampTables records the state of the table files of the given major version.
func (d *Dir) StampTables(major int) (Stamps, error) {
	stamps := Stamps{}
	return stamps, d.walkTables(major, func(name string, info fs.FileInfo) { stamps[name] = stampOf(info) })
}

// CheckLinkedTables returns an error if a file that the database in NewDir shares with the old
// database was written after the stamps were taken. The standbys reuse their own copies of those files.
func (d *Dir) CheckLinkedTables(stamps Stamps, fromMajor, toMajor int) error {
	old, err := d.oldNames(fromMajor)
	if err != nil {
		return err
	}
	return walkDatabase(d.Path(NewDir), "", toMajor, func(_ string, _ bool, info fs.FileInfo) error {
		if name, linked := old[idOf(info)]; linked && !info.IsDir() && stamps[name] != stampOf(info) {
			return fmt.Errorf("table file %s has changed", name)
		}
		return nil
	})
}

// CheckAllLinked returns an error if pg_upgrade has not linked a table with data into the database in NewDir,
// which it does not report itself. The argument maps the old database's paths to the names of their tables.
func (d *Dir) CheckAllLinked(tables map[string]string, toMajor int) error {
	linked := map[fileID]bool{}
	err := walkDatabase(d.Path(NewDir), "", toMajor, func(_ string, _ bool, info fs.FileInfo) error {
		linked[idOf(info)] = true
		return nil
	})
	if err != nil {
		return err
	}
	var missing []string
	for file, table := range tables {
		info, err := os.Stat(d.Path(file))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		if err == nil && info.Size() > 0 && !linked[idOf(info)] {
			missing = append(missing, table)
		}
	}
	if len(missing) == 0 {
		return nil
	}
	slices.Sort(missing)
	return fmt.Errorf("pg_upgrade has left out the rows of these tables: %.1000s; move them to another schema, and upgrade again", strings.Join(missing, ", "))
}

// ControlFields splits the output of pg_controldata into labels and values.
func ControlFields(out string) map[string]string {
	fields := map[string]string{}
	for line := range strings.Lines(out) {
		if label, value, ok := strings.Cut(line, ":"); ok {
			fields[label] = strings.TrimSpace(value)
		}
	}
	return fields
}
