// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/data/tablespace"
	"github.com/gausskit/gausskit/internal/engine"
)

const productName = "openGauss"

// addInspection adds two kinds of finding to an observation: missing files, and conditions that
// block commits or prevent WAL removal.
func (mo *monitor) addInspection(pid int, o *ha.Observation) {
	primary, end := o.Writable, o.LSN
	commitsWait := o.Sync.K > 0
	mo.inspector.Apply(pid, o, mo.inBackground, func(ctx context.Context) (engine.Inspection, error) {
		mo.logs.limit(mo.instance)
		mo.memory.inspect(ctx, pid, mo.watch)
		found, err := mo.inspect(ctx, primary, end)
		if lacksMemory(err) {
			mo.memory.note(pid)
		}
		if err == nil && commitsWait {
			found.WaitingCommit = mo.watch.waitingCommit(ctx)
		}
		return found, err
	})
	mo.admission.observe(mo.instance, pid, o)
	if primary && (commitsWait || mo.cfg.DCF) {
		mo.subscribed.report(o)
	}
	if _, missing := o.Warnings.Get(ha.AlarmFilesMissing); missing && !primary && o.Unfit == "" {
		o.Unfit = engine.VolumeMissing
	}
	mo.archive.Observe(o, mo.inBackground)
	mo.archiving.observe(o, mo.inBackground, mo.peers.compareArchiving)
	o.ServerProduct = productName
	mo.files.observe(pid, o)
	mo.slots.logical.Load().report(o)
}

// inspect reads the settings and the slots of a server whose WAL ends at the given position.
// openGauss has no statistics of its archiver, so a failing archive shows only as a queue that
// stalls.
func (mo *monitor) inspect(ctx context.Context, primary bool, end ha.LSN) (found engine.Inspection, err error) {
	values, err := mo.watch.settings(ctx, "default_transaction_read_only", "archive_mode", "checkpoint_segments")
	if err != nil {
		return found, err
	}
	if missing := mo.dir.CheckVolumes(); missing != nil {
		found.Warnings = found.Warnings.With(ha.AlarmFilesMissing, missing.Error())
	}
	found.Warnings = found.Warnings.With(tablespace.AlarmShared, mo.sharedTablespace())
	mo.watch.countSessions(ctx, &found)
	if primary && (values[0] == "on" || areReadOnly(mo.watch.probeRows(ctx, databaseSettingsQuery))) {
		found.WritesRefused = engine.ReadOnlyDefault
	}
	if primary && values[1] == "on" {
		found.ArchiveStatus = filepath.Join(mo.dir.WALPath(), "archive_status")
	}
	if segments, err := strconv.Atoi(values[2]); err == nil {
		found.NormalWAL = ha.Bytes(2*segments+1) * segmentSize // two checkpoint cycles
	}
	if primary && !mo.cfg.DCF {
		text, err := mo.slots.retentionWarning(ctx, end, found.NormalWAL)
		if err != nil {
			return found, err
		}
		found.Warnings = found.Warnings.With(ha.AlarmWALRetention, text)
	}
	if primary {
		mo.managed.assumed.overrides.refresh(ctx, mo.watch, mo.cfg.DCF)
		mo.subscribed.refresh(ctx, mo.watch, mo.cfg.DCF)
		found.Warnings = found.Warnings.With(alarmAccountLocked, mo.lockedAccount(ctx))
		found.LongTransactions, _ = describeTransactions(ctx, mo.watch.probeQuery, ha.DefaultDrainTimeout) // only plans show them
	}
	if mo.other.managed.Load() {
		mo.findOtherManager(ctx)
	}
	found.Warnings = mo.upgrader.catalogWarnings(ctx, found.Warnings)
	if found.Version, err = mo.watch.serverVersion(ctx); err != nil {
		return found, err
	}
	slots, err := mo.watch.measureSlots(ctx, end, &found)
	if err == nil && mo.cfg.DCF { // KeepSlots is not called
		mo.slots.noteLogicalSlots(ctx, slots)
	}
	return found, err
}

// serverVersion asks the server, because the installed programs may be newer.
func (c *Client) serverVersion(ctx context.Context) (version string, err error) {
	rows, err := c.probeQuery(ctx, "SELECT opengauss_version()")
	for _, row := range slices.Concat(rows...) {
		version = row.Field("opengauss_version")
	}
	return version, err
}

// measureSlots adds the WAL that each slot retains on a server whose WAL ends at the given position.
func (c *Client) measureSlots(ctx context.Context, end ha.LSN, found *engine.Inspection) (slots []Slot, err error) {
	rows, err := c.probeQuery(ctx, "SELECT * FROM pg_get_replication_slots()")
	if err != nil {
		return nil, err
	}
	for _, row := range slices.Concat(rows...) {
		s, err := ReadSlot(row)
		if err != nil {
			return nil, err
		}
		slots = append(slots, s)
		if s.Restart != 0 {
			found.Slots = append(found.Slots, engine.SlotUse{Name: s.Name, Active: s.Active, Held: s.Restart.Behind(end)})
		}
	}
	return slots, nil
}

// measureSharedSlots is like measureSlots for a primary on shared storage, whose position is not observed.
func (c *Client) measureSharedSlots(ctx context.Context, found *engine.Inspection) {
	if end, err := c.WritePosition(ctx); err == nil {
		_, _ = c.measureSlots(ctx, end, found) // Observe reports a server that does not answer
	}
}
