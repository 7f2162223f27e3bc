// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"strings"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup/archivesetup"
	"github.com/gausskit/gausskit/internal/format/pgformat"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// traits are the properties in which servers can differ without an effect on replication, but with one
// on a later promotion or rewind.
type traits struct {
	checksums bool
	durable   bool // fsync is on, or commits wait for standbys
	archiving archivesetup.Setup
}

const traitsTimeout = 30 * time.Second

func (t *traits) read(ctx context.Context, conn *pgx.Conn) error {
	// The engine itself removes restore_command on the command line; see noArchive.
	const query = `SELECT current_setting('data_checksums')::bool, current_setting('archive_mode'), current_setting('archive_command'),
		coalesce(current_setting('archive_library', true), ''), current_setting('restore_command'),
		EXISTS (SELECT FROM pg_settings WHERE name = 'restore_command' AND source = 'command line'),
		current_setting('fsync')::bool OR current_setting('synchronous_standby_names') <> ''`
	a := &t.archiving
	return conn.QueryRow(ctx, query).Scan(&t.checksums, &a.Mode, &a.Command, &a.Library, &a.Restore, &a.RestoreSuspended, &t.durable)
}

// traits reads the traits of another member's server.
func (pc *peerClient) traits(ctx context.Context, up ha.Upstream) (t traits, err error) {
	ctx, cancel := context.WithTimeout(ctx, traitsTimeout)
	defer cancel()
	conn, err := pc.open(ctx, up, applicationName, pgx.ConnectConfig)
	if err != nil {
		return t, err
	}
	defer closeSession(conn)
	err = t.read(ctx, conn)
	return t, err
}

// ownTraits reads the traits of the local server.
func (mo *monitor) ownTraits(ctx context.Context) (t traits, err error) {
	ctx, cancel := context.WithTimeout(ctx, traitsTimeout)
	defer cancel()
	srv, err := mo.procs.running()
	if err != nil {
		return t, err
	}
	err = mo.local.onSession(ctx, srv, func(conn *pgx.Conn) error { return t.read(ctx, conn) })
	return t, err
}

// traitsWatch compares a standby's traits with its upstream's while its WAL receiver is running.
type traitsWatch struct {
	receiver atomic.Int64 // process ID of the WAL receiver whose comparison has begun
	result   atomic.Pointer[traitsResult]
}

type traitsResult struct {
	receiver             int
	checksums, archiving string // the texts of the warnings
	durable              bool   // of the upstream
}

// upstreamIsDurable reports whether the last upstream that was compared is meant to survive a power loss.
func (w *traitsWatch) upstreamIsDurable() bool {
	r := w.result.Load()
	return r != nil && r.durable
}

// warnOfTraits adds warnings to a streaming standby's observation if it differs from its upstream.
func (mo *monitor) warnOfTraits(receiver int, conninfo string, o *ha.Observation) {
	w, up := &mo.traits, ha.Upstream{Member: o.Upstream, Address: o.Address}
	if r := w.result.Load(); r != nil && r.receiver == receiver {
		o.Warnings = o.Warnings.With(ha.AlarmChecksumsDiffer, r.checksums).With(archivesetup.Alarm, r.archiving)
	}
	if up.Address == "" || w.receiver.Swap(int64(receiver)) == int64(receiver) {
		return
	}
	mo.tasks.run(func(ctx context.Context) {
		// The first attempt is delayed too, because a new primary is busy with reconnecting clients.
		for delay := archivesetup.Soon; wait.For(ctx, delay); {
			delay = archivesetup.Interval
			if w.receiver.Load() != int64(receiver) || !mo.local.streaming.Load() {
				w.receiver.CompareAndSwap(int64(receiver), 0)
				return
			}
			ours, ownErr := mo.ownTraits(ctx)
			if theirs, err := mo.peers.traits(ctx, up); err == nil && ownErr == nil {
				r := &traitsResult{receiver: receiver, durable: theirs.durable, checksums: checksumWarning(mo.cfg.Member, up.Member, ours.checksums, theirs.checksums)}
				if !followsAnotherCluster(conninfo) {
					r.archiving = archivesetup.Difference(string(mo.cfg.Member), string(up.Member), ours.archiving, theirs.archiving)
				}
				w.result.Store(r)
				if r.archiving != "" {
					delay = archivesetup.Soon
				}
			}
		}
	})
}

// followsAnotherCluster reports whether a standby connects under a name of the form "cluster/member".
func followsAnotherCluster(conninfo string) bool {
	params, err := pgformat.ParseConninfo(conninfo)
	return err == nil && strings.Contains(params["application_name"], "/")
}
