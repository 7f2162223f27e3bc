// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgconf

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/engine"
)

// A single misspelled name in postgresql.conf, or an include of a missing file, makes the server
// ignore all its configuration files (ProcessConfigFileInternal in guc.c). A stopped server fails
// to start, and a running server misses changes to the synchronous set, the upstream and the
// settings for a promotion. Such a line has never been in effect, so the engine comments it out
// when the line blocks an operation. An invalid value does not affect other settings, and the
// server reports it.

// BadLine is a configuration line that the server rejects.
type BadLine struct {
	File   string
	Line   int
	Reason string
}

// String returns the location of the line and the reason.
func (l BadLine) String() string { return fmt.Sprintf("%s, line %d: %s", l.File, l.Line, l.Reason) }

// disabledPrefix is the prefix that comments out a line that the server rejects.
const disabledPrefix = "# left out by the member's manager, the server cannot read it: "

// lineFault and includeFault match the configuration errors that a server logs before it exits.
var (
	lineFault    = regexp.MustCompile(`([^:]*) in file "([^"]+)" line (\d+)`)                          // read-only
	includeFault = regexp.MustCompile(`(could not open configuration (?:file|directory) "([^"]+)".*)`) // read-only
)

// RepairFromLog reads the log of a server that failed to start, and comments out the configuration
// lines that the server rejected.
func (cf *Files) RepairFromLog(output string) (repaired bool, err error) {
	var lines []BadLine
	for line := range strings.Lines(output) {
		if m := lineFault.FindStringSubmatch(line); m != nil {
			n, err := strconv.Atoi(m[3])
			if err == nil {
				lines = append(lines, BadLine{m[2], n, strings.TrimSpace(m[1])})
			}
		} else if m := includeFault.FindStringSubmatch(line); m != nil {
			lines = append(lines, cf.includesOf(m[2], m[1])...)
		}
	}
	return cf.DisableLines(lines, false)
}

// includesOf finds the lines that include the given missing file.
func (cf *Files) includesOf(path, why string) (lines []BadLine) {
	for _, file := range userFiles() {
		text, err := os.ReadFile(cf.dir.Path(file))
		if err != nil {
			continue
		}
		n := 0
		for line := range strings.Lines(string(text)) {
			n++
			name, value, err := parseLine(strings.TrimRight(line, "\n"))
			if err != nil || name != "include" && name != "include_dir" {
				continue
			}
			if !filepath.IsAbs(value) {
				value = cf.dir.Path(value)
			}
			if filepath.Clean(value) == filepath.Clean(path) {
				lines = append(lines, BadLine{cf.dir.Path(file), n, why})
			}
		}
	}
	return lines
}

// DisableLines comments out lines of files in the data directory. Lines elsewhere are left to the
// operator and named in the error. The managed file is edited only while the server is running. An
// invalid entry in Config.Parameters therefore prevents a start, but does not block the promotion of
// a running server.
func (cf *Files) DisableLines(lines []BadLine, runs bool) (repaired bool, err error) {
	var failures []error
	for _, l := range lines {
		name, rerr := filepath.Rel(cf.dir.DataDir, l.File)
		info, serr := os.Lstat(l.File)
		if rerr != nil || serr != nil || !engine.Within(cf.dir.DataDir, l.File) || !info.Mode().IsRegular() || name == pgdata.ManagedFile && !runs {
			failures = append(failures, fmt.Errorf("the server cannot read its configuration: %v", l))
			continue
		}
		done := false
		err := cf.EditFile(name, func(text string) string {
			all := strings.Split(text, "\n")
			if l.Line < 1 || l.Line > len(all) || strings.HasPrefix(strings.TrimSpace(all[l.Line-1]), "#") || strings.TrimSpace(all[l.Line-1]) == IncludeLine {
				return text
			}
			all[l.Line-1], done = disabledPrefix+all[l.Line-1], true
			return strings.Join(all, "\n")
		})
		if err != nil {
			failures = append(failures, err)
		}
		if done {
			repaired = true
			cf.log.Warn("disabled an invalid configuration line, which made the server reject all configuration files",
				zap.String("file", l.File), zap.Int("line", l.Line), zap.String("error", l.Reason))
		}
	}
	return repaired, errors.Join(failures...)
}
