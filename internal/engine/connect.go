// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"errors"
	"fmt"
	"os"

	"github.com/jackc/pgx/v5"
)

// ParseConfig parses a keyword/value connection string and ignores the environment. Variables set
// for psql are not meant for the engine, and a wrong one would make the server appear unresponsive.
// The verifies argument indicates that the sslmode requires a certificate authority.
func ParseConfig(conninfo string, verifies bool) (*pgx.ConnConfig, error) {
	known := "connect_timeout=0 target_session_attrs=any require_auth='' channel_binding=prefer " +
		"min_protocol_version='' max_protocol_version='' sslnegotiation=postgres sslcertmode=allow "
	// WAL receivers and tools ignore the environment's certificates too. The exception is an sslmode
	// that needs a CA certificate when none is configured: the one from the environment is then used.
	if os.Getenv("PGSSLROOTCERT") != "" && !verifies {
		known += "sslrootcert='' "
	}
	if os.Getenv("PGSSLCERT") != "" || os.Getenv("PGSSLKEY") != "" {
		known += "sslcert='' sslkey='' "
	}
	if os.Getenv("PGSERVICE") != "" {
		// pgx reads the service before anything else and cannot be told to skip it, so give it an
		// empty service definition.
		r, w, err := os.Pipe()
		if err != nil {
			return nil, fmt.Errorf("connection: %w", err)
		}
		defer r.Close()
		_, err = w.WriteString("[gausskit]\n")
		if err := errors.Join(err, w.Close()); err != nil {
			return nil, fmt.Errorf("connection: %w", err)
		}
		known += fmt.Sprintf("service=gausskit servicefile=/dev/fd/%d ", r.Fd())
	}
	cfg, err := pgx.ParseConfig(known + conninfo) // if a keyword is repeated, the last value wins
	if err != nil {
		return nil, fmt.Errorf("connection: %w", err)
	}
	cfg.ValidateConnect = nil
	clear(cfg.RuntimeParams) // from PGOPTIONS, PGTZ and similar
	return cfg, nil
}
