// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"

	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
)

// Claim locks the file "claim" in the run directory. The file is outside the data directory so that
// a copy of the data does not include it.
func (e *Engine) Claim(ctx context.Context) (string, error) {
	id, err := engine.Claim(ctx, &e.claim, e.dir.RunPath(gsdata.ClaimFile), e.dir.Owner)
	return id, e.failed("claim", err)
}

// Release releases the lock taken by Claim. It does nothing if the lock is not held.
func (e *Engine) Release() error { return e.failed("release", e.claim.Release()) }

// KeepNote implements ha.NoteKeeper, with the file "note" in the run directory.
func (e *Engine) KeepNote(ctx context.Context, text string) error {
	return e.failed("keep note", e.note.Keep(ctx, e.workers.Go, e.dir.RunPath(engine.NoteName), text, e.dir.Owner))
}

// KeptNote implements ha.NoteKeeper.
func (e *Engine) KeptNote(ctx context.Context) (string, error) {
	text, err := engine.ReadNote(ctx, e.dir.RunPath(engine.NoteName))
	return text, e.failed("read note", err)
}

// SaveRecords implements ha.RecordSaver, with the file "records.json" in the run directory.
func (e *Engine) SaveRecords(ctx context.Context, text string) error {
	return e.failed("save records", e.records.Keep(ctx, e.workers.Go, e.dir.RunPath(engine.RecordsName), text, e.dir.Owner))
}

// SavedRecords implements ha.RecordSaver.
func (e *Engine) SavedRecords(ctx context.Context) (string, error) {
	text, err := engine.ReadNote(ctx, e.dir.RunPath(engine.RecordsName))
	return text, e.failed("read saved records", err)
}

// Notify signals the channel when the server exits or appears, at any time after Notify returns. An
// exit is detected immediately if the kernel has pidfds (Linux 5.3), and otherwise within 50 ms. A
// server started by another program is detected within 250 ms. The channel is also signaled when
// the WAL receiver thread exits (ha.Observation.Watched): immediately if the kernel has pidfds for
// threads (Linux 6.9), and otherwise within 200 ms. With DCF, it is instead signaled within 50 ms of a
// change of the server's role or state.
func (e *Engine) Notify(ctx context.Context) <-chan struct{} {
	w := postmaster.Watcher{PID: e.procs.PID, Ended: e.procs.Reap, Also: e.stream.Ends(), Workers: &e.workers}
	if e.cfg.DCF {
		w.Also = e.watchStateFile(ctx)
	} else {
		e.stream.Listen(ctx)
	}
	return w.Notify(ctx, e.background)
}
