// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// requiresTLS reports whether the members connect to each other only with TLS. GSSAPI encryption
// takes the place of TLS if it is required.
func (r Replication) requiresTLS() bool {
	return slices.Contains([]string{"require", "verify-ca", "verify-full"}, r.Params["sslmode"]) && r.Params["gssencmode"] != "require"
}

const (
	requireAuth = "require_auth"
	// requireAuthSince is the first major version whose libpq has that parameter.
	requireAuthSince = 16
)

// loginParams returns Params with the default of require_auth.
func (r Replication) loginParams() map[string]string {
	params := map[string]string{}
	if !strings.HasPrefix(r.Params["sslmode"], "verify-") {
		params[requireAuth] = "!password"
	}
	maps.Copy(params, r.Params)
	return params
}

// memberRules returns the pg_hba.conf rules for the manager and the members. A server without TLS
// keeps the plain rule even if the members require TLS: a proxy may terminate it, or the sslmode may
// be meant for the source of a standby cluster.
func (c Config) memberRules(serverTLS bool) []string {
	r := c.Replication
	kind, options := "host", ""
	if r.ClientCert != "" {
		kind, options = "hostssl", " clientcert="+r.ClientCert
	} else if serverTLS && r.requiresTLS() {
		kind = "hostssl"
	}
	lines := []string{fmt.Sprintf("local all %s peer map=gausskit", c.Superuser)}
	for _, n := range r.Networks {
		// Queries and pg_rewind use database postgres, or template1 if that is missing. All other
		// connections are replication connections.
		lines = append(lines, fmt.Sprintf("%s replication,%s,%s %s %s scram-sha-256%s", kind, defaultDatabase, fallbackDatabase, r.User, n, options))
	}
	if r.ClientCert != "" {
		// The role can read every file, so a later rule for all users must not admit it without a certificate.
		lines = append(lines, fmt.Sprintf("host all,replication %s all reject", r.User))
	}
	return lines
}

func (r Replication) validateClientCert(v *problems) {
	const field = "Replication.ClientCert"
	switch {
	case r.ClientCert == "":
	case r.ClientCert != "verify-ca" && r.ClientCert != "verify-full":
		v.add(field, "%q: want verify-ca or verify-full", r.ClientCert)
	case !r.requiresTLS():
		v.add(field, "needs TLS between the members: set the replication parameter sslmode to require, verify-ca or verify-full")
	case r.Params["sslcert"] == "" || r.Params["sslkey"] == "":
		v.add(field, "needs the certificate that this member presents: set the replication parameters sslcert and sslkey")
	}
}

// lockouts reports the changes from one set of server settings to the next after which no member
// could connect to the server.
func (r Replication) lockouts(before, next map[string]string) (found []string) {
	needsTLS := r.ClientCert != "" || (r.requiresTLS() && isOn(before["ssl"]))
	if needsTLS && !isOn(next["ssl"]) {
		found = append(found, fmt.Sprintf("ssl must be on, because the members connect with sslmode=%s", r.Params["sslmode"]))
	}
	if r.ClientCert != "" && next["ssl_ca_file"] == "" {
		found = append(found, "ssl_ca_file must be set, because the server verifies the members' client certificates")
	}
	return found
}
