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

// copyAll replaces the data by a copy of the upstream's and starts it. because
// says why less was not enough; it is nil when there is no data.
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
	if err != nil { // reachable, before anything is thrown away
		return err
	}
	if err := e.fitUpstream(ctx, log.Major); err != nil {
		return err
	}
	if !mayClear(e.cfg.DataDir) {
		return engine.ClearMount(e.cfg.DataDir) // says why not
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

// startCopied starts data that has come from an upstream, its configuration included.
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

// noSpace reports whether a program has filled the disk.
func noSpace(err error) bool {
	failure := (*CommandError)(nil)
	return errors.As(err, &failure) && (strings.Contains(failure.Line, "No space left on device") || strings.Contains(failure.Line, "Disk quota exceeded"))
}

// roomForCopy checks that the upstream has what pg_basebackup asks of it, before the old
// data go: places for two senders, and one for a slot. This member's own are free now.
func (e *Engine) roomForCopy(ctx context.Context, up ha.Upstream) error {
	const patience, every = 3 * time.Second, 250 * time.Millisecond // until the upstream has noticed that
	began := time.Now()
	return pollEach(ctx, every, "room for a copy", func() (bool, error) {
		err := e.tryCopy(ctx, up)
		if err == nil || silent(err) {
			return true, nil // who does not answer in time has refused nothing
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

// discard stops a server whose data will not be needed: at once, but in a way
// in which it can free its shared memory; by force if that does not help.
func (e *Engine) discard(ctx context.Context) error {
	const patience = 5 * time.Second
	gentle, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	if err := e.stop(gentle, ha.StopImmediate); err == nil || ctx.Err() != nil {
		return err
	}
	return e.stop(ctx, ha.StopKill)
}

// mustCopyInPlace reports whether the data directory cannot be replaced by
// another: it is a mount point, or parts of it lie elsewhere. walDir is where
// its WAL lies, if not in it. Without data there is nothing to keep either.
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
		mounted = true // who made the link has chosen the place
	}
	return e.cfg.CopyInPlace || !data || mounted || walDir != "" || len(spaces) > 0, walDir, err
}

// mounted reports whether the data directory is on another file system than
// its parent or the run directory, so that renaming cannot replace it.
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

// copyInPlace throws the old data away and copies into the data directory.
// The mark is set before.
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

// copyBeside copies into the run directory and swaps. The old data stays what
// it is until the copy is complete; the mark is set while they are swapped.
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

// copyPatience is how long the upstream waits for a sign of life from a copy under
// way. Hours may be lost with it; a standby's time is for what a write waits for.
const copyPatience = "10min"

// baseBackup runs pg_basebackup into an empty directory.
func (e *Engine) baseBackup(ctx context.Context, up ha.Upstream, dir, walDir string, spaces []string) error {
	// Its second connection streams the WAL, and must outlive a disk that stalls.
	info, err := e.toolInfo(up, map[string]string{"wal_sender_timeout": copyPatience})
	if err != nil {
		return err
	}
	args := []string{"-D", dir, "-d", info, "-X", "stream", "-c", "fast", "--no-password"}
	if walDir != "" {
		args = append(args, "--waldir="+walDir)
	}
	// How long it takes depends on the data. A server that has gone ends it by
	// itself; whatever else hangs has written nothing for an hour.
	ctx, stop := growth.WatchAll(ctx, append([]string{dir}, spaces...), time.Hour, func(s growth.Size) {
		e.log.Info("copy in progress", zap.Int64("bytes", s.Bytes), zap.Int("files", s.Files))
	})
	defer stop()
	_, err = e.tool(ctx, "pg_basebackup", nil, args...)
	if failure := (*CommandError)(nil); errors.As(err, &failure) && strings.Contains(failure.Line, checksumFailure) && ctx.Err() == nil {
		// The upstream lives with a damaged page, and so can a standby; without one, all
		// pages are lost with the upstream.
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

// checksumFailure is what pg_basebackup says when it has copied all, and ends with an
// error because of one page.
const checksumFailure = "checksum error occurred"

// letGroupIn opens a copy's directory to the server's group when that may read what is
// in it: pg_basebackup makes all but the directory itself as the upstream has it.
func letGroupIn(dir string) error {
	info, err := os.Stat(filepath.Join(dir, "base"))
	if err != nil || info.Mode().Perm()&0o050 != 0o050 {
		return err
	}
	return os.Chmod(dir, 0o750)
}
