// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package restore

import (
	"cmp"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/filelock"
	"github.com/gausskit/gausskit/internal/host/privilege"
)

const (
	// endFile is the file in the data directory that says where the restore ended. Standbys receive it
	// with their copy of the database.
	endFile = "gausskit.restored.json"
	// recordFile is the file in the run directory with the latest results of the backup commands.
	// It is not in the store, because a backup must also work while the store is unavailable.
	recordFile = "backups.json"
)

// backupInfo identifies the database in a data directory.
type backupInfo struct {
	systemID uint64
	taken    time.Time // the last change of the control file, rounded up to a whole second
	redo     ha.LSN    // where the replay of a backup begins; 0 if there is no backup label
	label    string    // redo as the label spells it
	timeline uint32    // of redo; 0 if there is no backup label

	checkpoint ha.LSN // the last record of a database that was copied after a clean shutdown
}

// readControl reads the start of ControlFileData (pg_control.h), which is the same in PostgreSQL and
// openGauss.
func readControl(dataDir string) (backupInfo, error) {
	const timeOffset, checkpointOffset = 24, 32
	control, err := os.ReadFile(filepath.Join(dataDir, "global", "pg_control"))
	if errors.Is(err, fs.ErrNotExist) {
		if copied, cerr := os.ReadFile(filepath.Join(dataDir, ControlCopy)); cerr == nil {
			control, err = copied, nil
		}
	}
	if err != nil {
		return backupInfo{}, err
	}
	if len(control) < checkpointOffset+8 {
		return backupInfo{}, io.ErrUnexpectedEOF
	}
	return backupInfo{
		systemID:   binary.NativeEndian.Uint64(control),
		taken:      time.Unix(int64(binary.NativeEndian.Uint64(control[timeOffset:]))+1, 0).UTC(),
		checkpoint: ha.LSN(binary.NativeEndian.Uint64(control[checkpointOffset:])),
	}, nil
}

var labelStart = regexp.MustCompile(`START WAL LOCATION: (\S+)(?: \(file ([0-9A-F]{24}))?`) // read-only

// readBackup is like readControl, and also reads the backup label.
func readBackup(dataDir string) (backupInfo, error) {
	b, err := readControl(dataDir)
	text, _ := os.ReadFile(filepath.Join(dataDir, "backup_label")) // a snapshot of the file system has none
	if m := labelStart.FindSubmatch(text); m != nil {
		b.label = string(m[1])
		b.redo, _ = ha.ParseLSN(b.label) // the server reports an invalid label
		if segment := string(m[2]); segment != "" {
			b.timeline = timelineOf(segment)
		}
	}
	return b, err
}

// savedEnd is the content of endFile.
type savedEnd struct {
	ha.RestoreEnd
	// Source is the system identifier of the backup. It is set only if the restore had no target, and so
	// was meant to have all commits of that database.
	Source uint64 `json:"source,string,omitempty"`
	// Requested describes the target in the configuration of the member that restored the backup.
	Requested string `json:"requested,omitempty"`
	// Taken is when the backup was taken. It stands for the last commit if none was replayed.
	Taken time.Time `json:"taken,omitzero"`
}

func (r Records) readEnd() (end savedEnd) {
	if text, err := os.ReadFile(filepath.Join(r.DataDir, endFile)); err != nil || json.Unmarshal(text, &end) != nil {
		return savedEnd{}
	}
	return end
}

// DescribeInvalid returns a warning about databases whose DROP DATABASE did not finish, or "" if there
// are no names. The server deletes the files before it commits the drop, so a restore that stops at that
// commit has already lost them.
func (j *Job) DescribeInvalid(names string) string {
	if names == "" {
		return ""
	}
	text := "DROP DATABASE did not finish for " + names + ", whose data is unusable"
	if end := (Records{DataDir: j.DataDir}).readEnd(); end.LSN != 0 {
		text += fmt.Sprintf(". If the restore was meant to undo the drop, it went too far: it ended at %s", end.RestoreEnd)
	}
	return text
}

// requested describes the target in this member's configuration.
func (j *Job) requested() string {
	return cmp.Or(Recovery(Target(j.Restore)).target(), "the end of the archive")
}

// otherTarget returns a warning if the database was restored with another target than this member has, or "". Any
// member can run the restore, so a file that was not updated can decide the target.
func (j *Job) otherTarget() string {
	used := Records{DataDir: j.DataDir}.readEnd().Requested
	if used == "" || used == j.requested() {
		return ""
	}
	return fmt.Sprintf("setup.restore in a member file asks for %s, but the database was restored to %s; "+
		"restore again with the same setup.restore on all hosts, or remove that key to keep this database", j.requested(), used)
}

func (j *Job) saveEnd(plan Recovery) error {
	end := savedEnd{RestoreEnd: j.end, Taken: j.backup.taken, Requested: j.requested()}
	if plan.target() == "" {
		end.Source = j.backup.systemID
	}
	text, err := json.Marshal(end)
	if err != nil {
		return err
	}
	return atomicfile.Write(filepath.Join(j.DataDir, endFile), append(text, '\n'), 0o600, j.Account.Owner)
}

// Records holds the results of the backup commands for the database of one member.
type Records struct {
	DataDir, RunDir string
	Owner           atomicfile.Owner
}

// record is the content of recordFile. It names the database, because the backups of an earlier
// database cannot restore one that was upgraded, restored or recreated.
type record struct {
	SystemID uint64 `json:"systemId,string"`
	ha.Backups
}

// current returns the record of the member's database. A missing or damaged file counts as no backup.
func (r Records) current() record {
	var saved record
	text, err := os.ReadFile(filepath.Join(r.RunDir, recordFile))
	if err != nil || json.Unmarshal(text, &saved) != nil {
		saved = record{}
	}
	if db, err := readControl(r.DataDir); err == nil && db.systemID != saved.SystemID {
		return record{SystemID: db.systemID}
	}
	return saved
}

// SystemID returns the system identifier of the member's database, or 0 if it cannot be read.
func (r Records) SystemID() uint64 {
	db, _ := readControl(r.DataDir) // zero after an error
	return db.systemID
}

// Read returns what this host knows about the backups of its database, and about its restore.
func (r Records) Read() ha.Backups {
	b := r.current().Backups
	b.Restored = r.readEnd().RestoreEnd
	return b
}

// Update changes the record. The time that it passes to the change function is the current time.
func (r Records) Update(ctx context.Context, change func(b *ha.Backups, now time.Time)) error {
	err := r.makeRunDir()
	if err == nil {
		err = privilege.In(r.RunDir, r.Owner, func() error { return r.update(ctx, change) })
	}
	if err != nil {
		return fmt.Errorf("cannot record the result in %s: %w", r.RunDir, err)
	}
	return nil
}

// NoteUnusable records why the newest backup cannot be relied on, until a verification succeeds.
func (r Records) NoteUnusable(ctx context.Context, cause error) error {
	const longestCause = 400 // the cause is published in the store
	return r.Update(ctx, func(b *ha.Backups, now time.Time) {
		b.Failed = ha.BackupFailure{At: now.UnixNano(), Cause: fmt.Sprintf("%.*s", longestCause, cause.Error())}
		if b.Verified.At > b.Failed.At { // it is from a wrong clock, and would hide the failure
			b.Verified = ha.VerifiedBackup{}
		}
	})
}

func (r Records) makeRunDir() error {
	return privilege.In(filepath.Dir(r.RunDir), r.Owner, func() error { return engine.MakeDir(r.RunDir, r.Owner) })
}

func (r Records) update(ctx context.Context, change func(b *ha.Backups, now time.Time)) error {
	lock, _, err := engine.OpenLog(filepath.Join(r.RunDir, recordFile+".lock"), r.Owner)
	if err != nil {
		return err
	}
	defer lock.Close()
	if err := filelock.Wait(ctx, lock); err != nil {
		return err
	}
	saved := r.current()
	change(&saved.Backups, time.Now().UTC())
	text, err := json.Marshal(saved)
	if err != nil {
		return err
	}
	return atomicfile.Write(filepath.Join(r.RunDir, recordFile), append(text, '\n'), 0o600, r.Owner)
}
