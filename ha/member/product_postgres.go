// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"cmp"
	"context"
	"fmt"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/member/internal/serverlog"
	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/internal/backup"
	"github.com/gausskit/gausskit/internal/engine"
)

func postgresProduct() product {
	return product{
		name: "PostgreSQL", defaultUser: "postgres", ports: 1, reloadsCertificates: true,

		engineType: (*postgres.Engine)(nil),
		newEngine:  newPostgres,
		backups:    backup.PostgreSQL{},

		validate: (*checker).postgresKeys,
		check:    (*checker).postgresParameters,
		warnings: func(*Config) []*Problem { return nil },

		loginName:    func(h localHost) string { return cmp.Or(h.superuser, "postgres") },
		socketDir:    func(h localHost, _ int) string { return h.runDir },
		findPrograms: findPostgres,
		client:       sqlClient.psql,
		rootCert:     func(c *Config) string { return c.TLS.CA },
		logFiles: func(dataDir string) func() []string {
			return func() []string { return serverlog.PostgresFiles(dataDir) }
		},

		handBack: handBackTarget{refusal: func(*ha.Cluster) string { return "" }, steps: stepsForPatroni, words: slotsForPatroni},
	}
}

func newPostgres(c *Config, v engineValues) (_ Engine, err error) {
	cfg := c.postgres()
	if cfg.Env, err = readEnv[postgres.Secret](c.host()); err != nil {
		return nil, err
	}
	cfg.Replication.Password = postgres.Secret(v.password)
	cfg.Logger = v.log
	cfg.Restore = v.restore
	cfg.Parameters = v.Parameters
	cfg.Access = v.Access
	cfg.StartHook = v.startHook
	cfg.RejoinHook = v.rejoinHook
	if ring := c.ring; ring != nil {
		cfg.Replication.ChoosePassword = func(rejected postgres.Secret) postgres.Secret { return postgres.Secret(ring.Choose(string(rejected))) }
	}
	if !c.Setup.isZero() {
		cfg.Setup = c.databaseSetup().runPostgres
	}
	if len(c.Server.Copy.Run) > 0 {
		cfg.FirstCopy = c.dataProgram(c.Server.Copy).run
	}
	if len(c.Server.AfterCopy.Run) > 0 {
		cfg.AfterCopy = c.dataProgram(c.Server.AfterCopy).run
	}
	e, err := postgres.New(cfg)
	if err != nil {
		return nil, c.machineProblems(err)
	}
	return e, nil
}

func (k *checker) postgresKeys(c *Config) {
	const unused = "not used with PostgreSQL"
	k.add(c.Server.Release != "", "server.release", unused)
	for i, d := range c.Setup.Databases {
		k.add(d.Compatibility != "", fmt.Sprintf("setup.databases[%d].compatibility", i), unused)
	}
	k.add(len(c.Replication.Peers) > 0, "replication.peers", unused+", whose members find each other through the store")
	k.add(len(c.Replication.OtherCluster) > 0, "replication.otherCluster", unused)
	cfg := c.postgres()
	k.take(cfg.Validate(), engineKeys)
}

func findPostgres(ctx context.Context, h localHost, _ engine.Account) (bin string, _ []string, err error) {
	env, _ := readEnv[postgres.Secret](h) // a client may be unable to read the secrets, and does not need them
	bin, err = postgres.BinDirFor(ctx, postgres.Config{Env: env, OSUser: h.osUser, DataDir: h.dataDir, BinDir: h.programs, UpgradeBinDir: h.upgradePrograms})
	return bin, nil, err
}
