// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"cmp"
	"context"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/params"
	"github.com/gausskit/gausskit/internal/backup/archiver"
	"github.com/gausskit/gausskit/internal/backup/dssdb"
	"github.com/gausskit/gausskit/internal/backup/repository"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/backup/schedule"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/format/walfile"
)

// Member describes a cluster member to the code for its backups. It is immutable; a reload creates another.
type Member struct {
	Name    ha.MemberID
	Cluster string
	Engine  Engine
	Host    Host

	DataDir, RunDir string
	DSSHome         string // empty without shared storage
	Claimant        repository.Claimant
	Archiver        archiver.Command  // may be zero
	Termless        bool              // see [repository.Setup].Termless
	Variables       []string          // for the operator's programs
	Parameters      map[string]string // server.parameters
	ParametersFile  string            // has the cluster's parameters and rules

	Repository   Repository    // zero without backupRepository
	Program      []string      // backup.run
	Schedule     string        // backupSchedule
	Timeout      time.Duration // of a backup
	Verification ha.Restore    // from backupVerify
	ScratchDir   string        // backupVerify.dir; may be empty
}

// Host reaches the member's server and the store. None of its methods needs a running manager.
type Host interface {
	// Account returns the user that runs the server.
	Account() (engine.Account, error)
	// Server finds the server's programs.
	Server(ctx context.Context) (Server, error)
	// Query runs statements on the local server, with a short timeout. It returns a line for each row, with "|" between the columns.
	Query(ctx context.Context, statements string) (string, error)
	// Status reads the cluster's status from the store, with a short timeout.
	Status(ctx context.Context) (ha.ClusterStatus, error)
	// ServerValues returns the parameters and rules of the server.
	ServerValues() params.Set
	// UpgradedFrom returns the system identifier that the database had before a major upgrade, or "".
	UpgradedFrom(ctx context.Context) string
	// Problem returns an error about a key of the member file.
	Problem(key, format string, args ...any) error
}

// Server describes how to run the database's programs on this host.
type Server struct {
	Account   engine.Account
	BinDir    string
	Env       []string // the whole environment of the server
	SocketDir string
	Port      int
	Superuser string
	Database  string
}

// Repository holds the values of backupRepository.
type Repository struct {
	Place
	Retention                 string
	Full, Incremental, Verify string // schedules; empty for the default
}

// Off is the schedule of a task that never runs.
const Off = "off"

// Due converts a validated schedule, which may be empty.
func Due(text, usual string) repository.Schedule {
	times, err := schedule.Parse(cmp.Or(text, usual))
	return func(last, now time.Time) bool { return err == nil && times.Due(last, now) } // Off does not parse
}

// HasRepository reports whether the member file has backupRepository.
func (m *Member) HasRepository() bool { return m.Repository != Repository{} }

// Scratch returns the directory for a verification, and for the files on their way to or from a bucket.
func (m *Member) Scratch() string { return cmp.Or(m.ScratchDir, m.RunDir) }

// Records returns this host's results of backups. Reading them needs no account.
func (m *Member) Records(as engine.Account) restore.Records {
	return restore.Records{DataDir: m.DataDir, RunDir: m.RunDir, Owner: as.Owner}
}

// Local returns the part of a repository's setup that describes the member's directories.
func (m *Member) Local() repository.Setup {
	return repository.Setup{Gauss: m.Engine.Traits().Format == walfile.OpenGauss, DataDir: m.DataDir, RunDir: m.RunDir}
}

// Storage returns the member's shared storage, or nil if it has none.
func (m *Member) Storage() (*dssdb.Storage, error) {
	if m.DSSHome == "" {
		return nil, nil
	}
	return dssdb.Open(m.DataDir, m.DSSHome)
}

// RunsAsPrimary reports whether the member's server responds, and is not a standby.
func (m *Member) RunsAsPrimary(ctx context.Context) bool {
	answer, err := m.Host.Query(ctx, "SELECT pg_catalog.pg_is_in_recovery()")
	return err == nil && answer == "f"
}
