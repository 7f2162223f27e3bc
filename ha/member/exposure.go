// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"net"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/internal/format/guc"
	"github.com/gausskit/gausskit/internal/format/hba"
)

// Exposures reports what the configuration lets others on the network read or imitate, and secrets that
// serve several purposes. It does not read the server's own configuration files.
func (c *Config) Exposures() []*Problem {
	if c.Witness {
		return nil
	}
	k := &checker{c: c}
	host, _ := splitAddress(c.Address)
	if !isLoopback(host) || (c.Server.Listen != "" && !isLoopback(c.Server.Listen)) {
		k.exposedDatabase()
	}
	if host, _ := splitAddress(c.HTTP.address()); c.HTTP.Listen != off && !isLoopback(host) {
		clients := c.HTTP.Clients
		hasToken := slices.ContainsFunc(clients, func(c Client) bool { return !c.Token.IsZero() })
		hasReader := c.HTTP.OpenRead || slices.ContainsFunc(clients, func(c Client) bool { return c.ReadOnly })
		k.add(hasToken && !c.requiresHTTPS(), "http", "the API accepts tokens without TLS")
		k.add(hasToken && !hasReader, "http.clients", "every token allows all operations; give monitoring a client with readOnly: true")
		k.add(c.HTTP.OpenRead, "http.openRead", "the status and the metrics are readable without a token")
	}
	k.exposedStore()
	return k.list
}

func isLoopback(host string) bool { return host == "localhost" || net.ParseIP(host).IsLoopback() }

func (k *checker) exposedDatabase() {
	c, values := k.c, k.c.ServerValues()
	encrypts, _ := guc.Bool(values.Parameters["ssl"]) // the default is off
	encrypts = encrypts || c.TLS.enabled()
	switch {
	case !encrypts:
		k.add(true, "tls", "not set, so queries and replicated rows are sent in clear text, unless the server's own files turn ssl on")
	case c.TLS.Optional:
		k.add(true, "tls.optional", "members neither require TLS nor verify each other; remove the key once all members have tls")
	default:
		k.add(!strings.HasPrefix(c.replicationParams()["sslmode"], "verify-"), "replication", "members do not verify each other's certificates")
	}
	k.add(encrypts && c.product().copiesInClearText, "engine", "gs_ctl copies a database to a member in clear text, even with TLS")
	k.add(c.TLS.enabled() && c.sharesStorage(), "tls",
		"does not cover DMS and DSS, which send data pages between the hosts in clear text; openGauss 6.0 cannot encrypt them")
	k.add(c.TLS.enabled() && c.groupFile() != "" && !c.encryptsGroup(), serverParameter+"dcf_ssl", "is not on, so DCF sends the WAL in clear text")
	for _, line := range values.Access {
		if rule, ok := hba.Parse(line); ok && rule.AdmitsRemote() {
			k.add(rule.Method() == "trust", "server.access", "%q admits clients without a password", rule)
			k.add(encrypts && !rule.RequiresEncryption(), "server.access", "%q admits clients without TLS; use hostssl", rule)
		}
	}
}

func (k *checker) exposedStore() {
	s := &k.c.Store
	if s.TLS != (TLS{}) {
		return
	}
	k.add(slices.ContainsFunc(s.Endpoints, func(endpoint string) bool {
		host, _ := splitAddress(strings.TrimPrefix(endpoint, "http://"))
		return !strings.HasPrefix(endpoint, "https://") && !isLoopback(host)
	}), "store.endpoints", "the connections to etcd are not encrypted")
	if s.Embedded != nil && len(s.Embedded.Peers) > 1 {
		secret, _ := k.c.storeSecret(s, "store")
		k.add(sameSecret(secret, k.c.Replication.Password), "store.embedded.secret", "the replication password also gives full access to the store")
		k.add(!s.Embedded.AcceptedSecret.IsZero(), "store.embedded.acceptedSecret",
			"a second secret gives full access to the store; remove the key once all hosts use the new one")
	}
}

func sameSecret(a, b Secret) bool {
	first, _ := readRegularFile(a.File, maxFile) // a check does not require the secrets
	second, _ := readRegularFile(b.File, maxFile)
	return a == b || (len(first) > 0 && strings.TrimSpace(string(first)) == strings.TrimSpace(string(second)))
}
