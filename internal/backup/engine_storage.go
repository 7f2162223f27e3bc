// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup/dssdb"
	"github.com/gausskit/gausskit/internal/backup/repository"
	"github.com/gausskit/gausskit/internal/engine"
)

// SharedStorage is the [Engine] of openGauss on shared storage.
type SharedStorage struct{ OpenGauss }

// Traits implements [Engine].
func (s SharedStorage) Traits() Traits {
	t := s.OpenGauss.Traits()
	t.CostlySwitch = false // the manager needs no switch
	t.ManagerArchives, t.BlocksCommits = true, true
	return t
}

// Sample implements [Engine]. Each position can be archived at once, as if it ended a segment.
func (SharedStorage) Sample(ctx context.Context, m *Member) (s repository.Sample, timeout time.Duration, err error) {
	const period = 30 * time.Second // as archive_timeout, it sets the pace of the checks
	s = repository.Sample{At: time.Now(), Timeline: 1, SegmentSize: 1}
	s.LSN, err = flushedEnd(ctx, m.Host)
	return s, period, err
}

// flushedEnd returns the end of the last WAL record, once the server has flushed it.
func flushedEnd(ctx context.Context, h Host) (end ha.LSN, err error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	err = engine.Poll(ctx, 200*time.Millisecond, "the server to flush its WAL", func() (bool, error) {
		answer, err := h.Query(ctx, "SELECT pg_current_xlog_insert_location(), pg_current_xlog_location()")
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

// ShipWAL completes a request to archive the WAL that the server has now, and carries it out.
func (a *Archive) ShipWAL(ctx context.Context, q repository.Shipment) (end ha.LSN, err error) {
	account, err := a.Member.Host.Account()
	if err != nil {
		return 0, err
	}
	if q.To, err = flushedEnd(ctx, a.Member.Host); err != nil {
		return 0, err
	}
	q.Archive = a.Archive
	q.Owner = account.Owner
	q.Read = a.Setup.Storage.ReadWAL
	end, err = a.Setup.Ship(ctx, q)
	return end, InRepository(a.Setup, err)
}
