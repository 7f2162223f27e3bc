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
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/host/command"
)

// segmentLength is the length of a segment's name: 8 hexadecimal digits for the timeline, and 16 for
// the position.
const segmentLength = 24

// IsSegment reports whether name is the name of a WAL segment.
func IsSegment(name string) bool {
	return len(name) == segmentLength && strings.Trim(name, "0123456789ABCDEF") == ""
}

func timelineOf(segment string) uint32 {
	n, _ := strconv.ParseUint(segment[:8], 16, 32) // IsSegment has accepted the name
	return uint32(n)
}

// startOf returns the position at which a segment of the given size begins.
func startOf(segment string, size ha.LSN) ha.LSN {
	n, _ := strconv.ParseUint(segment[8:], 16, 64) // IsSegment has accepted the name
	return ha.LSN(n>>32<<32) + ha.LSN(uint32(n))*size
}

// SegmentAt returns the name of the segment that contains a position.
func SegmentAt(timeline uint32, at, size ha.LSN) string {
	return fmt.Sprintf("%08X%08X%08X", timeline, uint32(at>>32), uint64(ha.LSN(uint32(at))/size))
}

// ListDirectories returns the paths of the segments, by name, in the local directories that an
// archive_command or restore_command mentions, as in "cp /wal/%f %p" or "gunzip < /wal/%f.gz > %p".
func ListDirectories(shellCommand string) map[string]string { return listWith(shellCommand) }

// listWith is like ListDirectories, and also accepts the given suffixes in place of the command's.
func listWith(shellCommand string, suffixes ...string) map[string]string {
	found, unquote := map[string]string{}, strings.NewReplacer(`"`, "", "'", "", `\ `, " ")
	for _, word := range shellWord.FindAllString(shellCommand, -1) {
		word = strings.TrimRight(strings.TrimLeft(word, "<>("), ";)")
		path := unquote.Replace(pathPrefix.ReplaceAllString(word, ""))
		dir, pattern := filepath.Split(path)
		before, after, named := strings.Cut(pattern, "%f")
		if !named || !filepath.IsAbs(dir) {
			continue
		}
		entries, _ := os.ReadDir(dir) // the directory may be on another host, or readable only by the command
		for _, entry := range entries {
			name, starts := strings.CutPrefix(entry.Name(), before)
			for _, suffix := range append([]string{after}, suffixes...) {
				if name, ends := strings.CutSuffix(name, suffix); starts && ends && IsSegment(name) {
					found[name] = dir + entry.Name()
				}
			}
		}
	}
	return found
}

var pathPrefix = regexp.MustCompile(`^(if|of)=`) // read-only; the operands of dd

// survey holds what the archive contained before the replay. A source that still runs adds segments
// all the time, and a restore need not reach those.
type survey struct {
	segments []string // sorted
	// exact is true if the list comes from the backup tool. A directory is known to be the archive
	// only after the server has fetched one of its files.
	exact bool
}

// covers reports whether the survey describes the archive that a replay has read.
func (s survey) covers(r *Replay) bool { return s.exact || slices.Contains(s.segments, r.first) }

// ListVariable is the variable in which a repository gives a restore the shell command that lists its archive.
// The names of the segments in its output are separated by white space or slashes.
const ListVariable = "GAUSSKIT_LIST_WAL"

// listByVariable returns the segments that the command in [ListVariable] lists, if there is one.
func (j *Job) listByVariable(ctx context.Context) []string {
	if !slices.ContainsFunc(j.withChosen(j.Environment), func(v string) bool { return strings.HasPrefix(v, ListVariable+"=") }) {
		return nil
	}
	out, err := j.shell(ctx, `eval "$`+ListVariable+`"`)
	if err != nil {
		j.Log.Warn("cannot list the WAL archive; the restore will look for gaps file by file", zap.Error(err))
		return nil
	}
	words := strings.Fields(strings.ReplaceAll(string(out.Stdout), "/", " "))
	return slices.DeleteFunc(words, func(word string) bool { return !IsSegment(word) })
}

// surveyArchive lists the archive, if the command shows how.
func (j *Job) surveyArchive(ctx context.Context) (s survey) {
	s.segments = j.listByVariable(ctx)
	s.exact = len(s.segments) > 0
	if info := infoCommand(j.walCommand); info != "" {
		out, err := j.shell(ctx, info)
		if err == nil {
			s.segments, err = newestArchived(out.Stdout, j.backup.systemID)
		}
		if err != nil {
			j.Log.Warn("cannot list the WAL archive; the restore will look for gaps file by file", zap.Error(err))
		}
		s.exact = len(s.segments) > 0
	}
	// An archive goes on even if its compression has changed, and the command cannot fetch the later files.
	for name := range listWith(j.walCommand, "", ".gz", ".bz2", ".xz", ".lz4", ".zst") {
		s.segments = append(s.segments, name)
	}
	slices.Sort(s.segments)
	s.exact = s.exact || (j.inPieces && len(s.segments) > 0) // the server's log has no names of pieces
	return s
}

// shell runs a command as the server would.
func (j *Job) shell(ctx context.Context, line string) (command.Output, error) {
	const timeout = 10 * time.Minute
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, fmt.Errorf("timed out after %v", timeout))
	defer cancel()
	return command.Cmd{Path: "/bin/sh", Args: []string{"-c", line}, Dir: j.DataDir, Env: j.withChosen(j.Environment), User: j.Account.User}.Run(ctx)
}

// fetchFile copies a file from the archive to a directory inside the data directory. It returns the
// command's exit code, and an error only if the command did not run to its end.
func (j *Job) fetchFile(ctx context.Context, name, dir string) (code int, err error) {
	return j.fetchTo(ctx, name, filepath.Join(dir, name), io.Discard)
}

// fetchTo is like fetchFile for a path relative to the data directory, and copies the command's messages.
func (j *Job) fetchTo(ctx context.Context, name, path string, messages io.Writer) (code int, err error) {
	if j.inPieces && IsSegment(name) {
		return j.assemble(ctx, name, path, messages)
	}
	return j.runFetch(ctx, name, path, messages)
}

// runFetch implements fetchTo with one run of the command.
func (j *Job) runFetch(ctx context.Context, name, path string, messages io.Writer) (code int, err error) {
	if err := os.RemoveAll(filepath.Join(j.DataDir, path)); err != nil {
		return 0, err
	}
	out, err := j.shell(ctx, strings.NewReplacer("%%", "%", "%f", name, "%p", path, "%r", strings.Repeat("0", segmentLength)).Replace(j.walCommand))
	if text := strings.TrimSpace(string(out.Stderr)); text != "" {
		fmt.Fprintln(messages, text)
	}
	if exit, ok := errors.AsType[*command.ExitError](err); ok && exit.Signal == "" {
		return exit.Code, nil
	} else if err != nil {
		return 0, fmt.Errorf("cannot look for %s in the archive: %w", name, err)
	}
	if info, err := os.Stat(filepath.Join(j.DataDir, path)); err != nil || info.Size() == 0 {
		code = 1 // a pipeline has the exit code of its last program
	}
	return code, nil
}
