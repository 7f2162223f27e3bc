// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"errors"
	"fmt"
	"os"

	"github.com/jackc/pgx/v5"
)

// ParseConfig reads a list of keywords and values that stands on its own: variables that
// are set for psql are not meant for us, and a wrong one would look like a server
// that does not answer. Verifies says that its sslmode wants an authority.
func ParseConfig(conninfo string, verifies bool) (*pgx.ConnConfig, error) {
	known := "connect_timeout=0 target_session_attrs=any require_auth='' channel_binding=prefer " +
		"min_protocol_version='' max_protocol_version='' sslnegotiation=postgres sslcertmode=allow "
	// Receivers and tools do without the certificates of the environment, too. Where a mode
	// wants an authority and names none, that of the environment is the only one that is known.
	if os.Getenv("PGSSLROOTCERT") != "" && !verifies {
		known += "sslrootcert='' "
	}
	if os.Getenv("PGSSLCERT") != "" || os.Getenv("PGSSLKEY") != "" {
		known += "sslcert='' sslkey='' "
	}
	if os.Getenv("PGSERVICE") != "" {
		// pgx reads the service before it looks at anything else, and cannot be told
		// that there is none: so it gets an empty one.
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
	cfg, err := pgx.ParseConfig(known + conninfo) // the last one wins
	if err != nil {
		return nil, fmt.Errorf("connection: %w", err)
	}
	cfg.ValidateConnect = nil
	clear(cfg.RuntimeParams) // PGOPTIONS, PGTZ and their like
	return cfg, nil
}
