// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package restore

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// Replay collects what a program's output says about a restore. openGauss and PostgreSQL 12 start normally when
// the archive ends before the target, so their exit status says nothing about it. A target time is also checked against the WAL.
type Replay struct {
	Ready      bool   // recovery has ended, and the server accepts connections
	Segment    string // the last WAL segment that was fetched from the archive
	LastCommit string // the time of the last transaction that was replayed
	End        ha.LSN // the position of the last record that was replayed

	consistent ha.LSN   // where the backup ended
	first      string   // the first segment that was fetched
	recent     []string // the last segments that were fetched
	histories  []string // the history files that were fetched
	// unreadable is the last file for which restore_command reported an error other than its absence,
	// and readError is that line.
	unreadable, readError string

	stopped, ended       bool
	firstError, lastLine string
}

// Scan reads one line of output.
func (r *Replay) Scan(line string) {
	line = strings.TrimSpace(line)
	has := func(text string) bool { return strings.Contains(line, text) }
	if strings.HasSuffix(r.firstError, ":") && r.firstError == r.lastLine { // pgBackRest gives the cause on the next line
		r.firstError += " " + line
	}
	r.lastLine = cmp.Or(line, r.lastLine)
	_, file, _ := strings.Cut(line, `restored log file "`)
	_, commit, _ := strings.Cut(line, "last completed transaction was at log time ")
	_, end, _ := strings.Cut(line, "redo done at ")
	_, consistent, _ := strings.Cut(line, "consistent recovery state reached at ")
	file, _, _ = strings.Cut(file, `"`)
	if slices.ContainsFunc([]string{"Permission denied", "Input/output error", "Stale file handle"}, has) && walName.MatchString(line) {
		r.unreadable, r.readError = walName.FindString(line), line
	}
	switch {
	case file != "":
		r.fetched(file)
	case end != "":
		position, _, _ := strings.Cut(end, " ")
		r.End, _ = ha.ParseLSN(strings.TrimSuffix(position, ",")) // 0 stands for the start of the backup
	case consistent != "":
		r.consistent, _ = ha.ParseLSN(strings.TrimRight(strings.Fields(consistent)[0], ",;")) // 0 skips the check for file copies
	case commit != "":
		r.LastCommit = commit
	case has("recovery stopping "):
		r.stopped = true
	case has("recovery ended before configured recovery target was reached"):
		r.ended = true
	case has("database system is ready to accept connections"):
		r.Ready, r.ended = true, true
	case has("the database system is "): // a client tried to connect too early
	case slices.ContainsFunc([]string{"ERROR:", "FATAL:", "PANIC:", "error:"}, has):
		r.firstError = cmp.Or(r.firstError, line)
	}
}

var walName = regexp.MustCompile(`[0-9A-F]{24}|[0-9A-F]{8}\.history`) // read-only

func (r *Replay) fetched(file string) {
	const kept = 72 // more segments than the largest record spans
	if file == r.unreadable {
		r.unreadable = ""
	}
	if !IsSegment(file) {
		r.histories = append(r.histories, file)
		return
	}
	r.Segment, r.first = file, cmp.Or(r.first, file)
	if !slices.Contains(r.recent, file) {
		r.recent = append(r.recent[max(0, len(r.recent)-kept):], file)
	}
}

// commitTime returns LastCommit in Unix nanoseconds, or 0.
func (r *Replay) commitTime() int64 {
	for _, zone := range []string{"-07", "-07:00"} {
		if t, err := time.Parse(time.DateTime+zone, r.LastCommit); err == nil {
			return t.UnixNano()
		}
	}
	return 0
}

// noteCommit replaces LastCommit with a time in Unix nanoseconds, unless that is the same.
func (r *Replay) noteCommit(at int64) {
	if at != r.commitTime() {
		r.LastCommit = time.Unix(0, at).UTC().Format(time.DateTime + ".999999-07")
	}
}

// explain adds the most relevant line of output to a program's failure.
func (r *Replay) explain(err error) error {
	if line := cmp.Or(r.firstError, r.lastLine); err != nil && line != "" {
		return fmt.Errorf("%w: %.250s", err, line)
	}
	return err
}

// Verdict returns nil if recovery did what the plan asked for. exit is the server's exit status.
func (r *Replay) Verdict(plan Recovery, exit error) error {
	switch {
	case r.ended && !r.stopped && r.Segment == "" && plan["restore_command"] != noArchive:
		return errors.New("restore_command fetched no WAL from the archive, so all changes after the backup would be missing")
	case r.ended && !r.stopped && plan.target() != "":
		return fmt.Errorf("the WAL ended before the target %s was reached (last transaction: %s); the target must be after the backup and in archived WAL",
			plan.target(), cmp.Or(r.LastCommit, "none"))
	case exit != nil || !r.Ready:
		return r.explain(cmp.Or(exit, errors.New("the server was stopped during recovery")))
	}
	return nil
}
