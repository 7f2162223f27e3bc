// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package restore

import (
	"errors"
	"fmt"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/format/walfile"
)

// outcome says which records around the stop of a scan a server has replayed.
type outcome struct{ last, stop bool }

// check returns an error unless the restored database has all WAL before the stop, and none from there on. It takes the
// position at which the server has reported the end of its replay.
func (w *targetWatch) check(reported ha.LSN) error {
	if w == nil || w.scan.Target.IsZero() {
		return nil
	}
	const layout = time.DateTime + ".999999-07"
	target, stop := w.scan.Target.UTC().Format(layout), w.scan.Stop
	if !w.scan.Found() {
		return fmt.Errorf("cannot confirm that the replay ended at the target time %s: the WAL could be read up to %s, and has no later transaction until there",
			target, w.scan.End)
	}
	switch replayed, err := w.outcome(reported); {
	case err != nil:
		return fmt.Errorf("cannot confirm that the replay ended at the target time %s: %w", target, err)
	case replayed.stop:
		return fmt.Errorf("the replay went past the target time %s: it includes the transaction at %s of %s", target, stop.Start, stop.Time.Format(layout))
	case !replayed.last:
		return fmt.Errorf("the replay did not end at the target time %s, which is at %s in the WAL", target, stop.Start)
	}
	return nil
}

// outcome compares the WAL of the restored database with the scan.
func (w *targetWatch) outcome(reported ha.LSN) (outcome, error) {
	j := w.job
	last, stop := w.scan.Last, w.scan.Stop.Mark
	// A server reports the last record that it has read, which can be the one that it has stopped before.
	byReport := outcome{last: reported >= last.Start, stop: reported > stop.Start || (w.cuts() && reported == stop.Start)}
	if j.storage != nil { // the restored WAL is not in files
		return byReport, nil
	}
	dir, err := walfile.Open(j.walDir(), j.Format)
	if err != nil {
		return outcome{}, err
	}
	if j.Format == walfile.PostgreSQL {
		own, err := readLineage(dir, dir.Timeline())
		return outcome{last: own.start() > last.Start, stop: own.start() > stop.Start}, err
	}
	// openGauss begins no timeline, and overwrites the record before which it has stopped.
	segments := dir.Log(dir.Timeline(), nil).Segments
	if len(segments) == 0 {
		return outcome{}, errors.New("the restored database has no WAL")
	}
	if segments[0].Start > last.Start { // the server has written so much since that it has removed the segment
		return byReport, nil
	}
	has := func(source walfile.Mark) bool {
		own, _ := dir.MarkAt(dir.Timeline(), source.Start)
		return own.Start == source.Start && own.Checksum == source.Checksum
	}
	return outcome{last: has(last), stop: has(stop)}, nil
}
