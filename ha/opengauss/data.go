// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/atomicfile"
	"github.com/gausskit/gausskit/internal/engine"
)

// Files in the run directory.
const (
	// brokenMarker exists while the data directory is being created, rewound or copied.
	brokenMarker = "incomplete"
	// builtMarker exists from the end of a build until the first start. During that time, the
	// control file is still a copy of the primary's.
	builtMarker  = "built"
	upstreamFile = "upstream.json"
)

// dataState inspects the data directory.
func (e *Engine) dataState() (ha.DataState, error) {
	names, state, err := engine.Entries(e.cfg.DataDir, func() bool { return true })
	if state == ha.DataNone && err == nil {
		if err := e.volume().Missing(); err != nil {
			return ha.DataUnknown, err
		}
	}
	if state != ha.DataUnknown || err != nil {
		return state, err
	}
	broken, err := engine.Exists(e.runPath(brokenMarker))
	if err != nil {
		return ha.DataUnknown, err
	}
	if why, _ := e.isMarked(brokenMarker); why == initMark {
		return ha.DataNone, nil // a partly initialized database counts as no data
	}
	control, err := engine.Exists(e.path(controlFile))
	switch {
	case err != nil:
		return ha.DataUnknown, err
	case broken || slices.Contains(names, buildMarker):
		return ha.DataBroken, nil
	case control && slices.Contains(names, "pg_xlog") && slices.Contains(names, "pg_csnlog"): // only openGauss has both
		return ha.DataPresent, nil
	case e.damagedOwn(names):
		return ha.DataPresent, nil
	}
	return ha.DataForeign, nil
}

func (e *Engine) volume() engine.Volume {
	return engine.Volume{DataDir: e.cfg.DataDir, Note: e.runPath("volume"), Owner: e.owner}
}

// usable checks that a server can be started on the data directory.
func (e *Engine) usable() error {
	state, err := e.dataState()
	if err != nil {
		return err
	}
	switch state {
	case ha.DataNone:
		return fmt.Errorf("%w: the data directory is empty or missing", ha.ErrNeedsRejoin)
	case ha.DataBroken:
		return fmt.Errorf("%w: an initialization or a build was interrupted", ha.ErrNeedsRejoin)
	case ha.DataForeign:
		return fmt.Errorf("%w: it does not contain an openGauss database", ErrForeignData)
	}
	info, err := os.Stat(e.cfg.DataDir)
	if err != nil {
		return err
	}
	if st, ok := info.Sys().(*syscall.Stat_t); ok && int(st.Uid) != e.owner.UID {
		return fmt.Errorf("%w: %s belongs to uid %d, but the server runs as %s (uid %d)", ErrPermission, e.cfg.DataDir, st.Uid, e.userName, e.owner.UID)
	}
	return e.repairPermissions()
}

// leftRole returns the role in which the data was last used.
func (e *Engine) leftRole(ctx context.Context) (ha.Role, error) {
	if built, err := engine.Exists(e.runPath(builtMarker)); err != nil || built {
		return ha.RoleStandby, err
	}
	d, err := e.readControl(ctx)
	if err != nil {
		return ha.RoleUnknown, err
	}
	if d.State.isStandby() {
		return ha.RoleStandby, nil
	}
	return ha.RolePrimary, nil
}

// controlCache caches the output of pg_controldata until the control file changes.
type controlCache struct {
	mu struct {
		sync.Mutex
		data  ControlData
		stamp fs.FileInfo
		read  time.Time
	}
}

// readControl runs pg_controldata, unless the control file is unchanged. A file that was written
// very recently is read again, because its timestamp may be too coarse to reveal a second write.
func (e *Engine) readControl(ctx context.Context) (ControlData, error) {
	info, err := os.Stat(e.path(controlFile))
	if err != nil {
		return ControlData{}, err
	}
	const settled = 100 * time.Millisecond
	c := &e.control.mu
	c.Lock()
	if old := c.stamp; old != nil && os.SameFile(old, info) && old.ModTime().Equal(info.ModTime()) && c.read.Sub(info.ModTime()) > settled {
		defer c.Unlock()
		return c.data, nil
	}
	c.Unlock()
	read := time.Now()
	d, err := e.tool.ControlData(ctx)
	if err != nil {
		return ControlData{}, err
	}
	c.Lock()
	defer c.Unlock()
	c.data, c.stamp, c.read = d, info, read
	return d, nil
}

// makeDir creates a directory that only the server's user can access.
func (e *Engine) makeDir(dir string) error { return engine.MakeDir(dir, e.owner) }

func (e *Engine) mark(name, why string) error {
	if err := e.makeDir(e.cfg.RunDir); err != nil {
		return err
	}
	return atomicfile.Write(e.runPath(name), []byte(why+"\n"), 0o600, e.owner)
}

func (e *Engine) unmark(name string) error { return atomicfile.Remove(e.runPath(name)) }

// isMarked returns the content of a marker file. ok is false if it does not exist.
func (e *Engine) isMarked(name string) (why string, ok bool) {
	text, err := os.ReadFile(e.runPath(name))
	return strings.TrimSpace(string(text)), err == nil
}

// rememberUpstream saves an upstream's name, because the server stores only its address.
func (e *Engine) rememberUpstream(up ha.Upstream) error {
	text, err := json.Marshal(up)
	if err != nil {
		return err
	}
	if err := e.makeDir(e.cfg.RunDir); err != nil {
		return err
	}
	return atomicfile.Write(e.runPath(upstreamFile), append(text, '\n'), 0o600, e.owner)
}

func (e *Engine) readUpstream() (up ha.Upstream, err error) {
	text, err := os.ReadFile(e.runPath(upstreamFile))
	if err != nil {
		return up, err
	}
	return up, json.Unmarshal(text, &up)
}

// writeLock writes the connection lock of a stopped server.
func (e *Engine) writeLock(l ConnLock) error {
	b, err := l.MarshalBinary()
	if err != nil {
		return err
	}
	return atomicfile.Write(e.path(ConnLockFile), b, 0o600, e.owner)
}

// readLock reads the connection lock. Without the file, the server may stream from any upstream.
func (e *Engine) readLock() (ConnLock, error) {
	b, err := os.ReadFile(e.path(ConnLockFile))
	if errors.Is(err, fs.ErrNotExist) {
		return ConnLock{}, nil
	}
	if err != nil {
		return ConnLock{}, err
	}
	return ParseConnLock(b)
}

// emptyDir removes the contents of a directory, but not the directory itself.
func emptyDir(dir string) error {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, entry := range entries {
		if entry.Name() != engine.LostFound {
			err = errors.Join(err, os.RemoveAll(filepath.Join(dir, entry.Name())))
		}
	}
	return err
}
