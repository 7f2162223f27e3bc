// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"strings"

	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/privilege"
)

func (p probackup) List(ctx context.Context) (Catalog, error) {
	// This runs in another process, so a share that hangs does not cost a thread in each call.
	if err := p.checkDirectory(ctx); err != nil {
		return nil, err
	}
	lines, err := p.listLines(ctx)
	return parseCatalog(lines), err
}

// listLines returns the result of [catalogLines] for the local catalog.
func (p probackup) listLines(ctx context.Context) (string, error) {
	return readAsUser(ctx, p.Setup, func() (lines string, err error) {
		const attempts = 3 // NFS reports a stale handle if another member deletes an open file
		for range attempts {
			if lines, err = catalogLines(os.DirFS(p.path())); err == nil {
				return lines, nil
			}
		}
		return "", fmt.Errorf("cannot list the backups: %w", err)
	})
}

// readAsUser calls read with the file permissions of the server's user. If the file system hangs, it returns after a timeout, and
// the goroutine ends when that responds again.
func readAsUser[T any](ctx context.Context, s Setup, read func() (T, error)) (none T, _ error) {
	var user atomicfile.Owner
	if s.User != nil {
		user = atomicfile.Owner{Set: true, UID: int(s.User.UID), GID: int(s.User.GID)}
	}
	ctx, cancel := context.WithTimeoutCause(ctx, shortTimeout, fmt.Errorf("timed out after %v", shortTimeout))
	defer cancel()
	var value T
	done := make(chan error, 1)
	go func() {
		done <- privilege.As(user, func() (err error) {
			value, err = read()
			return err
		})
	}()
	select {
	case err := <-done:
		return value, err
	case <-ctx.Done():
		return none, context.Cause(ctx)
	}
}

// outerKey is followed by the OID of a tablespace.
const outerKey = "outer-tablespace-"

// catalogLines returns the input of parseControls for a catalog of gs_probackup. A bucket stores these lines, so their form is fixed:
//
//	owners:ARCHIVE ADDRESS
//	./ARCHIVE/pg_probackup.conf:LINE
//	./ARCHIVE/LABEL/backup.control:LINE
//	./ARCHIVE/LABEL/tablespace_map:outer-tablespace-OID = LOCATION
//
// It takes no lock, and omits the files that another member deletes meanwhile.
func catalogLines(home fs.FS) (string, error) {
	l := &lister{home: home}
	for _, archive := range l.entries(ownersKey) {
		if name := archive.Name(); !strings.HasSuffix(name, ".new") && !strings.HasPrefix(name, ".") {
			l.copy(ownersKey+":"+name+" ", path.Join(ownersKey, name))
		}
	}
	for _, archive := range l.directories("backups") {
		l.copyControl(path.Join(archive, "pg_probackup.conf"))
		for _, label := range l.directories(path.Join("backups", archive)) {
			dir := path.Join(archive, label)
			l.copyControl(path.Join(dir, "pg_probackup.conf"))
			l.copyControl(path.Join(dir, "backup.control"))
			l.addOuterTablespaces(dir)
		}
	}
	return l.text.String(), l.err
}

// lister collects lines, and the first error other than a missing file.
type lister struct {
	home fs.FS
	text strings.Builder
	err  error
}

func (l *lister) note(err error) {
	if l.err == nil && !errors.Is(err, fs.ErrNotExist) {
		l.err = err
	}
}

func (l *lister) entries(dir string) []fs.DirEntry {
	list, err := fs.ReadDir(l.home, dir)
	l.note(err)
	return list
}

func (l *lister) directories(dir string) (names []string) {
	for _, e := range l.entries(dir) {
		if e.IsDir() {
			names = append(names, e.Name())
		}
	}
	return names
}

// lines reads a small text file. One that a power loss has filled with zeros has no lines, like an empty one.
func (l *lister) lines(file string) ([]string, error) {
	const largest = 16 << 20
	switch info, err := fs.Stat(l.home, file); {
	case err != nil || !info.Mode().IsRegular():
		return nil, err
	case info.Size() > largest:
		return nil, fmt.Errorf("%s has %d bytes, which is too large for a file of the catalog", file, info.Size())
	}
	text, err := fs.ReadFile(l.home, file)
	if err != nil || len(text) == 0 || bytes.IndexByte(text, 0) >= 0 {
		return nil, err
	}
	return strings.Split(strings.TrimSuffix(string(text), "\n"), "\n"), nil
}

func (l *lister) copy(prefix, file string) {
	lines, err := l.lines(file)
	l.note(err)
	for _, line := range lines {
		l.text.WriteString(prefix + line + "\n")
	}
}

// copyControl copies a file below the directory "backups".
func (l *lister) copyControl(file string) { l.copy("./"+file+":", path.Join("backups", file)) }

// addOuterTablespaces adds a line for each tablespace of a backup that is not in the backup's data directory.
func (l *lister) addOuterTablespaces(backup string) {
	data := path.Join("backups", backup, "database")
	lines, err := l.lines(path.Join(data, "tablespace_map"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) { // the backup then counts as incomplete
		lines = []string{"0 (unreadable tablespace_map)"}
	}
	for _, line := range lines {
		oid, location, _ := strings.Cut(strings.TrimSpace(line), " ")
		onStorage := strings.HasPrefix(location, "+")
		if oid != "" && !onStorage && !l.hasRelative(data, location) {
			fmt.Fprintf(&l.text, "./%s/tablespace_map:%s%s = %s\n", backup, outerKey, oid, location)
		}
	}
}

// hasRelative reports whether a backup's data directory has the tablespace with a location.
func (l *lister) hasRelative(data, location string) bool {
	at := strings.LastIndex(location, "/pg_location/")
	if at < 0 {
		return false
	}
	info, err := fs.Stat(l.home, path.Join(data, location[at:]))
	return err == nil && info.IsDir()
}
