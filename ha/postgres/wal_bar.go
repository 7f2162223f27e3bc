// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/format/walfile"
)

// A starting standby prefers the archive to pg_wal. After a fork on one timeline, it would replace its own WAL with
// the other side, and replay that over its tables. The engine therefore compares the WAL that is to be replayed with
// the archive's, and bars the server from restoring the segments that are not known to match. The second line of
// custody.BarredFile is the position of the last local record. Once the server has replayed that record, the bar
// is lifted when the server streams, or when the archive has the same WAL. The other side may archive its copy of
// the last segment at any time before that. After the bar, savedwal.Witness takes over. A running standby is barred in
// the same way once its stream has been interrupted for gateDelay.

// barArchive writes custody.BarredFile for a standby that is about to start with the given arguments.
func (cu *custodian) barArchive(ctx context.Context, up ha.Upstream, args []string) error {
	if err := cu.gate.LiftBar(); err != nil {
		return err
	}
	if command, _ := cu.conf.RestoreCommand(); command == "" || slices.Contains(args, noArchive) {
		return nil
	}
	if !cu.gate.Marks().Allow(custody.ReadArchive) {
		return cu.gate.BarAll()
	}
	copied, err := engine.Exists(cu.dir.Path(pgdata.BackupLabel))
	if err != nil {
		return err
	}
	if copied { // the WAL is not its own
		return cu.noteCopyStart()
	}
	c, cerr := cu.control.Read(ctx)
	dir, derr := walfile.Open(cu.dir.Path("pg_wal"), walfile.PostgreSQL)
	if cmp.Or(cerr, derr) != nil {
		return nil // the server cannot start either, and reports why
	}
	local := pgdata.LogIn(dir, dir.Timeline())
	last, err := local.LastHeader(ctx, ^ha.LSN(0))
	if err != nil || last.Start == 0 {
		return err
	}
	if err := cu.gate.NoteOwnEnd(last.End); err != nil {
		return err
	}
	found := cu.archive.Compare(ctx, local, local.From(c.Redo), ha.LSN(dir.SegmentSize))
	switch {
	case found.Differs != 0:
		return cu.barForkedArchive(ctx, up, found.Differs)
	case len(found.Unconfirmed) == 0, last.End < c.KnownEnd(): // in the second case, only the archive can make the data consistent
		return nil
	}
	return cu.gate.Bar(found.Unconfirmed, last.Start)
}

// barInterrupted bars the segments that a running standby has not replayed completely, after its stream has ended.
// It does not wait for the archive; recheckBar compares them. It replaces an earlier bar if WAL has arrived since.
func (cu *custodian) barInterrupted(ctx context.Context) error {
	until, barred := cu.gate.Barred()
	barsAll := barred && until == 0
	if command, _ := cu.conf.RestoreCommand(); command == "" || barsAll {
		return nil
	}
	o, err := cu.observe(ctx)
	switch {
	case err != nil, o.Writable, o.Streaming, !o.Running:
		return err
	case !o.Answers:
		return errors.New("cannot bar the last WAL segment from the archive: the server does not respond")
	}
	dir, err := walfile.Open(cu.dir.Path("pg_wal"), walfile.PostgreSQL)
	if err != nil {
		return err
	}
	local := pgdata.LogIn(dir, dir.Timeline())
	last, err := local.LastHeader(ctx, o.LSN)
	if err != nil || last.Start <= until {
		return err
	}
	var names []string
	for _, s := range local.From(min(o.Applied, last.Start)) {
		if s.Start < last.End {
			names = append(names, s.Name)
		}
	}
	return cu.gate.Bar(names, last.Start)
}

// barForkedArchive keeps the server from an archive that has other WAL, until its next start. The comparison with the
// upstream decides which side is the cluster's. If the upstream has removed that WAL, the member is held.
func (cu *custodian) barForkedArchive(ctx context.Context, up ha.Upstream, at ha.LSN) error {
	cu.log.Error("the archive has different WAL on the same timeline, so this standby restores no WAL from it", zap.Stringer("lsn", at))
	if err := cu.gate.BarAll(); err != nil || up.Address == "" {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	if match, err := cu.compareWAL(ctx, up, nil); err != nil || match != custody.Removed {
		return nil // see checkMayStream and keepGate
	}
	held := cu.gate.HoldFork(up.Member, at)
	return fmt.Errorf("%w: %v", ha.ErrNeedsRejoin, held) // the rejoin raises the alarm
}

// mayLiftBar reports whether a standby has replayed all WAL that it had at its start, while a bar is in place.
func (cu *custodian) mayLiftBar(o ha.Observation) bool {
	until, _ := cu.gate.Barred()
	return until != 0 && o.Applied > until
}

// recheckBar compares the last barred segment with the archive again, and reports whether they match. If they differ,
// it bars the whole archive.
func (cu *custodian) recheckBar(ctx context.Context) (matches bool, err error) {
	until, _ := cu.gate.Barred()
	if until == 0 {
		return false, nil
	}
	dir, err := walfile.Open(cu.dir.Path("pg_wal"), walfile.PostgreSQL)
	if err != nil {
		return false, err
	}
	local := pgdata.LogIn(dir, dir.Timeline())
	found := cu.archive.Compare(ctx, local, local.From(until), ha.LSN(dir.SegmentSize))
	if found.Differs != 0 {
		return false, cu.barForkedArchive(ctx, ha.Upstream{}, found.Differs)
	}
	now, _ := cu.gate.Barred()
	return len(found.Unconfirmed) == 0 && now == until, nil
}

// liftBar lets a standby use the whole archive if mayLiftBar agrees.
func (cu *custodian) liftBar(ctx context.Context) error {
	if until, _ := cu.gate.Barred(); until == 0 {
		return nil
	}
	if o, err := cu.observe(ctx); err != nil || !cu.mayLiftBar(o) {
		return err
	}
	return cu.gate.LiftBar()
}

// liftBarForPromotion lets recovery ask the archive once more before it ends, unless the archive has different WAL.
// A skipped archive stays barred, because it was not compared and may return at any moment.
func (cu *custodian) liftBarForPromotion(ctx context.Context) error {
	if cu.archive.Skipped() {
		return nil
	}
	if _, err := cu.recheckBar(ctx); err != nil || cu.archive.Skipped() {
		return err
	}
	return cu.liftBar(ctx)
}

// noteCopyStart records that a copy or a backup has no WAL of its own; see ha.Observation.OwnEnd. A restore is
// expected to end in the archive.
func (cu *custodian) noteCopyStart() error {
	if restores, err := engine.Exists(cu.dir.Path(pgdata.RecoverySignal)); restores || err != nil {
		return err
	}
	begin, _ := cu.dir.BackupStart() // the server reports an unreadable label
	if begin.LSN == 0 {
		return nil
	}
	return cu.gate.NoteOwnEnd(begin.LSN)
}
