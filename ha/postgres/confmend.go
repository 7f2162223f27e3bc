// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/internal/engine"
)

// One misspelled name in postgresql.conf, or an include of a file that is not there, and
// the server takes nothing from any of its files: it does not start, and one that runs
// hears of no synchronous set, no upstream and no promotion (ProcessConfigFileInternal
// in guc.c). Nothing of such a line was ever in force, so it is made a comment when it is
// in the way. A value that is wrong does no harm to other settings: the server reports it.

// confLine is a line of a configuration file that the server cannot take.
type confLine struct {
	File string
	Line int
	Why  string
}

func (l confLine) String() string { return fmt.Sprintf("%s, line %d: %s", l.File, l.Line, l.Why) }

// leftOut begins the comment that such a line becomes.
const leftOut = "# left out by the member's manager, the server cannot read it: "

// unreadable asks a running server, which reads its files anew for that, for the lines
// that keep it from taking the others.
const unreadable = `SELECT coalesce(sourcefile, ''), coalesce(sourceline, 0), error FROM pg_file_settings
	WHERE error NOT IN ('setting could not be applied', 'parameter cannot be changed without restarting the server') ORDER BY seqno`

// mendRunning leaves out what keeps a running server from reading its files. It reports
// whether that helps; the error names a line that only a person can mend.
func (e *Engine) mendRunning(ctx context.Context, srv server) (mended bool, err error) {
	var lines []confLine
	err = e.onSession(ctx, srv, func(conn *pgx.Conn) error {
		rows, err := conn.Query(ctx, unreadable)
		if err != nil {
			return err
		}
		lines, err = pgx.CollectRows(rows, pgx.RowToStructByPos[confLine])
		return err
	})
	if err != nil {
		return false, err
	}
	return e.leaveOut(lines, true)
}

// lineFault and includeFault are what a server says of its files before it ends.
var (
	lineFault    = regexp.MustCompile(`([^:]*) in file "([^"]+)" line (\d+)`)                          // read-only
	includeFault = regexp.MustCompile(`(could not open configuration (?:file|directory) "([^"]+)".*)`) // read-only
)

// mendStopped does the same by what a server has said that did not start.
func (e *Engine) mendStopped(said string) (mended bool, err error) {
	var lines []confLine
	for line := range strings.Lines(said) {
		if m := lineFault.FindStringSubmatch(line); m != nil {
			n, err := strconv.Atoi(m[3])
			if err == nil {
				lines = append(lines, confLine{m[2], n, strings.TrimSpace(m[1])})
			}
		} else if m := includeFault.FindStringSubmatch(line); m != nil {
			lines = append(lines, e.includesOf(m[2], m[1])...)
		}
	}
	return e.leaveOut(lines, false)
}

// includesOf finds the lines that name a file which is not there.
func (e *Engine) includesOf(path, why string) (lines []confLine) {
	for _, file := range userFiles() {
		text, err := os.ReadFile(e.path(file))
		if err != nil {
			continue
		}
		n := 0
		for line := range strings.Lines(string(text)) {
			n++
			name, value, err := parseConfLine(strings.TrimRight(line, "\n"))
			if err != nil || name != "include" && name != "include_dir" {
				continue
			}
			if !filepath.IsAbs(value) {
				value = e.path(value)
			}
			if filepath.Clean(value) == filepath.Clean(path) {
				lines = append(lines, confLine{e.path(file), n, why})
			}
		}
	}
	return lines
}

// userFiles are the files of settings that are not ours.
func userFiles() []string { return []string{mainFile, autoFile} }

const mainFile = "postgresql.conf"

// leaveOut makes comments of lines in files of the data directory. Others are for a person:
// the error names them. Ours has Config.Parameters, which must be right before a server is
// started, and must not keep one that runs from being promoted.
func (e *Engine) leaveOut(lines []confLine, runs bool) (mended bool, err error) {
	var failures []error
	for _, l := range lines {
		name, rerr := filepath.Rel(e.cfg.DataDir, l.File)
		info, serr := os.Lstat(l.File)
		if rerr != nil || serr != nil || !engine.Within(e.cfg.DataDir, l.File) || !info.Mode().IsRegular() || name == managedFile && !runs {
			failures = append(failures, fmt.Errorf("the server cannot read its configuration: %v", l))
			continue
		}
		done := false
		err := e.editFile(name, func(text string) string {
			all := strings.Split(text, "\n")
			if l.Line < 1 || l.Line > len(all) || strings.HasPrefix(strings.TrimSpace(all[l.Line-1]), "#") || strings.TrimSpace(all[l.Line-1]) == includeLine {
				return text
			}
			all[l.Line-1], done = leftOut+all[l.Line-1], true
			return strings.Join(all, "\n")
		})
		if err != nil {
			failures = append(failures, err)
		}
		if done {
			mended = true
			e.log.Warn("disabled an invalid configuration line, which made the server reject all configuration files", zap.String("file", l.File), zap.Int("line", l.Line), zap.String("error", l.Why))
		}
	}
	return mended, errors.Join(failures...)
}

// autoFile is what ALTER SYSTEM writes. It is read last, and wins over ours.
const autoFile = "postgresql.auto.conf"

// clearAuto takes the settings that the engine manages out of it, except for those of pinSync.
func (e *Engine) clearAuto(d duty) error {
	if _, err := os.Stat(e.path(autoFile)); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	// Without an upstream a restore that is under way goes on to its target.
	restoring, err := e.restoring()
	if err != nil {
		return err
	}
	ours := func(name string) bool {
		target := restoring != "" && d.Upstream.Address == "" && slices.Contains(targetNames[:], name)
		return managedSetting(name) && name != syncNames && !target
	}
	return e.editFile(autoFile, func(t string) string {
		t, gone := withoutSettings(t, ours)
		if len(gone) > 0 {
			e.log.Warn("removed settings that gausskit manages", zap.String("file", e.path(autoFile)), zap.Strings("settings", gone))
		}
		return withFilter(t)
	})
}
