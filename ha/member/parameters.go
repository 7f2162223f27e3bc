// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/params"
	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/format/hba"
)

// parametersFile returns the file in which the member saves the cluster's parameters and rules.
func (c *Config) parametersFile() string {
	return filepath.Join(c.runDir(), "cluster-parameters.json")
}

// ownParameters returns server.parameters together with the parameters that other keys imply.
func (c *Config) ownParameters() map[string]string { return c.withTLSParameters(c.Server.Parameters) }

func (c *Config) ownValues() params.Set {
	return params.Set{Parameters: c.ownParameters(), Access: c.Server.Access}
}

// ServerValues returns the parameters and pg_hba.conf rules of the member's server: the cluster's
// values that the member last applied, overridden by those in c. It does not need the store.
func (c *Config) ServerValues() params.Set {
	saved, _ := params.Saved(c.parametersFile()) // the running member logs the error, and reads the store instead
	values := saved.Under(c.ownValues())
	values.Parameters = c.backups().WithArchiving(values.Parameters)
	return values
}

// engineOptions holds what a running member adds to the configuration of its engine.
type engineOptions struct {
	startHook  func(context.Context, func() error) error
	rejoinHook func(context.Context)
}

// parameterAgent connects a [params.Agent] to the engine, which is created before the agent.
type parameterAgent struct {
	*params.Agent
	adopts bool // the server was already running, so nothing may delay its adoption
}

func (p *parameterAgent) awaitValues(ctx context.Context) {
	if !p.adopts {
		p.AwaitValues(ctx)
	}
}

func (p *parameterAgent) engineOptions() engineOptions {
	return engineOptions{rejoinHook: p.awaitValues, startHook: func(ctx context.Context, start func() error) error {
		p.awaitValues(ctx)
		return p.Start(ctx, start)
	}}
}

// newParameterAgent must be called before the node starts.
func (m *Member) newParameterAgent(store dcs.Store, adopts bool) (err error) {
	c := m.Config()
	m.parameters.adopts = adopts
	m.parameters.Agent, err = params.NewAgent(params.AgentConfig{
		Cluster: c.Cluster, Member: c.Name, Store: store, Server: reviewingEngine{m.engine, m}, File: c.parametersFile(), Own: c.ownValues(),
		Allow: func() []string { return m.Config().Server.AllowFromCluster }, Logger: m.log.Logger,
	})
	return err
}

// reviewingEngine adapts the member's engine to the [params.Server] interface.
type reviewingEngine struct {
	Engine
	member *Member
}

// gaussReviewer is an engine of openGauss, with or without shared storage.
type gaussReviewer interface {
	Review(ctx context.Context, parameters map[string]string, rules, changed []string) (restart []string, err error)
}

// configPrefix matches the part of an engine's validation error that names a Go field.
var configPrefix = regexp.MustCompile(`^\w+: config: \w+: `) // read-only

func (e reviewingEngine) Review(ctx context.Context, s params.Set, changed []string) (r params.Review) {
	if e.member.node.Status().State == ha.StateShadow {
		return params.Review{Problems: []string{"the member is in shadow mode, so another tool configures its server"}}
	}
	var err error
	c := e.member.Config()
	s.Parameters = c.backups().WithArchiving(s.Parameters)
	switch engine := e.Engine.(type) {
	case *postgres.Engine:
		r.Restart, r.Overridden, err = engine.Review(ctx, s.Parameters, s.Access, changed)
	case gaussReviewer:
		r.Restart, err = engine.Review(ctx, s.Parameters, s.Access, changed)
		r.Hidden = c.hiddenByFile(s.Access)
	}
	if c.hasRepository() {
		r.Overridden = append(r.Overridden, slices.DeleteFunc(slices.Clone(changed), func(name string) bool { return !restore.IsArchiveSetting(name) })...)
		r.Restart = slices.DeleteFunc(r.Restart, restore.IsArchiveSetting)
	}
	for _, line := range lines(err) {
		r.Problems = append(r.Problems, configPrefix.ReplaceAllString(line, ""))
	}
	return r
}

// hiddenByFile describes the lines of an openGauss pg_hba.conf that stay above a new rule and match some
// of its connections. The engine inserts a rule above the first line that matches all of them.
func (c *Config) hiddenByFile(rules []string) (found []string) {
	text, err := os.ReadFile(filepath.Join(c.DataDir, "pg_hba.conf"))
	if err != nil {
		return nil // the member has no data yet
	}
	current := c.ServerValues().Access
	managed := map[string]bool{}
	for _, rule := range current {
		r, _ := hba.Parse(rule)
		managed[r.String()] = true
	}
	account, _ := c.host().account() // the engine has already found it
	for _, rule := range rules {
		added, ok := hba.Parse(rule)
		if !ok || slices.Contains(current, rule) {
			continue
		}
		for line := range strings.Lines(string(text)) {
			first, ok := hba.Parse(line)
			if !ok || first.IsInitdbDefault() || first.IsOnlyFor(account.Name, cmp.Or(c.Replication.User, "gausskit"), hba.OpeningUser) {
				continue
			}
			if managed[first.String()] {
				continue
			}
			if first.Covers(added) {
				break
			}
			if first.Hides(added) {
				found = append(found, fmt.Sprintf("%q may not apply to connections that match %q, which is already in pg_hba.conf", added, first))
			}
		}
	}
	return found
}

// contradictions reports configuration keys that do not prevent startup but cannot work as intended.
func (k *checker) contradictions() {
	host, _ := splitAddress(k.c.Address)
	addr, err := netip.ParseAddr(host)
	k.add(err == nil && addr.IsUnspecified(), "address",
		"other members cannot connect to %s; use this host's address, and set server.listen to listen on all addresses", host)
	if p := k.c.tlsCheck().obstacle(context.Background()); p != nil {
		k.list = append(k.list, p)
	}
	if k.c.Settings.Durability.Quorum {
		for _, p := range k.c.durabilityWarnings() {
			k.add(p.Key == serverParameter+"synchronous_commit", p.Key, "%s", p.Text)
		}
	}
}

// postgresParameters uses PostgreSQL to validate the parameters. It does nothing if PostgreSQL is
// not installed.
func (k *checker) postgresParameters() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	c := *k.c
	if _, err := os.Stat(c.issuedFile()); err != nil && c.TLS.enabled() { // the manager creates it before the server needs it
		c.TLS = ClusterTLS{}
		c.Replication.Params = nil
		c.Replication.ClientCert = ""
	}
	cfg, values := c.postgres(), c.ServerValues()
	cfg.Parameters, cfg.Access = values.Parameters, values.Access
	cfg.Env, _ = readEnv[postgres.Secret](k.c.host()) // the secrets need not exist on the host that checks the file
	if err := cfg.CheckParameters(ctx); cfg.BinDir != "" || !errors.Is(err, postgres.ErrNoPostgres) {
		k.take(err, engineKeys)
	}
}
