// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package restore

import (
	"bufio"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"go.uber.org/zap"
	"golang.org/x/sys/unix"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/atomicfile"
	"github.com/gausskit/gausskit/internal/command"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/filelock"
	"github.com/gausskit/gausskit/internal/postmaster"
)

// logName is the file in the run directory with the output of the tool and the temporary server.
const logName = "restore.log"

// Job restores a backup into one data directory. Only Report may be called concurrently.
type Job struct {
	ha.Restore
	DataDir, RunDir string
	Account         engine.Account
	Environment     []string // the environment of the database's programs
	Log             *zap.Logger

	step   atomic.Pointer[string] // what the restore is doing; nil if it is not running
	failed error
}

// Wanted reports whether a restore is configured.
func (j *Job) Wanted() bool { return len(j.Run) > 0 }

func (j *Job) logFile() string { return filepath.Join(j.RunDir, logName) }

// Prepare must be called before a database is created. It returns the error of an earlier restore,
// because repeating that restore could take hours and would usually fail in the same way.
func (j *Job) Prepare(ctx context.Context) error {
	if j.failed != nil {
		return j.failed
	}
	return j.AwaitOrphans(ctx)
}

// AwaitOrphans waits until the processes of an interrupted restore can no longer write to the data
// directory. They have inherited the locked log file as their output, so the lock lasts until the
// last of them exits.
func (j *Job) AwaitOrphans(ctx context.Context) error {
	f, err := os.Open(j.logFile())
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	defer f.Close()
	if filelock.Try(f) == nil {
		return nil
	}
	defer j.step.Store(nil)
	j.begin("waiting for the processes of an interrupted restore to exit; they have " + j.logFile() + " open")
	return filelock.Wait(ctx, f)
}

func (j *Job) begin(step string) {
	j.step.Store(&step)
	j.Log.Info("restoring a backup", zap.String("step", step), zap.String("log", j.logFile()))
}

// Do runs the backup tool in the empty data directory, and then calls the engine's finish function,
// which must call [Job.Recover].
func (j *Job) Do(ctx context.Context, finish func(context.Context) error) error {
	defer j.step.Store(nil)
	err := j.fetch(ctx)
	if err == nil {
		err = finish(ctx)
	}
	if err == nil {
		return nil
	}
	// The children of a killed server need a moment to exit, and the caller is about to delete their files.
	brief, cancel := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
	defer cancel()
	if err = errors.Join(err, j.AwaitOrphans(brief)); ctx.Err() != nil {
		return err
	}
	j.failed = fmt.Errorf("cannot restore the backup: %w. See %s, and restart this member to try again", err, j.logFile())
	return j.failed
}

// fetch runs the backup tool, checks its result and assigns the restore ID.
func (j *Job) fetch(ctx context.Context) error {
	if j.Limit > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, j.Limit, fmt.Errorf("timed out after %v", j.Limit))
		defer cancel()
	}
	began := time.Now()
	id, target := began.UTC().Format(idLayout), Target(j.Restore)
	j.begin("running " + j.Run[0])
	output, err := j.follow(ctx, command.Cmd{
		Path: j.Run[0], Args: Arguments(j.Restore, j.DataDir),
		Env: slices.Concat(j.Environment, j.Env, []string{"PGDATA=" + j.DataDir, "GAUSSKIT_TARGET_TIME=" + target[timeTarget], "GAUSSKIT_TARGET_NAME=" + j.Name}),
	}, func(*Replay) {})
	if err != nil {
		return output.explain(err)
	}
	if err := errors.Join(j.checkBackup(), j.checkLinks(began), os.Chmod(j.DataDir, 0o700)); err != nil {
		return err
	}
	// The slots belong to the source cluster's standbys and subscribers. In openGauss, a slot can also
	// archive WAL to object storage.
	slots := filepath.Join(j.DataDir, "pg_replslot")
	return errors.Join(os.RemoveAll(slots), engine.MakeDir(slots, j.Account.Owner), atomicfile.Remove(filepath.Join(j.DataDir, pidFile)),
		atomicfile.Write(filepath.Join(j.DataDir, IDFile), []byte(id+"\n"), 0o600, j.Account.Owner))
}

// checkBackup rejects a backup that was taken after the target time. The server would accept such a
// backup if no transaction committed while it was taken, and would keep changes made after the target.
func (j *Job) checkBackup() error {
	const timeOffset = 24 // of ControlFileData.time in pg_control.h, in both PostgreSQL and openGauss
	control, err := os.ReadFile(filepath.Join(j.DataDir, "global", "pg_control"))
	if err != nil || len(control) < timeOffset+8 {
		return fmt.Errorf("%s succeeded, but did not put a database in %s: %w", j.Run[0], j.DataDir, cmp.Or(err, io.ErrUnexpectedEOF))
	}
	taken := time.Unix(int64(binary.NativeEndian.Uint64(control[timeOffset:]))+1, 0) // rounded up to a whole second
	if !j.Time.IsZero() && j.Time.Before(taken) {
		return fmt.Errorf("the backup was taken at %s, which is after the target time; restore an older backup", taken.In(j.Time.Location()).Format(time.RFC3339))
	}
	return nil
}

// checkLinks rejects a backup whose tablespace or WAL directory is used by a running server, which
// happens when the backup is restored on a host of the source cluster. It also rejects a directory
// that the tool has not filled, such as one inside the backup, because recovery would modify it.
func (j *Job) checkLinks(began time.Time) error {
	links := func(dataDir string) (all []string) {
		for _, pattern := range []string{"pg_tblspc/*", "pg_wal", "pg_xlog"} {
			found, _ := filepath.Glob(filepath.Join(dataDir, pattern)) // fails only for a malformed pattern
			all = append(all, found...)
		}
		return all
	}
	ours := links(j.DataDir)
	text, err := os.ReadFile(filepath.Join(j.DataDir, "tablespace_map")) // the server creates links from this file
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	for line := range strings.Lines(string(text)) {
		_, dir, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " ")
		ours = append(ours, dir)
	}
	for _, link := range links("/proc/[0-9]*/cwd") {
		process, _, _ := strings.Cut(link, "/pg_")
		if !sameFile(process, j.DataDir) && slices.ContainsFunc(ours, func(dir string) bool { return sameFile(dir, link) }) {
			dir, _ := filepath.EvalSymlinks(link) // only for the message
			return fmt.Errorf("the backup refers to the directory %s, which another server on this host is using; restore that directory to another path", dir)
		}
	}
	for _, dir := range ours {
		if file := fileChangedBefore(dir, began); file != "" {
			return fmt.Errorf("the restored database would modify %s, which the tool has not written; copy tablespaces and WAL to empty directories, and link to the copies", file)
		}
	}
	return nil
}

// fileChangedBefore returns a file below dir that was last changed before t, or "". It compares the
// inode's change time, because copying tools preserve the modification time.
func fileChangedBefore(dir string, t time.Time) (file string) {
	const clockError = 5 * time.Second                                                // of a network file system
	dir, _ = filepath.EvalSymlinks(dir)                                               // the server reports a missing directory
	_ = filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error { // the callback never fails
		var st unix.Stat_t
		regular := err == nil && entry.Type().IsRegular() && unix.Lstat(path, &st) == nil
		if regular && t.Sub(time.Unix(st.Ctim.Unix())) > clockError {
			file = path
			return fs.SkipAll
		}
		return nil
	})
	return file
}

func sameFile(a, b string) bool {
	x, err := os.Stat(a)
	y, yerr := os.Stat(b)
	return err == nil && yerr == nil && os.SameFile(x, y)
}

const pidFile = "postmaster.pid"

// Recover runs a temporary server until it has replayed the archive, and then shuts it down. The
// caller must have written the plan to the server's configuration. The server exits with this process.
func (j *Job) Recover(ctx context.Context, server command.Cmd, plan Recovery) error {
	if plan["restore_command"] == noArchive && plan.target() == "" && j.WALCommand != backupOnly {
		return errors.New("the backup has no restore_command, so all changes after the backup would be missing; set walCommand to a command that reads the WAL archive, or to none")
	}
	step := "replaying WAL up to " + cmp.Or(plan.target(), "the end of the archive")
	if j.begin(step); plan["restore_command"] == noArchive {
		j.Log.Warn("no restore_command is configured for the restore, so only the WAL inside the backup is replayed")
	}
	for _, setting := range []string{"archive_mode=off", "synchronous_standby_names=", "ssl=off", "logging_collector=off", "log_destination=stderr", "log_min_messages=warning", "lc_messages=C"} {
		server.Args = append(server.Args, "-c", setting)
	}
	stopping := false
	replay, err := j.follow(ctx, server, func(r *Replay) {
		if r.Segment != "" {
			j.step.Store(new(step + ", now at segment " + r.Segment))
		}
		if r.Ready && !stopping {
			stopping = j.shutDown() == nil
		}
	})
	if err := replay.Verdict(plan, err); err != nil {
		return err
	}
	j.Log.Info("finished replaying the WAL", zap.String("lastTransaction", replay.LastCommit), zap.String("lastSegment", replay.Segment))
	return nil
}

// shutDown asks the temporary server for a fast shutdown.
func (j *Job) shutDown() error {
	text, err := os.ReadFile(filepath.Join(j.DataDir, pidFile))
	first, _, _ := strings.Cut(string(text), "\n")
	pid, perr := strconv.ParseUint(first, 10, 31)
	if err != nil || perr != nil {
		return cmp.Or(err, perr)
	}
	return postmaster.Signal(int(pid), syscall.SIGINT)
}

// follow runs a program with its output in the log file, and calls progress periodically.
func (j *Job) follow(ctx context.Context, cmd command.Cmd, progress func(*Replay)) (r Replay, err error) {
	log, begin, err := engine.OpenLog(j.logFile(), j.Account.Owner)
	if err != nil {
		return r, err
	}
	defer log.Close()
	file, err := os.Open(j.logFile())
	if err != nil {
		return r, err
	}
	defer file.Close()
	if err := filelock.Wait(ctx, log); err != nil {
		return r, err
	}
	cmd.Dir, cmd.User, cmd.Output = j.DataDir, j.Account.User, log
	exited := make(chan error, 1)
	go func() {
		_, err := cmd.Run(ctx)
		exited <- err
	}()
	lines, line := bufio.NewReader(io.NewSectionReader(file, begin, math.MaxInt64-begin)), ""
	read := func() {
		for {
			more, err := lines.ReadString('\n')
			if line += more; err != nil {
				return
			}
			r.Scan(line)
			line = ""
		}
	}
	for {
		select {
		case err := <-exited:
			read()
			r.Scan(line)
			return r, err
		case <-time.After(100 * time.Millisecond):
			read()
			progress(&r)
		}
	}
}

// Report adds the alarms about a restore to an observation. It takes the configured parameters.
func (j *Job) Report(o *ha.Observation, parameters map[string]string) {
	if step := j.step.Load(); step != nil {
		o.Warnings = o.Warnings.With(ha.AlarmRestoring, "restoring a backup: "+*step)
	}
	if !o.Answers {
		return
	}
	id, err := ReadID(j.DataDir)
	switch ignored := id.Ignored(parameters); {
	case err != nil:
		o.Warnings = o.Warnings.With(ha.AlarmArchiveDisabled, err.Error())
	case len(ignored) > 0:
		o.Warnings = o.Warnings.With(ha.AlarmArchiveDisabled, fmt.Sprintf("this cluster was restored from a backup, and ignores %s to protect the source cluster's archive; "+
			"configure a new archive, and include the restore ID %s in each value", strings.Join(ignored, " and "), id))
	case id == "" && j.Wanted():
		o.Warnings = o.Warnings.With(ha.AlarmRestoreSkipped, "setup.restore is set, but no backup was restored because the cluster already had a database")
	}
}
