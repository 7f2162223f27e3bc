// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"errors"
	"fmt"
	"os"

	"github.com/jackc/pgx/v5"
)

// ParseConfig parses a keyword/value connection string, ignoring environment variables. Variables
// set for psql are not meant for the engine, and a wrong value would make the server appear
// unresponsive. Pass verifies=true if the sslmode requires a CA certificate.
func ParseConfig(conninfo string, verifies bool) (*pgx.ConnConfig, error) {
	known := "connect_timeout=0 target_session_attrs=any require_auth='' channel_binding=prefer " +
		"min_protocol_version='' max_protocol_version='' sslnegotiation=postgres sslcertmode=allow "
	// Ignore certificates named in environment variables, as WAL receivers and tools do.
	// PGSSLROOTCERT is used only if the sslmode needs a CA certificate and none is configured.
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
