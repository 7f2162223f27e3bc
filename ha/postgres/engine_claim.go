// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"

	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
)

const claimName = "claim"

// Claim locks the file "claim" in the run directory. The file is outside the data directory so that
// copies of the data do not include it. The returned ID combines the machine ID, the file's device
// and inode, and a random token in the file, so it differs on a cloned machine or a copied disk.
// Claim also fails while a manager with another run directory uses the same data directory.
func (e *Engine) Claim(ctx context.Context) (string, error) {
	id, err := engine.Claim(ctx, &e.claim, e.dir.RunPath(claimName), e.dir.Owner)
	if err != nil {
		return "", e.failed("claim", err)
	}
	if err := e.managerNote().Take(); err != nil {
		return "", e.failed("claim", joinCleanup(err, e.claim.Release()))
	}
	e.custodian.manage(true)
	return id, nil
}

func (in *instance) managerNote() engine.ManagerNote {
	return engine.ManagerNote{DataDir: in.cfg.DataDir, Lock: in.dir.RunPath(claimName), Owner: in.dir.Owner}
}

// Release releases the lock taken by Claim. It does nothing if the lock is not held.
func (e *Engine) Release() error {
	e.custodian.manage(false)
	return e.failed("release", e.claim.Release())
}

// KeepNote implements ha.NoteKeeper, with the file "note" in the run directory.
func (e *Engine) KeepNote(ctx context.Context, text string) error {
	return e.failed("keep note", e.note.Keep(ctx, e.tasks.workers.Go, e.dir.RunPath(engine.NoteName), text, e.dir.Owner))
}

// KeptNote implements ha.NoteKeeper.
func (e *Engine) KeptNote(ctx context.Context) (string, error) {
	text, err := engine.ReadNote(ctx, e.dir.RunPath(engine.NoteName))
	return text, e.failed("read note", err)
}

// SaveRecords implements ha.RecordSaver, with the file "records.json" in the run directory.
func (e *Engine) SaveRecords(ctx context.Context, text string) error {
	return e.failed("save records", e.records.Keep(ctx, e.tasks.workers.Go, e.dir.RunPath(engine.RecordsName), text, e.dir.Owner))
}

// SavedRecords implements ha.RecordSaver.
func (e *Engine) SavedRecords(ctx context.Context) (string, error) {
	text, err := engine.ReadNote(ctx, e.dir.RunPath(engine.RecordsName))
	return text, e.failed("read saved records", err)
}

// Notify returns a channel that is signaled on every subsequent start or exit of the postmaster. An
// exit is detected immediately if the kernel has pidfds (Linux 5.3) and within 50 ms otherwise. A
// server started by another program is detected within 250 ms. With pidfds, the channel is also
// signaled when the WAL receiver exits, or has received nothing for the standby's timeout
// (ha.Observation.Watched and Alarm).
func (e *Engine) Notify(ctx context.Context) <-chan struct{} {
	e.stream.Listen(ctx)
	return postmaster.Watcher{PID: e.procs.postmaster, Ended: e.procs.reap, Also: e.stream.Ends(), Workers: &e.tasks.workers}.Notify(ctx, e.tasks.ctx)
}
