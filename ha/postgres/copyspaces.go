// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/atomicfile"
	"github.com/gausskit/gausskit/internal/engine"
)

// pg_basebackup writes tablespaces to the same paths as on the upstream, and requires those
// directories to be empty or absent. The remains of an interrupted copy must be removed before the
// next attempt. To avoid mistaking another server's tablespace for such remains, the engine records
// the directories while they are still empty.

// spacesNote is the file in the run directory that lists the tablespace directories of a running or
// interrupted copy.
const spacesNote = "tablespaces"

// copyMark is the prefix of the marker text for an in-place copy.
const copyMark = "copy of "

// spacesOf queries the locations of an upstream's tablespaces.
func (e *Engine) spacesOf(ctx context.Context, up ha.Upstream) ([]string, error) {
	conn, err := e.visit(ctx, up, applicationName, pgx.ConnectConfig)
	if err != nil {
		return nil, err
	}
	defer hangUp(conn)
	rows, err := conn.Query(ctx, "SELECT pg_tablespace_location(oid) FROM pg_tablespace WHERE pg_tablespace_location(oid) LIKE '/%' ORDER BY 1")
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(rows, pgx.RowTo[string])
}

// takeSpaces returns the directories to empty before a copy: the tablespaces of the old data and
// those that the copy will write. It returns an error if one of them contains unrelated files. It
// modifies only spacesNote.
func (e *Engine) takeSpaces(ctx context.Context, up ha.Upstream) ([]string, error) {
	own, err := e.tablespaces()
	if err != nil {
		return nil, err
	}
	wanted, err := e.spacesOf(ctx, up)
	if err != nil {
		e.log.Info("cannot list the upstream's tablespaces", zap.Error(err)) // pg_basebackup will report any conflict
		return own, nil
	}
	noted, err := e.notedSpaces()
	if err != nil {
		return nil, err
	}
	// A copy started by an earlier release of this package left only its marker, without
	// spacesNote.
	mark, err := os.ReadFile(e.runPath(brokenMarker))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	cut := strings.HasPrefix(string(mark), copyMark)
	for _, dir := range wanted {
		if slices.Contains(own, dir) || slices.Contains(noted, dir) {
			continue
		}
		empty, err := e.emptySpace(dir)
		switch user := serverWith(dir); {
		case err != nil:
			return nil, err
		case user != "":
			return nil, fmt.Errorf("%w: the upstream has a tablespace in %s, which is in use here by the server in %s", ErrForeignData, dir, user)
		case !empty && !cut:
			return nil, fmt.Errorf("%w: the upstream has a tablespace in %s, and that directory is not empty here: empty it if nobody needs what it holds", ErrForeignData, dir)
		}
		noted = append(noted, dir)
	}
	if len(noted) > 0 {
		if err := e.makeRunDir(); err != nil {
			return nil, err
		}
		if err := e.writeAbs(e.runPath(spacesNote), strings.Join(noted, "\n")+"\n"); err != nil {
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

// notedSpaces reads spacesNote.
func (e *Engine) notedSpaces() ([]string, error) {
	text, err := os.ReadFile(e.runPath(spacesNote))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return slices.DeleteFunc(strings.Split(string(text), "\n"), func(s string) bool { return !filepath.IsAbs(s) }), err
}

// forgetSpaces removes spacesNote once the links in the data directory hold the same information.
func (e *Engine) forgetSpaces() error { return atomicfile.Remove(e.runPath(spacesNote)) }

// emptySpace reports whether a tablespace could be created in dir.
func (e *Engine) emptySpace(dir string) (bool, error) {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return true, nil
	}
	for _, entry := range entries {
		if entry.Name() != lostFound {
			return false, nil
		}
	}
	return err == nil && mayClear(dir), err
}

// clearSpaces removes this major version's files from the directories.
func (e *Engine) clearSpaces(dirs []string) error {
	for _, dir := range dirs {
		ours, err := filepath.Glob(filepath.Join(dir, fmt.Sprintf("PG_%d_*", e.bin().Major)))
		if err != nil {
			return err
		}
		for _, dir := range ours {
			if err := os.RemoveAll(dir); err != nil {
				return err
			}
		}
		if err := engine.ClearMount(dir); err != nil {
			return err
		}
	}
	return nil
}

// serverWith returns the data directory of a server that is running on this machine with a
// tablespace in dir, or an empty string if it finds none.
func serverWith(dir string) string {
	info, err := os.Stat(dir)
	if err != nil {
		return ""
	}
	links, err := filepath.Glob("/proc/[0-9]*/cwd/pg_tblspc/[0-9]*")
	if err != nil {
		return ""
	}
	for _, link := range links {
		target, err := os.Readlink(link)
		if err != nil {
			continue
		}
		process := filepath.Dir(filepath.Dir(filepath.Dir(link))) // the process may see different paths
		if other, err := os.Stat(filepath.Join(process, "root", target)); err == nil && os.SameFile(info, other) {
			data, err := os.Readlink(filepath.Join(process, "cwd"))
			if err != nil {
				data = process
			}
			return data
		}
	}
	return ""
}
