// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup/repository"
	"github.com/gausskit/gausskit/internal/format/walfile"
)

// Engine holds what differs between the kinds of database: [PostgreSQL], [OpenGauss] and [SharedStorage].
type Engine interface {
	// Traits returns the same value in every call.
	Traits() Traits
	// FindTool returns the path of the program for a repository. It takes the directory of the server's programs.
	FindTool(bin string) (string, error)
	// IsHeld reports whether the member keeps data that its primary may lack.
	IsHeld(ctx context.Context, m *Member) bool
	// ConfirmPrimary is called if the store cannot confirm that the member's server has not been replaced.
	ConfirmPrimary(ctx context.Context, m *Member, warnings io.Writer) error
	// LastArchived returns the file up to which a verification must find the WAL, or "" if that is unknown.
	LastArchived(ctx context.Context, m *Member, local Server, warnings io.Writer) string
	// Sample returns the state of a primary's WAL, and how long a commit may wait for the archive.
	Sample(ctx context.Context, m *Member) (s repository.Sample, timeout time.Duration, err error)
}

// Traits are the constant properties of an [Engine].
type Traits struct {
	Format walfile.Format
	Tool   string // the name of the program for a repository
	// WAL is what the server calls the WAL in the names of functions and directories.
	WAL string
	// Version is the SQL expression for [repository.Note].Version.
	Version string

	// Exclusive is true if an interrupted backup can keep the server from starting.
	Exclusive bool
	// TracksChanges is true if incremental backups need the server to record the changed blocks.
	TracksChanges bool
	// ListsUnvalidated is true if the tool lists a backup while it still validates and locks it.
	ListsUnvalidated bool
	// ListsIncomplete is true if a failed backup can leave an incomplete one in the catalog.
	ListsIncomplete bool
	// PassesBacklog is true if a promoted server passes all segments that it has received through the backlog, also
	// those that the archive has.
	PassesBacklog bool
	// CostlySwitch is true if a switch to a new segment also writes an immediate checkpoint (xlogfuncs.cpp).
	CostlySwitch bool
	// ManagerArchives is true if the manager archives the WAL instead of the server.
	ManagerArchives bool
	// BlocksCommits is true if each backup blocks the commits for a while.
	BlocksCommits bool
}

// WALDir returns the directory with the WAL of a data directory.
func (t Traits) WALDir(dataDir string) string { return filepath.Join(dataDir, "pg_"+t.WAL) }

// sampleArchiving begins the queries of [sample].
const sampleArchiving = "SET search_path = pg_catalog; " +
	"SELECT current_setting('archive_mode'), (SELECT setting FROM pg_settings WHERE name = 'archive_timeout'), "

// sample implements [Engine].Sample with a query that returns archive_mode, archive_timeout, [repository.Sample].Commits, the
// segment size, the position and its timeline.
func sample(ctx context.Context, m *Member, query string) (s repository.Sample, timeout time.Duration, err error) {
	s.At = time.Now()
	answer, err := m.Host.Query(ctx, query)
	if err != nil {
		return s, 0, fmt.Errorf("cannot query the server's WAL position: %w", err)
	}
	var mode, position string
	var seconds, size int64
	_, err = fmt.Sscanf(strings.ReplaceAll(answer, "|", " "), "%s %d %s %d %s %x", &mode, &seconds, &s.Commits, &size, &position, &s.Timeline)
	if err == nil {
		s.LSN, err = ha.ParseLSN(position)
	}
	if err != nil || size <= 0 {
		return s, 0, fmt.Errorf("cannot parse the server's WAL position in %q", answer)
	}
	if mode == Off {
		return s, 0, ErrArchivingOff
	}
	s.Commits, s.SegmentSize = strings.Trim(s.Commits, "-"), ha.LSN(size)
	return s, time.Duration(seconds) * time.Second, nil
}
