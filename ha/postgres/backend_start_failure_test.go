// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres_test

import (
	"errors"
	"net"
	"path/filepath"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestForkFailureBeforeTheStartupMessage covers the case in which a server that cannot fork a
// backend closes the connection before the client has sent anything.
func TestForkFailureBeforeTheStartupMessage(t *testing.T) {
	l, err := net.Listen("unix", filepath.Join(tempDir(t), "s"))
	testkit.Must(t, err)
	defer l.Close()
	closed := make(chan error, 1)
	go func() {
		conn, err := l.Accept()
		if err == nil {
			_, err = conn.Write([]byte("Ecould not fork new process for connection: Resource temporarily unavailable\n\x00"))
			err = errors.Join(err, conn.Close())
		}
		closed <- err
	}()
	raw, err := net.Dial("unix", l.Addr().String())
	testkit.Must(t, err)
	defer raw.Close()
	testkit.Must(t, <-closed)
	conn, err := postgres.HearRefusal(t.Context(), nil, raw)
	testkit.Must(t, err)
	_, err = conn.Write([]byte("a startup message"))
	var refusal *pgconn.PgError
	if !errors.As(err, &refusal) || refusal.Message != "could not fork new process for connection: Resource temporarily unavailable" {
		t.Errorf("heard %v; want the server's message about the failed fork", err)
	}
}
