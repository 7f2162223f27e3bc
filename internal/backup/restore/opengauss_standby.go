// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package restore

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/format/walfile"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/command"
	"github.com/gausskit/gausskit/internal/host/diskspace"
	"github.com/gausskit/gausskit/internal/host/posix"
)

// Standby turns a backup of openGauss into the data of a new standby of the same cluster.
type Standby struct {
	job *Job
	// WALCommand fetches a file from the archive, like restore_command. It is empty if there is no archive.
	WALCommand string
	// Env has the additional variables of that command.
	Env []string
}

// Standby returns a Standby for the job's data directory.
func (j *Job) Standby() *Standby {
	return &Standby{job: &Job{DataDir: j.DataDir, RunDir: j.RunDir, Account: j.Account, Environment: j.Environment, Log: j.Log, Format: j.Format}}
}

// Prepare unpacks and checks the backup that a program has put into the data directory since the given time. It takes
// WALCommand from the recovery.conf of the tool, and removes that file, with which a promotion would begin a new timeline.
func (s *Standby) Prepare(ctx context.Context, began time.Time, systemID string) error {
	j := s.job
	if err := j.unpack(ctx); err != nil {
		return err
	}
	backup, err := readControl(j.DataDir)
	if err != nil {
		return fmt.Errorf("the program has not put a database in %s: %w", j.DataDir, err)
	}
	if id := strconv.FormatUint(backup.systemID, 10); id != systemID {
		return fmt.Errorf("the copy has system identifier %s, but the upstream has %s", id, systemID)
	}
	if err := s.linkTablespaces(); err != nil {
		return err
	}
	if err := j.checkLinks(began); err != nil {
		return err
	}
	if err := checkDropped(j.emptyTablespaces()); err != nil {
		return err
	}
	if err := j.copyHardLinks(ctx); err != nil {
		return err
	}
	found, err := j.RecoverySettings()
	if err != nil {
		return err
	}
	s.WALCommand = found["restore_command"]
	if err := atomicfile.Remove(filepath.Join(j.DataDir, recoveryFile)); err != nil {
		return err
	}
	return s.sync(ctx)
}

// linkTablespaces replaces the tablespace map with links. The server would restore the source's relative locations from the map.
func (s *Standby) linkTablespaces() error {
	mapped, err := s.job.mappedTablespaces()
	if err != nil {
		return err
	}
	for id, dir := range mapped {
		if err := os.Symlink(dir, filepath.Join(s.job.DataDir, "pg_tblspc", id)); err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
	}
	if err := s.job.relinkRelative(); err != nil {
		return err
	}
	return atomicfile.Remove(filepath.Join(s.job.DataDir, tablespaceMap))
}

// sync flushes the restored files, which neither the program nor the server has to do.
func (s *Standby) sync(ctx context.Context) error {
	flush := func(path string, entry fs.DirEntry, err error) error {
		switch {
		case entry != nil && entry.Name() == engine.LostFound:
			return fs.SkipDir
		case err != nil || ctx.Err() != nil:
			return cmp.Or(err, context.Cause(ctx))
		case entry.IsDir() || entry.Type().IsRegular():
			return syncPath(path)
		}
		return nil
	}
	for _, dir := range append([]string{s.job.DataDir}, linksIn(s.job.DataDir)...) {
		if err := filepath.WalkDir(dir+"/", flush); err != nil { // the slash follows a link
			return fmt.Errorf("cannot flush the restored files: %w", err)
		}
	}
	return nil
}

func syncPath(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

// FetchWAL extends the WAL of the stopped server with segments from the archive, and reports whether it has grown. A standby of
// openGauss is not meant to have a restore_command. FetchWAL stops before the volume is short of space, so call it again after the replay.
//
// openGauss has no timelines, so the archive can hold other WAL under the names of the backup's segments. The first
// fetched segment must therefore contain the end of the local WAL.
func (s *Standby) FetchWAL(ctx context.Context) (grown bool, err error) {
	if !s.HasArchive() {
		return false, nil
	}
	j, size := s.job, s.job.segmentSize()
	at, shared, err := s.localEnd(ctx, size)
	if err != nil {
		return false, err
	}
	const fewest = 16 // segments, so that a small volume makes progress too
	for count := 0; count < fewest || !s.IsShortOfSpace(); count, at = count+1, at+size {
		name := SegmentAt(1, at, size)
		content, err := s.fetch(ctx, name, size)
		if err != nil {
			j.Log.Info("the archived WAL ends", zap.String("segment", name), zap.NamedError("reason", err))
			return grown, context.Cause(ctx)
		}
		local, _ := os.ReadFile(filepath.Join(j.walDir(), name)) // usually absent
		if len(local) < shared || !bytes.Equal(local[:shared], content[:shared]) {
			return false, fmt.Errorf("the archive has a different segment %s, so a failover may have discarded the WAL of the backup", name)
		}
		grown = grown || !bytes.Equal(local, content)
		shared = 0
		if err := s.store(name, content); err != nil {
			return false, err
		}
	}
	return grown, nil
}

// HasArchive reports whether FetchWAL has a command to run.
func (s *Standby) HasArchive() bool { return s.WALCommand != "" && s.WALCommand != backupOnly }

// IsShortOfSpace reports whether another segment would leave too little room for WAL.
func (s *Standby) IsShortOfSpace() bool {
	return diskspace.WAL(s.job.DataDir).IsShortAfter(s.job.walDir(), uint64(s.job.segmentSize()))
}

// End returns the end of the WAL that a replay of the backup would reach, or 0 if there is none.
func (s *Standby) End(ctx context.Context) (ha.LSN, error) {
	log, from, err := s.openWAL()
	if err != nil {
		return 0, err
	}
	sum, err := log.Scan(ctx, from)
	return sum.End, err
}

// openWAL returns the local WAL, and the position at which the replay begins.
func (s *Standby) openWAL() (*walfile.Log, ha.LSN, error) {
	backup, err := readBackup(s.job.DataDir)
	if err != nil {
		return nil, 0, err
	}
	dir, err := walfile.Open(s.job.walDir(), s.job.Format)
	if err != nil {
		return nil, 0, err
	}
	return dir.Log(1, nil), cmp.Or(backup.redo, backup.checkpoint), nil
}

// localEnd returns the start of the segment with the last local record, and the length of that segment up to the end of the
// record's header, which has its checksum. Without local WAL, it returns the segment in which the replay begins.
func (s *Standby) localEnd(ctx context.Context, size ha.LSN) (segment ha.LSN, length int, err error) {
	log, from, err := s.openWAL()
	if err != nil {
		return 0, 0, err
	}
	sum, err := log.Scan(ctx, from)
	if err != nil || sum.End == 0 {
		return from - from%size, 0, err
	}
	last, err := log.LastHeader(ctx, sum.End)
	if err != nil || last.Start == 0 {
		return 0, 0, cmp.Or(err, fmt.Errorf("cannot read the WAL record that ends at %v", sum.End))
	}
	return last.Start - last.Start%size, int(min(last.Start%size+ha.LSN(len(last.Bytes)), size)), nil
}

// fetch runs WALCommand, and returns the segment.
func (s *Standby) fetch(ctx context.Context, name string, size ha.LSN) ([]byte, error) {
	const path, timeout = "pg_xlog/RECOVERYXLOG", 10 * time.Minute
	j := s.job
	id, err := ReadID(j.DataDir)
	if err != nil {
		return nil, err
	}
	defer os.Remove(filepath.Join(j.DataDir, path))
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	script := strings.NewReplacer("%%", "%", "%f", name, "%p", path, "%r", strings.Repeat("0", segmentLength)).Replace(id.Expand(s.WALCommand))
	cmd := command.Cmd{Path: "/bin/sh", Args: []string{"-c", script}, Dir: j.DataDir, Env: slices.Concat(j.Environment, s.Env), User: j.Account.User}
	if out, err := cmd.Run(ctx); err != nil {
		return nil, fmt.Errorf("%w: %.300s", err, bytes.TrimSpace(out.Stderr))
	}
	return readSegment(filepath.Join(j.DataDir, path), size)
}

// readSegment does not follow a link, because the server's user owns the directory.
func readSegment(path string, size ha.LSN) ([]byte, error) {
	f, err := posix.OpenNoFollow(path, os.O_RDONLY, 0)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	content := make([]byte, size)
	if n, err := io.ReadFull(f, content); err != nil {
		return nil, fmt.Errorf("the file has %d bytes, want %d: %w", n, size, err)
	}
	return content, nil
}

// store writes a segment, and marks it as archived.
func (s *Standby) store(name string, content []byte) error {
	owner, status := s.job.Account.Owner, filepath.Join(s.job.walDir(), "archive_status")
	if err := atomicfile.Write(filepath.Join(s.job.walDir(), name), content, 0o600, owner); err != nil {
		return err
	}
	if err := engine.MakeDir(status, owner); err != nil {
		return err
	}
	if err := atomicfile.Remove(filepath.Join(status, name+".ready")); err != nil {
		return err
	}
	return atomicfile.Write(filepath.Join(status, name+".done"), nil, 0o600, owner)
}
