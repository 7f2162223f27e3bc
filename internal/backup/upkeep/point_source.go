// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package upkeep

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup"
	"github.com/gausskit/gausskit/internal/backup/repository"
)

// localPointSource implements pointSource.
type localPointSource struct {
	member func() *backup.Member
	system string // the cluster's database
	seen   repository.Listings
	// shipped is true if the last check has archived the WAL of shared storage.
	shipped bool
}

func (l *localPointSource) sample(ctx context.Context) (repository.Sample, time.Duration, error) {
	m := l.member()
	return m.Engine.Sample(ctx, m)
}

func (l *localPointSource) switchWAL(ctx context.Context) error {
	_, err := l.member().Host.Query(ctx, "SELECT pg_catalog.pg_switch_"+l.member().Engine.Traits().WAL+"()")
	return err
}

func (l *localPointSource) isQueued(segment string) bool {
	m := l.member()
	_, err := os.Stat(filepath.Join(m.Engine.Traits().WALDir(m.DataDir), "archive_status", segment+".ready"))
	return !errors.Is(err, os.ErrNotExist)
}

func (l *localPointSource) reach(ctx context.Context, cluster ha.Backups) (repository.Reach, error) {
	m := l.member()
	recorded := m.Recorded(cluster)
	a, err := m.ReadArchive(ctx)
	if err != nil {
		return repository.Reach{}, err
	}
	if err := a.CheckPresent(ctx, recorded); errors.Is(err, backup.ErrLostFiles) || errors.Is(err, repository.ErrAbsent) {
		return repository.Reach{}, fmt.Errorf("%w: %w", errBrokenArchive, err)
	} else if err != nil {
		return repository.Reach{}, err
	}
	if !a.IsOwnedBy(a.Setup.Member) { // its segments may have the names of this server's
		return repository.Reach{}, a.NotOwned()
	}
	if a.Setup.Storage != nil {
		return l.reachPool(ctx, a)
	}
	reach, err := a.Setup.Tool().Reach(ctx, a.Archive, &l.seen)
	return reach, backup.InRepository(a.Setup, err)
}

// reachPool archives WAL for a limited time, and then implements [pointSource].reach.
func (l *localPointSource) reachPool(ctx context.Context, a *backup.Archive) (repository.Reach, error) {
	if !a.Exists {
		return repository.Reach{}, nil
	}
	end, err := a.ShipWAL(ctx, repository.Shipment{Resync: !l.shipped, Until: time.Now().Add(20 * time.Second)})
	l.shipped = err == nil
	if err != nil {
		return repository.Reach{}, err
	}
	reach, err := a.Setup.Tool().Reach(ctx, a.Archive, &l.seen)
	return reach.WithTails(end), backup.InRepository(a.Setup, err)
}

func (l *localPointSource) save(ctx context.Context, p ha.RecoveryPoint) error {
	m := l.member()
	account, err := m.Host.Account()
	if err != nil {
		return err
	}
	records := m.Records(account)
	return records.Update(ctx, func(b *ha.Backups, _ time.Time) {
		if strconv.FormatUint(records.SystemID(), 10) == l.system { // an upgrade may have replaced the database
			b.RecoveryPoint = p
		}
	})
}
