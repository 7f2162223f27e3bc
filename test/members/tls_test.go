// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package members

import (
	"bytes"
	"strings"
	"syscall"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/internal/testinfra/hostlab"
	"github.com/gausskit/gausskit/test/fixture"
)

// verifyingApp returns the configuration of an application that verifies the servers of openGauss.
func (s *site) verifyingApp(rootCert string, hosts ...*host) *pgx.ConnConfig {
	s.Helper()
	url := s.Replace(fixture.AppURL("Of_the_app1", 1, hosts...), "sslmode=disable", "sslmode=verify-full&sslrootcert="+rootCert)
	app, err := gausspgx.ParseConfig(url)
	s.Must(err)
	return app
}

// refusesPlainText checks that the application cannot log in without TLS.
func (s *site) refusesPlainText(primary *host) {
	s.Helper()
	app, err := gausspgx.ParseConfig(fixture.AppURL("Of_the_app1", 5, primary))
	s.Must(err)
	if _, err := pgx.ConnectConfig(s.Context(), app); err == nil || !strings.Contains(err.Error(), "pg_hba.conf") {
		s.Errorf("a login without TLS returned %v, want a refusal by pg_hba.conf", err)
	}
}

// renewCertificates adds a name to the certificates, and waits until the running primary presents it.
func (s *site) renewCertificates(rootCert string, primary *host) {
	s.Helper()
	for _, h := range s.Hosts {
		s.WriteFile(h.File, s.Replace(s.ReadFile(h.File), "  authority:", "  names: [orders.example]\n  authority:"), 0o644)
	}
	s.Signal(syscall.SIGHUP, s.Hosts...)
	app := s.verifyingApp(rootCert, primary)
	app.TLSConfig.ServerName = "orders.example"
	s.Exec(app, "SELECT 1")
}

// sendRow commits a row, and reads it on a standby. It checks whether the traffic between the servers shows the row, which is
// in upper case only there. The traffic of clients never may.
func (s *site) sendRow(standby *host, row string, readable bool) {
	s.Helper()
	capture := hostlab.Capture(s.T)
	s.Exec(s.app, "CREATE TABLE IF NOT EXISTS cards (body text)")
	s.Exec(s.app, "INSERT INTO cards VALUES (upper('"+row+"'))")
	s.AwaitOutput(standby, 0, strings.ToUpper(row), "sql", "-d", "orders", "TABLE cards")
	frames := capture()
	if bytes.Contains(frames, []byte(row)) {
		s.Errorf("the query with %q is readable on the network, want it encrypted", row)
	}
	if got := bytes.Contains(frames, []byte(strings.ToUpper(row))); got != readable {
		s.Errorf("%q is readable between the servers: got %t, want %t", row, got, readable)
	}
}
