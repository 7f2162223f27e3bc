// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgconf"
	"github.com/gausskit/gausskit/internal/data/custody"
)

// reportDoubts adds the gate's verdicts to an observation.
func (cu *custodian) reportDoubts(ctx context.Context, o *ha.Observation) {
	if o.Data != ha.DataPresent {
		return
	}
	m := cu.gate.Marks()
	if m.OwnEnd != 0 && (o.Writable || cu.receivesWAL(o)) {
		m.OwnEnd = 0
		if err := cu.gate.Clear(custody.Streamed); err != nil {
			cu.log.Debug("cannot remove the note of where this server's own WAL ended", zap.Error(err))
		}
	}
	if !o.Running && m.Opened == 0 { // the next start writes the marker
		m.Opened = cu.openedAfter(ctx)
		if m.Opened != 0 {
			m.Doubts |= custody.Opened
		}
	}
	cu.gate.Report(m, o)
}

// receivesWAL is like o.Streaming, but false for a gated standby, whose receiver appears to stream until the
// upstream has rejected its slot.
func (cu *custodian) receivesWAL(o *ha.Observation) bool {
	if !o.Streaming {
		return false
	}
	d, err := cu.conf.ReadRole()
	return err == nil && !d.Gated
}

// standbyOf returns the settings of a standby that may stream from an upstream.
func standbyOf(up ha.Upstream) pgconf.RoleSettings {
	return pgconf.RoleSettings{Upstream: up, Sync: pgconf.GuardNames}
}

// checkMayStream returns the settings with which the server follows an upstream, or an error if only a rejoin
// may give it that upstream. It does not wait for an upstream that responds slowly; keepGate repeats the comparison.
func (cu *custodian) checkMayStream(ctx context.Context, up ha.Upstream) (pgconf.RoleSettings, error) {
	d := standbyOf(up)
	if up.Address == "" {
		return d, nil
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	records, _ := cu.compareWAL(ctx, up, nil) // NotCompared after an error
	waits, err := cu.gate.CheckStream(records)
	d.Gated = waits && cu.programs.caps().conninfoReload
	return d, err
}

// manage sets whether the engine manages the server, or only observes it.
func (cu *custodian) manage(active bool) { cu.reconnectWatch.reset(active) }

// noteConfirmed records in the background what a primary's standbys have confirmed.
func (cu *custodian) noteConfirmed(o *ha.Observation) {
	cu.confirmations.Note(o, &cu.gate.Ledger, cu.tasks.run)
}
