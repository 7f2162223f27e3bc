// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package archive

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
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/message/cause"
)

var errNoResponse = errors.New("restore_command did not return")

// fetchHistory fetches a history file from the archive.
func (ar *Archive) fetchHistory(ctx context.Context, tli uint32, timeout time.Duration) (text string, found bool, err error) {
	command, _ := ar.conf.RestoreCommand()
	if command == "" {
		return "", false, nil
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	got := ar.dir.RunPath(fmt.Sprintf("history.%d", ar.fetches.Add(1)))
	_ = os.Remove(got) // left by a manager that crashed
	defer os.Remove(got)
	if err := ar.shell(ctx, command, pgdata.HistoryName(tli), got); err != nil {
		if ctx.Err() != nil {
			return "", false, fmt.Errorf("%w %s within %v", errNoResponse, pgdata.HistoryName(tli), timeout)
		}
		return "", false, nil
	}
	data, err := ar.dir.ReadFile(got)
	if errors.Is(err, fs.ErrNotExist) {
		return "", false, nil
	}
	return string(data), err == nil, err
}

// fetchTimeout is the timeout for fetching a history file while a start or a promotion is waiting
// for it.
const fetchTimeout = 3 * time.Second

// fetchHistoryNow is fetchHistory for a start or a promotion.
func (ar *Archive) fetchHistoryNow(ctx context.Context, tli uint32) (text string, found bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	err = ar.unlessSkipped(ctx, func() (err error) {
		text, found, err = ar.fetchHistory(ctx, tli, fetchTimeout)
		return err
	})
	return text, found, err
}

// AddHistory writes the history file of the cluster's timeline, if the file is missing and the data
// can follow that timeline. If the text argument is empty, the file is fetched from the archive.
func (ar *Archive) AddHistory(ctx context.Context, c pgdata.Control, tli uint32, text string) error {
	if old, err := os.ReadFile(ar.dir.HistoryPath(tli)); tli < 2 || (err == nil && !pgdata.IsPlaceholder(string(old))) {
		return nil
	}
	if text == "" {
		var found bool
		var err error
		if text, found, err = ar.fetchHistoryNow(ctx, tli); err != nil {
			ar.log.Warn("cannot fetch the history of the cluster's timeline", zap.Error(err))
		}
		if !found || pgdata.IsPlaceholder(text) {
			return nil
		}
	}
	if tli > c.CurrentTimeline() && (!c.LeadsTo(text) || ar.dir.WrittenBeyond(c, text)) {
		return nil // the data has diverged, which a rejoin finds and repairs
	}
	if err := ar.dir.WritePath(ar.dir.HistoryPath(tli), text); err != nil {
		return err
	}
	if err := ar.dir.WriteStatus(pgdata.HistoryName(tli), ".done"); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil // the server creates archive_status
}

// maxForeign bounds the search for a free timeline. The limit is needed because a restore_command
// that ignores %f reports success for every file name.
const maxForeign = 1000

// FreeTimeline returns the first timeline at or above tli that has no history file, either locally
// or in the archive. If the cluster used the same timeline number as a restored copy, their
// segments would be mixed in the archive.
func (ar *Archive) FreeTimeline(ctx context.Context, tli uint32) (uint32, error) {
	for next := tli; next < tli+maxForeign; next++ {
		taken, err := engine.Exists(ar.dir.HistoryPath(next))
		if err != nil {
			return 0, err
		}
		if !taken {
			if _, taken, err = ar.fetchHistoryNow(ctx, next); err != nil {
				ar.log.Warn("cannot check that the new timeline is unused in the archive", zap.Error(err))
			}
		}
		if !taken {
			return next, nil
		}
		ar.log.Warn("skipping a timeline that already has a history file", zap.String("file", pgdata.HistoryName(next)))
	}
	return tli, nil
}

// foreignWatch holds the archived timelines that the primary has found and that this cluster did
// not create.
type foreignWatch struct {
	sync.Mutex
	busy     bool
	checked  time.Time
	timeline uint32   // the primary's timeline at the time of the check
	foreign  []uint32 // sorted
}

// Report records in a primary's observation any archived timelines that this cluster did not
// create. It also starts a background search for such timelines when one is due.
func (ar *Archive) Report(o *ha.Observation) {
	const interval = 15 * time.Second
	if !o.Writable {
		return
	}
	w, own := &ar.watch, o.Timeline
	w.Lock()
	defer w.Unlock()
	if !w.busy && (w.timeline != own || time.Since(w.checked) > interval) {
		w.busy = true
		ar.run(func(ctx context.Context) {
			foreign, err := ar.foreignTimelines(ctx, own)
			w.Lock()
			defer w.Unlock()
			if err == nil || w.timeline != own {
				w.foreign = foreign
			}
			w.busy = false
			w.checked = time.Now()
			w.timeline = own
		})
	}
	if w.timeline == own && len(w.foreign) > 0 {
		o.ForeignTimeline = slices.Max(w.foreign)
		o.Warnings = o.Warnings.Put(foreignWarning(own, w.foreign))
	}
}

func foreignWarning(own uint32, foreign []uint32) ha.Warning {
	const limit = 5
	var names []string
	for _, tli := range foreign[:min(len(foreign), limit)] {
		names = append(names, pgdata.HistoryName(tli))
	}
	if len(foreign) > limit {
		names = append(names, fmt.Sprintf("and %d more", len(foreign)-limit))
	}
	effect, code := "Members ignore it, but a restore would follow it", cause.LaterTimeline
	if foreign[0] == own {
		effect = "It has the number of the primary's timeline, so new WAL cannot be archived or restored reliably"
		code = ""
	}
	text := fmt.Sprintf("the WAL archive has a timeline that does not belong to this cluster: %s. %s", strings.Join(names, ", "), effect)
	return ha.Warning{Code: ha.AlarmForeignTimeline, Text: text, ProblemCode: code}
}

// foreignTimelines returns the archived timelines that this cluster did not create. It considers
// the primary's timeline ID and higher IDs.
func (ar *Archive) foreignTimelines(ctx context.Context, own uint32) (foreign []uint32, err error) {
	const timeout = time.Minute
	for tli := max(own, 2); tli < own+maxForeign; tli++ {
		text, found, err := ar.fetchHistory(ctx, tli, timeout)
		switch {
		case err != nil:
			return foreign, err
		case tli == own:
			if mine, err := os.ReadFile(ar.dir.HistoryPath(own)); err == nil && found && !pgdata.SameHistory(string(mine), text) {
				foreign = append(foreign, tli)
			}
		case !found:
			return foreign, nil
		case !pgdata.IsPlaceholder(text):
			foreign = append(foreign, tli)
		}
	}
	return foreign, nil
}
