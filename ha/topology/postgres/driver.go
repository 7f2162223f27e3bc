// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package postgres is the [topology.Driver] for PostgreSQL.
//
// Probes support PostgreSQL 12 and later and need the role pg_monitor. Operations need PostgreSQL 13
// or later and a superuser. A failover uses only SQL. Starting, stopping, rejoining and rebuilding a
// server need [topology.Hosts].
package postgres

import (
	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/internal/pgsql"
)

// Config configures a [Driver]. TLS and the database name come from libpq's environment variables.
type Config struct {
	// Credentials is the login. Empty fields come from PGUSER, PGPASSWORD and the password file.
	Credentials topology.Credentials
	Hosts       topology.Hosts
}

// Driver implements [topology.Lifecycle], [topology.Reconnector] and [topology.HostFencer] for PostgreSQL.
type Driver struct {
	pool  pgsql.Pool
	hosts topology.Hosts

	savedWALSize int64
}

// New returns a driver. It opens no connection.
func New(cfg Config) *Driver {
	return &Driver{pool: pgsql.Pool{Credentials: cfg.Credentials}, hosts: cfg.Hosts, savedWALSize: pgsql.SavedWALSize}
}

// Kinds returns [topology.PostgreSQL].
func (d *Driver) Kinds() []topology.Kind { return []topology.Kind{topology.PostgreSQL} }

// Close closes all connections.
func (d *Driver) Close() error { return d.pool.Close() }

// Supports implements [topology.Operator].
func (d *Driver) Supports(op topology.Operation, m topology.Member) bool {
	switch op {
	case topology.OpStart, topology.OpStop, topology.OpRejoin, topology.OpRebuild:
		return pgsql.HasHost(d.hosts, m)
	case topology.OpDetach, topology.OpFollow:
		// Before version 13, a change of primary_conninfo needs a restart.
		return major(m.Version) >= 13 && m.Role != topology.Primary
	}
	return true
}
