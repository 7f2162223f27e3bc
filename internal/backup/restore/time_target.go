// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package restore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup/dssdb"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/format/walfile"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/posix"
)

// A restore to a time must end before the first commit or rollback with a later time. This process reads each segment
// before the server does, finds that record, and checks afterwards that the restored WAL leaves the source's there.
//
// openGauss takes no time from COMMIT PREPARED and ROLLBACK PREPARED, and would replay them (recoveryStopsHere in
// xlog.cpp). If the stop is such a record or a PREPARE TRANSACTION, the server therefore gets WAL that ends before it.

// targetWatch follows the WAL of one replay. The methods of a nil watch do nothing.
type targetWatch struct {
	job  *Job
	scan walfile.TimeScan
}

// stopTime returns the time of the last commit that a plan includes. It is zero unless the plan stops at a time.
func (p Recovery) stopTime() (time.Time, error) {
	if p[timeTarget] == "" || p[nameTarget]+p["recovery_target_xid"] != "" { // openGauss prefers these
		return time.Time{}, nil
	}
	t, err := ParseTime(p[timeTarget])
	if err != nil {
		return t, err
	}
	t = t.Round(time.Microsecond)
	if slices.Contains([]string{"false", "f", "off", "no", "n", "0"}, strings.ToLower(p["recovery_target_inclusive"])) {
		t = t.Add(-time.Microsecond)
	}
	return t, nil
}

// watchTarget returns the watch for a plan, or nil if it needs none. openGauss also needs one without a target, because
// its log omits the time of a COMMIT PREPARED.
func (j *Job) watchTarget(plan Recovery) (*targetWatch, error) {
	target, err := plan.stopTime()
	isGauss := j.Format == walfile.OpenGauss
	switch {
	case err != nil && isGauss:
		return nil, fmt.Errorf("cannot use the target time that the backup tool has set: %w; correct it, or set setup.restore.time", err)
	case err != nil: // PostgreSQL stops correctly by itself
		j.Log.Warn("cannot check the restore against the target time that the backup tool has set", zap.Error(err))
		return nil, nil
	}
	needsLastCommit := isGauss && plan.target() == "" && j.storage == nil
	if target.IsZero() && !needsLastCommit {
		return nil, nil
	}
	start := j.backup.redo
	if start == 0 {
		start = j.backup.checkpoint
	}
	return &targetWatch{job: j, scan: walfile.TimeScan{Target: target, End: start}}, nil
}

// window returns the directory with the segments that the scan has yet to finish.
func (w *targetWatch) window() string { return filepath.Join(w.job.DataDir, workDir, "target") }

// keep adds a segment to the window. All get the same timeline, because the server has already chosen among the timelines.
func (w *targetWatch) keep(name, path string) error {
	kept := filepath.Join(w.window(), "00000001"+name[8:])
	if err := os.RemoveAll(kept); err != nil {
		return err
	}
	return place(path, kept)
}

// readBackup reads the WAL that came with the backup. The server may read that without asking for it.
func (w *targetWatch) readBackup(ctx context.Context) error {
	if w == nil {
		return nil
	}
	j := w.job
	if err := engine.MakeDir(w.window(), j.Account.Owner); err != nil {
		return err
	}
	dir, err := walfile.Open(j.walDir(), j.Format)
	if err != nil || j.storage != nil {
		return nil // the server reports a missing directory
	}
	history, _ := dir.History(dir.Timeline()) // without it, the archive provides the earlier timelines
	log := dir.Log(dir.Timeline(), history)
	if err := w.scan.Read(ctx, log); err != nil {
		return err
	}
	if w.scan.Found() {
		return w.cutBackup()
	}
	for _, segment := range log.From(w.scan.End) {
		if err := w.keep(segment.Name, filepath.Join(dir.Path, segment.Name)); err != nil {
			return err
		}
	}
	return nil
}

// receive reads a segment that was fetched to a path in the data directory, and removes what the server must not replay.
// It reports whether the server may have the file.
func (w *targetWatch) receive(ctx context.Context, name, path string) (bool, error) {
	if w == nil {
		return true, nil
	}
	path = filepath.Join(w.job.DataDir, path)
	if !w.scan.Found() {
		if err := w.read(ctx, name, path); err != nil {
			return false, fmt.Errorf("cannot look for the target time in %s: %w", name, err)
		}
	}
	return w.cut(name, path)
}

func (w *targetWatch) read(ctx context.Context, name, path string) error {
	if err := w.keep(name, path); err != nil {
		return err
	}
	dir, err := walfile.Open(w.window(), w.job.Format)
	if err != nil {
		return err
	}
	if err := w.scan.Read(ctx, dir.Log(1, nil)); err != nil {
		return err
	}
	for _, segment := range dir.Segments {
		if segment.Start+ha.LSN(dir.SegmentSize) > w.scan.End && !w.scan.Found() {
			continue
		}
		if err := os.Remove(filepath.Join(dir.Path, segment.Name)); err != nil {
			return err
		}
	}
	return w.cutBackup()
}

// skip passes over a segment that the server reads from the shared storage. It ends where the backup does.
func (w *targetWatch) skip(name string) {
	if w == nil || w.scan.Found() {
		return
	}
	if start := startOf(name, dssdb.SegmentSize); w.scan.End-w.scan.End%dssdb.SegmentSize == start {
		w.scan.SkipTo(start + dssdb.SegmentSize)
	}
}

// cuts reports whether the server is stopped by the end of its WAL.
func (w *targetWatch) cuts() bool {
	return w != nil && w.job.Format == walfile.OpenGauss && w.scan.Stop.Prepared
}

// cutBackup applies cut to the server's own files, which it reads if the archive lacks a segment.
func (w *targetWatch) cutBackup() error {
	if !w.cuts() || w.job.storage != nil {
		return nil
	}
	dir, err := walfile.Open(w.job.walDir(), w.job.Format)
	if err != nil {
		return err
	}
	for _, segment := range dir.Segments {
		if _, err := w.cut(segment.Name, filepath.Join(dir.Path, segment.Name)); err != nil {
			return err
		}
	}
	return nil
}

// cut erases a segment from the stop on, or removes it if it begins after the stop. It reports whether the file remains.
func (w *targetWatch) cut(name, path string) (bool, error) {
	if !w.cuts() {
		return true, nil
	}
	info, err := os.Stat(path)
	if err != nil {
		return false, err
	}
	size, stop := ha.LSN(info.Size()), w.scan.Stop.Start // the server rejects a segment of the wrong size
	switch start := startOf(name, size); {
	case start+size <= stop:
		return true, nil
	case start > stop:
		return false, atomicfile.Remove(path)
	default:
		return true, w.job.eraseFrom(path, int64(stop-start), info.Size())
	}
}

// eraseFrom fills the end of a file with zeros. It writes a new file, because the old one can be a link into the archive.
func (j *Job) eraseFrom(path string, offset, size int64) (err error) {
	in, err := os.Open(path)
	if err != nil {
		return err
	}
	defer in.Close()
	if err := j.write(path+".cut", ""); err != nil {
		return err
	}
	out, err := posix.OpenNoFollow(path+".cut", os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, out.Close()) }()
	if _, err := io.CopyN(out, in, offset); err != nil {
		return err
	}
	if err := out.Truncate(size); err != nil {
		return err
	}
	if err := out.Sync(); err != nil {
		return err
	}
	return os.Rename(out.Name(), path)
}

// lastCommit returns the time of the last commit that was replayed, in Unix nanoseconds. It takes that of the server's log.
func (w *targetWatch) lastCommit(logged int64) int64 {
	if w == nil || w.scan.LastCommit.Time.IsZero() {
		return logged
	}
	read := w.scan.LastCommit.Time.UnixNano()
	if !w.scan.Found() { // nothing shows that the scan has got as far as the server
		return max(read, logged)
	}
	return read
}
