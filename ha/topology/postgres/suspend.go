// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/internal/pgsql"
)

// Suspend implements [topology.Suspender]. It pauses replay and detaches the standby. A restart of
// the server resumes replay of the WAL that it already has.
func (d *Driver) Suspend(ctx context.Context, m topology.Member) error {
	err := d.on(ctx, m, func(s session) (err error) {
		if s.now.Role == topology.Primary {
			return errNotStandby
		}
		if err := s.Exec(ctx, "SELECT pg_wal_replay_pause()"); err != nil {
			return err
		}
		if s.now, err = probe(ctx, s.Conn); err != nil {
			return err
		}
		return d.detach(ctx, s, m)
	})
	return pgsql.Failed(err, "stop replication on", m)
}

// Resume implements [topology.Suspender].
func (d *Driver) Resume(ctx context.Context, m, parent topology.Member) error {
	if err := d.on(ctx, m, func(s session) error { return s.Exec(ctx, "SELECT pg_wal_replay_resume()") }); err != nil {
		return pgsql.Failed(err, "start replication on", m)
	}
	return d.Follow(ctx, m, parent)
}
