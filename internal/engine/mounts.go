// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/command"
)

// ErrReplaced means that a path no longer leads to the directory that an operation began with.
var ErrReplaced = errors.New("another directory was mounted or moved there")

// The tables of mounted and of configured file systems; see proc_pid_mountinfo(5) and fstab(5).
const mountTable, configuredMounts = "/proc/self/mountinfo", "/etc/fstab"

// mount is an entry of mountTable. It omits the IDs, which change when an automounter mounts the same volume again.
type mount struct{ point, root, source string }

// parseMounts counts the entries of mountTable.
func parseMounts(table string) map[mount]int {
	mounts := map[mount]int{}
	for line := range strings.Lines(table) {
		before, after, _ := strings.Cut(line, " - ")
		if first, last := strings.Fields(before), strings.Fields(after); len(first) > 4 && len(last) > 1 {
			mounts[mount{point: unescape(first[4]), root: first[3], source: last[1]}]++
		}
	}
	return mounts
}

// unescape decodes the octal escapes with which both tables write spaces.
func unescape(field string) string {
	if plain, err := strconv.Unquote(`"` + strings.ReplaceAll(field, `"`, `\"`) + `"`); err == nil {
		return plain
	}
	return field
}

// resolve follows the symbolic links in the part of a path that exists.
func resolve(path string) string {
	if target, err := filepath.EvalSymlinks(path); err == nil {
		return target
	}
	if parent := filepath.Dir(path); parent != path {
		return filepath.Join(resolve(parent), filepath.Base(path))
	}
	return path
}

// AwaitedMount returns a mount point at or above dir that the text of fstab lists and the text of mountinfo
// lacks, or "".
func AwaitedMount(dir, fstab, mountinfo string) string {
	mounted := map[string]bool{"/": true} // mountinfo omits it in a chroot
	for m := range parseMounts(mountinfo) {
		mounted[m.point] = true
	}
	dir = resolve(dir)
	for line := range strings.Lines(fstab) {
		fields := strings.Fields(line)
		if len(fields) < 2 || strings.HasPrefix(fields[0], "#") || !filepath.IsAbs(fields[1]) {
			continue
		}
		// A mounted entry is not resolved, because it may be a network file system that hangs.
		if point := filepath.Clean(unescape(fields[1])); !mounted[point] {
			if point = resolve(point); !mounted[point] && Within(point, dir) {
				return point
			}
		}
	}
	return ""
}

// MountWatch stops programs that write a data directory by its path when a volume is mounted under them.
// They would otherwise continue in that volume, and overwrite its data. Unless [HideLateMounts] takes effect, a program
// can still write until the signal reaches it, so the volume needs an operator's decision; see [Incomplete.Protect].
type MountWatch struct {
	dataDir string
	before  map[mount]int
	cancel  context.CancelCauseFunc
	stop    func()

	owner    atomicfile.Owner // of the directories that confine creates
	confined atomic.Bool      // a program has run under confineWrites

	mu    sync.Mutex
	dirs  map[string]bool
	found error
}

// WatchMounts returns a context that is canceled when a volume is mounted at or above a data directory, its
// WAL directory or one of its tablespaces. The caller must call Stop. It detects nothing outside Linux.
func WatchMounts(ctx context.Context, dataDir string) (context.Context, *MountWatch) {
	ctx, cancel := context.WithCancelCause(ctx)
	table, _ := os.ReadFile(mountTable) // absent outside Linux
	w := &MountWatch{dataDir: dataDir, before: parseMounts(string(table)), cancel: cancel, dirs: map[string]bool{}}
	w.Add(w.parts()...) // a program may remove the links first
	w.stop = onMountChange(func() { _ = w.Check() })
	return context.WithValue(ctx, mountWatchKey{}, w), w
}

type mountWatchKey struct{}

// HideLateMounts returns a context whose programs do not see a volume that is mounted over a directory that
// ctx watches, if this process may create mount namespaces. Otherwise they cannot write to it if ConfineVariable
// is on. The programs must not leave a server running.
func HideLateMounts(ctx context.Context) context.Context {
	w, watched := ctx.Value(mountWatchKey{}).(*MountWatch)
	if !watched {
		return ctx
	}
	return command.WithThreadSetup(ctx, func() error {
		w.Add(w.parts()...)
		w.mu.Lock()
		dirs := slices.Collect(maps.Keys(w.dirs))
		w.mu.Unlock()
		if !freezeMounts(dirs) && os.Getenv(ConfineVariable) == "on" {
			if err := w.confine(dirs); err != nil {
				return fmt.Errorf("cannot confine the program, as %s requires: %w", ConfineVariable, err)
			}
		}
		return w.Check() // the program can write to any volume that was mounted until now
	})
}

// ConfineVariable is the environment variable with which a new installation of the package turns on confineWrites. That is
// not the default, because a confined program cannot run sudo, or create files beside the data directory.
const ConfineVariable = "GAUSSKIT_CONFINE_COPY"

// confine calls confineWrites for the outermost directories. It first creates those that are missing, since the
// program could not.
func (w *MountWatch) confine(dirs []string) error {
	outer := slices.DeleteFunc(slices.Clone(dirs), func(dir string) bool {
		return slices.ContainsFunc(dirs, func(other string) bool { return other != dir && Within(other, dir) })
	})
	for _, dir := range outer {
		if err := MakeDir(dir, w.owner); err != nil {
			return err
		}
	}
	confined, err := confineWrites(outer)
	w.confined.Store(confined)
	return err
}

// explain adds the restrictions of a confined program to its failure.
func (w *MountWatch) explain(err error) error {
	_, explained := errors.AsType[confinedError](err)
	if _, exited := errors.AsType[*command.ExitError](err); !exited || explained || !w.confined.Load() {
		return err
	}
	return confinedError{err, w.dataDir}
}

// ExplainConfinement adds the restrictions of [HideLateMounts] to the failure of a program, for a caller that keeps the error.
func ExplainConfinement(ctx context.Context, err error) error {
	if w, watched := ctx.Value(mountWatchKey{}).(*MountWatch); watched {
		return w.explain(err)
	}
	return err
}

// confinedError is the failure of a program that ran under confineWrites.
type confinedError struct {
	cause   error
	dataDir string
}

func (e confinedError) Error() string {
	return fmt.Sprintf("%v (%s is on, so the program cannot run sudo, or create or remove entries in the parents of %s)", e.cause, ConfineVariable, e.dataDir)
}

func (e confinedError) Unwrap() error { return e.cause }

// parts returns the directories that the data occupies now.
func (w *MountWatch) parts() []string {
	dirs := []string{w.dataDir, filepath.Join(w.dataDir, "pg_wal"), filepath.Join(w.dataDir, "pg_xlog")}
	links, _ := os.ReadDir(filepath.Join(w.dataDir, "pg_tblspc")) // absent from an empty directory
	for _, link := range links {
		dirs = append(dirs, filepath.Join(w.dataDir, "pg_tblspc", link.Name()))
	}
	return dirs
}

// Add watches further directories, which the data does not link to yet.
func (w *MountWatch) Add(dirs ...string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, dir := range dirs {
		w.dirs[resolve(dir)] = true
	}
}

// Check returns ErrReplaced if a volume has been mounted since the watch began.
func (w *MountWatch) Check() error {
	table, _ := os.ReadFile(mountTable) // as in WatchMounts
	for m, count := range parseMounts(string(table)) {
		if len(w.before) > 0 && count > w.before[m] && !w.note(m.point) {
			w.Add(w.parts()...)
			w.note(m.point)
		}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.found
}

// note cancels the context if a new mount point hides a watched directory.
func (w *MountWatch) note(point string) (hides bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for dir := range w.dirs {
		if w.found == nil && Within(point, dir) {
			w.found = fmt.Errorf("stopped writing to %s: %w", point, ErrReplaced)
			w.cancel(w.found)
		}
	}
	return w.found != nil
}

// Stop ends the watch, and cancels its context.
func (w *MountWatch) Stop() {
	w.stop()
	w.cancel(nil)
}
