// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package restore

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// A failed restore empties the data directory, and with it the links to the tablespaces that it has
// filled. These two files in the run directory tell "gausskit set-aside" which directories it may move.
const (
	// TablespaceList lists the tablespaces that this member has used, one on each line. A line is the
	// directory joined with the result of [engine.TablespacePrefix].
	TablespaceList = "restore.tablespaces"
	// uncheckedMarker exists while the links in the data directory may point into a backup or to the
	// directories of another server.
	uncheckedMarker = "restore.unchecked"
)

// KnownTablespaces returns the lines of [TablespaceList].
func KnownTablespaces(runDir string) []string {
	text, _ := os.ReadFile(filepath.Join(runDir, TablespaceList)) // absent if there are none
	return slices.DeleteFunc(strings.Split(string(text), "\n"), func(dir string) bool { return !filepath.IsAbs(dir) })
}

// SaveTablespaces replaces [TablespaceList].
func SaveTablespaces(runDir string, dirs []string, owner atomicfile.Owner) error {
	dirs = slices.Compact(slices.Sorted(slices.Values(dirs)))
	if len(dirs) == 0 {
		return atomicfile.Remove(filepath.Join(runDir, TablespaceList))
	}
	return atomicfile.Write(filepath.Join(runDir, TablespaceList), []byte(strings.Join(dirs, "\n")+"\n"), 0o600, owner)
}

// OwnLinks returns the links from a data directory to its WAL and its tablespaces. It returns none for
// the remains of a restore that was interrupted before it had checked them.
func OwnLinks(dataDir, runDir string) []string {
	marked, merr := engine.Exists(filepath.Join(runDir, uncheckedMarker))
	started, serr := engine.Exists(filepath.Join(dataDir, "postmaster.opts"))
	if errors.Join(merr, serr) != nil || (marked && !started) {
		return nil
	}
	return slices.DeleteFunc(linksIn(dataDir), func(link string) bool {
		_, err := os.Readlink(link)
		return err != nil
	})
}

// markUnchecked creates uncheckedMarker, and returns the function that removes it.
func (j *Job) markUnchecked() (unmark func() error, err error) {
	if j.scratch != "" {
		return func() error { return nil }, nil
	}
	path := filepath.Join(j.RunDir, uncheckedMarker)
	return func() error { return atomicfile.Remove(path) }, atomicfile.Write(path, nil, 0o600, j.Account.Owner)
}

// noteTablespaces adds directories that this restore has filled to [TablespaceList].
func (j *Job) noteTablespaces(dirs ...string) error {
	if j.scratch != "" {
		return nil
	}
	known := KnownTablespaces(j.RunDir)
	for _, dir := range dirs {
		if !engine.Within(j.DataDir, dir) {
			known = append(known, filepath.Join(dir, engine.TablespacePrefix(j.DataDir)))
		}
	}
	return SaveTablespaces(j.RunDir, known, j.Account.Owner)
}

// noteLinkedTablespaces calls noteTablespaces for the links in the data directory, which must have
// passed checkLinks.
func (j *Job) noteLinkedTablespaces() error {
	var dirs []string
	for _, link := range linksIn(j.DataDir) {
		if dir, err := os.Readlink(link); err == nil && filepath.Base(filepath.Dir(link)) == "pg_tblspc" {
			dirs = append(dirs, dir)
		}
	}
	return j.noteTablespaces(dirs...)
}
