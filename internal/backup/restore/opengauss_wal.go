// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package restore

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/format/quote"
	"github.com/gausskit/gausskit/internal/format/walfile"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/posix"
	"github.com/gausskit/gausskit/internal/host/privilege"
)

// openGauss runs restore_command without a shell, and an installation need not have a program that decodes
// WAL. The server therefore only requests each file, through a named pipe. This process runs the configured
// command, and reads the segment before the server does: to replay a CREATE TABLESPACE, the server deletes
// its subdirectory of that location (tablespace.cpp: create_tablespace_directories).
// PostgreSQL runs the command itself, and uses the pipe only to show the result to a [targetWatch].

// requestScript passes its arguments to serveWAL, and exits with the reply. It opens the pipes in a way
// that does not block, and fails if this process has exited.
const requestScript = `cd ` + workDir + ` || exit 255
exec 3<>reply 4<reply 3>&-
echo "$1 $2" 1<>request
read code <&4 || exit 255
exit $code
`

// recoveryFile makes openGauss replay archived WAL at its next start.
const recoveryFile = "recovery.conf"

// RecoverySettings returns the settings in the recovery.conf that a tool such as gs_probackup has written.
func (j *Job) RecoverySettings() (map[string]string, error) {
	c, err := conf.LoadFunc(filepath.Join(j.DataDir, recoveryFile), func(path string) ([]byte, error) {
		text, err := os.ReadFile(path)
		return closeRestoreCommand(text), err
	})
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	return c.Effective(), nil
}

// closeRestoreCommand repairs a file of gs_probackup, which omits the closing quote of restore_command, and does
// not escape the quotes inside it (restore.cpp: construct_restore_cmd). It changes no line that is valid.
func closeRestoreCommand(text []byte) (repaired []byte) {
	const prefix = "restore_command = '"
	for line := range strings.Lines(string(text)) {
		if command, found := strings.CutPrefix(line, prefix); found && conf.Parse(recoveryFile, line).Err() != nil {
			command = strings.NewReplacer("\r\n", "", "\n", "").Replace(command)
			line = "restore_command = " + quote.Setting(command) + "\n"
		}
		repaired = append(repaired, line...)
	}
	return repaired
}

// WriteRecoveryFile writes the result of [Job.Plan] to the recovery.conf of openGauss.
func (j *Job) WriteRecoveryFile(plan Recovery) error {
	settings := maps.Clone(plan)
	settings["pause_at_recovery_target"], settings["restore_command"] = "false", "/bin/sh "+workDir+"/fetch %f %p"
	return j.writeSettings(filepath.Join(j.DataDir, recoveryFile), settings)
}

// walService answers the requests of one server.
type walService struct {
	*Job
	used  []string // the tablespace directories of other servers
	watch *targetWatch
}

// serveWAL checks the WAL inside a backup, and then answers the server's requests until stop is
// called. That function returns the error for which a request was refused.
func (j *Job) serveWAL(ctx context.Context, watch *targetWatch) (stop func() error, err error) {
	isGauss := j.Format == walfile.OpenGauss
	if !isGauss && watch == nil {
		return func() error { return nil }, nil
	}
	s := &walService{Job: j, used: usedTablespaces(j.DataDir), watch: watch}
	if err := privilege.In(s.DataDir, s.Account.Owner, func() error { return watch.readBackup(ctx) }); err != nil {
		return nil, fmt.Errorf("cannot read the WAL inside the backup: %w", err)
	}
	if isGauss && j.storage == nil { // shared storage has no absolute locations
		if err := s.checkTablespaces(ctx, j.walDir(), j.backup.redo); err != nil {
			return nil, err
		}
	}
	if err := atomicfile.Write(s.path("fetch"), []byte(requestScript), 0o600, j.Account.Owner); err != nil {
		return nil, err
	}
	requests, err := s.openPipe("request")
	if err != nil {
		return nil, err
	}
	replies, err := s.openPipe("reply")
	if err != nil {
		return nil, errors.Join(err, requests.Close())
	}
	log, _, err := engine.OpenLog(s.logFile(), s.Account.Owner)
	if err != nil {
		return nil, errors.Join(err, requests.Close(), replies.Close())
	}
	ctx, cancel := context.WithCancel(ctx)
	var serving sync.WaitGroup
	var failure error
	serving.Go(func() {
		defer replies.Close() // makes the pending request and all later ones fail
		defer log.Close()
		failure = privilege.In(s.DataDir, s.Account.Owner, func() error { return s.serve(ctx, requests, replies, log) })
	})
	return func() error {
		cancel()
		_ = requests.Close() // nothing was written
		serving.Wait()
		return failure
	}, nil
}

func (s *walService) path(name string) string { return filepath.Join(s.DataDir, workDir, name) }

// openPipe creates a named pipe, and opens both its ends.
func (s *walService) openPipe(name string) (*os.File, error) {
	path, owner := s.path(name), s.Account.Owner
	if err := posix.Mkfifo(path, 0o600); err != nil {
		return nil, fmt.Errorf("cannot create the pipe %s: %w", path, err)
	}
	if owner.Set {
		if err := os.Lchown(path, owner.UID, owner.GID); err != nil {
			return nil, err
		}
	}
	return posix.OpenNoFollow(path, os.O_RDWR, 0)
}

func (s *walService) serve(ctx context.Context, requests, replies, log *os.File) error {
	failures, _, err := engine.OpenLog(s.path("failures"), s.Account.Owner) // for exitCodeFor
	if err != nil {
		return err
	}
	defer failures.Close()
	answer := s.provide
	if s.Format == walfile.PostgreSQL {
		answer = s.inspect
	} else if s.storage != nil {
		answer = s.deliver
	}
	for lines := bufio.NewScanner(requests); lines.Scan(); {
		name, path, _ := strings.Cut(lines.Text(), " ")
		code, err := answer(ctx, name, filepath.Join(filepath.Base(s.walDir()), filepath.Base(path)), log)
		if err == nil && code != 0 {
			_, err = fmt.Fprintln(failures, name, code)
		}
		if ctx.Err() != nil {
			return nil // the server has exited, or is being stopped
		} else if err != nil {
			return err
		}
		if _, err := fmt.Fprintln(replies, code); err != nil {
			return err
		}
	}
	return nil
}

// provide fetches a file that openGauss has requested.
func (s *walService) provide(ctx context.Context, name, path string, log io.Writer) (code int, err error) {
	if code, err := s.fetchWatched(ctx, name, path, log); code != 0 || err != nil || !IsSegment(name) {
		return code, err
	}
	return 0, s.checkSegment(ctx, name, path)
}

// fetchWatched is like fetchTo, and shows a segment to the watch. A segment that the watch withholds counts as absent.
func (s *walService) fetchWatched(ctx context.Context, name, path string, log io.Writer) (code int, err error) {
	if code, err := s.fetchTo(ctx, name, path, log); code != 0 || err != nil {
		return code, err
	}
	return s.inspect(ctx, name, path, log)
}

// inspect shows a file that was fetched to the watch.
func (s *walService) inspect(ctx context.Context, name, path string, _ io.Writer) (code int, err error) {
	if !IsSegment(name) {
		return 0, nil
	}
	remains, err := s.watch.receive(ctx, name, path)
	if err != nil || !remains {
		return 1, err
	}
	return 0, nil
}

// checkSegment calls checkTablespaces for a fetched segment. A record can begin in the previous one, which
// the server has kept.
func (s *walService) checkSegment(ctx context.Context, name, path string) error {
	const longestRecord = 16 << 10
	info, err := os.Stat(filepath.Join(s.DataDir, path))
	if err != nil {
		return err
	}
	dir, size := s.path("wal"), ha.LSN(info.Size()) // the server rejects a segment of the wrong size
	start := startOf(name, size)
	if err := os.RemoveAll(dir); err != nil {
		return err
	}
	if err := engine.MakeDir(dir, s.Account.Owner); err != nil {
		return err
	}
	if err := place(filepath.Join(s.DataDir, path), filepath.Join(dir, name)); err != nil {
		return err
	}
	previous := SegmentAt(timelineOf(name), start-size, size)
	if kept, _ := fs.Glob(os.DirFS(s.walDir()), "????????"+previous[8:]); len(kept) > 0 { // the pattern is valid
		if err := place(filepath.Join(s.walDir(), slices.Max(kept)), filepath.Join(dir, previous)); err != nil {
			return err
		}
	}
	return s.checkTablespaces(ctx, dir, max(start-min(start, longestRecord), s.backup.redo))
}

// place makes a segment available under another path, which can be on another volume.
func place(from, to string) error {
	if info, err := os.Lstat(from); err == nil && info.Mode().IsRegular() && os.Link(from, to) == nil {
		return nil
	}
	content, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	return os.WriteFile(to, content, 0o600)
}

// checkTablespaces returns errNewTablespace if the WAL in dir creates a tablespace, after the given position, in
// a location that the server must not write to.
func (s *walService) checkTablespaces(ctx context.Context, dir string, from ha.LSN) error {
	files, err := walfile.Open(dir, s.Format)
	if err != nil {
		return err
	}
	var timelines []uint32
	for _, segment := range files.Segments {
		timelines = append(timelines, segment.Timeline)
	}
	slices.Sort(timelines)
	for _, timeline := range slices.Compact(timelines) {
		locations, err := files.Log(timeline, nil).NewTablespaces(ctx, from)
		if err != nil {
			return err
		}
		if i := slices.IndexFunc(locations, s.forbids); i >= 0 {
			return newTablespaceError(locations[i])
		}
	}
	return nil
}

func (s *walService) forbids(location string) bool {
	return s.scratch != "" || slices.ContainsFunc(s.used, func(dir string) bool { return location == "" || sameFile(dir, location) })
}
