// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/engine"
)

// rejoinUpgraded makes a member with data of an older major version a standby of the upgraded primary.
// A standby that has replayed all of the old primary's WAL keeps its table files and fetches only the
// new catalogs, unless it lacks the primary's data checksums. Any other member makes a full copy.
func (rj *rejoiner) rejoinUpgraded(ctx context.Context, spec ha.RejoinSpec, upstream pgdata.UpstreamWAL) error {
	next, err := rj.programs.newer(ctx, upstream.Major)
	if err != nil {
		return fmt.Errorf("%w: %w", ha.ErrCannotCopy, err)
	}
	if begun, _ := engine.Exists(rj.dir.Path(pgdata.UpgradeDir)); !begun { // otherwise an earlier attempt has checked
		if err := rj.upgrader.checkTablespacesFree(upstream.Major); err != nil {
			return fmt.Errorf("%w: %w", ha.ErrCannotCopy, err)
		}
	}
	conn, err := rj.peers.open(ctx, spec.Upstream, applicationName, pgx.ConnectConfig)
	if err != nil {
		return err
	}
	v, failure := rj.unpackBundle(ctx, next, conn, upstream.SystemID)
	disconnected := conn.IsClosed()
	closeSession(conn)
	if failure == nil {
		if err := rj.upgrader.finishConversion(ctx, rj.gate.JudgeUpgrade(true, false).Permit, v); err != nil {
			return err
		}
		rj.log.Info("upgraded this standby without copying its tables", zap.Int("version", v.ToMajor))
		return errors.Join(rj.copier.startCopied(ctx, spec.Upstream), os.RemoveAll(rj.dir.Path(pgdata.UpgradeDir)))
	}
	full := noSpace(failure) || errors.Is(failure, syscall.ENOSPC) || errors.Is(failure, syscall.EDQUOT)
	if disconnected || full { // the next attempt can still reuse the table files
		return fmt.Errorf("cannot fetch the new system catalogs: %w", failure)
	}
	// If the upstream has failed, the old data may be the last copy of the database.
	if _, err := rj.peers.readWAL(ctx, spec.Upstream); err != nil {
		return err
	}
	if spec.NoCopy {
		return fmt.Errorf("%w: %w", ha.ErrNeedsRejoin, failure)
	}
	if err := rj.relations.startAndListRelations(ctx); err != nil {
		rj.log.Info("cannot start the old version to list its relations", zap.Error(err)) // the copy moves their files aside
	}
	permit, err := rj.custodian.permitCopy(ctx, spec, ha.DataPresent, rj.copier.discard) // while the old programs are in use
	if err != nil {
		return err
	}
	if err := rj.dir.RemoveMajor(next.bin().Major); err != nil {
		return err
	}
	if err := rj.conf.SaveCertificate(); err != nil {
		return err
	}
	if err := rj.peers.checkCopyCapacity(ctx, spec.Upstream); err != nil {
		return err
	}
	return rj.copier.copyOverOldVersion(ctx, permit, spec, fmt.Errorf("cannot reuse the table files of the old major version: %w", failure))
}

// copyOverOldVersion is like copyAll for data that the upstream's programs cannot read. That data stays usable until
// the copy changes it, also after a crash, because the upgrade may yet be abandoned.
func (co *copier) copyOverOldVersion(ctx context.Context, permit custody.Permit, spec ha.RejoinSpec, because error) error {
	co.dir.Superseded.Store(&permit)
	failure := co.copyAll(ctx, spec, because)
	co.dir.Superseded.Store(nil)
	if state, _ := co.dir.State(); failure == nil || state != ha.DataPresent {
		return failure
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
	defer cancel()
	return joinCleanup(failure, co.programs.matchData(ctx, co.programs.dataMajor()))
}

// unpackBundle stops the standby, and builds the new database from the bundle of the server that conn
// is connected to.
func (rj *rejoiner) unpackBundle(ctx context.Context, next *programs, conn *pgx.Conn, systemID string) (none ha.Conversion, err error) {
	if err := rj.gate.JudgeUpgrade(true, false).Err(); err != nil { // even if Unpack finds that the data matches
		return none, err
	}
	const chunk = 4 << 20
	b, err := pgdata.OpenBundle(bufio.NewReaderSize(&remoteFile{ctx: ctx, conn: conn, name: pgdata.BundleFile}, chunk))
	if err != nil {
		return none, err
	}
	if b.To != systemID {
		return none, fmt.Errorf("the upstream has database %s, but offers the catalogs of database %s", systemID, b.To)
	}
	if err := rj.awaitReplayOf(ctx, b.Checkpoint); err != nil {
		return none, err
	}
	rj.relations.listRelations(ctx)
	if err := rj.launcher.stop(ctx, ha.StopFast); err != nil {
		return none, err
	}
	c, err := rj.control.Read(ctx)
	if err != nil {
		return none, err
	}
	// Remove what an interrupted attempt has left.
	if err := rj.dir.RemoveMajor(next.bin().Major); err != nil {
		return none, err
	}
	if err := os.RemoveAll(rj.dir.Path(pgdata.UpgradeDir)); err != nil {
		return none, err
	}
	if err := rj.dir.Unpack(b, c); err != nil {
		return none, err
	}
	upgraded, err := next.controlData(ctx)
	if err != nil {
		return none, err
	}
	if upgraded.Checksums && !c.Checksums {
		return none, errors.Join(errNoChecksums, rj.dir.RemoveMajor(b.ToMajor), os.RemoveAll(rj.dir.Path(pgdata.UpgradeDir)))
	}
	_, err = next.run(ctx, "initdb", nil, "--sync-only", "-D", next.cfg.DataDir)
	return b.Conversion, err
}

// awaitReplayOf waits until a running standby has replayed a checkpoint that it has received. It stops
// waiting when replay makes no progress, as on a delayed standby.
func (rj *rejoiner) awaitReplayOf(ctx context.Context, checkpoint ha.LSN) error {
	const stalled = time.Minute // longer than the default of max_standby_streaming_delay
	applied, since := ha.LSN(0), time.Now()
	return engine.Poll(ctx, 50*time.Millisecond, "the replay of the old primary's WAL", func() (bool, error) {
		o, err := rj.monitor.observeNow(ctx)
		if o.Applied != applied {
			applied, since = o.Applied, time.Now()
		}
		pending := o.Answers && o.LSN > checkpoint && applied <= checkpoint
		return !pending || time.Since(since) > stalled, err
	})
}

// remoteFile reads a file in another server's data directory, with the privilege that the replication
// role has for pg_rewind.
type remoteFile struct {
	ctx    context.Context
	conn   *pgx.Conn
	name   string
	offset int
}

func (f *remoteFile) Read(p []byte) (int, error) {
	ctx, cancel := context.WithTimeout(f.ctx, time.Minute)
	defer cancel()
	var data []byte
	if err := f.conn.QueryRow(ctx, "SELECT pg_read_binary_file($1, $2, $3, false)", f.name, f.offset, len(p)).Scan(&data); err != nil {
		return 0, err
	}
	if len(data) == 0 {
		return 0, io.EOF
	}
	f.offset += len(data)
	return copy(p, data), nil
}
