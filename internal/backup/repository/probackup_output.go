// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository

import (
	"bytes"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
)

// ProgressWriter is an output of a backup that also wants to know how far the tool is.
type ProgressWriter interface {
	io.Writer
	// Progress is called with a text such as "12 of 900 files copied".
	Progress(text string)
}

var progressBar = regexp.MustCompile(`Progress: \[[^]]*\] \d+% \((\d+)/(\d+), \w+/total_files\)\. (Sync )?backup file`) // read-only

// noiseFilter copies the output of gs_probackup, except the lines that isNoise selects.
type noiseFilter struct {
	out     io.Writer
	pending []byte // an incomplete line
}

func (f *noiseFilter) Write(p []byte) (int, error) {
	if w, ok := f.out.(ProgressWriter); ok {
		if bars := progressBar.FindAllSubmatch(p, -1); bars != nil { // the tool writes each bar at once
			last := bars[len(bars)-1]
			w.Progress(fmt.Sprintf("%s of %s files %s", last[1], last[2], map[bool]string{false: "copied", true: "synced"}[len(last[3]) > 0]))
		}
	}
	f.pending = append(f.pending, p...)
	end := bytes.LastIndexByte(f.pending, '\n') + 1
	lines := f.pending[:end]
	f.pending = f.pending[end:]
	for line := range bytes.Lines(lines) {
		if isNoise(string(line)) {
			continue
		}
		if _, err := f.out.Write(line); err != nil {
			return 0, err
		}
	}
	return len(p), nil
}

// isNoise selects what the tool prints in every backup, whatever its log level: progress bars, the steps of its WAL
// stream, and a warning for each result of externalOptions, each socket and the recycle bin of DSS. An error can follow a
// progress bar in the same line.
func isNoise(line string) bool {
	has := func(texts ...string) bool {
		return slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(line, text) })
	}
	if has("is in tablespace directory", "Skip hidden file: '.s.PGSQL.", "Skip .recycle") {
		return !has("ERROR", "FATAL")
	}
	return !has("ERROR", "FATAL", "WARNING") &&
		has("Progress: [", "check identify system success", "send START_REPLICATION", "keepalive message is received", "segment is not complete")
}
