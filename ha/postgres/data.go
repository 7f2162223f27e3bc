// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/atomicfile"
	"github.com/gausskit/gausskit/internal/engine"
)

const (
	standbySignal  = "standby.signal"
	recoverySignal = "recovery.signal"
	promoteSignal  = "promote"

	// brokenMarker exists in the run directory while the data directory is being created, rewound
	// or replaced.
	brokenMarker = "incomplete"
)

// dataState inspects the data directory.
func (e *Engine) dataState() (ha.DataState, error) {
	names, state, err := engine.Entries(e.cfg.DataDir, func() bool { return mayClear(e.cfg.DataDir) })
	if state == ha.DataNone {
		return e.noData()
	}
	if state != ha.DataUnknown || err != nil {
		return state, err
	}
	broken, err := engine.Exists(e.runPath(brokenMarker))
	if err != nil {
		return ha.DataUnknown, err
	}
	control, err := engine.Exists(e.path("global/pg_control"))
	if err != nil {
		return ha.DataUnknown, err
	}
	version := slices.Contains(names, "PG_VERSION")
	switch {
	case broken && e.halfMade():
		return ha.DataNone, nil // Init and Rejoin start over
	case broken:
		return ha.DataBroken, nil
	case version && control:
		return ha.DataPresent, nil
	case version && slices.Contains(names, "base") && slices.Contains(names, "global"):
		return ha.DataBroken, nil // pg_basebackup writes the control file last
	case slices.Contains(names, managedFile) && (version || control):
		return ha.DataPresent, nil // a member's data with parts missing, which a reinit replaces
	}
	return ha.DataForeign, nil
}

// noData returns the state of an empty directory.
func (e *Engine) noData() (ha.DataState, error) {
	if err := e.volume().Missing(); err != nil {
		return ha.DataUnknown, err
	}
	return ha.DataNone, nil
}

func (e *Engine) volume() engine.Volume {
	return engine.Volume{DataDir: e.cfg.DataDir, Note: e.runPath("volume"), Owner: e.owner}
}

// lostFound is the directory at the root of a file system. PostgreSQL's programs do not consider a
// directory that contains it empty (pg_check_dir in pgcheckdir.c), so the engine removes it before
// running them. fsck recreates it when needed.
const lostFound = engine.LostFound

// mayClear reports whether a directory's lost+found can be removed. It contains files only after
// file system damage. If it is unreadable, the attempt to remove it reveals whether it is empty.
func mayClear(dir string) bool {
	entries, err := os.ReadDir(filepath.Join(dir, lostFound))
	return err != nil || len(entries) == 0
}

// foreign returns an error that lists the contents of a data directory without a database.
func (e *Engine) foreign() error {
	const most = 3
	entries, err := os.ReadDir(e.cfg.DataDir)
	if errors.Is(err, syscall.ENOTDIR) {
		return fmt.Errorf("%w: %s is no directory", ErrForeignData, e.cfg.DataDir)
	}
	names := make([]string, 0, most+1)
	for _, entry := range entries {
		if len(names) == most {
			names = append(names, "...")
			break
		}
		names = append(names, entry.Name())
	}
	return fmt.Errorf("%w: %s holds no PostgreSQL database, but %s: move it away, or give another directory", ErrForeignData, e.cfg.DataDir, strings.Join(names, ", "))
}

// leftRole returns the role that the data last had. A standby has a signal file.
func (e *Engine) leftRole() (ha.Role, error) {
	for _, name := range []string{standbySignal, recoverySignal} {
		switch found, err := engine.Exists(e.path(name)); {
		case err != nil:
			return ha.RoleUnknown, err
		case found:
			return ha.RoleStandby, nil
		}
	}
	return ha.RolePrimary, nil
}

// usable checks that the data directory can be started: it must contain a database, match the major
// version of the binaries and belong to the server's user.
func (e *Engine) usable() error {
	state, err := e.dataState()
	if err != nil {
		return err
	}
	switch state {
	case ha.DataNone:
		return fmt.Errorf("%w: it is empty or absent, or was not finished", ha.ErrNeedsRejoin)
	case ha.DataBroken:
		return fmt.Errorf("%w: a rejoin was interrupted", ha.ErrNeedsRejoin)
	case ha.DataForeign:
		return e.foreign()
	}
	major, err := majorOf(e.cfg.DataDir)
	if err != nil {
		return err
	}
	if err := e.fit(e.background, major); err != nil {
		return err
	}
	info, err := os.Stat(e.cfg.DataDir)
	if err != nil {
		return err
	}
	if err := e.owned(e.cfg.DataDir, info); err != nil {
		return err
	}
	if err := e.repairPermissions(); err != nil {
		return err
	}
	return e.canRead(e.cfg.DataDir)
}

// owned checks that a file belongs to the server's user.
func (e *Engine) owned(path string, info fs.FileInfo) error {
	st, ok := info.Sys().(*syscall.Stat_t)
	if ok && int(st.Uid) != e.owner.UID {
		return fmt.Errorf("%w: %s belongs to uid %d, the server runs as %s (uid %d)", ErrPermission, path, st.Uid, e.userName, e.owner.UID)
	}
	return nil
}

// canRead checks that the server's user can traverse every directory down to path. Temporary
// directories created by root are inaccessible to other users.
func (e *Engine) canRead(path string) error {
	if e.user == nil {
		return nil
	}
	for dir := path; ; dir = filepath.Dir(dir) {
		info, err := os.Stat(dir)
		if err == nil && !e.mayEnter(info) {
			return fmt.Errorf("%w: user %s cannot enter %s (mode %04o)", ErrPermission, e.userName, dir, info.Mode().Perm())
		}
		if dir == "/" {
			return nil
		}
	}
}

// mayPass checks access to the existing part of the data directory's path.
func (e *Engine) mayPass() error {
	if !filepath.IsAbs(e.cfg.DataDir) || e.cfg.DataDir == "/" {
		return nil // Validate reports this
	}
	if _, err := os.Stat(e.cfg.DataDir); errors.Is(err, fs.ErrPermission) {
		return fmt.Errorf("%w: %w", ErrPermission, err)
	}
	return e.canRead(filepath.Dir(e.cfg.DataDir))
}

func (e *Engine) mayEnter(info fs.FileInfo) bool { return e.may(info, 0o1) }

// may reports whether the server's user has the given permission on a file.
func (e *Engine) may(info fs.FileInfo, right fs.FileMode) bool {
	st, ok := info.Sys().(*syscall.Stat_t)
	mode := info.Mode().Perm()
	switch {
	case !ok:
		return true
	case st.Uid == e.user.UID:
		return mode&(right<<6) != 0
	case st.Gid == e.user.GID || slices.Contains(e.user.Groups, st.Gid):
		return mode&(right<<3) != 0
	}
	return mode&right != 0
}

// readFile reads a file in the data directory whose content will be copied to another file there.
// The file may be a link, through which root could expose content that the server's user may not
// read.
func (e *Engine) readFile(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err == nil && e.user != nil && !e.may(info, 0o4) {
		err = fmt.Errorf("%w: user %s cannot read %s (mode %04o)", ErrPermission, e.userName, path, info.Mode().Perm())
	}
	if err != nil {
		return nil, err
	}
	return io.ReadAll(f)
}

// makeRunDir creates the run directory.
func (e *Engine) makeRunDir() error { return e.makeDir(e.cfg.RunDir) }

// makeDir creates a directory that only the server's user can access.
func (e *Engine) makeDir(dir string) error { return engine.MakeDir(dir, e.owner) }

// write replaces a file of the data directory.
func (e *Engine) write(name, text string) error { return e.writeAbs(e.path(name), text) }

func (e *Engine) writeAbs(path, text string) error {
	return atomicfile.Write(path, []byte(text), e.fileMode(path), e.owner)
}

// fileMode returns the mode for a file that the engine creates.
func (e *Engine) fileMode(path string) fs.FileMode {
	if info, err := os.Stat(e.cfg.DataDir); err == nil && info.Mode().Perm()&0o050 == 0o050 && engine.Within(e.cfg.DataDir, path) {
		return 0o640 // initdb --allow-group-access: backup programs read all files
	}
	return 0o600
}

// handOver sets the owner and, regardless of the umask, the mode of a newly created file.
func (e *Engine) handOver(f *os.File) error {
	if err := f.Chmod(e.fileMode(f.Name())); err != nil || e.user == nil {
		return err
	}
	return f.Chown(e.owner.UID, e.owner.GID)
}

// markBroken marks the data directory as incomplete before it is modified. From then on, Observe
// reports DataBroken.
func (e *Engine) markBroken(why string) error {
	if err := e.makeRunDir(); err != nil {
		return err
	}
	return e.writeAbs(e.runPath(brokenMarker), why+"\n")
}

// markWhole removes the marker that markBroken wrote.
func (e *Engine) markWhole() error { return atomicfile.Remove(e.runPath(brokenMarker)) }

// runPath returns a path in the run directory.
func (e *Engine) runPath(name string) string { return filepath.Join(e.cfg.RunDir, name) }

// socketPath returns the path of the server's Unix socket.
func (c Config) socketPath() string {
	return filepath.Join(c.RunDir, fmt.Sprintf(".s.PGSQL.%d", c.Port))
}

// emptyDir removes the contents of dir, so that PostgreSQL's programs consider it empty.
func emptyDir(dir string) error {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	for _, entry := range entries {
		if entry.Name() == lostFound {
			continue // files recovered by fsck may be valuable
		}
		if err := os.RemoveAll(filepath.Join(dir, entry.Name())); err != nil {
			return err
		}
	}
	return engine.ClearMount(dir)
}

// dataMajor returns the major version of the data, and therefore of any server running on it. If
// that is unreadable, it returns the version of the binaries.
func (e *Engine) dataMajor() int {
	if major, err := majorOf(e.cfg.DataDir); err == nil {
		return major
	}
	return e.bin().Major
}

// majorOf reads the major version of a data directory.
func majorOf(dir string) (int, error) {
	path := filepath.Join(dir, "PG_VERSION")
	text, err := os.ReadFile(path)
	if err != nil {
		return 0, err
	}
	major, err := leadingInt(string(text))
	if err != nil {
		return 0, fmt.Errorf("%s: %w", path, err)
	}
	return major, nil
}
