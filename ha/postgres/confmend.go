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

// A single misspelled name in postgresql.conf, or an include of a missing file, makes the server
// ignore all its configuration files (ProcessConfigFileInternal in guc.c). It fails to start, and a
// running server misses changes to the synchronous set, the upstream and the settings for a
// promotion. Such a line has never been in effect, so the engine comments it out when it blocks an
// operation. An invalid value does not affect other settings, and the server reports it.

// confLine is a configuration line that the server rejects.
type confLine struct {
	File string
	Line int
	Why  string
}

func (l confLine) String() string { return fmt.Sprintf("%s, line %d: %s", l.File, l.Line, l.Why) }

// leftOut is the prefix that comments out such a line.
const leftOut = "# left out by the member's manager, the server cannot read it: "

// unreadable makes a running server parse its files again and lists the lines that prevent a
// reload.
const unreadable = `SELECT coalesce(sourcefile, ''), coalesce(sourceline, 0), error FROM pg_file_settings
	WHERE error NOT IN ('setting could not be applied', 'parameter cannot be changed without restarting the server') ORDER BY seqno`

// mendRunning comments out the lines that prevent a running server from reloading. It reports
// whether it fixed the problem; the error names any line that an operator must fix.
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

// lineFault and includeFault match the configuration errors that a server logs before it exits.
var (
	lineFault    = regexp.MustCompile(`([^:]*) in file "([^"]+)" line (\d+)`)                          // read-only
	includeFault = regexp.MustCompile(`(could not open configuration (?:file|directory) "([^"]+)".*)`) // read-only
)

// mendStopped is like mendRunning but uses the log of a server that failed to start.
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

// includesOf finds the lines that include the given missing file.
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

// userFiles returns the configuration files that belong to the user.
func userFiles() []string { return []string{mainFile, autoFile} }

const mainFile = "postgresql.conf"

// leaveOut comments out lines of files in the data directory. Lines elsewhere are left to the
// operator and named in the error. The managed file is edited only while the server is running:
// Config.Parameters must be valid before a start, but must not block the promotion of a running
// server.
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

// autoFile is written by ALTER SYSTEM. It is read last, so it overrides the managed file.
const autoFile = "postgresql.auto.conf"

// clearAuto removes the engine's managed settings from autoFile, except those of pinSync.
func (e *Engine) clearAuto(d duty) error {
	if _, err := os.Stat(e.path(autoFile)); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	// Without an upstream, a restore in progress continues to its recovery target.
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
