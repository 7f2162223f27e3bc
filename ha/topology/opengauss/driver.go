// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package opengauss is the [topology.Driver] for openGauss.
//
// Probes use only SQL and need a user with MONADMIN. Detaching and repointing a standby need
// SYSADMIN. All other operations run gs_ctl or gs_guc and need [topology.Hosts]. The driver probes
// but never changes main standbys, DCF group members and members of shared-storage clusters.
package opengauss

import (
	"errors"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/internal/pgsql"
)

// Config configures a [Driver]. TLS and the database name come from libpq's environment variables.
type Config struct {
	// Credentials is the login. Empty fields come from PGUSER, PGPASSWORD and the password file.
	Credentials topology.Credentials
	// Hosts runs gs_ctl and gs_guc. Its environment needs GAUSSHOME and LD_LIBRARY_PATH, unless the
	// remote shell sets them.
	Hosts topology.Hosts
}

// Driver implements [topology.Lifecycle], [topology.Switcher] and [topology.HostFencer] for openGauss.
//
// The server locks an account after ten failed logins. After a rejected login, the driver therefore
// waits 5 s before it tries the same password again, and doubles that pause each time.
type Driver struct {
	pool  pgsql.Pool
	hosts topology.Hosts
}

// New returns a driver. It opens no connection.
func New(cfg Config) *Driver {
	return &Driver{
		pool:  pgsql.Pool{Credentials: cfg.Credentials, Configure: configure, Classify: classify, NoPassword: gausspgx.ErrNoPassword, Backoff: true},
		hosts: cfg.Hosts,
	}
}

func configure(cfg *pgconn.Config) error {
	// Leave application_name unset, so that the session inherits the server's configured value. That
	// value is the name that the server uses as a standby.
	delete(cfg.RuntimeParams, "application_name")
	return gausspgx.Configure(cfg, gausspgx.Options{Methods: append(gausspgx.DefaultMethods(), gausspgx.MethodMD5)})
}

func classify(err error) topology.Failure {
	if downgrade, ok := errors.AsType[*gausspgx.DowngradeError](err); ok && downgrade.Method == gausspgx.MethodPassword {
		return topology.Foreign // only PostgreSQL requests a cleartext password, for example for LDAP
	}
	for _, denied := range []error{gausspgx.ErrNoPassword, gausspgx.ErrDowngrade, gausspgx.ErrChallenge} {
		if errors.Is(err, denied) {
			return topology.Denied
		}
	}
	if refused, ok := errors.AsType[*gausspgx.RefusedError](err); ok {
		if refused.Err.Code == "57P03" {
			return topology.Unavailable
		}
		return topology.Denied
	}
	return ""
}

// Kinds returns [topology.OpenGauss].
func (d *Driver) Kinds() []topology.Kind { return []topology.Kind{topology.OpenGauss} }

// Close closes all connections.
func (d *Driver) Close() error { return d.pool.Close() }

// Supports implements [topology.Operator].
func (d *Driver) Supports(op topology.Operation, m topology.Member) bool {
	switch {
	case m.Group != nil, m.Role == topology.MainStandby:
		return false
	case op == topology.OpFollow:
		return m.Role != topology.Primary
	case op == topology.OpDetach:
		return !holdsReplay(m)
	case op == topology.OpWaitApplied:
		return true
	}
	return pgsql.HasHost(d.hosts, m)
}
