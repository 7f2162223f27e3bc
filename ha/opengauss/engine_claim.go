// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"

	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/postmaster"
)

const claimName = "claim"

// Claim locks the file "claim" in the run directory, beside the data directory,
// so that a copy of the data does not carry it away.
func (e *Engine) Claim(ctx context.Context) (string, error) {
	id, err := engine.Claim(ctx, &e.claim, e.runPath(claimName), e.owner)
	return id, e.failed("claim", err)
}

// Release frees the lock of Claim. Without a claim it does nothing.
func (e *Engine) Release() error { return e.failed("release", e.claim.Release()) }

// KeepNote implements ha.NoteKeeper, with the file "note" in the run directory.
func (e *Engine) KeepNote(ctx context.Context, text string) error {
	return e.failed("keep note", e.note.Keep(ctx, e.workers.Go, e.runPath(engine.NoteName), text, e.owner))
}

// KeptNote implements ha.NoteKeeper.
func (e *Engine) KeptNote(ctx context.Context) (string, error) {
	text, err := engine.ReadNote(ctx, e.runPath(engine.NoteName))
	return text, e.failed("read note", err)
}

// SaveRecords implements ha.RecordSaver, with the file "records.json" in the run directory.
func (e *Engine) SaveRecords(ctx context.Context, text string) error {
	return e.failed("save records", e.records.Keep(ctx, e.workers.Go, e.runPath(engine.RecordsName), text, e.owner))
}

// SavedRecords implements ha.RecordSaver.
func (e *Engine) SavedRecords(ctx context.Context) (string, error) {
	text, err := engine.ReadNote(ctx, e.runPath(engine.RecordsName))
	return text, e.failed("read saved records", err)
}

// Notify pokes the channel when the server ends or appears, from the moment
// that it returns. The end is seen at once where the kernel has pidfds (Linux
// 5.3) and within 50 ms elsewhere; a server that somebody else starts within
// 250 ms. It is poked, too, when the thread ends that receives WAL from an upstream
// (ha.Observation.Watched): at once where the kernel has pidfds of threads (Linux 6.9), within
// 200 ms elsewhere.
func (e *Engine) Notify(ctx context.Context) <-chan struct{} {
	e.stream.Listen(ctx)
	return postmaster.Watcher{PID: e.pid, Ended: e.reap, Also: e.stream.Ends(), Workers: &e.workers}.Notify(ctx, e.background)
}

// pid is the process of the server, 0 when none is there.
func (e *Engine) pid() int {
	file, err := readPIDFile(e.cfg.DataDir)
	if err != nil || file.PID <= 0 || !postmaster.Alive(file.PID) {
		return 0
	}
	return file.PID
}

// reap collects the status of a server that this engine has started, so that it
// does not stay as a zombie. How it ended is for who started it.
func (e *Engine) reap() { _, _ = e.child.Reap(serverProgram) }
