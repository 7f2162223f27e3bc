// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"io/fs"
	"os"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/atomicfile"
	"github.com/gausskit/gausskit/internal/engine"
)

// unservedMarker exists in the run directory for as long as the database that Init created cannot
// have been written to. It is outside the data directory so that base backups and manual copies do
// not include it.
const unservedMarker = "unserved"

// markUnserved writes the marker. Init calls it before marking the data as complete.
func (e *Engine) markUnserved(ctx context.Context) error {
	c, err := e.readControl(ctx)
	if err != nil {
		return err
	}
	text, err := engine.Birth{SystemID: c.SystemID, Checkpoint: c.Checkpoint, Timeline: c.Timeline}.Text()
	if err != nil {
		return err
	}
	return e.writeAbs(e.runPath(unservedMarker), text+"\n")
}

// unserved reports whether the data cannot have been written to. It reports false on any read
// error.
func (e *Engine) unserved(ctx context.Context) bool {
	b, ok := engine.ReadBirth(e.runPath(unservedMarker))
	if !ok {
		return false
	}
	c, err := e.readControl(ctx)
	return err == nil && c.bornAs(b)
}

// bornAs reports whether the data is unchanged since Init, apart from having run as a standby.
func (c control) bornAs(b engine.Birth) bool {
	switch c.State {
	case stateShutDown, stateShutInRecovery, stateArchRecovery:
		return b == engine.Birth{SystemID: c.SystemID, Checkpoint: c.Checkpoint, Timeline: c.timeline()}
	}
	return false
}

// aboutToServe permanently removes the marker before starting a server that a client or an upstream
// could write to.
func (e *Engine) aboutToServe() error { return atomicfile.Remove(e.runPath(unservedMarker)) }

// aboutToLaunch removes the marker before any start, except for unchanged data that starts as a
// standby without an upstream. Data that another program has run as a primary must not look
// unchanged again after recovery.
func (e *Engine) aboutToLaunch(ctx context.Context, d duty, mode ha.StartMode) error {
	if _, err := os.Lstat(e.runPath(unservedMarker)); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if mode == ha.StartStandby && d.Upstream.Address == "" && e.unserved(ctx) {
		return nil
	}
	e.log.Info("marking the new database as in use", zap.String("data", e.cfg.DataDir))
	return e.aboutToServe()
}
