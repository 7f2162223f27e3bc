// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/atomicfile"
	"github.com/gausskit/gausskit/internal/command"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/postmaster"
)

// This file archives the WAL that the server would not archive itself. A standby has no archiver,
// and a promoted standby archives only the WAL that it writes. WAL that a failed primary had not
// yet archived would be missing forever, and a restore cannot get past a gap.

// archiving holds a server's WAL archiving settings.
type archiving struct {
	On      bool
	Command string
	Library string // archive_library (PostgreSQL 15), which only a server can load
	Restore string // restore_command
}

// archiving reads the archiving settings of the data directory. The server need not be running.
func (e *Engine) archiving(ctx context.Context) (archiving, error) {
	value := func(name string) (string, error) {
		out, err := e.tool(ctx, "postgres", nil, "-C", name, "-D", e.cfg.DataDir)
		return strings.TrimSuffix(out, "\n"), err
	}
	mode, err := value("archive_mode")
	if err != nil || mode == "off" {
		return archiving{}, err
	}
	a := archiving{On: true}
	var cerr, rerr error
	a.Command, cerr = value("archive_command")
	a.Restore, rerr = value("restore_command")
	if e.caps().archiveLibrary {
		a.Library, err = value("archive_library")
	}
	return a, errors.Join(cerr, rerr, err)
}

// expand substitutes the placeholders in a command as the server does (BuildArchiveCommand and
// BuildRestoreCommand in src/common/archive.c and xlogarchive.c).
func expand(template, name, path string) string {
	return strings.NewReplacer("%%", "%", "%f", name, "%p", path, "%r", strings.Repeat("0", 24)).Replace(template)
}

// shell runs an archive or restore command as the server does.
func (e *Engine) shell(ctx context.Context, template, name, path string) error {
	out, err := command.Cmd{
		Path: "/bin/sh", Args: []string{"-c", expand(template, name, path)}, Dir: e.cfg.DataDir, Env: environment(), User: e.user,
	}.Run(ctx)
	if err != nil {
		return fmt.Errorf("%w: %s", err, decisive(string(out.Stderr)+string(out.Stdout)))
	}
	return nil
}

// archived reports whether the archive contains a file, by restoring it. A segment must have
// identical content; for a history file or partial segment, the name is enough.
func (e *Engine) archived(ctx context.Context, a archiving, name, path string) bool {
	if a.Restore == "" {
		return false
	}
	got := e.runPath("restored")
	defer os.Remove(got)
	if err := os.Remove(got); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return false
	}
	if e.shell(ctx, a.Restore, name, got) != nil {
		return false
	}
	if historyFile.MatchString(name) || strings.HasSuffix(name, partialSuffix) {
		return true
	}
	if !filepath.IsAbs(path) { // the server passes relative paths to its command
		path = e.path(path)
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

// give archives one file. It is not an error if the archive rejects a file that it already has.
func (e *Engine) give(ctx context.Context, a archiving, name, path string) error {
	const most = 15 * time.Second
	ctx, cancel := context.WithTimeout(ctx, most)
	defer cancel()
	err := e.shell(ctx, a.Command, name, path)
	if err != nil && ctx.Err() == nil && e.archived(ctx, a, name, path) {
		return nil
	}
	return err
}

func (e *Engine) statusFile(name, status string) string {
	return e.path(filepath.Join("pg_wal", "archive_status", name+status))
}

// unarchived lists the files that are waiting for the archiver, in the archiver's order: history
// files first, then oldest first.
func (e *Engine) unarchived() ([]string, error) {
	entries, err := os.ReadDir(e.path("pg_wal/archive_status"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var names []string
	for _, entry := range entries {
		name, ready := strings.CutSuffix(entry.Name(), ".ready")
		if !ready {
			continue
		}
		if there, err := engine.Exists(e.path(filepath.Join("pg_wal", name))); err != nil {
			return nil, err
		} else if there {
			names = append(names, name)
		}
	}
	slices.SortStableFunc(names, func(a, b string) int {
		switch x, y := historyFile.MatchString(a), historyFile.MatchString(b); {
		case x && !y:
			return -1
		case y && !x:
			return 1
		}
		return strings.Compare(a, b)
	})
	return names, nil
}

// Limits on how long archiving may delay a member's next role.
const (
	archivePatience  = 30 * time.Second
	electionPatience = 5 * time.Second // other members are waiting for this one to report
)

// archivingMark is a marker file that exists in the run directory while a former primary's
// remaining WAL is being archived. It is needed because a server that archives this WAL itself must
// run as a standby.
const archivingMark = "archiving"

// archiveRest archives the remaining WAL of a former primary before its data follows another
// server, is rewound or is replaced. An archive that is unavailable, or takes longer than patience,
// does not block the rejoin: the files are set aside and archived later.
func (e *Engine) archiveRest(ctx context.Context, patience time.Duration) error {
	if state, err := e.dataState(); err != nil || state != ha.DataPresent {
		return err
	}
	left, err := e.leftRole()
	if err != nil {
		return err
	}
	if begun, err := engine.Exists(e.runPath(archivingMark)); err != nil || left != ha.RolePrimary && !begun {
		return err
	}
	names, err := e.unarchived()
	if err != nil {
		return err
	}
	a, err := e.archiving(ctx)
	if ctx.Err() != nil {
		return ended(ctx, "the archive")
	}
	if err != nil { // a copy repairs this, but must not destroy the WAL
		e.log.Warn("cannot read the archive settings", zap.Error(err))
	} else if !a.On {
		return nil
	}
	if len(names) > 0 {
		e.log.Info("archiving WAL files left over from this member's time as primary", zap.Int("files", len(names)))
		if err := e.archiveAll(ctx, a, names, patience); err != nil {
			return err
		}
		e.archiveAside()
	}
	return atomicfile.Remove(e.runPath(archivingMark))
}

func (e *Engine) archiveAll(ctx context.Context, a archiving, names []string, patience time.Duration) (err error) {
	end := time.Now().Add(patience)
	works := a.Command != "" && a.Library == ""
	if a.Library != "" {
		if names, err = e.archiveByServer(ctx, names, end); err != nil {
			return err
		}
	}
	needed, err := e.neededFrom(ctx)
	if err != nil {
		return err
	}
	for _, name := range names {
		if works {
			if err := e.insist(ctx, a, name, filepath.Join("pg_wal", name), end); err != nil {
				if ctx.Err() != nil {
					return ended(ctx, "the archive")
				}
				works = false
				e.log.Warn("cannot archive WAL; keeping the unarchived files in the run directory", zap.String("file", name), zap.Error(err))
			}
		}
		if !works {
			if err := e.putAside(name, needed); err != nil {
				return fmt.Errorf("%s waits for the archive and cannot be put aside: %w", name, err)
			}
		}
		if err := os.Rename(e.statusFile(name, ".ready"), e.statusFile(name, ".done")); err != nil {
			return err
		}
	}
	return nil
}

// archiveByServer runs the server as a standby with archiving on and no upstream, because only a
// server can load an archive library. It returns the files that are still unarchived.
func (e *Engine) archiveByServer(ctx context.Context, names []string, end time.Time) ([]string, error) {
	const every = 50 * time.Millisecond
	if err := e.makeRunDir(); err != nil {
		return nil, err
	}
	if err := errors.Join(e.writeAbs(e.runPath(archivingMark), ""), e.write(standbySignal, "")); err != nil {
		return nil, err
	}
	if err := e.launch(ctx, duty{Sync: guardNames}, ha.StartStandby, append(alone(), "-c", "archive_mode=always")...); err != nil {
		if ctx.Err() != nil {
			return nil, err
		}
		e.log.Warn("cannot start the server to archive its WAL", zap.Error(err))
		return names, e.stop(ctx, ha.StopKill)
	}
	err := pollEach(ctx, every, "the archive", func() (done bool, err error) {
		names, err = e.unarchived()
		return len(names) == 0 || time.Now().After(end), err
	})
	return names, errors.Join(err, e.stop(ctx, ha.StopFast))
}

// insist retries as many times as the server's archiver does, but not past end.
func (e *Engine) insist(ctx context.Context, a archiving, name, path string, end time.Time) error {
	const tries, between = 3, time.Second
	ctx, cancel := context.WithDeadline(ctx, end)
	defer cancel()
	for n := 1; ; n++ {
		err := e.give(ctx, a, name, path)
		if err == nil || n == tries || errors.Is(err, context.DeadlineExceeded) {
			return err
		}
		select {
		case <-time.After(between):
		case <-ctx.Done():
			return err
		}
	}
}

// asideDir holds unarchived files that the data directory can no longer keep.
const asideDir = "unarchived"

// neededFrom returns the name, without the timeline, of the oldest segment that this server or
// pg_rewind may still read. That segment is some distance before the last checkpoint.
func (e *Engine) neededFrom(ctx context.Context) (string, error) {
	const before = 1 << 30 // the distance between checkpoints, unless max_wal_size is larger
	c, err := e.readControl(ctx)
	if ctx.Err() != nil {
		return "", ended(ctx, "the control file")
	}
	if err != nil {
		return "", nil // the data cannot be started; copy every file
	}
	return c.walName(0, c.Redo-min(c.Redo, before))[8:], nil
}

// putAside moves an old file to asideDir, or copies it if it is still needed. A hard link would not
// work, because the server recycles old segments.
func (e *Engine) putAside(name, needed string) error {
	if err := e.makeDir(e.runPath(asideDir)); err != nil {
		return err
	}
	path := e.path(filepath.Join("pg_wal", name))
	if !historyFile.MatchString(name) && len(name) >= 24 && name[8:24] < needed {
		if err := os.Rename(path, filepath.Join(e.runPath(asideDir), name)); err == nil {
			return atomicfile.SyncDir(e.runPath(asideDir))
		}
		// The WAL is on another file system, which the unarchived files may have filled.
		if err := e.copyFile(path, e.runPath(asideDir), name); err != nil {
			return err
		}
		return os.Remove(path)
	}
	return e.copyFile(path, e.runPath(asideDir), name)
}

// copyFile atomically copies a file into a directory.
func (e *Engine) copyFile(path, dir, name string) error {
	from, err := os.Open(path)
	if err != nil {
		return err
	}
	defer from.Close()
	to, err := os.CreateTemp(dir, ".new*")
	if err != nil {
		return err
	}
	_, err = io.Copy(to, from)
	if err == nil {
		err = e.handOver(to)
	}
	if err == nil {
		err = to.Sync()
	}
	if err = errors.Join(err, to.Close()); err == nil {
		err = os.Rename(to.Name(), filepath.Join(dir, name))
	}
	if err != nil {
		return errors.Join(err, os.Remove(to.Name()))
	}
	return atomicfile.SyncDir(dir)
}

// aside lists the unarchived files in the run directory.
func (e *Engine) aside() []string {
	entries, err := os.ReadDir(e.runPath(asideDir))
	if err != nil {
		return nil
	}
	var names []string
	for _, entry := range entries {
		if !strings.HasPrefix(entry.Name(), ".") {
			names = append(names, entry.Name())
		}
	}
	return names
}

// archiveAside archives the files that were set aside, retrying in the background until none are
// left.
func (e *Engine) archiveAside() {
	if len(e.aside()) == 0 || !e.archives.CompareAndSwap(false, true) {
		return
	}
	e.run(func(ctx context.Context) {
		defer e.archives.Store(false)
		const first, most = 2 * time.Second, 5 * time.Minute
		for wait := first; ctx.Err() == nil; wait = min(2*wait, most) {
			names := e.aside()
			if len(names) == 0 {
				return
			}
			if err := e.giveAside(ctx, names); err != nil && ctx.Err() == nil {
				e.log.Warn("WAL files are still waiting to be archived", zap.Int("files", len(e.aside())), zap.String("directory", e.runPath(asideDir)), zap.Error(err))
			}
			select {
			case <-time.After(wait):
			case <-ctx.Done():
			}
		}
	})
}

func (e *Engine) giveAside(ctx context.Context, names []string) error {
	a, err := e.archiving(ctx)
	if err != nil {
		return err
	}
	if left, err := e.leftRole(); err != nil {
		return err
	} else if a.Library != "" && left == ha.RolePrimary {
		return e.putBack(ctx, names)
	}
	if a.Library != "" || a.Command == "" {
		return errors.New("without archive_command only the server of a primary can archive them: they wait until this member is one")
	}
	for _, name := range names {
		path := filepath.Join(e.runPath(asideDir), name)
		if err := e.give(ctx, a, name, path); err != nil && !strings.HasSuffix(name, partialSuffix) { // see skipRefusedPartial
			return fmt.Errorf("%s: %w", name, err)
		}
		if err := os.Remove(path); err != nil {
			return err
		}
	}
	return nil
}

// putBack hands the files that were set aside to the local server's archiver.
func (e *Engine) putBack(ctx context.Context, names []string) error {
	for _, name := range names {
		path := filepath.Join(e.runPath(asideDir), name)
		if there, err := engine.Exists(e.path(filepath.Join("pg_wal", name))); err != nil {
			return err
		} else if !there {
			if err := e.copyFile(path, e.path("pg_wal"), name); err != nil {
				return err
			}
		}
		if err := e.writeStatus(name, ".ready"); err != nil {
			return err
		}
		if err := os.Remove(path); err != nil {
			return err
		}
	}
	return e.wakeArchiver(ctx)
}

// wakeArchiver tells the server's archiver to check for work, which it otherwise does once a
// minute.
func (e *Engine) wakeArchiver(ctx context.Context) error {
	srv, err := e.running()
	if err != nil {
		return err
	}
	var pid int
	err = e.onSession(ctx, srv, func(conn *pgx.Conn) error {
		return conn.QueryRow(ctx, "SELECT coalesce(max(pid), 0) FROM pg_stat_activity WHERE backend_type = 'archiver'").Scan(&pid)
	})
	if err != nil || pid == 0 {
		return err
	}
	return postmaster.Signal(pid, syscall.SIGUSR1)
}
