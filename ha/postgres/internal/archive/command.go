// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package archive

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/command"
)

// Settings holds a server's WAL archiving settings.
type Settings struct {
	On      bool
	Command string
	Library string // archive_library (PostgreSQL 15), which only a server can load
	Restore string // restore_command
}

// expand substitutes the placeholders in a command as the server does (BuildArchiveCommand and
// BuildRestoreCommand in src/common/archive.c and xlogarchive.c).
func expand(template, name, path string) string {
	return strings.NewReplacer("%%", "%", "%f", name, "%p", path, "%r", strings.Repeat("0", 24)).Replace(template)
}

// shell runs an archive or restore command as the server does.
func (ar *Archive) shell(ctx context.Context, template, name, path string) error {
	out, err := command.Cmd{
		Path: "/bin/sh", Args: []string{"-c", expand(template, name, path)}, Dir: ar.dir.DataDir, Env: ar.env(), User: ar.dir.User,
	}.Run(ctx)
	if err != nil {
		return fmt.Errorf("%w: %s", err, pgdata.FailureLines(string(out.Stderr)+string(out.Stdout)))
	}
	return nil
}

// contains reports whether the archive contains a file. It checks this by restoring the file. A
// segment must have identical content; for a history file or partial segment, the name is enough.
func (ar *Archive) contains(ctx context.Context, a Settings, name, path string) bool {
	if a.Restore == "" {
		return false
	}
	got := ar.dir.RunPath("restored")
	defer os.Remove(got)
	if err := os.Remove(got); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return false
	}
	if ar.shell(ctx, a.Restore, name, got) != nil {
		return false
	}
	if pgdata.HistoryFile.MatchString(name) || strings.HasSuffix(name, partialSuffix) {
		return true
	}
	if !filepath.IsAbs(path) { // the server passes relative paths to its command
		path = ar.dir.Path(path)
	}
	same, err := sameFiles(got, path)
	return err == nil && same
}

func sameFiles(a, b string) (bool, error) {
	f, err := os.Open(a)
	if err != nil {
		return false, err
	}
	defer f.Close()
	g, err := os.Open(b)
	if err != nil {
		return false, err
	}
	defer g.Close()
	const chunk = 1 << 20
	x, y := make([]byte, chunk), make([]byte, chunk)
	for {
		n, err := io.ReadFull(f, x)
		m, gerr := io.ReadFull(g, y)
		if !bytes.Equal(x[:n], y[:m]) {
			return false, nil
		}
		if err != nil || gerr != nil {
			return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF), nil
		}
	}
}

// store archives one file. It is not an error if the archive rejects a file that it already has.
func (ar *Archive) store(ctx context.Context, a Settings, name, path string) error {
	err := ar.storeFrom(ctx, a, name, path)
	if err == nil || ctx.Err() != nil || ar.Unreachable() {
		return err
	}
	if ready, _ := engine.Exists(ar.dir.StatusFile(name, ".ready")); ready && !filepath.IsAbs(path) {
		return err
	}
	if ar.storeStaged(ctx, a, name, path) == nil {
		return nil
	}
	return err
}

// storeStaged archives a file from a scratch directory that marks it as ready. An asynchronous archiver, such as
// pgBackRest with archive-async, archives only the files that are listed in the archive_status directory beside them,
// which must be inside the data directory. Backups and rewinds skip the prefix pgsql_tmp.
func (ar *Archive) storeStaged(ctx context.Context, a Settings, name, path string) error {
	if _, err := os.Stat(ar.dir.Path("pg_wal")); err != nil {
		return err // the data is being replaced
	}
	if state, _ := ar.dir.State(); state != ha.DataPresent { // pg_rewind fails if a file disappears
		return errors.New("the data is being rewound or replaced")
	}
	dir := ar.dir.Path(filepath.Join("pg_wal", "pgsql_tmp.archive-"+name))
	defer os.RemoveAll(dir)
	if err := os.RemoveAll(dir); err != nil {
		return err
	}
	if err := ar.dir.MakeDir(dir); err != nil {
		return err
	}
	recyclable := !filepath.IsAbs(path) // in pg_wal, where the server can rename and overwrite it
	if recyclable {
		path = ar.dir.Path(path)
	}
	staged, status := filepath.Join(dir, name), filepath.Join(dir, "archive_status")
	if recyclable || os.Link(path, staged) != nil {
		if err := ar.dir.CopyFile(path, dir, name); err != nil {
			return err
		}
	}
	if _, err := os.Stat(path); err != nil {
		return err // it was recycled during the copy
	}
	if err := ar.dir.MakeDir(status); err != nil {
		return err
	}
	if err := ar.dir.WritePath(filepath.Join(status, name+".ready"), ""); err != nil {
		return err
	}
	return ar.storeFrom(ctx, a, name, staged)
}

// storeFrom runs the archive command once.
func (ar *Archive) storeFrom(ctx context.Context, a Settings, name, path string) error {
	const limit = 15 * time.Second
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	if err := ar.checkOwn(ctx, path); err != nil {
		return err
	}
	err := ar.shell(ctx, a.Command, name, path)
	if err != nil && ctx.Err() == nil && ar.contains(ctx, a, name, path) {
		return nil
	}
	return err
}

// storeNow archives one file while a change of role is waiting, unless the deadline has passed. A command that has
// begun may outlast the deadline, because an interrupted one can leave a partial file in the archive.
func (ar *Archive) storeNow(ctx context.Context, a Settings, name, path string, end time.Time) error {
	if time.Now().After(end) {
		return context.DeadlineExceeded
	}
	ctx, cancel := context.WithTimeout(ctx, max(StoreTimeout, time.Until(end)))
	defer cancel()
	return ar.unlessSkipped(ctx, func() error { return ar.store(ctx, a, name, path) })
}

// Restores reports whether a restore command can fetch the named file.
func (ar *Archive) Restores(ctx context.Context, template, name string) bool {
	return !ar.Unreachable() && ar.returns(ctx, template, name)
}
