// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package restore

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/format/walfile"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// A backup can have any state of a file between its start and its end. If the source of a database's file copy
// changes within that time, the replay can give the destination the wrong rows, in valid pages.

// suspectFile is the file in the run directory that reports such a backup. Its first line is the restore ID.
const suspectFile = "restore-suspect.txt"

// canScanCopies is false without a backup label, and on shared storage, where the WAL is not in files.
func (j *Job) canScanCopies() bool { return j.backup.timeline != 0 && j.storage == nil }

// scanCopies continues a scan with the WAL of the backup's timeline in a directory.
func (j *Job) scanCopies(ctx context.Context, scan *walfile.CopyScan, path string) error {
	if !j.canScanCopies() {
		return nil
	}
	dir, err := walfile.Open(path, j.Format)
	if err != nil {
		return nil // the server reports unreadable WAL
	}
	return scan.Read(ctx, dir.Log(j.backup.timeline, nil))
}

// scanArchivedCopies continues a scan with the archived WAL, up to a position. The server has removed its own
// copies of those segments.
func (j *Job) scanArchivedCopies(ctx context.Context, scan *walfile.CopyScan, to ha.LSN) error {
	name, size := filepath.Join(workDir, "copies"), j.segmentSize()
	path := filepath.Join(j.DataDir, name)
	if err := engine.MakeDir(path, j.Account.Owner); err != nil {
		return err
	}
	oldest := scan.End - scan.End%size
	for at := oldest; at < to && scan.End < to; at += size {
		segment := SegmentAt(j.backup.timeline, at, size)
		if code, err := j.fetchFile(ctx, segment, name); err != nil {
			return err
		} else if code != 0 {
			return fmt.Errorf("cannot fetch %s again (exit code %d)", segment, code)
		}
		if err := j.scanCopies(ctx, scan, path); err != nil {
			return err
		}
		for ; oldest+size <= scan.End; oldest += size {
			if err := atomicfile.Remove(filepath.Join(path, SegmentAt(j.backup.timeline, oldest, size))); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkFileCopies completes a scan of the WAL inside the backup, and reports the unsafe copies before the backup's
// end. They fail a verification. A restore only raises an alarm, because there may be no other backup.
func (j *Job) checkFileCopies(ctx context.Context, scan *walfile.CopyScan, r *Replay) error {
	if !j.canScanCopies() {
		return nil
	}
	if scan.End < r.consistent {
		j.begin("checking the WAL that was written during the backup")
		// The backup of a standby can span a timeline switch, where the scan ends.
		oneTimeline := r.Segment != "" && timelineOf(slices.Max(r.recent)) == j.backup.timeline
		switch err := j.scanArchivedCopies(ctx, scan, r.consistent); {
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case err != nil && j.scratch != "" && oneTimeline:
			return fmt.Errorf("%w: %w", errInconclusive, err)
		case err != nil:
			const warning = "cannot check whether a database was copied or moved during the backup"
			j.Log.Warn(warning, zap.Error(err))
			if j.progress != nil {
				fmt.Fprintf(j.progress, "warning: %s: %v\n", warning, err)
			}
		}
	}
	unsafe := scan.Unsafe(r.consistent)
	if len(unsafe) == 0 {
		return nil
	}
	text := fmt.Sprintf("the databases with the OIDs %v may have the wrong rows, because they were moved, or created from a template that then changed, during the backup", unsafe)
	if j.scratch != "" {
		return errors.New(text + "; take a new backup")
	}
	id, err := ReadID(j.DataDir)
	if err != nil {
		return err
	}
	j.Log.Warn(text)
	return j.write(filepath.Join(j.RunDir, suspectFile), string(id)+"\n"+text+"\n")
}

// suspicion returns the alarm about a restore for which checkFileCopies has found an unsafe copy, or "".
func (j *Job) suspicion(id ID) string {
	path := filepath.Join(j.RunDir, suspectFile)
	content, _ := os.ReadFile(path) // usually absent
	text, found := strings.CutPrefix(string(content), string(id)+"\n")
	if !found || id == "" {
		return ""
	}
	return strings.TrimSpace(text) + ". Restore another backup, or check those databases and then delete " + path
}
