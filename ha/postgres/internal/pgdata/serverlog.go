// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgdata

import (
	"encoding/csv"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/internal/engine"
)

// LogName is the file in the run directory that receives the server's output.
const LogName = "server.log"

// collectorStarted is the message that the server writes to standard error before the logging
// collector takes over (SysLogger_Start in syslogger.c).
const collectorStarted = "Future log output will appear in directory"

// ReadServerLog returns what the server has logged after offset begin. With logging_collector on,
// the relevant messages are in the collector's file.
func (d *Dir) ReadServerLog(begin int64) string {
	text, err := engine.ReadLog(d.RunPath(LogName), begin)
	if err != nil {
		return err.Error()
	}
	if !strings.Contains(text, collectorStarted) {
		return text
	}
	names, err := os.ReadFile(d.Path("current_logfiles"))
	if err != nil {
		return text
	}
	for line := range strings.Lines(string(names)) {
		kind, name, _ := strings.Cut(strings.TrimSpace(line), " ")
		if !filepath.IsAbs(name) {
			name = d.Path(name)
		}
		more, err := readTail(name)
		if err != nil {
			continue
		}
		switch kind {
		case "csvlog":
			more = plainCSV(more)
		case "jsonlog":
			more = plainJSON(more)
		}
		const start = "starting PostgreSQL " // the first line that a server logs
		if i := strings.LastIndex(more, start); i >= 0 {
			more = more[i:]
		}
		text += more
	}
	return text
}

// readTail reads the end of a log, starting at a line boundary.
func readTail(path string) (string, error) {
	const limit = 256 << 10
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return "", err
	}
	begin := max(0, info.Size()-limit)
	text, err := io.ReadAll(io.NewSectionReader(f, begin, limit))
	if err != nil || begin == 0 {
		return string(text), err
	}
	_, rest, _ := strings.Cut(string(text), "\n")
	return rest, nil
}

// plainCSV converts a csvlog to the plain log format: severity and message, followed by DETAIL and
// HINT.
func plainCSV(text string) string {
	const severity, message, detail, hint = 11, 13, 14, 15 // columns of write_csvlog
	r := csv.NewReader(strings.NewReader(text))
	r.FieldsPerRecord = -1
	r.LazyQuotes = true
	r.ReuseRecord = true
	var b strings.Builder
	for {
		row, err := r.Read()
		if errors.Is(err, io.EOF) {
			return b.String()
		}
		if err == nil && len(row) > hint {
			writePlain(&b, row[severity], row[message], row[detail], row[hint])
		}
	}
}

// plainJSON is like plainCSV for a jsonlog.
func plainJSON(text string) string {
	var b strings.Builder
	for line := range strings.Lines(text) {
		var row struct {
			Severity string `json:"error_severity"`
			Message  string `json:"message"`
			Detail   string `json:"detail"`
			Hint     string `json:"hint"`
		}
		if json.Unmarshal([]byte(line), &row) == nil {
			writePlain(&b, row.Severity, row.Message, row.Detail, row.Hint)
		}
	}
	return b.String()
}

func writePlain(b *strings.Builder, severity, message, detail, hint string) {
	for _, part := range [...][2]string{{severity, message}, {"DETAIL", detail}, {"HINT", hint}} {
		if part[1] != "" {
			b.WriteString(part[0] + ":  " + strings.ReplaceAll(part[1], "\n", " ") + "\n")
		}
	}
}

// FailureLines selects the lines of a program's output that explain its failure: the fatal error and
// its details or, failing that, any line that looks like a cause.
func FailureLines(out string) string {
	const limit = 4
	var all []string
	for line := range strings.Lines(out) {
		all = append(all, strings.TrimSpace(line))
	}
	has := func(line string, marks ...string) bool {
		return slices.ContainsFunc(marks, func(m string) bool { return strings.Contains(line, m) })
	}
	var lines []string
	add := func(line string) {
		if len(lines) < limit && !slices.Contains(lines, line) {
			lines = append(lines, line)
		}
	}
	for i, line := range all {
		if !has(line, "FATAL:", "PANIC:") {
			continue
		}
		add(line)
		for _, next := range all[i+1:] {
			if !has(next, "DETAIL:", "HINT:") {
				break
			}
			add(next)
		}
	}
	for i, line := range all[min(1, len(all)):] { // a pg_hba.conf error precedes the line with its location
		if has(line, "CONTEXT:") && has(line, "configuration file \"") {
			add(all[i])
			add(line)
		}
	}
	marks := []string{"ERROR:", "error:", "fatal:", "could not", "parameter \"", "syntax error in file"}
	if len(lines) == 0 {
		marks = append(marks, "HINT:", "hint:", "DETAIL:", "detail:") // hints and details are relevant only to a fatal error
	}
	for _, line := range all {
		if has(line, marks...) {
			add(line)
		}
	}
	if len(lines) == 0 {
		trimmed := strings.Split(strings.TrimSpace(out), "\n")
		return strings.TrimSpace(trimmed[len(trimmed)-1])
	}
	return strings.Join(lines, "; ")
}

// RotateLog rotates the server's log if it has grown too large.
func (d *Dir) RotateLog(limit int64) error { return engine.RotateLog(d.RunPath(LogName), limit) }
