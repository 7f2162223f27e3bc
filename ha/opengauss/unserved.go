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
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
	"github.com/gausskit/gausskit/internal/engine"
)

// markUnserved marks the database as new and unused. Init calls it before marking the data as
// complete.
func (e *Engine) markUnserved(ctx context.Context) error {
	d, err := e.readControl(ctx)
	if err != nil {
		return err
	}
	text, err := d.birth().Text()
	if err != nil {
		return err
	}
	return e.dir.Mark(gsdata.UnservedMarker, text)
}

// unserved reports whether the database is known to be unmodified since Init. It returns false on
// any read error.
func (e *Engine) unserved(ctx context.Context) bool {
	b, ok := engine.ReadBirth(e.dir.RunPath(gsdata.UnservedMarker))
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

// aboutToLaunch removes gsdata.UnservedMarker before the server starts, unless it starts as a
// detached standby with data unchanged since Init. With DCF the marker is always removed, because
// the server can be elected as soon as it runs.
func (e *Engine) aboutToLaunch(ctx context.Context, d duty, mode ha.StartMode) error {
	if _, err := os.Lstat(e.dir.RunPath(gsdata.UnservedMarker)); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if mode == ha.StartStandby && d.upstream.Address == "" && !e.cfg.DCF && e.unserved(ctx) {
		return nil
	}
	e.log.Info("marking the new database as in use", zap.String("data", e.cfg.DataDir))
	return e.dir.AboutToServe()
}

// spare detaches a standby and marks its newly created database as unused again. It is called after
// the standby has tried to follow an upstream with a different database, from which no WAL can have
// arrived.
func (e *Engine) spare(ctx context.Context) error {
	if err := e.follow(ctx, ha.Upstream{}); err != nil {
		return err
	}
	return e.markUnserved(ctx)
}

// rememberSystem records the data's system identifier, once that is known to match the upstream's
// identifier.
func (e *Engine) rememberSystem(ctx context.Context) error {
	id, err := e.systemID(ctx)
	if err != nil {
		return err
	}
	if old, ok := e.dir.IsMarked(gsdata.SystemMarker); ok && old == id {
		return nil
	}
	return e.dir.Write(e.dir.RunPath(gsdata.SystemMarker), []byte(id+"\n"))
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

// isKnownSystem reports whether the data, even if damaged, has the system identifier that was last
// confirmed to match an upstream's.
func (e *Engine) isKnownSystem(ctx context.Context) bool {
	known, ok := e.dir.IsMarked(gsdata.SystemMarker)
	id, err := e.systemID(ctx)
	return ok && err == nil && id == known
}
