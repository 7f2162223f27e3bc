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
	"github.com/gausskit/gausskit/internal/engine/copycheck"
	"github.com/gausskit/gausskit/internal/engine/growth"
	"github.com/gausskit/gausskit/internal/host/command"
)

// copyAll replaces the data with a copy of the upstream and starts the server. The because argument
// explains why a cheaper method failed; it is nil if there is no data.
func (co *copier) copyAll(ctx context.Context, spec ha.RejoinSpec, because error) error {
	if because != nil && spec.NoCopy {
		return fmt.Errorf("%w: %w", ha.ErrNeedsRejoin, because)
	}
	up := spec.Upstream
	if err := errors.Join(co.spoiled.admit(spec.Copy, time.Now()), co.dir.CheckAccess(filepath.Dir(co.cfg.DataDir))); err != nil {
		return err
	}
	if _, err := co.passFile.Password(false); err != nil {
		return err
	}
	log, err := co.peers.readWAL(ctx, up)
	if err != nil { // check reachability before discarding anything
		return err
	}
	if err := co.programs.matchUpstream(ctx, log.Major); err != nil {
		return err
	}
	if !pgdata.MayClear(co.cfg.DataDir) {
		return engine.ClearMount(co.cfg.DataDir) // ClearMount's error explains the cause
	}
	if err := co.initializer.discardInterruptedInit(ctx); err != nil {
		return err
	}
	target, err := co.dir.HoldForCopy()
	if err != nil {
		return err
	}
	defer target.Close()
	state, err := co.dir.State()
	if err != nil {
		return err
	}
	if state == ha.DataForeign || (because == nil && state != ha.DataNone) {
		return fmt.Errorf("%s is no longer empty: %w", co.cfg.DataDir, pgdata.ErrReplaced)
	}
	spaces, err := co.reserveTablespaces(ctx, up)
	if spec.Copy && (errors.Is(err, ErrForeignData) || errors.Is(err, pgdata.ErrUnfitTablespace)) {
		return fmt.Errorf("%w: %w", ha.ErrCannotCopy, err)
	}
	if err != nil {
		return err
	}
	if err := target.HoldOuter(spaces); err != nil {
		return err
	}
	volumes := append([]string{co.cfg.DataDir}, spaces...)
	attempt := copycheck.Describe(ctx, spec, volumes...)
	hasProgram := state == ha.DataNone && co.cfg.FirstCopy != nil // it does not read the upstream's files
	if err := co.pacer.Admit(attempt, time.Now()); err != nil && (!hasProgram || attempt.Obstacle == "") {
		return err
	}
	permit, err := co.custodian.permitCopy(ctx, spec, state, co.discard)
	if err != nil {
		return err
	}
	if err := co.launcher.archiveBeforeCopy(ctx, log.SystemID); err != nil {
		return err
	}
	if err := co.peers.checkCanCopy(ctx, up); err != nil {
		return err
	}
	if because != nil && state == ha.DataPresent {
		if err := co.conf.SaveCertificate(); err != nil {
			return err
		}
	}
	co.phases.begin("copy")
	co.log.Info("copying the data directory from the upstream", zap.String("upstream", string(up.Member)), zap.NamedError("reason", because))
	inPlace, err := co.dir.MustCopyInPlace(because != nil)
	if err != nil {
		return err
	}
	began := time.Now()
	switch {
	case hasProgram && co.runFirstCopy(ctx, permit, target, up, spaces, log.SystemID):
	case inPlace || co.cfg.CopyInPlace:
		err = co.copyInPlace(ctx, permit, target, up, spaces)
	default:
		err = co.copyBeside(ctx, permit, target, up, spaces)
		if noSpace(err) && ctx.Err() == nil {
			co.log.Warn("not enough space to keep the old data during the copy; deleting it first", zap.Error(err))
			err = co.copyInPlace(ctx, permit, target, up, spaces)
		}
	}
	if noSpace(err) {
		err = tablespace.AddSpaceAdvice(err, spaces)
	}
	attempt.Free = copycheck.FreeSpace(volumes...)
	if err := co.pacer.Note(attempt, err, time.Since(began), time.Now()); err != nil {
		return err
	}
	return co.finishCopy(ctx, up)
}

// finishCopy checks a complete copy, and starts the server on it.
func (co *copier) finishCopy(ctx context.Context, up ha.Upstream) error {
	if err := co.checkCopyIsReplayable(ctx); err != nil {
		return err
	}
	if err := co.dir.ReleaseTablespaces(); err != nil {
		return err
	}
	if err := co.markUnchecked(datacheck.Copy); err != nil {
		return err
	}
	return co.adaptAndStart(ctx, up)
}

// adaptAndStart is like startCopied, and calls Config.AfterCopy first.
func (co *copier) adaptAndStart(ctx context.Context, up ha.Upstream) error {
	if co.cfg.AfterCopy != nil {
		if err := co.cfg.AfterCopy(ctx, up); err != nil {
			return fmt.Errorf("cannot adapt the copied data directory: %w", err)
		}
	}
	return co.startCopied(ctx, up)
}

// markUnchecked records that the data must be checked when the server runs again.
func (in *instance) markUnchecked(op datacheck.Operation) error {
	return datacheck.Mark(in.cfg.RunDir, in.dir.Owner, op)
}

// startCopied starts the server on data and configuration copied from an upstream.
func (co *copier) startCopied(ctx context.Context, up ha.Upstream) error {
	co.phases.begin("start")
	co.relations.forget()
	if err := co.gate.Clear(custody.Replaced); err != nil {
		return err
	}
	if err := co.dir.Write(pgdata.StandbySignal, ""); err != nil {
		return err
	}
	if err := co.conf.RestoreCertificate(); err != nil {
		return err
	}
	if err := co.managed.writeFiles(standbyOf(up)); err != nil {
		return err
	}
	if err := co.dir.MarkComplete(); err != nil {
		return err
	}
	return co.launcher.startStandby(ctx, standbyOf(up))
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
	return engine.Poll(ctx, every, "free WAL senders and a replication slot for the copy", func() (bool, error) {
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
func (co *copier) discard(ctx context.Context) error {
	co.relations.listRelations(ctx)
	const timeout = 5 * time.Second
	gentle, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if err := co.launcher.stop(gentle, ha.StopImmediate); err == nil || ctx.Err() != nil {
		return err
	}
	return co.launcher.stop(ctx, ha.StopKill)
}

// copyInPlace removes the data and copies into the data directory.
func (co *copier) copyInPlace(ctx context.Context, permit custody.Permit, target *pgdata.CopyTarget, up ha.Upstream, spaces []string) error {
	if err := target.Begin(permit, up.Address); err != nil {
		return err
	}
	if err := target.Clear(co.programs.dataMajor(), co.relations.own); err != nil {
		return err
	}
	return co.baseBackup(ctx, target, up, co.cfg.DataDir, spaces)
}

// copyBeside copies into the run directory and then swaps the directories. The old data is
// untouched until the copy is complete.
func (co *copier) copyBeside(ctx context.Context, permit custody.Permit, target *pgdata.CopyTarget, up ha.Upstream, spaces []string) error {
	staging, err := co.dir.PrepareStaging()
	if err != nil {
		return err
	}
	if err := target.ClearTablespaces(co.programs.bin().Major, nil); err != nil { // the old data has none
		return err
	}
	if err := co.baseBackup(ctx, target, up, staging, spaces); err != nil {
		return joinCleanup(err, errors.Join(os.RemoveAll(staging), target.ClearIncoming()))
	}
	return co.dir.SwapInStaging(permit, up.Address)
}

// reserveTablespaces returns the directories to empty before a copy.
func (co *copier) reserveTablespaces(ctx context.Context, up ha.Upstream) ([]string, error) {
	wanted, err := co.peers.tablespaces(ctx, up)
	if err != nil {
		co.log.Info("cannot list the upstream's tablespaces", zap.Error(err)) // pg_basebackup will report any conflict
	}
	if err := co.dir.CheckOwnTablespaces(wanted, co.programs.dataMajor()); err != nil {
		return nil, err
	}
	return co.dir.ReserveTablespaces(wanted)
}

// copySenderTimeout is the wal_sender_timeout for a copy. A timeout can waste hours of copying,
// whereas the short timeout for standbys exists to limit how long commits wait.
const copySenderTimeout = "10min"

// baseBackup runs pg_basebackup into an empty directory.
func (co *copier) baseBackup(ctx context.Context, target *pgdata.CopyTarget, up ha.Upstream, dir string, spaces []string) error {
	// pg_basebackup streams WAL over a second connection, which must survive a stalled disk.
	info, err := co.peers.toolConninfo(up, map[string]string{"wal_sender_timeout": copySenderTimeout, "client_min_messages": "warning"})
	if err != nil {
		return err
	}
	held, err := co.dir.Hold(dir)
	if err != nil {
		return err
	}
	defer held.Close()
	if err := target.Check(); err != nil {
		return err
	}
	cmd := command.Cmd{Dir: dir, Progress: co.readCopyProgress}
	cmd.Args = append(target.Args(), "-d", info, "-X", "stream", "-c", "fast", "--no-password", "--progress")
	// The duration depends on the data size, so there is no overall timeout. The copy fails by
	// itself if the server goes away; any other hang is detected after an hour without progress.
	ctx, stop := growth.WatchAll(ctx, append([]string{dir}, spaces...), time.Hour, nil)
	defer stop()
	defer co.copied.Reset()
	out, err := co.programs.execute(ctx, "pg_basebackup", cmd)
	if failure := (*CommandError)(nil); errors.As(err, &failure) && strings.Contains(failure.Line, checksumFailure) && ctx.Err() == nil {
		// A standby can run with the damaged page, just as the upstream does. That is safer than
		// having no standby, because losing the upstream would then lose all data.
		co.log.Error("the upstream has damaged pages (see its server log); copying them unchanged", zap.Error(err))
		if err := held.Clear(); err != nil {
			return err
		}
		if err := target.ClearIncoming(); err != nil {
			return err
		}
		if err := target.Check(); err != nil {
			return err
		}
		cmd.Args = append(cmd.Args, "--no-verify-checksums")
		out, err = co.programs.execute(ctx, "pg_basebackup", cmd)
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
	if err := target.MoveIntoPlace(dir, co.programs.bin().Major); err != nil {
		return err
	}
	return pgdata.AllowGroup(dir)
}

// readCopyProgress records a progress line of pg_basebackup, such as "512/2048 kB (25%), 0/1
// tablespace". It returns false for warnings and errors.
func (co *copier) readCopyProgress(line string) bool {
	var done, total uint64
	if _, err := fmt.Sscanf(line, "%d/%d kB", &done, &total); err != nil {
		return line == "waiting for checkpoint"
	}
	co.copied.Report(co.log, ha.Bytes(done)*ha.KiB, ha.Bytes(total)*ha.KiB)
	return true
}

// checksumFailure is the error that pg_basebackup reports after a complete copy in which a page
// failed verification.
const checksumFailure = "checksum error occurred"
