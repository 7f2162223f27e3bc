// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"net/url"
	"os/exec"
	"strconv"
	"strings"
)

// DSN describes a database connection. It never contains a password.
type DSN struct {
	// Addresses are the servers to try, as host:port. A host that starts with a slash is the directory
	// of a Unix socket.
	Addresses []string `json:"addresses"`
	Database  string   `json:"database,omitempty"`
	User      string   `json:"user,omitempty"`
	// Writable makes the client skip the servers that do not accept writes.
	Writable bool `json:"writable"`
	// RootCert is the file with the CA certificates. If it is set, the client requires TLS and verifies the server.
	RootCert string `json:"rootCert,omitempty"`
}

// String returns the connection string in libpq's keyword/value format.
func (d DSN) String() string {
	var hosts, ports, words []string
	for _, address := range d.Addresses {
		host, port := splitAddress(address)
		hosts, ports = append(hosts, host), append(ports, strconv.Itoa(port))
	}
	for _, pair := range append([][2]string{{"host", strings.Join(hosts, ",")}, {"port", strings.Join(ports, ",")}, {"dbname", d.Database}, {"user", d.User}},
		d.options()...) {
		if strings.ContainsAny(pair[1], " \t\n\v\f\r'\\") {
			pair[1] = "'" + strings.NewReplacer(`\`, `\\`, `'`, `\'`).Replace(pair[1]) + "'"
		}
		if pair[1] != "" {
			words = append(words, pair[0]+"="+pair[1])
		}
	}
	return strings.Join(words, " ")
}

// URI returns the connection string as a postgresql:// URI.
func (d DSN) URI() string {
	var query []string
	for _, pair := range d.options() { // libpq does not read a plus sign as a space
		query = append(query, pair[0]+"="+strings.NewReplacer("+", "%20", "%2F", "/").Replace(url.QueryEscape(pair[1])))
	}
	u := url.URL{Scheme: "postgresql", Host: strings.Join(d.Addresses, ","), Path: "/" + d.Database, RawQuery: strings.Join(query, "&")}
	if d.User != "" {
		u.User = url.User(d.User)
	}
	return u.String()
}

func (d DSN) options() (pairs [][2]string) {
	if d.Writable { // without a timeout, a lost host blocks the client for minutes
		pairs = [][2]string{{"target_session_attrs", "read-write"}, {"connect_timeout", "2"}}
	}
	if d.RootCert != "" {
		pairs = append(pairs, [2]string{"sslmode", "verify-full"}, [2]string{"sslrootcert", d.RootCert})
	}
	return pairs
}

// LocalDSN returns the superuser's connection to this member's server on its Unix socket. It needs no
// password, and works for the server's operating system user. With PostgreSQL it also works for root.
func (c *Config) LocalDSN() DSN { return c.host().dsn() }

// SQLClient returns the command that runs psql, or gsql for openGauss, with the given connection and
// further arguments. The caller connects its input and output, and runs it. If the connection's user
// is listed in setup.roles, psql gets that role's password unless PGPASSWORD is set. gsql gets it
// if the arguments give a statement or a file. The command's Stdin is then set, and must be kept.
// For root, gsql runs as the server's user, and so does a psql that this user could replace.
func (c *Config) SQLClient(ctx context.Context, to DSN, args ...string) (*exec.Cmd, error) {
	return c.sqlClient().command(ctx, to, args...)
}
