// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"strconv"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
	"github.com/gausskit/gausskit/internal/engine"
)

// markUnserved marks the database as new and unused. Init calls it before marking the data as
// complete.
func (cf *controlFile) markUnserved(ctx context.Context) error {
	d, err := cf.read(ctx)
	if err != nil {
		return err
	}
	text, err := d.birth().Text()
	if err != nil {
		return err
	}
	return cf.dir.Mark(gsdata.UnservedMarker, text)
}

// unserved reports whether the database is known to be unmodified since Init. It returns false on
// any read error.
func (cf *controlFile) unserved(ctx context.Context) bool {
	b, ok := engine.ReadBirth(cf.dir.RunPath(gsdata.UnservedMarker))
	if !ok {
		return false
	}
	d, err := cf.read(ctx)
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
func (la *launcher) aboutToLaunch(ctx context.Context, d duty, mode ha.StartMode) error {
	if !la.dir.MayBeMarked(gsdata.UnservedMarker) {
		return nil
	}
	if mode == ha.StartStandby && d.upstream.Address == "" && !la.cfg.DCF && la.control.unserved(ctx) {
		return nil
	}
	la.log.Info("marking the new database as in use", zap.String("data", la.cfg.DataDir))
	return la.dir.AboutToServe()
}

// spare detaches a standby and marks its newly created database as unused again. It is called after
// the standby has tried to follow an upstream with a different database, from which no WAL can have
// arrived.
func (fo *follower) spare(ctx context.Context) error {
	if err := fo.follow(ctx, ha.Upstream{}); err != nil {
		return err
	}
	return fo.control.markUnserved(ctx)
}

// rememberSystem records the data's system identifier, once that is known to match the upstream's
// identifier.
func (cf *controlFile) rememberSystem(ctx context.Context) error {
	id, err := cf.systemID(ctx)
	if err != nil {
		return err
	}
	return cf.dir.RememberSystem(id)
}

// knowSystem calls rememberSystem in the background for a streaming standby, once per server
// process. At startup the upstream may have been too busy to confirm that it has the same database.
func (mo *monitor) knowSystem(pid int) {
	if mo.known.Swap(int64(pid)) == int64(pid) || mo.background.Err() != nil {
		return
	}
	mo.workers.Go(func() {
		if err := mo.control.rememberSystem(mo.background); err != nil {
			mo.known.Store(0)
		}
	})
}

// hasSystem reports whether the data has the given system identifier.
func (cf *controlFile) hasSystem(ctx context.Context, systemID string) bool {
	id, err := cf.systemID(ctx)
	return err == nil && id == systemID
}

// isKnownSystem reports whether the data, even if damaged, has the system identifier that was last
// confirmed to match an upstream's.
func (cf *controlFile) isKnownSystem(ctx context.Context) bool {
	id, err := cf.systemID(ctx)
	return err == nil && cf.dir.IsMarkedWith(gsdata.SystemMarker, id)
}
