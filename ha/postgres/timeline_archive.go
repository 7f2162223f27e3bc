// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine"
)

// The archive has other writers: a restored backup that still has the cluster's
// archive_command adds a timeline of its own. A standby follows the highest timeline whose
// history file it can find, and only a restart can change recovery_target_timeline. So a
// member's server gets no history file from the archive. It gets them from its upstream
// and from the engine (timeline_align.go), and restores only the segments of those timelines.

// memberMarker says that the data belongs to a member. It is in pg_wal, which base backups
// leave out, so a restored backup that inherits restore_command does get history files.
const memberMarker = "pg_wal/gausskit.member"

// historyFilter is put in front of restore_command. The server fetches history files to
// RECOVERYHISTORY; the engine's own requests pass.
const historyFilter = `case "%p" in *RECOVERYHISTORY) test -e ` + memberMarker + ` && test ! -e ` + recoverySignal + ` && exit 1;; esac; `

const restoreSetting = "restore_command"

func filtered(command string) string {
	if command == "" || strings.HasPrefix(command, historyFilter) {
		return command
	}
	return historyFilter + command
}

// withFilter returns the text of a configuration file with its restore_command filtered.
func withFilter(text string) string {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		name, value, err := parseConfLine(line)
		if err != nil || name != restoreSetting || filtered(value) == value {
			continue
		}
		if quoted, err := quoteValue(filtered(value)); err == nil {
			lines[i] = restoreSetting + " = " + quoted
		}
	}
	return strings.Join(lines, "\n")
}

// restoreCommand returns the restore_command in force, and whether it comes from
// postgresql.auto.conf, which overrides the managed file.
func (e *Engine) restoreCommand() (command string, auto bool) {
	text, _ := os.ReadFile(e.path(autoFile)) // the server reports a file that it cannot read
	for line := range strings.Lines(string(text)) {
		if name, value, err := parseConfLine(strings.TrimSuffix(line, "\n")); err == nil && name == restoreSetting {
			command, auto = value, true
		}
	}
	if !auto {
		command = e.fileSetting(restoreSetting)
	}
	return command, auto
}

// markMember turns the filter on, unless the data is a backup that is being restored
// from the archive alone.
func (e *Engine) markMember(follows bool) error {
	if marked, err := engine.Exists(e.path(memberMarker)); marked || err != nil || !e.restores() {
		return err
	}
	if signal, err := e.restoring(); err != nil || (signal != "" && !follows) {
		return err
	}
	if err := e.write(memberMarker, ""); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil // the server reports that pg_wal is missing
}

// archivedHistory fetches a history file from the archive.
func (e *Engine) archivedHistory(ctx context.Context, tli uint32, timeout time.Duration) (text string, found bool, err error) {
	command, _ := e.restoreCommand()
	if command == "" {
		return "", false, nil
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	got := e.runPath(fmt.Sprintf("history.%d", e.timelines.fetches.Add(1)))
	_ = os.Remove(got) // left by a manager that crashed
	defer os.Remove(got)
	if err := e.shell(ctx, command, historyName(tli), got); err != nil {
		if ctx.Err() != nil {
			return "", false, fmt.Errorf("restore_command did not return %s within %v", historyName(tli), timeout)
		}
		return "", false, nil
	}
	data, err := e.readFile(got)
	if errors.Is(err, fs.ErrNotExist) {
		return "", false, nil
	}
	return string(data), err == nil, err
}

// archiveTimeout bounds a request for a history file that a start or a promotion waits for.
const archiveTimeout = 3 * time.Second

// maxForeign bounds the search for a free timeline: a restore_command that ignores %f
// finds every file.
const maxForeign = 1000

// freeTimeline returns the first timeline from tli on that has no history file, here or in
// the archive. Sharing a number with a restored copy would mix the segments of both.
func (e *Engine) freeTimeline(ctx context.Context, tli uint32) (uint32, error) {
	for next := tli; next < tli+maxForeign; next++ {
		taken, err := engine.Exists(e.historyPath(next))
		if err != nil {
			return 0, err
		}
		if !taken {
			if _, taken, err = e.archivedHistory(ctx, next, archiveTimeout); err != nil {
				e.log.Warn("cannot check that the new timeline is unused in the archive", zap.Error(err))
			}
		}
		if !taken {
			return next, nil
		}
		e.log.Warn("skipping a timeline that already has a history file", zap.String("file", historyName(next)))
	}
	return tli, nil
}

// archiveWatch is what the primary has found in the archive.
type archiveWatch struct {
	sync.Mutex
	busy     bool
	checked  time.Time
	timeline uint32   // the primary's at that time
	foreign  []uint32 // sorted
}

// reportArchive adds the foreign timelines in the archive to a primary's observation, and
// looks for them in the background when that is due.
func (e *Engine) reportArchive(o *ha.Observation) {
	const interval = 15 * time.Second
	if !o.Writable {
		return
	}
	w, own := &e.timelines.watch, o.Timeline
	w.Lock()
	defer w.Unlock()
	if !w.busy && (w.timeline != own || time.Since(w.checked) > interval) {
		w.busy = true
		e.run(func(ctx context.Context) {
			foreign, err := e.foreignTimelines(ctx, own)
			w.Lock()
			defer w.Unlock()
			if err == nil || w.timeline != own {
				w.foreign = foreign
			}
			w.busy, w.checked, w.timeline = false, time.Now(), own
		})
	}
	if w.timeline == own && len(w.foreign) > 0 {
		o.ForeignTimeline = slices.Max(w.foreign)
		o.Warnings = o.Warnings.With(ha.AlarmForeignTimeline, foreignWarning(own, w.foreign))
	}
}

func foreignWarning(own uint32, foreign []uint32) string {
	const most = 5
	var names []string
	for _, tli := range foreign[:min(len(foreign), most)] {
		names = append(names, historyName(tli))
	}
	if len(foreign) > most {
		names = append(names, fmt.Sprintf("and %d more", len(foreign)-most))
	}
	effect := "Members ignore it, but a restore would follow it."
	if foreign[0] == own {
		effect = "It has the number of the primary's timeline, so new WAL cannot be archived or restored reliably."
	}
	return fmt.Sprintf("the WAL archive has a timeline that does not belong to this cluster: %s. %s "+
		"Set archive_mode = off on the restored copy that wrote it, then switch over or remove that timeline's files from the archive", strings.Join(names, ", "), effect)
}

// foreignTimelines returns the timelines in the archive, from the primary's own on, that
// this cluster did not begin.
func (e *Engine) foreignTimelines(ctx context.Context, own uint32) (foreign []uint32, err error) {
	const timeout = time.Minute
	for tli := max(own, 2); tli < own+maxForeign; tli++ {
		text, found, err := e.archivedHistory(ctx, tli, timeout)
		switch {
		case err != nil:
			return foreign, err
		case tli == own:
			if mine, err := os.ReadFile(e.historyPath(own)); err == nil && found && !sameHistory(string(mine), text) {
				foreign = append(foreign, tli)
			}
		case !found:
			return foreign, nil
		case !isPlaceholder(text):
			foreign = append(foreign, tli)
		}
	}
	return foreign, nil
}

// sameHistory reports whether two history files name the same switch points.
func sameHistory(a, b string) bool {
	x, xerr := parseHistory(a)
	y, yerr := parseHistory(b)
	return xerr == nil && yerr == nil && slices.Equal(x, y)
}
