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
	"strings"
	"syscall"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/atomicfile"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/growth"
)

// copyAll replaces the data with a copy of the upstream and starts the server. The because argument
// explains why a cheaper method failed; it is nil if there is no data.
func (e *Engine) copyAll(ctx context.Context, spec ha.RejoinSpec, because error) error {
	if because != nil && spec.NoCopy {
		return fmt.Errorf("%w: %w", ha.ErrNeedsRejoin, because)
	}
	up := spec.Upstream
	if err := e.canRead(filepath.Dir(e.cfg.DataDir)); err != nil {
		return err
	}
	if _, err := e.password(false); err != nil {
		return err
	}
	log, err := e.readLog(ctx, up)
	if err != nil { // check reachability before discarding anything
		return err
	}
	if err := e.fitUpstream(ctx, log.Major); err != nil {
		return err
	}
	if !mayClear(e.cfg.DataDir) {
		return engine.ClearMount(e.cfg.DataDir) // its error explains the cause
	}
	spaces, err := e.takeSpaces(ctx, up)
	if err != nil {
		return err
	}
	state, err := e.dataState()
	if err != nil {
		return err
	}
	if err := e.discard(ctx); err != nil {
		return err
	}
	if state != ha.DataNone {
		if err := e.saveWAL(ctx, spec, position{}); err != nil {
			return err
		}
	}
	if err := e.archiveRest(ctx, archivePatience); err != nil {
		return err
	}
	if err := e.roomForCopy(ctx, up); err != nil {
		return err
	}
	if because != nil && state == ha.DataPresent {
		if err := e.keepOwn(); err != nil {
			return err
		}
	}
	e.log.Info("copying the data directory from the upstream", zap.String("upstream", string(up.Member)), zap.NamedError("reason", because))
	inPlace, walDir, err := e.mustCopyInPlace(because != nil)
	if err != nil {
		return err
	}
	switch {
	case state == ha.DataNone && e.cfg.FirstCopy != nil && e.copyByUser(ctx, up, log.SystemID):
	case inPlace:
		err = e.copyInPlace(ctx, up, walDir, spaces)
	default:
		err = e.copyBeside(ctx, up, spaces)
		if noSpace(err) && ctx.Err() == nil {
			e.log.Warn("not enough space to keep the old data during the copy; deleting it first", zap.Error(err))
			err = e.copyInPlace(ctx, up, walDir, spaces)
		}
	}
	if err != nil {
		return err
	}
	if err := e.forgetSpaces(); err != nil {
		return err
	}
	return e.startCopied(ctx, up)
}

// startCopied starts the server on data and configuration copied from an upstream.
func (e *Engine) startCopied(ctx context.Context, up ha.Upstream) error {
	if err := e.write(standbySignal, ""); err != nil {
		return err
	}
	if err := errors.Join(e.returnOwn(), e.writeFiles(duty{Upstream: up, Sync: guardNames})); err != nil {
		return err
	}
	if err := e.markWhole(); err != nil {
		return err
	}
	return e.startStandby(ctx, up)
}

// noSpace reports whether a program failed because the disk is full.
func noSpace(err error) bool {
	failure := (*CommandError)(nil)
	return errors.As(err, &failure) && (strings.Contains(failure.Line, "No space left on device") || strings.Contains(failure.Line, "Disk quota exceeded"))
}

// roomForCopy checks, before the old data is removed, that the upstream has the two free WAL
// senders and the free slot that pg_basebackup needs. This member has already released its own.
func (e *Engine) roomForCopy(ctx context.Context, up ha.Upstream) error {
	const patience, every = 3 * time.Second, 250 * time.Millisecond // time for the upstream to notice the release
	began := time.Now()
	return pollEach(ctx, every, "room for a copy", func() (bool, error) {
		err := e.tryCopy(ctx, up)
		if err == nil || silent(err) {
			return true, nil // a timeout is not a refusal
		}
		if time.Since(began) < patience {
			return false, nil
		}
		return false, err
	})
}

func (e *Engine) tryCopy(ctx context.Context, up ha.Upstream) error {
	sends, err := e.replicate(ctx, up, connectLimit)
	if err != nil {
		return err
	}
	defer sends.Close(context.WithoutCancel(ctx))
	streams, err := e.replicate(ctx, up, connectLimit)
	if err != nil {
		return err
	}
	defer streams.Close(context.WithoutCancel(ctx))
	const longest = 63 - len("copy_")
	name := slotName(e.cfg.Member)
	_, err = ask(ctx, streams, "CREATE_REPLICATION_SLOT copy_"+name[:min(len(name), longest)]+" TEMPORARY PHYSICAL")
	if err != nil {
		return fmt.Errorf("upstream %s at %s has no room for a copy: %w", up.Member, up.Address, err)
	}
	return nil
}

// discard stops a server whose data is no longer needed. It uses an immediate shutdown, which still
// frees shared memory, and kills the server if that fails.
func (e *Engine) discard(ctx context.Context) error {
	const patience = 5 * time.Second
	gentle, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	if err := e.stop(gentle, ha.StopImmediate); err == nil || ctx.Err() != nil {
		return err
	}
	return e.stop(ctx, ha.StopKill)
}

// mustCopyInPlace reports whether the data directory cannot be swapped for another, because it is a
// mount point or parts of it are stored elsewhere. It also reports true if there is no data to
// preserve. walDir is the WAL directory if that is outside the data directory.
func (e *Engine) mustCopyInPlace(data bool) (inPlace bool, walDir string, err error) {
	if err := e.makeRunDir(); err != nil {
		return false, "", err
	}
	walDir, err = os.Readlink(e.path("pg_wal"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, syscall.EINVAL) {
		return false, "", err
	}
	spaces, err := e.tablespaces()
	if err != nil {
		return false, "", err
	}
	mounted, err := e.mounted()
	if info, lerr := os.Lstat(e.cfg.DataDir); lerr == nil && info.Mode()&fs.ModeSymlink != 0 {
		mounted = true // keep the location that the symbolic link selects
	}
	return e.cfg.CopyInPlace || !data || mounted || walDir != "" || len(spaces) > 0, walDir, err
}

// mounted reports whether the data directory is on a different file system from its parent or the
// run directory, in which case a rename cannot replace it.
func (e *Engine) mounted() (bool, error) {
	var devices []uint64
	for _, dir := range []string{filepath.Dir(e.cfg.DataDir), e.cfg.RunDir, e.cfg.DataDir} {
		info, err := os.Stat(dir)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return false, err
		}
		if st, ok := info.Sys().(*syscall.Stat_t); ok {
			devices = append(devices, uint64(st.Dev))
		}
	}
	for _, d := range devices {
		if d != devices[0] {
			return true, nil
		}
	}
	return false, nil
}

// tablespaces returns the directories that the data directory's tablespaces
// point to.
func (e *Engine) tablespaces() ([]string, error) {
	entries, err := os.ReadDir(e.path("pg_tblspc"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var dirs []string
	for _, entry := range entries {
		if dir, err := os.Readlink(e.path("pg_tblspc/" + entry.Name())); err == nil {
			dirs = append(dirs, dir)
		}
	}
	return dirs, nil
}

// copyInPlace marks the data as incomplete, removes it, and copies into the data directory.
func (e *Engine) copyInPlace(ctx context.Context, up ha.Upstream, walDir string, spaces []string) error {
	if err := e.markBroken(copyMark + up.Address); err != nil {
		return err
	}
	if err := e.clearSpaces(spaces); err != nil {
		return err
	}
	if walDir != "" {
		if err := emptyDir(walDir); err != nil {
			return err
		}
	}
	if err := e.makeDir(e.cfg.DataDir); err != nil {
		return err
	}
	if err := emptyDir(e.cfg.DataDir); err != nil {
		return err
	}
	if err := e.adopt(e.cfg.DataDir); err != nil {
		return err
	}
	return e.baseBackup(ctx, up, e.cfg.DataDir, walDir, spaces)
}

// copyBeside copies into the run directory and then swaps the directories. The old data is
// untouched until the copy is complete, and is marked as incomplete only during the swap.
func (e *Engine) copyBeside(ctx context.Context, up ha.Upstream, spaces []string) error {
	fresh, old := e.runPath("copy"), e.runPath("old")
	for _, dir := range []string{fresh, old} {
		if err := os.RemoveAll(dir); err != nil {
			return err
		}
	}
	if err := e.clearSpaces(spaces); err != nil {
		return err
	}
	if err := e.makeDir(fresh); err != nil {
		return err
	}
	if err := e.baseBackup(ctx, up, fresh, "", spaces); err != nil {
		return joinMark(err, os.RemoveAll(fresh))
	}
	if err := e.markBroken("swap for a copy of " + up.Address); err != nil {
		return err
	}
	if err := os.Rename(e.cfg.DataDir, old); err != nil {
		return err
	}
	if err := os.Rename(fresh, e.cfg.DataDir); err != nil {
		return err
	}
	for _, dir := range []string{filepath.Dir(e.cfg.DataDir), e.cfg.RunDir} {
		if err := atomicfile.SyncDir(dir); err != nil {
			return err
		}
	}
	return os.RemoveAll(old)
}

// copyPatience is the wal_sender_timeout for a copy. A timeout can waste hours of copying, whereas
// the short timeout for standbys exists to limit how long commits wait.
const copyPatience = "10min"

// baseBackup runs pg_basebackup into an empty directory.
func (e *Engine) baseBackup(ctx context.Context, up ha.Upstream, dir, walDir string, spaces []string) error {
	// pg_basebackup streams WAL over a second connection, which must survive a stalled disk.
	info, err := e.toolInfo(up, map[string]string{"wal_sender_timeout": copyPatience})
	if err != nil {
		return err
	}
	args := []string{"-D", dir, "-d", info, "-X", "stream", "-c", "fast", "--no-password"}
	if walDir != "" {
		args = append(args, "--waldir="+walDir)
	}
	// The duration depends on the data size, so there is no overall timeout. The copy fails by
	// itself if the server goes away; any other hang is detected after an hour without progress.
	ctx, stop := growth.WatchAll(ctx, append([]string{dir}, spaces...), time.Hour, func(s growth.Size) {
		e.log.Info("copy in progress", zap.Int64("bytes", s.Bytes), zap.Int("files", s.Files))
	})
	defer stop()
	_, err = e.tool(ctx, "pg_basebackup", nil, args...)
	if failure := (*CommandError)(nil); errors.As(err, &failure) && strings.Contains(failure.Line, checksumFailure) && ctx.Err() == nil {
		// The upstream runs with a damaged page, and so can a standby. Without a standby, losing
		// the upstream would lose every page.
		e.log.Error("the upstream has damaged pages, named in its server log: copying them as they are", zap.Error(err))
		for _, dir := range []string{dir, walDir} {
			if dir != "" {
				err = emptyDir(dir)
			}
			if err != nil {
				return err
			}
		}
		if err := e.clearSpaces(spaces); err != nil {
			return err
		}
		_, err = e.tool(ctx, "pg_basebackup", nil, append(args, "--no-verify-checksums")...)
	}
	if err != nil {
		return err
	}
	return letGroupIn(dir)
}

// checksumFailure is the error that pg_basebackup reports after a complete copy in which a page
// failed verification.
const checksumFailure = "checksum error occurred"

// letGroupIn gives the server's group access to a copy's directory if the group can read its
// contents. pg_basebackup copies the upstream's permissions for everything except the directory
// itself.
func letGroupIn(dir string) error {
	info, err := os.Stat(filepath.Join(dir, "base"))
	if err != nil || info.Mode().Perm()&0o050 != 0o050 {
		return err
	}
	return os.Chmod(dir, 0o750)
}
