// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/member"
)

// driver is the value of "gausskit dsn --driver". No one string suits all drivers: libpq needs parameters to notice a
// lost host, and Go's drivers send those to the server, which rejects them.
type driver string

const (
	driverLibpq driver = "libpq"
	driverJDBC  driver = "jdbc"
	driverGo    driver = "go"
)

func (d driver) validate() error {
	if !slices.Contains([]driver{"", driverLibpq, driverJDBC, driverGo}, d) {
		return fmt.Errorf("--driver %q: want libpq, jdbc or go", string(d))
	}
	return nil
}

// libpqTimeouts end a connection about 3 s after its host is lost, but never a long query. PostgreSQL's libpq knows all
// of them from version 12 on, and openGauss's from 5.0 on (fe-connect.cpp: PQconninfoOptions).
const libpqTimeouts = "tcp_user_timeout=3000 keepalives_idle=1 keepalives_interval=1 keepalives_count=3"

// format returns a driver's connection string as keywords and values, and as a URI. JDBC has only the second form.
func (d driver) format(dsn member.DSN, openGauss bool) (text, uri string) {
	switch d {
	case driverLibpq:
		options := libpqTimeouts
		if !dsn.Writable {
			options = "connect_timeout=2 " + options
		}
		separator := "?"
		if strings.Contains(dsn.URI(), "?") {
			separator = "&"
		}
		return dsn.String() + " " + options, dsn.URI() + separator + strings.ReplaceAll(options, " ", "&")
	case driverJDBC:
		uri = jdbcURL(dsn, openGauss)
		return uri, uri
	}
	if d.verifiesOnlyCA(dsn, openGauss) {
		weaken := strings.NewReplacer(" sslmode=verify-full sslrootcert=", " sslmode=verify-ca sslrootcert=", "sslmode=verify-full&", "sslmode=verify-ca&")
		return weaken.Replace(dsn.String()), weaken.Replace(dsn.URI())
	}
	return dsn.String(), dsn.URI()
}

// verifiesOnlyCA reports whether the driver cannot verify the server's name. openGauss's Go driver takes the whole
// list of hosts for that name (ssl.go: configTLS).
func (d driver) verifiesOnlyCA(dsn member.DSN, openGauss bool) bool {
	return d == driverGo && openGauss && dsn.RootCert != "" && len(dsn.Addresses) > 1
}

const onlyCAAdvice = "note: the string has sslmode=verify-ca, because openGauss's Go driver cannot verify the names of several hosts. " +
	"It accepts any certificate of that authority; with pgx, use verify-full."

// jdbcURL names openGauss's driver for its servers, because PostgreSQL's cannot log in with sha256. The server type
// "master" is the one that both accept (HostRequirement.java).
func jdbcURL(dsn member.DSN, openGauss bool) string {
	escape := func(text string) string { return strings.ReplaceAll(url.QueryEscape(text), "+", "%20") }
	var options []string
	if dsn.User != "" {
		options = append(options, "user="+escape(dsn.User))
	}
	// A server without peers has the role Normal, which openGauss's driver does not accept as a master (ConnectionFactoryImpl.java).
	if dsn.Writable && (!openGauss || len(dsn.Addresses) > 1) {
		options = append(options, "targetServerType=master", "hostRecheckSeconds=1")
	}
	options = append(options, "connectTimeout=2", "socketTimeout=10", "tcpKeepAlive=true")
	if dsn.RootCert != "" {
		options = append(options, "sslmode=verify-full", "sslrootcert="+strings.ReplaceAll(escape(dsn.RootCert), "%2F", "/"))
	}
	scheme := "postgresql"
	if openGauss {
		scheme = "opengauss"
	}
	return fmt.Sprintf("jdbc:%s://%s/%s?%s", scheme, strings.Join(dsn.Addresses, ","), escape(dsn.Database), strings.Join(options, "&"))
}

// runsOpenGauss reports whether a member has observed an openGauss server.
func runsOpenGauss(s *ha.ClusterStatus) bool {
	return slices.ContainsFunc(s.Members, func(m ha.MemberReport) bool { return m.Status.ServerProduct == "openGauss" })
}

// lostHostAdvice returns what the user must know about a string for a cluster, or "".
func (d driver) lostHostAdvice() string {
	switch d {
	case "":
		return "With this string, a client hangs for minutes if the primary's host is lost. Add --driver libpq, jdbc or go."
	case driverJDBC:
		return "socketTimeout detects a lost host. It is in seconds, and must exceed your longest query."
	case driverGo:
		return "To survive a lost host, pgx needs a timeout for each query, and openGauss's Go driver needs gausskit proxy."
	}
	return ""
}
