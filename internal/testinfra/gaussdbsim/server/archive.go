// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package server

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/datadir"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/xlog"
)

// The simulated WAL is one file. With archive_mode on, the server also writes a file for each later
// segment once it is complete. These files exist only to be archived.
const (
	segmentSize  = 16 << 20
	firstSegment = xlog.Base/segmentSize + 1

	kindPadding = 'p' // fills a segment for pg_switch_xlog
)

func (s *Server) archives() bool { return s.cfg.text("archive_mode") == "on" }

func segmentName(n uint64) string { return fmt.Sprintf("00000001%08X%08X", n>>8, n&0xFF) }

func (s *Server) segmentPath(n uint64) string { return s.dir.Path("pg_xlog/" + segmentName(n)) }

func (s *Server) statusPath(n uint64, suffix string) string {
	return filepath.Join(s.dir.Path(datadir.ArchiveStatus), segmentName(n)+suffix)
}

// switchSegment is pg_switch_xlog. It returns the position before the switch.
func switchSegment(e *env, args []any) ([][]any, error) {
	s := e.c.s
	rows, err := currentLocation(e, args)
	if err != nil || !s.archives() {
		return rows, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	end := s.log.End().LSN
	for next := (end/segmentSize + 1) * segmentSize; end < next; {
		r, err := s.log.Append(s.mu.term, kindPadding, make([]byte, 256<<10))
		if err != nil {
			return nil, err
		}
		end = r.End
	}
	s.replayAt.Store(end)
	return rows, s.log.Flush(end)
}

// startArchiver brings the segment files in line with the WAL, which a build may have changed.
func (s *Server) startArchiver() error {
	next := max(firstSegment, s.log.Flushed()/segmentSize)
	for n := uint64(firstSegment); n < next; n++ {
		if _, err := os.Stat(s.segmentPath(n)); err == nil {
			if err := s.writeSegment(n); err != nil {
				return err
			}
		}
	}
	for n := next; os.Remove(s.segmentPath(n)) == nil; n++ {
		_ = errors.Join(os.Remove(s.statusPath(n, ".ready")), os.Remove(s.statusPath(n, ".done"))) // at most one exists
	}
	s.tasks.Go(func() { s.runArchiver(next) })
	return nil
}

// runArchiver completes segments, and archives them on a primary. As in openGauss, a standby marks the
// segments that it receives as archived (walrcvwriter.cpp: XLogArchiveForceDone), and does not archive
// those that it left as a primary (postmaster.cpp: ServerLoop).
func (s *Server) runArchiver(next uint64) {
	for {
		select {
		case <-s.ctx.Done():
			return
		case <-time.After(50 * time.Millisecond):
		}
		if !s.archives() {
			continue
		}
		for ; (next+1)*segmentSize <= s.log.Flushed(); next++ {
			s.must(s.completeSegment(next))
		}
		for n := uint64(firstSegment); n < next && !s.inRecovery(); n++ {
			if _, err := os.Stat(s.statusPath(n, ".ready")); err == nil && s.archiveSegment(n) != nil {
				break // segments are archived in order
			}
		}
	}
}

func (s *Server) writeSegment(n uint64) error {
	records, _, err := s.log.Read(s.log.Before(n*segmentSize).LSN, s.log.Before((n+1)*segmentSize).LSN, 2*segmentSize)
	if err != nil {
		return err
	}
	content := make([]byte, segmentSize)
	copy(content, records)
	return atomicfile.Write(s.segmentPath(n), content, 0o600, atomicfile.Owner{})
}

func (s *Server) completeSegment(n uint64) error {
	status := ".ready"
	if s.inRecovery() {
		status = ".done"
	}
	return errors.Join(os.MkdirAll(s.dir.Path(datadir.ArchiveStatus), 0o700), s.writeSegment(n), os.WriteFile(s.statusPath(n, status), nil, 0o600))
}

func (s *Server) archiveSegment(n uint64) error {
	line := s.cfg.text("archive_command")
	if dest := s.cfg.text("archive_dest"); dest != "" {
		line = "cp %p " + dest + "/%f"
	}
	line = strings.NewReplacer("%%", "%", "%f", segmentName(n), "%p", "pg_xlog/"+segmentName(n)).Replace(line)
	cmd := exec.CommandContext(s.ctx, "/usr/bin/env", strings.Fields(line)...) // the real server uses no shell
	cmd.Dir = s.dir.Path("")
	cmd.Cancel = func() error {
		if errors.Is(context.Cause(s.ctx), errImmediate) {
			return cmd.Process.Kill()
		}
		return os.ErrProcessDone // a clean shutdown waits for the archiver
	}
	if err := cmd.Run(); err != nil {
		return err
	}
	return os.Rename(s.statusPath(n, ".ready"), s.statusPath(n, ".done"))
}
