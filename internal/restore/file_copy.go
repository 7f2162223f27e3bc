// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package restore

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/atomicfile"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/walfile"
)

// A backup can have any state of a file between its start and its end. If the source of a [walfile.FileCopy]
// changes within that time, the replay can give the destination the wrong rows, in valid pages.

// suspectFile is the file in the run directory that reports such a backup. Its first line is the restore ID.
const suspectFile = "restore-suspect.txt"

// scanCopies continues a scan with the WAL of the backup's timeline in a directory.
func (j *Job) scanCopies(ctx context.Context, scan *walfile.CopyScan, path string) error {
	if j.Format != walfile.PostgreSQL || j.backup.timeline == 0 {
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
	for at := oldest; at < to && scan.End < to && scan.Unsafe.End == 0; at += size {
		// The archive need not have the segments that are inside the backup, or that follow a timeline switch.
		if code, err := j.fetchFile(ctx, SegmentAt(j.backup.timeline, at, size), name); err != nil || code != 0 {
			return err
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

// checkFileCopies completes a scan of the WAL inside the backup, and reports an unsafe copy before the backup's
// end. That fails a verification. A restore only raises an alarm, because there may be no other backup.
func (j *Job) checkFileCopies(ctx context.Context, scan *walfile.CopyScan, end ha.LSN) error {
	if j.Format != walfile.PostgreSQL || j.backup.timeline == 0 {
		return nil
	}
	if scan.End < end {
		j.begin("checking the WAL that was written during the backup")
		if err := j.scanArchivedCopies(ctx, scan, end); err != nil {
			return err
		}
	}
	found := scan.Unsafe
	if found.End == 0 || found.Changed > end {
		return nil
	}
	cause := "created from a template that then changed"
	if found.Database == found.Source {
		cause = "moved to another tablespace"
	}
	text := fmt.Sprintf("the database with OID %d was %s during the backup (at %s), so its restored rows may be wrong", found.Database, cause, found.End)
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
	return strings.TrimSpace(text) + ". Restore another backup, or check that database and then delete " + path
}
