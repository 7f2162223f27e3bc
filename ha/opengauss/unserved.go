// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"strconv"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/atomicfile"
	"github.com/gausskit/gausskit/internal/engine"
)

// unservedMarker exists in the run directory from the time Init creates a database until that
// database could first be written to. The marker is outside the data directory, which builds and
// operators copy as a whole.
const unservedMarker = "unserved"

// markUnserved writes the marker. Init calls it before it marks the data as complete.
func (e *Engine) markUnserved(ctx context.Context) error {
	d, err := e.readControl(ctx)
	if err != nil {
		return err
	}
	text, err := d.birth().Text()
	if err != nil {
		return err
	}
	return e.mark(unservedMarker, text)
}

// unserved reports whether it is certain that nothing was written to the database after Init. It
// returns false if anything cannot be read.
func (e *Engine) unserved(ctx context.Context) bool {
	b, ok := engine.ReadBirth(e.runPath(unservedMarker))
	if !ok {
		return false
	}
	d, err := e.readControl(ctx)
	return err == nil && d.bornAs(b)
}

func (d ControlData) birth() engine.Birth {
	return engine.Birth{SystemID: strconv.FormatUint(d.SystemID, 10), Checkpoint: d.Checkpoint}
}

// bornAs reports whether the data is as Init left it, apart from having been started as a standby.
func (d ControlData) bornAs(b engine.Birth) bool {
	switch d.State {
	case ControlShutDown, ControlShutDownRecovery, ControlArchiveRecovery:
		return b == d.birth()
	}
	return false
}

// aboutToServe permanently removes the marker before the server can be written to by a client or an
// upstream.
func (e *Engine) aboutToServe() error { return e.unmark(unservedMarker) }

// aboutToLaunch removes the marker before the server starts. The marker is kept only if the server
// starts as a detached standby and its data is unchanged since Init. A member of a DCF group can be
// elected as soon as it runs.
func (e *Engine) aboutToLaunch(ctx context.Context, d duty, mode ha.StartMode) error {
	if _, err := os.Lstat(e.runPath(unservedMarker)); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if mode == ha.StartStandby && d.upstream.Address == "" && !e.cfg.DCF && e.unserved(ctx) {
		return nil
	}
	e.log.Info("marking the new database as in use", zap.String("data", e.cfg.DataDir))
	return e.aboutToServe()
}

// spare restores unservedMarker after a standby with a newly created database has tried to follow
// an upstream that has a different database. No WAL can have arrived from such an upstream. The
// function also detaches the standby.
func (e *Engine) spare(ctx context.Context) error {
	if err := e.follow(ctx, ha.Upstream{}); err != nil {
		return err
	}
	return e.markUnserved(ctx)
}

// systemMarker holds the identifier of the database that this member was last known to share with
// an upstream. Streaming from an upstream or being copied from it proves that the databases match.
const systemMarker = "system"

// rememberSystem records the data's system identifier, once that is known to match the upstream's
// identifier.
func (e *Engine) rememberSystem(ctx context.Context) error {
	id, err := e.systemID(ctx)
	if err != nil {
		return err
	}
	if old, ok := e.isMarked(systemMarker); ok && old == id {
		return nil
	}
	return atomicfile.Write(e.runPath(systemMarker), []byte(id+"\n"), 0o600, e.owner)
}

// knowSystem calls rememberSystem in the background for a streaming standby, once per server
// process. At startup the upstream may have been too busy to confirm that it has the same database.
func (e *Engine) knowSystem(pid int) {
	if e.known.Swap(int64(pid)) == int64(pid) || e.background.Err() != nil {
		return
	}
	e.workers.Go(func() {
		if err := e.rememberSystem(e.background); err != nil {
			e.known.Store(0)
		}
	})
}

// hasSystem reports whether the data has the given system identifier.
func (e *Engine) hasSystem(ctx context.Context, systemID string) bool {
	id, err := e.systemID(ctx)
	return err == nil && id == systemID
}

// isKnownSystem reports whether the data, in whatever state, belongs to the database that this
// member was last known to share with an upstream.
func (e *Engine) isKnownSystem(ctx context.Context) bool {
	known, ok := e.isMarked(systemMarker)
	id, err := e.systemID(ctx)
	return ok && err == nil && id == known
}
