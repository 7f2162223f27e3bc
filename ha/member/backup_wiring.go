// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"cmp"
	"context"
	"net"
	"sync"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/ha/params"
	"github.com/gausskit/gausskit/internal/backup"
	"github.com/gausskit/gausskit/internal/backup/repository"
	"github.com/gausskit/gausskit/internal/backup/upkeep"
	"github.com/gausskit/gausskit/internal/engine"
)

// backups describes the member to the packages under internal/backup.
func (c *Config) backups() *backup.Member {
	m := &backup.Member{
		Name: c.Name, Cluster: c.Cluster, Engine: c.product().backups, Host: backupHost{c},
		DataDir: c.DataDir, RunDir: c.runDir(), DSSHome: c.Storage.DSSHome, Claimant: c.claimant(), Termless: c.Settings.Arbitration != ha.ArbitrationGrant,
		Variables: c.about(), Parameters: c.Server.Parameters, ParametersFile: c.parametersFile(),
		Program: c.Backup.Run, Schedule: c.BackupSchedule, Timeout: cmp.Or(time.Duration(c.Backup.Limit), DefaultCopyLimit),
		Verification: c.scratchRestore(), ScratchDir: c.BackupVerify.Dir, Archiver: c.Archiver.command,
	}
	if r := c.BackupRepository; c.hasRepository() {
		m.Repository = backup.Repository{Place: r.place().convert(), Retention: r.Retention, Full: r.Full, Incremental: r.Incremental, Verify: r.Verify}
	}
	return m
}

func (r Repository) convert() backup.Place {
	s := &r.S3
	return backup.Place{Location: r.Location, Endpoint: s.Endpoint, Region: s.Region, CA: s.CA, Addressing: s.Addressing, AccessKey: s.AccessKey, SecretKey: s.SecretKey}
}

func (c *Config) claimant() repository.Claimant {
	member := repository.Claimant{Name: c.Name, Address: c.Address, Nodes: map[ha.MemberID]string{}}
	for _, text := range cmp.Or(c.Store.Embedded, &Embedded{}).Peers {
		node, err := control.ParsePeer(text)
		if onEveryHost := node.Host == "localhost" || net.ParseIP(node.Host).IsLoopback(); err == nil && !onEveryHost {
			member.Nodes[ha.MemberID(node.Name)] = node.ClientAddress()
		}
	}
	return member
}

// backupHost implements [backup.Host].
type backupHost struct{ c *Config }

func (h backupHost) Account() (engine.Account, error) { return h.c.host().account() }

func (h backupHost) Server(ctx context.Context) (backup.Server, error) {
	local, err := h.c.host().backupServer(ctx)
	if err != nil {
		return backup.Server{}, err
	}
	s := backup.Server{Account: local.account, BinDir: local.bin, Env: local.env, Superuser: local.dsn.User, Database: local.dsn.Database}
	s.SocketDir, s.Port = splitAddress(local.dsn.Addresses[0])
	return s, nil
}

func (h backupHost) Query(ctx context.Context, statements string) (string, error) {
	return h.c.sqlClient().query(ctx, statements)
}

func (h backupHost) Status(ctx context.Context) (ha.ClusterStatus, error) {
	return h.c.statusReader().read(ctx)
}

func (h backupHost) ServerValues() params.Set { return h.c.ServerValues() }

func (h backupHost) UpgradedFrom(ctx context.Context) string {
	_, saved := readSavedRecords(ctx, h.c.recordsFile())
	return saved.Identity.GivenUp
}

func (h backupHost) Problem(key, format string, args ...any) error {
	return h.c.origin.problem(key, format, args...)
}

// backupParts returns the jobs of package upkeep.
func (m *Member) backupParts(server serverControl) (parts []part) {
	log := m.log.Logger
	manager := upkeep.Manager{
		Member: (&currentBackups{config: m.Config}).get, Node: m.node, Clock: func() upkeep.Clock { return m.clocks.Verdict() },
		InCharge: server.inCharge, Reloads: server.reloads, Log: log,
		WriteParameters: func(ctx context.Context) error {
			waiting, err := server.writeParameters(ctx)
			logPendingRestart(log, waiting)
			return err
		},
	}
	for _, job := range manager.Jobs() {
		parts = append(parts, partFunc(job))
	}
	return parts
}

// currentBackups calls [Config.backups] once for each configuration.
type currentBackups struct {
	config func() *Config

	mu     sync.Mutex
	from   *Config
	member *backup.Member
}

func (b *currentBackups) get() *backup.Member {
	b.mu.Lock()
	defer b.mu.Unlock()
	if c := b.config(); c != b.from {
		b.from, b.member = c, c.backups()
	}
	return b.member
}
