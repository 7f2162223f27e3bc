// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package restore

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// tablespaceMap is the file from which the server creates the links in pg_tblspc.
const tablespaceMap = "tablespace_map"

// mappedTablespaces returns the directories in tablespaceMap, by tablespace ID.
func (j *Job) mappedTablespaces() (map[string]string, error) {
	text, err := os.ReadFile(filepath.Join(j.DataDir, tablespaceMap))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	dirs := map[string]string{}
	for line := range strings.Lines(string(text)) {
		id, dir, _ := strings.Cut(strings.TrimRight(line, "\r\n"), " ")
		if id == "" || strings.Trim(id, "0123456789") != "" || !filepath.IsAbs(dir) {
			return nil, fmt.Errorf("%s of the backup has the line %q; want a number and an absolute path", tablespaceMap, line)
		}
		dirs[id] = strings.ReplaceAll(dir, `\\`, `\`)
	}
	return dirs, nil
}

// linksIn returns the paths in a data directory that can be links to other directories.
func linksIn(dataDir string) []string {
	var all []string
	entries, _ := os.ReadDir(filepath.Join(dataDir, "pg_tblspc")) // absent unless this is a data directory
	for _, entry := range entries {
		all = append(all, filepath.Join(dataDir, "pg_tblspc", entry.Name()))
	}
	for _, name := range []string{"pg_wal", "pg_xlog"} {
		if _, err := os.Lstat(filepath.Join(dataDir, name)); err == nil {
			all = append(all, filepath.Join(dataDir, name))
		}
	}
	return all
}

// usedLinks returns the result of linksIn for the running servers on this host, except the server in
// the given data directory.
func usedLinks(except string) (all []string) {
	processes, _ := filepath.Glob("/proc/[0-9]*/cwd") // fails only for a malformed pattern
	for _, dir := range processes {
		if !sameFile(dir, except) {
			all = append(all, linksIn(dir)...)
		}
	}
	return all
}

// asServerSees returns a path to the directory to which a result of usedLinks leads its server. A server in a container
// has its own directory under the same path.
func asServerSees(link string) string {
	target, err := os.Readlink(link)
	if err != nil || !filepath.IsAbs(target) {
		return link
	}
	process, _, _ := strings.Cut(link, "/cwd/")
	return filepath.Join(process, "root", target)
}

// usedTablespaces returns the tablespace directories of other running servers.
func usedTablespaces(except string) (dirs []string) {
	for _, link := range usedLinks(except) {
		if dir, err := os.Readlink(link); err == nil && sameFile(dir, asServerSees(link)) {
			dirs = append(dirs, dir)
		}
	}
	slices.Sort(dirs)
	return slices.Compact(dirs)
}

// InUse reports whether a running server, other than the one in dataDir, has its WAL or a tablespace
// in dir.
func InUse(dir, dataDir string) bool {
	return slices.ContainsFunc(usedLinks(dataDir), func(link string) bool { return sameFile(dir, asServerSees(link)) })
}

// otherLinks returns the symbolic links among the files of a database that linksIn omits, such as a
// database directory that was moved to another disk.
func otherLinks(dataDir string) (links []string) {
	usual := linksIn(dataDir)
	var walk func(dir string)
	walk = func(dir string) {
		entries, _ := os.ReadDir(dir) // the server reports a directory that it needs and cannot read
		for _, entry := range entries {
			path, isLink := filepath.Join(dir, entry.Name()), entry.Type()&fs.ModeSymlink != 0
			switch {
			case dir == dataDir && (!holdsData(entry.Name()) || entry.Name() == "pg_stat_tmp"):
			case entry.IsDir() || slices.Contains(usual, path):
				walk(path)
			case isLink:
				links = append(links, path)
			}
		}
	}
	walk(dataDir)
	return links
}

// linkedByAnother reports whether another running server has the same link as the database in dataDir.
func linkedByAnother(link, dataDir string) bool {
	name, inside := strings.CutPrefix(link, filepath.Clean(dataDir)+"/")
	processes, _ := filepath.Glob("/proc/[0-9]*/cwd") // fails only for a malformed pattern
	return inside && slices.ContainsFunc(processes, func(dir string) bool {
		return !sameFile(dir, dataDir) && sameFile(link, asServerSees(filepath.Join(dir, name)))
	})
}

// linkedPaths returns the paths through which the restored database reaches files outside its data directory.
func (j *Job) linkedPaths() ([]string, error) {
	mapped, err := j.mappedTablespaces()
	return slices.Concat(linksIn(j.DataDir), slices.Collect(maps.Values(mapped)), otherLinks(j.DataDir)), err
}

// checkLinks rejects a backup whose tablespace, WAL directory or other linked file is used by a running server, which
// happens when the backup is restored on a host of the source cluster. It also rejects a directory
// that the tool has not filled, such as one inside the backup, because recovery would modify it.
func (j *Job) checkLinks(began time.Time) error {
	ours, err := j.linkedPaths()
	if err != nil {
		return err
	}
	for _, link := range ours {
		if InUse(link, j.DataDir) || linkedByAnother(link, j.DataDir) {
			dir, _ := filepath.EvalSymlinks(link) // only for the message
			return fmt.Errorf("the backup refers to the directory %s, which another server on this host is using; restore that directory to another path", dir)
		}
	}
	for _, dir := range ours {
		if file := fileChangedBefore(dir, began); file != "" {
			return fmt.Errorf("the restored database would modify %s, which the tool has not written; copy tablespaces, WAL and other linked files to empty directories, and link to the copies", file)
		}
	}
	return nil
}

func sameFile(a, b string) bool {
	x, err := os.Stat(a)
	y, yerr := os.Stat(b)
	return err == nil && yerr == nil && os.SameFile(x, y)
}
