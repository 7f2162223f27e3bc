// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package restore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/internal/format/walfile"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/command"
)

const pidFile = "postmaster.pid"

// Recover runs a temporary server until it has replayed the archive, and then shuts it down. It fails
// if the replay missed its target, or ended before the archive did. The caller must have written the
// result of [Job.Plan] to the server's configuration, for openGauss with [Job.WriteRecoveryFile]. The server
// exits with this process.
func (j *Job) Recover(ctx context.Context, server command.Cmd, plan Recovery) error {
	if plan["restore_command"] == noArchive && plan.target() == "" && j.effective().WALCommand != backupOnly {
		return errors.New("the backup has no restore_command, so all changes after the backup would be missing; set walCommand to a command that reads the WAL archive, or to none")
	}
	step := "replaying WAL up to " + cmp.Or(plan.target(), "the end of the archive")
	j.begin(step)
	if plan["restore_command"] == noArchive {
		j.Log.Warn("no restore_command is configured for the restore, so only the WAL inside the backup is replayed")
	}
	for _, setting := range []string{"archive_mode=off", "synchronous_standby_names=", "ssl=off",
		"logging_collector=off", "log_destination=stderr", "log_min_messages=warning", "lc_messages=C"} {
		server.Args = append(server.Args, "-c", setting)
	}
	if err := j.prepareFetch(ctx, filepath.Dir(server.Path)); err != nil {
		return err
	}
	copies := walfile.CopyScan{End: j.backup.redo}
	if err := j.scanCopies(ctx, &copies, j.walDir()); err != nil {
		return err
	}
	before, empty := j.surveyArchive(ctx), j.emptyTablespaces()
	watch, err := j.watchTarget(plan)
	if err != nil {
		return err
	}
	stop, err := j.serveWAL(ctx, watch)
	if err != nil {
		return err
	}
	replay, err := j.runUntilReady(ctx, server, step, time.Minute)
	if err := cmp.Or(stop(), j.blockedTablespace(), checkDropped(empty)); err != nil {
		return err
	}
	replay.stopped = replay.stopped || watch.cuts()
	replay.noteCommit(watch.lastCommit(replay.commitTime()))
	if err := replay.Verdict(plan, err); err != nil {
		return j.explainFailure(err, plan, &replay, before)
	}
	if err := watch.check(replay.End); err != nil {
		return err
	}
	if j.end, err = j.checkEnd(ctx, plan, &replay, before); err != nil {
		return err
	}
	if err := j.checkFileCopies(ctx, &copies, &replay); err != nil {
		return err
	}
	j.early = plan.target() != "" || j.end.Incomplete || plan["restore_command"] == noArchive
	j.Log.Info("finished replaying the WAL", zap.Stringer("position", j.end.LSN),
		zap.String("lastTransaction", replay.LastCommit), zap.String("lastSegment", replay.Segment))
	if err := os.RemoveAll(filepath.Join(j.DataDir, workDir)); err != nil {
		return err
	}
	return j.saveEnd(plan)
}

// EndedEarly reports whether [Job.Recover] left out later WAL of the source, as it was configured to.
func (j *Job) EndedEarly() bool { return j.early }

// explainFailure adds what is known about the archive to the error of a replay.
func (j *Job) explainFailure(err error, plan Recovery, r *Replay, before survey) error {
	if r.Segment == "" {
		return err
	}
	e := j.newEnding(plan, r)
	if j.exitCodeFor(e.nextName()) > 1 && j.failsOnErrors() && plan.target() == "" {
		return fmt.Errorf("%w; %s", err, j.advice(max(e.next-e.size, 1)))
	}
	if why := e.listed(before); why != "" && r.ended {
		return fmt.Errorf("%w. The archive goes on: %s", err, why)
	}
	return err
}

func (j *Job) advice(end ha.LSN) string {
	if j.scratch != "" {
		return "repair the archive, or take a new backup"
	}
	return fmt.Sprintf("repair the archive, or accept the loss of the later changes with acceptEnd: %s in setup.restore", end)
}

// checkEnd returns the point that the replay has reached.
func (j *Job) checkEnd(ctx context.Context, plan Recovery, r *Replay, before survey) (ha.RestoreEnd, error) {
	end := ha.RestoreEnd{LSN: cmp.Or(r.End, j.backup.redo, j.backup.checkpoint), LastCommit: r.commitTime()}
	if end.LSN < j.AcceptEnd {
		return end, fmt.Errorf("the restore ended at %s, which is before acceptEnd %s", end, j.AcceptEnd)
	}
	if r.Segment == "" {
		return end, j.checkArchived(ctx, end, "")
	}
	r.End = end.LSN
	e := j.newEnding(plan, r)
	if plan.target() != "" {
		return end, e.checkTimeline(ctx, plan, end)
	}
	j.begin("checking that the archive has no WAL after " + end.String())
	why, err := e.goesOn(ctx, before)
	if err != nil {
		return end, err
	}
	if why != "" && j.AcceptEnd == 0 {
		return end, fmt.Errorf("the restore ended at %s, but the archive goes on: %s; %s", end, why, j.advice(end.LSN))
	}
	if err := e.checkTimeline(ctx, plan, end); err != nil {
		return end, err
	}
	if why == "" {
		return end, j.checkArchived(ctx, end, slices.Max(r.recent))
	}
	j.Log.Warn("the restore ended before the end of the archive, as acceptEnd allows", zap.Stringer("end", end), zap.String("archive", why))
	end.Incomplete = true
	return end, nil
}

// checkArchived returns an error if the replay, which ended in the segment last, did not reach the segment
// that the primary had archived last before a verification began. An archive_command can report success and
// store the file elsewhere, and the search for later WAL misses a long gap.
func (j *Job) checkArchived(ctx context.Context, end ha.RestoreEnd, last string) error {
	// After a promotion, the new timeline's history file is the only evidence until a segment is complete.
	isHistory := strings.HasSuffix(j.archived, ".history")
	if (!IsSegment(j.archived) && !isHistory) || j.walCommand == noArchive {
		return nil
	}
	if size := j.segmentSize(); !isHistory && startOf(j.archived, size)+size <= end.LSN {
		return nil // the backup does not need the segment, so it may have expired
	}
	switch code, err := j.fetchFile(ctx, j.archived, workDir); {
	case err != nil, code == 0 && (isHistory || last >= j.archived):
		return err
	case code == 0:
		return fmt.Errorf("the restore ended at %s, but the archive goes on: it has %s, which the server did not reach; %s", end, j.archived, j.advice(end.LSN))
	}
	return fmt.Errorf("the restore ended at %s, and the archive lacks %s, which the primary reports as archived; "+
		"check that archive_command writes to the archive that is read here, and take a new backup", end, j.archived)
}

// errShutdownHangs means that the temporary server did not finish a fast shutdown in time.
var errShutdownHangs = errors.New("the temporary server did not shut down")

// runUntilReady runs the server until its recovery has ended, and leaves it shut down cleanly. A
// server whose shutdown hangs is killed and started again, which recovers it as after a crash.
func (j *Job) runUntilReady(ctx context.Context, server command.Cmd, step string, timeout time.Duration) (Replay, error) {
	const attempts = 3
	replay, err := j.runOnce(ctx, server, step, timeout)
	for n := 1; errors.Is(err, errShutdownHangs) && n < attempts; n++ {
		j.Log.Warn("starting the temporary server again for a clean shutdown", zap.Error(err))
		timeout *= 4 // the shutdown may have been slow rather than stuck
		var again Replay
		if again, err = j.runOnce(ctx, server, "recovering the temporary server after its shutdown timed out", timeout); !again.Ready {
			return replay, fmt.Errorf("cannot restart the temporary server: %w", again.explain(cmp.Or(err, errors.New("it exited"))))
		}
	}
	return replay, err
}

func (j *Job) runOnce(ctx context.Context, server command.Cmd, step string, timeout time.Duration) (Replay, error) {
	// openGauss reports that it is ready while it is still starting threads, and such a thread can miss
	// the shutdown signal.
	settle := time.Duration(0)
	if j.Format == walfile.OpenGauss {
		settle = 5 * time.Second
	}
	running, kill := context.WithCancelCause(ctx)
	defer kill(nil)
	var ready, signaled time.Time
	j.step.Store(&step)
	return j.follow(running, server, func(r *Replay) {
		switch {
		case !r.Ready && r.Segment != "":
			j.step.Store(new(step + ", now at segment " + r.Segment))
		case !r.Ready:
		case ready.IsZero():
			ready = time.Now()
			j.begin("shutting down the temporary server")
		case signaled.IsZero():
			if time.Since(ready) >= settle && j.signal(syscall.SIGINT) == nil {
				signaled = time.Now()
			}
		case time.Since(signaled) > timeout:
			kill(fmt.Errorf("%w within %v", errShutdownHangs, timeout))
		}
	})
}

// signal sends a signal to the temporary server.
func (j *Job) signal(sig syscall.Signal) error {
	text, err := os.ReadFile(filepath.Join(j.DataDir, pidFile))
	first, _, _ := strings.Cut(string(text), "\n")
	pid, perr := strconv.ParseUint(first, 10, 31)
	if err != nil || perr != nil {
		return cmp.Or(err, perr)
	}
	// Root must not signal another user's process on the word of a file that the server's user can write.
	info, err := os.Stat(fmt.Sprint("/proc/", pid))
	if foreign := err == nil && j.Account.User != nil && atomicfile.OwnerOf(info).UID != j.Account.Owner.UID; foreign || pid == 0 {
		return fmt.Errorf("%s names process %d, which is not the temporary server", pidFile, pid)
	}
	return postmaster.Signal(int(pid), sig)
}
