// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/internal/backup/dssdb"
	"github.com/gausskit/gausskit/internal/backup/repository"
	"github.com/gausskit/gausskit/internal/engine"
)

// This file has what backupRepository needs on shared storage, where the manager archives the WAL instead of the server.

// storage returns the member's shared storage, or nil if it has none.
func (h localHost) storage() (*dssdb.Storage, error) {
	if h.dssHome == "" {
		return nil, nil
	}
	return dssdb.Open(h.dataDir, h.dssHome)
}

// addStorage completes the setup of a repository.
func (h localHost) addStorage(s *repository.Setup) (err error) {
	s.Storage, err = h.storage()
	if s.Storage != nil {
		s.Env = append(s.Env, "DSS_HOME="+s.Storage.Home)
	}
	return err
}

// trackChanges turns enable_cbm_tracking on for incremental backups, or removes it. It is the only
// parameter of a pool that a repository needs.
func trackChanges(ctx context.Context, c *Config) error {
	const name = "enable_cbm_tracking"
	err := conf.Edit(ctx, filepath.Join(c.DataDir, "postgresql.conf"), func(f *conf.File) error {
		if c.hasRepository() {
			return f.Set(name, "on")
		}
		f.Unset(name)
		return nil
	})
	if err != nil || !c.host().mayRunServer() {
		return err
	}
	if _, err := c.sqlClient().query(ctx, "SELECT pg_catalog.pg_reload_conf()"); err != nil {
		return fmt.Errorf("cannot reload the server: %w", err)
	}
	return nil
}

// flushedEnd returns the end of the last WAL record, once the server has flushed it.
func (s sqlClient) flushedEnd(ctx context.Context) (end ha.LSN, err error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	err = engine.Poll(ctx, 200*time.Millisecond, "the server to flush its WAL", func() (bool, error) {
		answer, err := s.query(ctx, "SELECT pg_current_xlog_insert_location(), pg_current_xlog_location()")
		if err != nil {
			return false, fmt.Errorf("cannot query the server's WAL position: %w", err)
		}
		first, second, _ := strings.Cut(answer, "|")
		insert, ierr := ha.ParseLSN(first)
		flushed, ferr := ha.ParseLSN(second)
		if ierr != nil || ferr != nil {
			return false, fmt.Errorf("cannot parse the server's WAL positions in %q", answer)
		}
		if end == 0 {
			end = recordEnd(insert)
		}
		return flushed >= end, nil
	})
	return end, err
}

// recordEnd returns the end of the record before an insert position, which already skips the header of a new page.
func recordEnd(insert ha.LSN) ha.LSN {
	const page, pageHeader, segmentHeader = 8192, 24, 40
	if insert%page == pageHeader || insert%dssdb.SegmentSize == segmentHeader {
		return insert - insert%page
	}
	return insert
}

// shipWAL completes a request to archive the WAL that the server has now, and carries it out.
func (a *openArchive) shipWAL(ctx context.Context, q repository.Shipment) (end ha.LSN, err error) {
	account, err := a.local.host.account()
	if err != nil {
		return 0, err
	}
	if q.To, err = a.local.sql.flushedEnd(ctx); err != nil {
		return 0, err
	}
	q.Archive = a.Archive
	q.Owner = account.Owner
	q.Read = a.setup.Storage.ReadWAL
	end, err = a.setup.Ship(ctx, q)
	return end, inRepository(a.setup, err)
}

// samplePool implements [pointSource].sample. Each position can be archived at once, as if it ended a segment.
func (l *localPointSource) samplePool(ctx context.Context) (s repository.Sample, timeout time.Duration, err error) {
	const period = 30 * time.Second // as archive_timeout, it sets the pace of the checks
	s = repository.Sample{At: time.Now(), Timeline: 1, SegmentSize: 1}
	s.LSN, err = l.config().sqlClient().flushedEnd(ctx)
	return s, period, err
}

// reachPool archives WAL for a limited time, and then implements [pointSource].reach.
func (l *localPointSource) reachPool(ctx context.Context, a *openArchive) (repository.Reach, error) {
	if !a.exists {
		return repository.Reach{}, nil
	}
	end, err := a.shipWAL(ctx, repository.Shipment{Resync: !l.shipped, Until: time.Now().Add(20 * time.Second)})
	l.shipped = err == nil
	if err != nil {
		return repository.Reach{}, err
	}
	reach, err := a.setup.Tool().Reach(ctx, a.Archive, &l.seen)
	return reach.WithTails(end), inRepository(a.setup, err)
}
