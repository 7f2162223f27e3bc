// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/data/datacheck"
	"github.com/gausskit/gausskit/internal/data/tablespace"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/engine/growth"
	"github.com/gausskit/gausskit/internal/host/command"
)

// copyAll replaces the data with a copy of the upstream and starts the server. The because argument
// explains why a cheaper method failed; it is nil if there is no data.
func (e *Engine) copyAll(ctx context.Context, spec ha.RejoinSpec, because error) error {
	if because != nil && spec.NoCopy {
		return fmt.Errorf("%w: %w", ha.ErrNeedsRejoin, because)
	}
	up := spec.Upstream
	if err := errors.Join(e.spoiled.admit(spec.Copy, time.Now()), e.dir.CheckAccess(filepath.Dir(e.cfg.DataDir))); err != nil {
		return err
	}
	if _, err := e.passFile.Password(false); err != nil {
		return err
	}
	log, err := e.peers.readWAL(ctx, up)
	if err != nil { // check reachability before discarding anything
		return err
	}
	if err := e.programs.matchUpstream(ctx, log.Major); err != nil {
		return err
	}
	if !pgdata.MayClear(e.cfg.DataDir) {
		return engine.ClearMount(e.cfg.DataDir) // ClearMount's error explains the cause
	}
	if err := e.discardInterruptedInit(ctx); err != nil {
		return err
	}
	target, err := e.dir.HoldForCopy()
	if err != nil {
		return err
	}
	defer target.Close()
	state, err := e.dir.State()
	if err != nil {
		return err
	}
	if state == ha.DataForeign || (because == nil && state != ha.DataNone) {
		return fmt.Errorf("%s is no longer empty: %w", e.cfg.DataDir, pgdata.ErrReplaced)
	}
	spaces, err := e.reserveTablespaces(ctx, up)
	if spec.Copy && (errors.Is(err, ErrForeignData) || errors.Is(err, pgdata.ErrUnfitTablespace)) {
		return fmt.Errorf("%w: %w", ha.ErrCannotCopy, err)
	}
	if err != nil {
		return err
	}
	if err := target.HoldOuter(spaces); err != nil {
		return err
	}
	permit, err := e.permitCopy(ctx, spec, state, e.discard)
	if err != nil {
		return err
	}
	if err := e.archiveBeforeCopy(ctx, log.SystemID); err != nil {
		return err
	}
	if err := e.peers.checkCanCopy(ctx, up); err != nil {
		return err
	}
	if because != nil && state == ha.DataPresent {
		if err := e.conf.SaveCertificate(); err != nil {
			return err
		}
	}
	e.log.Info("copying the data directory from the upstream", zap.String("upstream", string(up.Member)), zap.NamedError("reason", because))
	inPlace, err := e.dir.MustCopyInPlace(because != nil)
	if err != nil {
		return err
	}
	switch {
	case state == ha.DataNone && e.cfg.FirstCopy != nil && e.runFirstCopy(ctx, permit, target, up, spaces, log.SystemID):
	case inPlace || e.cfg.CopyInPlace:
		err = e.copyInPlace(ctx, permit, target, up, spaces)
	default:
		err = e.copyBeside(ctx, permit, target, up, spaces)
		if noSpace(err) && ctx.Err() == nil {
			e.log.Warn("not enough space to keep the old data during the copy; deleting it first", zap.Error(err))
			err = e.copyInPlace(ctx, permit, target, up, spaces)
		}
	}
	if noSpace(err) {
		return tablespace.AddSpaceAdvice(err, spaces)
	}
	if err != nil {
		return err
	}
	return e.finishCopy(ctx, up)
}

// finishCopy checks a complete copy, and starts the server on it.
func (e *Engine) finishCopy(ctx context.Context, up ha.Upstream) error {
	if err := e.checkCopyIsReplayable(ctx); err != nil {
		return err
	}
	if err := errors.Join(e.dir.ReleaseTablespaces(), e.markUnchecked(datacheck.Copy)); err != nil {
		return err
	}
	return e.startCopied(ctx, up)
}

// markUnchecked records that the data must be checked when the server runs again.
func (e *Engine) markUnchecked(op datacheck.Operation) error {
	return datacheck.Mark(e.cfg.RunDir, e.dir.Owner, op)
}

// startCopied starts the server on data and configuration copied from an upstream.
func (e *Engine) startCopied(ctx context.Context, up ha.Upstream) error {
	e.relations = nil
	if err := errors.Join(e.gate.Clear(custody.Replaced), e.dir.Write(pgdata.StandbySignal, "")); err != nil {
		return err
	}
	if err := errors.Join(e.conf.RestoreCertificate(), e.writeFiles(standbyOf(up))); err != nil {
		return err
	}
	if err := e.dir.MarkComplete(); err != nil {
		return err
	}
	return e.startStandby(ctx, standbyOf(up))
}

// noSpace reports whether a program failed because the disk is full.
func noSpace(err error) bool {
	failure := (*CommandError)(nil)
	return errors.As(err, &failure) && (strings.Contains(failure.Line, "No space left on device") || strings.Contains(failure.Line, "Disk quota exceeded"))
}

// checkCanCopy is the last check of the upstream before the old data is removed. The steps since the first
// one can take minutes.
func (pc *peerClient) checkCanCopy(ctx context.Context, up ha.Upstream) error {
	if err := pc.checkNoRival(ctx, up); err != nil {
		return err
	}
	if err := pc.checkCopyCapacity(ctx, up); err != nil {
		return err
	}
	_, err := pc.readWAL(ctx, up)
	return err
}

// checkCopyCapacity checks, before the old data is removed, that the upstream has the two free WAL
// senders and the free slot that pg_basebackup needs. This member has already released its own
// sender and slot.
func (pc *peerClient) checkCopyCapacity(ctx context.Context, up ha.Upstream) error {
	const timeout, every = 3 * time.Second, 250 * time.Millisecond // time for the upstream to notice that the senders and slot were released
	began := time.Now()
	return pollEach(ctx, every, "free WAL senders and a replication slot for the copy", func() (bool, error) {
		err := pc.tryCopy(ctx, up)
		if err == nil || unresponsive(err) {
			return true, nil // a timeout is not a refusal
		}
		if time.Since(began) < timeout {
			return false, nil
		}
		return false, err
	})
}

func (pc *peerClient) tryCopy(ctx context.Context, up ha.Upstream) error {
	sends, err := pc.replicate(ctx, up, connectTimeout)
	if err != nil {
		return err
	}
	defer sends.Close(context.WithoutCancel(ctx))
	streams, err := pc.replicate(ctx, up, connectTimeout)
	if err != nil {
		return err
	}
	defer streams.Close(context.WithoutCancel(ctx))
	const longest = 63 - len("copy_")
	name := slotName(pc.cfg.Member)
	_, err = runCommand(ctx, streams, "CREATE_REPLICATION_SLOT copy_"+name[:min(len(name), longest)]+" TEMPORARY PHYSICAL")
	if err != nil {
		return fmt.Errorf("upstream %s at %s cannot create a replication slot for the copy: %w", up.Member, up.Address, err)
	}
	return nil
}

// discard stops a server whose data is no longer needed. It uses an immediate shutdown, which still
// frees shared memory, and kills the server if that fails.
func (e *Engine) discard(ctx context.Context) error {
	e.listRelations(ctx)
	const timeout = 5 * time.Second
	gentle, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if err := e.stop(gentle, ha.StopImmediate); err == nil || ctx.Err() != nil {
		return err
	}
	return e.stop(ctx, ha.StopKill)
}

// copyInPlace removes the data and copies into the data directory.
func (e *Engine) copyInPlace(ctx context.Context, permit custody.Permit, target *pgdata.CopyTarget, up ha.Upstream, spaces []string) error {
	if err := target.Begin(permit, up.Address); err != nil {
		return err
	}
	if err := target.Clear(e.programs.dataMajor(), e.relations); err != nil {
		return err
	}
	return e.baseBackup(ctx, target, up, e.cfg.DataDir, spaces)
}

// copyBeside copies into the run directory and then swaps the directories. The old data is
// untouched until the copy is complete.
func (e *Engine) copyBeside(ctx context.Context, permit custody.Permit, target *pgdata.CopyTarget, up ha.Upstream, spaces []string) error {
	staging, err := e.dir.PrepareStaging()
	if err != nil {
		return err
	}
	if err := target.ClearTablespaces(e.programs.bin().Major, nil); err != nil { // the old data has none
		return err
	}
	if err := e.baseBackup(ctx, target, up, staging, spaces); err != nil {
		return joinCleanup(err, errors.Join(os.RemoveAll(staging), target.ClearIncoming()))
	}
	return e.dir.SwapInStaging(permit, up.Address)
}

// reserveTablespaces returns the directories to empty before a copy.
func (e *Engine) reserveTablespaces(ctx context.Context, up ha.Upstream) ([]string, error) {
	wanted, err := e.peers.tablespaces(ctx, up)
	if err != nil {
		e.log.Info("cannot list the upstream's tablespaces", zap.Error(err)) // pg_basebackup will report any conflict
	}
	if err := e.dir.CheckOwnTablespaces(wanted, e.programs.dataMajor()); err != nil {
		return nil, err
	}
	return e.dir.ReserveTablespaces(wanted)
}

// copySenderTimeout is the wal_sender_timeout for a copy. A timeout can waste hours of copying,
// whereas the short timeout for standbys exists to limit how long commits wait.
const copySenderTimeout = "10min"

// baseBackup runs pg_basebackup into an empty directory.
func (e *Engine) baseBackup(ctx context.Context, target *pgdata.CopyTarget, up ha.Upstream, dir string, spaces []string) error {
	// pg_basebackup streams WAL over a second connection, which must survive a stalled disk.
	info, err := e.peers.toolConninfo(up, map[string]string{"wal_sender_timeout": copySenderTimeout, "client_min_messages": "warning"})
	if err != nil {
		return err
	}
	held, err := e.dir.Hold(dir)
	if err != nil {
		return err
	}
	defer held.Close()
	if err := target.Check(); err != nil {
		return err
	}
	cmd := command.Cmd{Dir: dir, Progress: e.readCopyProgress}
	cmd.Args = append(target.Args(), "-d", info, "-X", "stream", "-c", "fast", "--no-password", "--progress")
	// The duration depends on the data size, so there is no overall timeout. The copy fails by
	// itself if the server goes away; any other hang is detected after an hour without progress.
	ctx, stop := growth.WatchAll(ctx, append([]string{dir}, spaces...), time.Hour, nil)
	defer stop()
	defer e.copied.Reset()
	out, err := e.programs.execute(ctx, "pg_basebackup", cmd)
	if failure := (*CommandError)(nil); errors.As(err, &failure) && strings.Contains(failure.Line, checksumFailure) && ctx.Err() == nil {
		// A standby can run with the damaged page, just as the upstream does. That is safer than
		// having no standby, because losing the upstream would then lose all data.
		e.log.Error("the upstream has damaged pages (see its server log); copying them unchanged", zap.Error(err))
		if err := errors.Join(held.Clear(), target.ClearIncoming(), target.Check()); err != nil {
			return err
		}
		cmd.Args = append(cmd.Args, "--no-verify-checksums")
		out, err = e.programs.execute(ctx, "pg_basebackup", cmd)
	}
	if replaced := target.Check(); errors.Is(replaced, pgdata.ErrReplaced) {
		return joinCleanup(replaced, errors.Join(held.Clear(), target.ClearIncoming())) // the hidden copy would only fill its disk
	}
	if err != nil {
		return err
	}
	if err := pgdata.CheckNothingSkipped(dir, string(out.Stderr)); err != nil {
		return fmt.Errorf("%w: %w", ha.ErrCannotCopy, err)
	}
	if err := target.MoveIntoPlace(dir, e.programs.bin().Major); err != nil {
		return err
	}
	return pgdata.AllowGroup(dir)
}

// readCopyProgress records a progress line of pg_basebackup, such as "512/2048 kB (25%), 0/1
// tablespace". It returns false for warnings and errors.
func (e *Engine) readCopyProgress(line string) bool {
	var done, total uint64
	if _, err := fmt.Sscanf(line, "%d/%d kB", &done, &total); err != nil {
		return line == "waiting for checkpoint"
	}
	e.copied.Report(e.log, ha.Bytes(done)*ha.KiB, ha.Bytes(total)*ha.KiB)
	return true
}

// checksumFailure is the error that pg_basebackup reports after a complete copy in which a page
// failed verification.
const checksumFailure = "checksum error occurred"
