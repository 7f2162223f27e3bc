// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"fmt"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/ha/opengauss/release"
	"github.com/gausskit/gausskit/ha/params"
	"github.com/gausskit/gausskit/ha/postgres"
)

// Engine controls a member's database. It is a [*postgres.Engine] or an [*opengauss.Engine]. On
// shared storage, it is a wrapper around an [*opengauss.SharedEngine].
type Engine interface {
	ha.Engine
	// SetParameters changes the running server's parameters, and returns those that need a restart.
	SetParameters(ctx context.Context, parameters map[string]string) (waiting []string, err error)
	// SetAccess changes the running server's pg_hba.conf rules for clients.
	SetAccess(ctx context.Context, rules []string) error
	// LogFile returns the file that the server logs to before it has read its configuration.
	LogFile() string
	// Close stops the engine's background work. The server keeps running.
	Close() error
}

var (
	_ Engine = (*postgres.Engine)(nil)
	_ Engine = (*opengauss.Engine)(nil)
)

// NewEngine creates the engine for a configuration. It inspects the host, but does not touch the
// data or the server. The engine uses [Config.ServerValues]. The logger may be nil.
//
// With [Config].TLS, NewEngine issues the server's certificate. Only a [Member] renews it while the server runs.
func NewEngine(c *Config, log *zap.Logger) (Engine, error) {
	if err := c.issuer().provide(time.Now()); err != nil {
		return nil, err
	}
	return newEngine(c, log, engineOptions{})
}

// engineValues are the values for an engine that do not depend on its kind.
type engineValues struct {
	engineOptions
	params.Set
	password string
	restore  ha.Restore
	log      *zap.Logger
}

func newEngine(c *Config, log *zap.Logger, opts engineOptions) (_ Engine, err error) {
	v := engineValues{engineOptions: opts, Set: c.ServerValues(), log: log}
	if v.password, err = c.Replication.Password.Read(); err != nil {
		return nil, c.origin.problem("replication.password", "%v", err)
	}
	if v.restore, err = c.restore(); err != nil {
		return nil, c.origin.problem("setup.restore.time", "%v", err)
	}
	return c.product().newEngine(c, v)
}

// machineProblems maps an engine's errors about this host to the corresponding keys of the
// configuration file.
func (c *Config) machineProblems(err error) error {
	k := &checker{c: c}
	k.take(err, engineKeys)
	return joined(k.list)
}

// postgres returns the engine's configuration, without secrets, programs and logger.
func (c *Config) postgres() postgres.Config {
	host, port := splitAddress(c.Address)
	s := &c.Server
	return postgres.Config{
		Member:        c.Name,
		DataDir:       c.DataDir,
		Host:          host,
		Port:          port,
		Listen:        s.Listen,
		RunDir:        s.RunDir,
		BinDir:        s.Programs,
		UpgradeBinDir: s.UpgradePrograms,
		OSUser:        s.OSUser,
		Superuser:     s.Superuser,
		Replication: postgres.Replication{
			User:       c.Replication.User,
			Networks:   c.Replication.Networks,
			Params:     c.replicationParams(),
			ClientCert: c.Replication.ClientCert,
		},
		Parameters:  s.Parameters,
		Access:      s.Access,
		InitOptions: c.Setup.InitOptions,
		CopyInPlace: s.CopyInPlace,
		SavedWAL:    ha.WALSaving(s.SavedWAL),
		PrewarmRate: s.PrewarmRate,
	}
}

func (c *Config) opengauss() opengauss.Config {
	host, port := splitAddress(c.Address)
	s := &c.Server
	cfg := opengauss.Config{
		Member:      c.Name,
		DataDir:     c.DataDir,
		Host:        host,
		Port:        port,
		Listen:      s.Listen,
		RunDir:      s.RunDir,
		Home:        s.Programs,
		UpgradeHome: s.UpgradePrograms,
		OSUser:      s.OSUser,
		User:        c.Replication.User,
		Parameters:  s.Parameters,
		Access:      s.Access,
		InitOptions: c.Setup.InitOptions,
		DCF:         c.Settings.Arbitration == ha.ArbitrationDCF,
		SavedWAL:    ha.WALSaving(s.SavedWAL),
		TLSParams:   c.Replication.Params,
		PrewarmRate: s.PrewarmRate,
	}
	cfg.Release, _ = release.Parse(s.Release) // Validate reports an invalid one
	if c.TLS.required() {
		cfg.RootCert = c.trustedFile()
	}
	for _, p := range c.Replication.Peers {
		host, port := splitAddress(p.Address)
		cfg.Peers = append(cfg.Peers, opengauss.Peer{Member: p.Name, Host: host, Port: port})
	}
	const channels = 8 // maximum number of channels from a server to another cluster
	cfg.OtherCluster = c.Replication.OtherCluster
	if len(cfg.OtherCluster) == 0 && c.StandbyOf != nil && len(c.StandbyOf.Addresses) <= channels {
		cfg.OtherCluster = c.StandbyOf.Addresses
	}
	return cfg
}

// EngineKind is a type of database server.
type EngineKind uint8

// The databases that a member can run.
const (
	PostgreSQL EngineKind = iota
	OpenGauss
)

// String returns the name that is used in the configuration.
func (e EngineKind) String() string {
	switch e {
	case PostgreSQL:
		return "postgresql"
	case OpenGauss:
		return "opengauss"
	}
	return fmt.Sprintf("engine %d", e)
}

// MarshalText returns the same text as String.
func (e EngineKind) MarshalText() ([]byte, error) { return []byte(e.String()), nil }

// UnmarshalText accepts the common names of each engine, in any letter case.
func (e *EngineKind) UnmarshalText(text []byte) error {
	switch strings.ToLower(string(text)) {
	case "postgresql", "postgres", "pg":
		*e = PostgreSQL
	case "opengauss", "gaussdb", "og":
		*e = OpenGauss
	default:
		return fmt.Errorf("%q: want postgresql or opengauss", text)
	}
	return nil
}
