// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package restore

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup/dssdb"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/format/walfile"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/command"
	"github.com/gausskit/gausskit/internal/host/filelock"
	"github.com/gausskit/gausskit/internal/message/cause"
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
	Format          walfile.Format // the kind of server

	step   atomic.Pointer[string] // what the restore is doing; nil if it is not running
	failed error
	chosen *choice // the result of Choose; nil without that function

	// These fields are set only by a Verification.
	scratch  scratch
	programs string // the directory of the server's programs
	logName  string
	progress io.Writer
	// memberDir is the member's data directory, and memberBefore its lineage before the replay.
	memberDir    string
	memberBefore lineage
	archived     string // see Verification.Archived

	// These fields are set only on shared storage.
	storage   *dssdb.Server
	inBackup  []string // the files in pg_xlog that came with the backup
	inPieces  bool     // the archive is a repository's; see PieceSize
	assembled ha.LSN   // the end of the WAL that was fetched in pieces

	backup     backupInfo    // set by fetch
	sourceID   ID            // set by fetch; the restore ID of the cluster that was backed up, if it has one
	walCommand string        // set by Plan; the restore_command as it was configured
	end        ha.RestoreEnd // set by Recover
	early      bool          // set by Recover
}

// choice holds the results of [ha.Restore].Choose.
type choice struct {
	run        []string
	walCommand string
	env        []string
}

// effective returns the restore with the chosen commands. The job's own fields stay, because Report reads them.
func (j *Job) effective() ha.Restore {
	r := j.Restore
	if j.chosen != nil {
		r.Run, r.WALCommand = j.chosen.run, j.chosen.walCommand
	}
	return r
}

// withChosen adds the variables that the chosen commands need to an environment.
func (j *Job) withChosen(env []string) []string {
	if j.chosen == nil {
		return env
	}
	return slices.Concat(env, j.chosen.env)
}

// Wanted reports whether a restore is configured.
func (j *Job) Wanted() bool { return len(j.Run) > 0 }

func (j *Job) logFile() string { return filepath.Join(j.RunDir, cmp.Or(j.logName, logName)) }

// Prepare must be called before a database is created. It returns the error of an earlier restore,
// because repeating that restore could take hours and would usually fail in the same way.
func (j *Job) Prepare(ctx context.Context) error {
	if j.failed != nil {
		return j.failed
	}
	if j.Choose != nil {
		j.begin("choosing the backup")
		run, walCommand, env, err := j.Choose(ctx)
		j.step.Store(nil)
		if err != nil || len(run) == 0 {
			return fmt.Errorf("cannot choose a backup to restore: %w", cmp.Or(err, errors.New("there is no command")))
		}
		j.chosen = &choice{run, walCommand, env}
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
	if j.progress != nil {
		fmt.Fprintln(j.progress, step)
	}
	j.Log.Info("restoring a backup", zap.String("step", step), zap.String("log", j.logFile()))
}

// Do runs the backup tool in the empty data directory, and then calls the engine's finish function,
// which must call [Job.Recover]. The result is durable.
func (j *Job) Do(ctx context.Context, finish func(context.Context) error) error {
	defer j.step.Store(nil)
	err := j.fetch(ctx)
	if err == nil {
		err = j.copyHardLinks(ctx)
	}
	if err == nil {
		err = j.withOrigin(ctx, finish)
	}
	if err == nil && j.storage == nil { // DSS writes synchronously
		err = engine.SyncData(ctx, j.DataDir, j.Account.Owner)
	}
	if err == nil {
		return nil
	}
	// The children of a killed server need a moment to exit, and the caller is about to delete their files.
	brief, cancel := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
	defer cancel()
	err = errors.Join(err, j.AwaitOrphans(brief))
	if ctx.Err() != nil {
		return err
	}
	again := "restart the members"
	if len(KnownTablespaces(j.RunDir)) > 0 {
		again = "stop the members, set the files aside on every host to empty the tablespaces, and start them"
	}
	j.failed = fmt.Errorf("cannot restore the backup: %w. See %s. Any member can make the next attempt, so correct the cause on every host, and then %s",
		err, j.logFile(), again)
	return j.failed
}

// fetch runs the backup tool, checks its result and assigns the restore ID.
func (j *Job) fetch(ctx context.Context) (err error) {
	if j.Limit > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, j.Limit, fmt.Errorf("timed out after %v", j.Limit))
		defer cancel()
	}
	began := time.Now()
	id, target := began.UTC().Format(idLayout), Target(j.Restore)
	if err := engine.MakeDir(j.RunDir, j.Account.Owner); err != nil {
		return err
	}
	unmark, err := j.markUnchecked()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, unmark()) }() // after a failure, the caller empties the data directory
	r := j.effective()
	j.begin("running " + j.Run[0])
	output, err := j.follow(ctx, command.Cmd{
		Path: r.Run[0], Args: j.scratchArguments(Arguments(r, j.DataDir)),
		Env: slices.Concat(j.Environment, j.Env, []string{"PGDATA=" + j.DataDir, "GAUSSKIT_TARGET_TIME=" + target[timeTarget], "GAUSSKIT_TARGET_NAME=" + j.Name}),
	}, func(*Replay) {})
	if err != nil {
		return engine.ExplainConfinement(ctx, output.explain(err))
	}
	if err := j.adoptStorage(ctx); err != nil {
		return err
	}
	if err := j.unpack(ctx); err != nil {
		return err
	}
	if err := j.relinkRelative(); err != nil {
		return err
	}
	if j.scratch != "" {
		if err := j.prepareScratch(ctx); err != nil {
			return err
		}
	}
	if err := j.checkLinks(began); err != nil {
		return err
	}
	if err := j.noteLinkedTablespaces(); err != nil {
		return err
	}
	if err := j.checkBackup(); err != nil {
		return err
	}
	if err := os.Chmod(j.DataDir, 0o700); err != nil {
		return err
	}
	j.sourceID, _ = ReadID(j.DataDir) // without it, a command that needs it fetches no WAL, and the restore fails
	// The slots belong to the source cluster's standbys and subscribers. In openGauss, a slot can also
	// archive WAL to object storage.
	slots := filepath.Join(j.DataDir, "pg_replslot")
	if err := os.RemoveAll(slots); err != nil {
		return err
	}
	if err := engine.MakeDir(slots, j.Account.Owner); err != nil {
		return err
	}
	if err := atomicfile.Remove(filepath.Join(j.DataDir, pidFile)); err != nil {
		return err
	}
	return atomicfile.Write(filepath.Join(j.DataDir, IDFile), []byte(id+"\n"), 0o600, j.Account.Owner)
}

// checkBackup rejects a backup that was taken after the target time. The server would accept such a
// backup if no transaction committed while it was taken, and would keep changes made after the target.
func (j *Job) checkBackup() (err error) {
	if j.backup, err = readBackup(j.DataDir); err != nil {
		return fmt.Errorf("%s succeeded, but did not put a database in %s: %w", j.Run[0], j.DataDir, err)
	}
	taken := j.backup.taken
	if !j.Time.IsZero() && j.Time.Before(taken) {
		return fmt.Errorf("the backup was taken at %s, which is after the target time; restore an older backup", taken.In(j.Time.Location()).Format(time.RFC3339))
	}
	return nil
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
	cmd.Env = j.withChosen(cmd.Env)
	cmd.Dir = j.DataDir
	cmd.User = j.Account.User
	cmd.Output = log
	exited := make(chan error, 1)
	go func() {
		_, err := cmd.Run(engine.HideLateMounts(ctx))
		exited <- err
	}()
	lines, line := bufio.NewReader(io.NewSectionReader(file, begin, math.MaxInt64-begin)), ""
	read := func() {
		for {
			more, err := lines.ReadString('\n')
			line += more
			if err != nil {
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

// prependProblem adds a text, unless it is empty, to the alarm member-problem. The alarm has the code of its first problem.
func prependProblem(o *ha.Observation, code, text string) {
	if text == "" {
		return
	}
	if other, found := o.Warnings.Get(ha.AlarmMemberProblem); found {
		text += ". Also, " + other.Text
	}
	o.Warnings = o.Warnings.Put(ha.Warning{Code: ha.AlarmMemberProblem, ProblemCode: code, Text: text})
}

// Report adds the backups and the alarms about a restore to an observation. It takes the configured parameters.
func (j *Job) Report(o *ha.Observation, parameters map[string]string) {
	if step := j.step.Load(); step != nil {
		o.Warnings = o.Warnings.With(ha.AlarmRestoring, "restoring a backup: "+*step)
	}
	if o.Data == ha.DataPresent {
		o.Backups = Records{DataDir: j.DataDir, RunDir: j.RunDir}.Read()
	}
	if !o.Answers {
		return
	}
	id, err := ReadID(j.DataDir)
	prependProblem(o, cause.RestoreUnsafeCopy, j.suspicion(id))
	prependProblem(o, cause.RestoreLacksCommits, Records{DataDir: j.DataDir, RunDir: j.RunDir}.leftBehind())
	if id != "" && j.Wanted() {
		o.Warnings = o.Warnings.With(ha.AlarmRestoreSkipped, j.otherTarget())
	}
	switch ignored := id.Ignored(parameters); {
	case err != nil:
		o.Warnings = o.Warnings.With(ha.AlarmArchiveDisabled, err.Error())
	case len(ignored) > 0:
		o.Warnings = o.Warnings.With(ha.AlarmArchiveDisabled,
			fmt.Sprintf("this cluster was restored from a backup, and ignores %s to protect the source cluster's archive; "+
				"such a value must include the restore ID %s", strings.Join(ignored, " and "), id))
	case id == "" && j.Wanted():
		o.Warnings = o.Warnings.With(ha.AlarmRestoreSkipped, "setup.restore is set, but no backup was restored because the cluster already had a database")
	}
}
