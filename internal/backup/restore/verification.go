// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package restore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup/dssdb"
	"github.com/gausskit/gausskit/internal/data/verify"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/format/walfile"
	"github.com/gausskit/gausskit/internal/host/filelock"
	"github.com/gausskit/gausskit/internal/host/privilege"
)

const (
	// verifyLock is the file in the run directory that a verification locks. It contains the path of the
	// scratch directory, so that the next verification can remove what a killed one has left.
	verifyLock    = "backup-verify.lock"
	verifyLog     = "backup-verify.log"
	scratchPrefix = "gausskit-verify-"
)

// ErrUnusable means that a verification has shown a problem with the backup, the archive or the
// commands that read them.
var ErrUnusable = errors.New("the backup failed its verification")

// Verification restores a backup into a scratch directory, and checks the result.
type Verification struct {
	Restore ha.Restore // without a target
	Records Records    // of the member whose database was backed up
	Account engine.Account
	Format  walfile.Format // the kind of server
	// Dir is the directory in which the scratch directory is created.
	Dir                 string
	Programs, Superuser string
	Parameters          map[string]string // of the member's server
	Progress            io.Writer
	// Archived is the segment or timeline history file that the primary has archived last, or "" if that is unknown.
	Archived string
	// Damage is what the backup tool has reported about the backup. If it is set, the verification fails with it.
	Damage error
	// Storage is the member's shared storage, if it has one. The verification only takes its names.
	Storage *dssdb.Storage
	// InPieces is true if the archive has the WAL of shared storage in pieces; see [PieceSize].
	InPieces bool
}

// Run verifies the backup, records the result, and removes the scratch directory. A verification that
// was interrupted, or could not be completed for a reason other than the backup, is not recorded.
func (v Verification) Run(ctx context.Context) (result ha.VerifiedBackup, err error) {
	if v.Damage != nil {
		return result, errors.Join(fmt.Errorf("%w: %w", ErrUnusable, v.Damage), v.Records.NoteUnusable(ctx, v.Damage))
	}
	if err := v.Records.makeRunDir(); err != nil {
		return result, err
	}
	err = privilege.In(v.Records.RunDir, v.Account.Owner, func() error {
		result, err = v.run(ctx)
		return err
	})
	return result, err
}

func (v Verification) run(ctx context.Context) (result ha.VerifiedBackup, err error) {
	j := &Job{Restore: v.Restore, RunDir: v.Records.RunDir, Account: v.Account, Log: zap.NewNop(), Format: v.Format,
		programs: v.Programs, progress: v.Progress, logName: verifyLog, archived: v.Archived, inPieces: v.InPieces}
	lock, err := v.lock()
	if err != nil {
		return result, err
	}
	defer lock.Close()
	if err := v.removeScratch(ctx, j, lock); err != nil {
		return result, err
	}
	defer func() {
		brief, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Minute)
		defer cancel()
		err = errors.Join(err, v.removeScratch(brief, j, lock))
	}()
	if j.scratch, err = v.createScratch(lock); err != nil {
		return result, err
	}
	j.DataDir = j.scratch.data()
	j.Environment = slices.Concat(engine.Environment(v.Programs, v.Account.HomeOr(j.RunDir), v.Restore.Env...), j.scratch.environment())
	j.Env = nil

	running, stop := context.WithCancelCause(ctx)
	var watcher sync.WaitGroup
	watcher.Go(func() { j.scratch.watchSpace(running, stop) })
	began := time.Now()
	err = v.restoreAndCheck(running, j)
	stopped := context.Cause(running)
	stop(nil)
	watcher.Wait()
	switch {
	case err == nil:
		result = ha.VerifiedBackup{
			At:    time.Now().UnixNano(),
			Taken: j.backup.taken.UnixNano(),
			Took:  ha.Duration(time.Since(began).Round(time.Millisecond)),
			End:   j.end,
		}
		return result, v.Records.Update(ctx, func(b *ha.Backups, _ time.Time) { b.Verified, b.Failed = result, ha.BackupFailure{} })
	case stopped != nil:
		return result, fmt.Errorf("the verification was stopped: %w", stopped)
	case errors.Is(err, errNewTablespace), errors.Is(err, errInconclusive):
		return result, fmt.Errorf("cannot verify the backup: %w", err)
	}
	return result, errors.Join(fmt.Errorf("%w: %w. See %s", ErrUnusable, err, j.logFile()), v.Records.NoteUnusable(ctx, err))
}

func (v Verification) lock() (*os.File, error) {
	f, _, err := engine.OpenLog(filepath.Join(v.Records.RunDir, verifyLock), v.Account.Owner)
	if err != nil {
		return nil, err
	}
	if err := filelock.Try(f); err != nil {
		return nil, errors.Join(fmt.Errorf("another verification is running on this host: %w", err), f.Close())
	}
	return f, nil
}

func (v Verification) createScratch(lock *os.File) (scratch, error) {
	parent, err := filepath.EvalSymlinks(v.Dir)
	if err != nil {
		return "", fmt.Errorf("cannot create the scratch directory: %w", err)
	}
	dir, owner := "", v.Account.Owner
	err = privilege.In(v.Dir, owner, func() (err error) { // the configured directory may belong to root
		if dir, err = os.MkdirTemp(parent, scratchPrefix); err == nil && owner.Set {
			err = os.Lchown(dir, owner.UID, owner.GID)
		}
		return err
	})
	if err != nil {
		return "", fmt.Errorf("cannot create the scratch directory: %w", err)
	}
	if _, err := lock.WriteString(dir); err != nil {
		return "", errors.Join(err, os.Remove(dir))
	}
	s := scratch(dir)
	if err := engine.MakeDir(s.data(), owner); err != nil {
		return s, err
	}
	if err := engine.MakeDir(s.tablespaces(), owner); err != nil {
		return s, err
	}
	return s, s.checkSpace()
}

// removeScratch removes the directory that the lock file names, once its processes have exited.
func (v Verification) removeScratch(ctx context.Context, j *Job, lock *os.File) error {
	text, err := os.ReadFile(lock.Name())
	if err != nil {
		return err // the file keeps the name for the next attempt
	}
	dir := string(text)
	if !filepath.IsAbs(dir) || !strings.HasPrefix(filepath.Base(dir), scratchPrefix) {
		return lock.Truncate(0)
	}
	if err = j.AwaitOrphans(ctx); err == nil {
		err = os.RemoveAll(dir)
	}
	if errors.Is(err, os.ErrPermission) && sameFile(filepath.Dir(dir), v.Dir) {
		err = privilege.In(v.Dir, v.Account.Owner, func() error { return os.RemoveAll(filepath.Join(v.Dir, filepath.Base(dir))) })
	}
	if err != nil {
		return fmt.Errorf("cannot remove the scratch directory %s: %w", dir, err)
	}
	return lock.Truncate(0)
}

// errInconclusive means that the check could neither confirm nor rule out damage.
var errInconclusive = errors.New("the check of the restored database is incomplete")

func (v Verification) restoreAndCheck(ctx context.Context, j *Job) error {
	if v.Storage != nil {
		stop, err := j.startStorage(ctx, v.Storage.StartScratch, dssdb.Options{Dir: string(j.scratch)})
		if err != nil {
			return fmt.Errorf("%w: %w", errInconclusive, err)
		}
		defer stop()
	}
	if err := j.fetch(ctx); err != nil {
		return err
	}
	// A member that is being rebuilt has no database to compare with.
	if own, err := readControl(v.Records.DataDir); err == nil && own.systemID != j.backup.systemID {
		return fmt.Errorf("the backup is of the database %d, but this cluster has the database %d; take a new backup after a restore or a major upgrade",
			j.backup.systemID, own.systemID)
	}
	if _, err := os.Stat(filepath.Join(j.DataDir, "PG_VERSION")); err != nil {
		return err
	}
	j.memberDir, j.memberBefore = v.Records.DataDir, ownLineage(v.Records.DataDir)
	server := newScratchServer(j, v.Superuser)
	if err := server.replay(ctx, v.Parameters); err != nil {
		return err
	}
	report, err := server.check(ctx)
	if err := cmp.Or(report.Err(), err); err != nil {
		return err
	}
	return v.summarize(j, report)
}

func (Verification) summarize(j *Job, report verify.Report) error {
	if skipped := report.Unchecked(); len(skipped) > 0 {
		if i := slices.IndexFunc(skipped, func(f verify.Finding) bool { return f.Relation == "" }); i >= 0 {
			return fmt.Errorf("%w: %s", errInconclusive, skipped[i])
		}
		// A prepared transaction keeps its locks in the restored database.
		j.begin(fmt.Sprintf("skipped %d relations, such as %s", len(skipped), skipped[0]))
	}
	j.begin(fmt.Sprintf("found no damage in %d relations of %d databases", report.Relations, report.Databases))
	return nil
}
