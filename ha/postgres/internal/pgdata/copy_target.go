// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgdata

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/data/tablespace"
	"github.com/gausskit/gausskit/internal/format/walfile"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// pg_basebackup opens each file by its path, so it would write into a volume that is mounted while it
// runs. It therefore reaches the data directory as its working directory, which a mount does not change.
// The WAL directory and the tablespaces need absolute paths. It writes those into a subdirectory that no
// other volume has, and fails if that disappears. Their files move into place once the copy is complete.

// incomingPrefix begins the name of that subdirectory.
const incomingPrefix = "pgsql_tmp.copy-"

// incoming differs between the members that share a host.
func (d *Dir) incoming() string {
	sum := sha256.Sum256([]byte(d.DataDir))
	return fmt.Sprintf("%s%x", incomingPrefix, sum[:4])
}

// location reads a link in the data directory. An interrupted copy leaves links to its subdirectories.
func (d *Dir) location(link string) (string, error) {
	dir, err := os.Readlink(d.Path(link))
	if filepath.Base(dir) == d.incoming() {
		dir = filepath.Dir(dir)
	}
	return dir, err
}

// CopyTarget holds the directories that a copy replaces. The caller must close it.
type CopyTarget struct {
	d         *Dir
	data, run HeldDir
	wal       []HeldDir // the WAL directory, if it is outside the data directory
	spaces    []HeldDir
}

// HoldForCopy opens the data directory. Call it before deciding that the contents may be replaced.
func (d *Dir) HoldForCopy() (t *CopyTarget, err error) {
	t = &CopyTarget{d: d}
	if t.run, err = d.Hold(d.RunDir); err != nil {
		return nil, err
	}
	if t.data, err = d.Hold(d.DataDir); err != nil {
		return nil, errors.Join(err, t.run.Close())
	}
	return t, nil
}

// HoldOuter opens the linked WAL directory and the given tablespace directories.
func (t *CopyTarget) HoldOuter(spaces []string) error {
	if dir, err := t.d.location("pg_wal"); err == nil {
		if !filepath.IsAbs(dir) {
			dir = t.d.Path(dir)
		}
		if !t.d.contains(dir) {
			held, err := t.d.Hold(dir)
			if err != nil {
				return err
			}
			t.wal = append(t.wal, held)
		}
	}
	for _, dir := range spaces {
		if !filepath.IsAbs(dir) || t.d.contains(dir) {
			continue
		}
		held, err := t.d.Hold(dir)
		if _, missing := os.Lstat(dir); errors.Is(missing, fs.ErrNotExist) {
			continue // it cannot be created, which pg_basebackup reports if the upstream still has this tablespace
		}
		if err != nil {
			return err
		}
		t.spaces = append(t.spaces, held)
	}
	return nil
}

// outer returns the directories outside the data directory.
func (t *CopyTarget) outer() []HeldDir { return append(t.wal[:len(t.wal):len(t.wal)], t.spaces...) }

// Close releases the directories.
func (t *CopyTarget) Close() {
	for _, dir := range append(t.outer(), t.data, t.run) {
		dir.Close() // nothing was written through the descriptor itself
	}
}

// Check returns ErrReplaced unless all directories are still at their paths. In that case, an operator
// must decide what becomes of the data; see Dir.State.
func (t *CopyTarget) Check() error {
	for _, dir := range append(t.outer(), t.data) {
		err := dir.Check()
		if _, marked := t.run.Lstat(IncompleteMarker); errors.Is(err, ErrReplaced) && marked == nil && t.run.Check() == nil {
			err = errors.Join(err, t.d.Incomplete().MarkReplaced())
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// CheckAfterProgram is like Check, but accepts a data directory that a user's program has deleted and created again.
func (t *CopyTarget) CheckAfterProgram() error {
	if t.data.Check() != nil && t.data.removed() {
		next, err := t.d.Hold(t.d.DataDir)
		if err != nil {
			return err
		}
		t.data.Close() // as in Close
		t.data = next
	}
	return t.Check()
}

// Begin marks the data as incomplete, for a copy into the data directory from the server at an address.
func (t *CopyTarget) Begin(permit custody.Permit, source string) error {
	if err := permit.Check(custody.Copy); err != nil {
		return err
	}
	return t.begin(CopyMark + source)
}

func (t *CopyTarget) begin(why string) error {
	if err := t.Check(); err != nil {
		return err
	}
	held, err := t.data.Stat(".")
	if err != nil {
		return err
	}
	if err := t.d.MarkIncomplete(why); err != nil {
		return err
	}
	return t.d.Incomplete().BindTo(held)
}

// Clear removes the old data, including the WAL directory and the tablespaces.
func (t *CopyTarget) Clear(major int, own tablespace.Relations) error {
	if err := t.ClearTablespaces(major, own); err != nil {
		return err
	}
	for _, dir := range t.wal {
		entries, err := fs.ReadDir(dir.FS(), ".")
		for _, entry := range entries {
			if walfile.IsServerEntry(entry) {
				err = errors.Join(err, dir.RemoveAll(entry.Name()))
			}
		}
		if err != nil {
			return fmt.Errorf("cannot remove the WAL in %s: %w", dir.Name(), err)
		}
	}
	if err := t.data.Clear(); err != nil {
		return err
	}
	if err := t.Check(); err != nil {
		return err
	}
	return t.d.MakePrivate(t.d.DataDir)
}

// CheckOnlyWAL returns an error if the linked WAL directory has other files, which pg_rewind would delete.
func (t *CopyTarget) CheckOnlyWAL() error {
	for _, dir := range t.wal {
		entries, err := fs.ReadDir(dir.FS(), ".")
		if err != nil {
			return err
		}
		for _, entry := range entries {
			if entry.Name() != lostFound && !walfile.IsServerEntry(entry) {
				return fmt.Errorf("a rewind would delete %s, which is not WAL", filepath.Join(dir.Name(), entry.Name()))
			}
		}
	}
	return nil
}

// Args returns the arguments for a pg_basebackup whose working directory receives the copy.
func (t *CopyTarget) Args() []string {
	args, escape := []string{"-D", "."}, strings.NewReplacer("=", `\=`).Replace
	for _, dir := range t.wal {
		args = append(args, "--waldir="+filepath.Join(dir.Name(), t.d.incoming()))
	}
	for _, dir := range t.spaces {
		args = append(args, "--tablespace-mapping="+escape(dir.Name())+"="+escape(filepath.Join(dir.Name(), t.d.incoming())))
	}
	return args
}

// ClearIncoming removes what pg_basebackup has written outside the data directory.
func (t *CopyTarget) ClearIncoming() (err error) {
	for _, dir := range t.outer() {
		err = errors.Join(err, dir.RemoveAll(t.d.incoming()))
	}
	return err
}

// MoveIntoPlace completes the WAL directory and the tablespaces of the copy in dir, and corrects its links.
func (t *CopyTarget) MoveIntoPlace(dir string, major int) error {
	if err := t.Check(); err != nil {
		return err
	}
	copied := &Dir{DataDir: dir}
	links := []string{filepath.Join(dir, "pg_wal")}
	for _, oid := range copied.namesIn("pg_tblspc", "") {
		links = append(links, filepath.Join(dir, "pg_tblspc", oid))
	}
	for i, outer := range t.outer() {
		prefix := versionPrefix(major) // pg_rewind also copies whatever else the upstream has in that directory
		if i < len(t.wal) {
			prefix = ""
		}
		if err := outer.moveUp(t.d.incoming(), prefix); err != nil {
			return err
		}
		for _, link := range links {
			if to, _ := os.Readlink(link); to != filepath.Join(outer.Name(), t.d.incoming()) { // "" unless it is a link
				continue
			}
			if err := t.d.relink(link, outer.Name()); err != nil {
				return err
			}
		}
	}
	return t.ClearIncoming()
}

// relink replaces a symbolic link atomically and durably.
func (d *Dir) relink(link, to string) error {
	next := link + ".new"
	if err := os.Symlink(to, next); err != nil {
		return err
	}
	if d.Owner.Set {
		if err := os.Lchown(next, d.Owner.UID, d.Owner.GID); err != nil {
			return err
		}
	}
	if err := os.Rename(next, link); err != nil {
		return err
	}
	return atomicfile.SyncDir(filepath.Dir(link))
}

// mentionedFile finds the paths of database files in a server's messages, whatever their language.
// read-only
var mentionedFile = regexp.MustCompile(`\./(?:base|global|pg_xact|pg_multixact|pg_commit_ts|pg_twophase|pg_logical)(?:/\w[\w.]*)*\b|/PG_\d+_\d+(?:/\w[\w.]*)+`)

// CheckNothingSkipped returns an error if the warnings of pg_basebackup name a database file that the
// copy in dir lacks. The server skips symbolic links with only a warning.
func CheckNothingSkipped(dir, warnings string) error {
	copied := &Dir{DataDir: dir}
	for _, name := range mentionedFile.FindAllString(warnings, -1) {
		places := []string{"."}
		if strings.HasPrefix(name, "/") {
			places = nil
			for _, oid := range copied.namesIn("pg_tblspc", "") {
				places = append(places, filepath.Join("pg_tblspc", oid))
			}
		}
		found := false
		for _, place := range places {
			_, err := os.Lstat(filepath.Join(dir, place, name))
			found = found || !errors.Is(err, fs.ErrNotExist)
		}
		if !found {
			return fmt.Errorf("the copy lacks %s, because pg_basebackup skips symbolic links; on the upstream, replace the link with its target, or use a tablespace",
				strings.TrimLeft(name, "./"))
		}
	}
	return nil
}
