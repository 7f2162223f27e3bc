// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package patroni

import (
	"cmp"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/internal/format/hba"
)

const hbaKey = "postgresql.pg_hba"

// rule is a line of pg_hba.conf.
type rule struct {
	kind, databases, users string
	address, network       string // network is empty if the address is a host name
	method                 string
	options                []string
}

// parseRule returns false for an empty or incomplete line.
func parseRule(line string) (rule, bool) {
	fields, _ := hba.Split(line) // the server accepts misplaced commas and quotes
	var f []string
	for _, field := range fields {
		f = append(f, field.Text())
	}
	if len(f) < 4 {
		return rule{}, false
	}
	r, rest := rule{kind: f[0], databases: f[1], users: f[2]}, f[3:]
	if r.kind != "local" && len(rest) > 1 {
		r.address = rest[0]
		r.network = network(rest[0], rest[1])
		rest = rest[1:]
		if net.ParseIP(rest[0]) != nil {
			rest = rest[1:]
		}
	}
	if len(rest) == 0 || (r.kind != "local" && r.address == "") {
		return rule{}, false
	}
	r.method, r.options = rest[0], rest[1:]
	return r, true
}

func lists(list, name string) bool { return slices.Contains(strings.Split(list, ","), name) }

func matches(list, name string) bool { return lists(list, name) || lists(list, "all") }

// clientCert returns how the rule verifies the client's certificate, or "" if it needs none.
func (r rule) clientCert() string {
	switch {
	case r.method == "cert", slices.Contains(r.options, "clientcert=verify-full"):
		return "verify-full"
	case slices.Contains(r.options, "clientcert=verify-ca"), slices.Contains(r.options, "clientcert=1"):
		return "verify-ca"
	}
	return ""
}

// mapsName reports whether the certificate may have another name than the user's.
func (r rule) mapsName() bool {
	return slices.ContainsFunc(r.options, func(o string) bool { return strings.HasPrefix(o, "map=") || o == "clientname=DN" })
}

// access derives the members' rule from the rules for Patroni's replication user. The members' rule
// goes to the top of pg_hba.conf, where it overrides the others, so it must be as strict as they are.
func (c *converter) access(file string) {
	lines, user := c.list(hbaKey), c.text(replication+"username")
	if len(lines) > 0 {
		c.note(hbaKey, "the rules stay in pg_hba.conf and keep working; from now on, change them in that file or move them to server.access")
	} else {
		lines = strings.Split(file, "\n")
	}
	superuser, login := cmp.Or(c.Config.Server.Superuser, "postgres"), "" // the method of the first rule that applies to the manager
	for _, line := range lines {
		r, ok := parseRule(line)
		switch {
		case !ok, r.kind != "local" && !matches(r.users, user):
		case r.kind == "local":
			if matches(r.databases, "postgres") && matches(r.users, superuser) {
				login = cmp.Or(login, r.method)
			}
		case r.method == "reject":
			c.rejected(r)
		case lists(r.databases, "replication"):
			c.admitted(r, user)
		}
	}
	networks := &c.Config.Replication.Networks
	slices.Sort(*networks)
	*networks = slices.Compact(*networks)
	if len(*networks) == 0 {
		c.note(hbaKey, "no rule names a network for replication; set replication.networks unless all members are in one subnet")
	}
	if !slices.Contains([]string{"peer", "ident", "trust"}, login) {
		c.note(hbaKey, "the manager cannot log in: make \"local all %s peer\" the first rule, and reload Patroni", superuser)
	}
}

// rejected converts a rule that rejects the replication user. The members' rule admits both
// replication connections and the database postgres.
func (c *converter) rejected(r rule) {
	everywhere := slices.Contains([]string{"all", "0.0.0.0/0", "::/0"}, r.network)
	switch {
	case !lists(r.databases, "replication") && !matches(r.databases, "postgres"):
	case r.kind == "hostnossl" && everywhere:
		c.requireTLS()
	case !everywhere:
		c.note(hbaKey, "the rule that rejects %s does not apply to the members' role; leave that address out of replication.networks", r.address)
	}
}

// admitted converts a rule that admits the replication user.
func (c *converter) admitted(r rule, user string) {
	to := &c.Config.Replication
	if r.network == "" {
		c.note(hbaKey, "a replication rule names the host %s; add that host's network to replication.networks", r.address)
	} else {
		to.Networks = append(to.Networks, r.network)
	}
	if r.kind == "hostssl" {
		c.requireTLS()
	}
	if r.kind == "hostgssenc" || !slices.Contains(strings.Fields("trust password md5 scram-sha-256 cert"), r.method) {
		c.note(hbaKey, "the members log in with a password instead of %s %s", r.kind, r.method)
	}
	switch verify := r.clientCert(); {
	case verify == "", to.ClientCert == "verify-full":
	case to.Params["sslcert"] == "" || to.Params["sslkey"] == "":
		c.fail(replication+"sslcert", "the replication rule for %s requires a client certificate; set sslcert and sslkey", r.address)
	case verify == "verify-ca":
		to.ClientCert = verify
	case r.mapsName():
		to.ClientCert = "verify-ca"
		c.note(hbaKey, "the members' rule verifies the issuer of the client certificate, but not its name, because it has no user name map")
	default:
		to.ClientCert, to.User = verify, user
		c.note(replication+"username",
			"the members use the role %s, because the client certificate has its name; the take-over grants it the functions that pg_rewind calls", user)
	}
}

// requireTLS raises the members' sslmode, which also restricts their rule to TLS connections.
func (c *converter) requireTLS() {
	if params := c.Config.Replication.Params; !strings.HasPrefix(params["sslmode"], "verify-") {
		params["sslmode"] = "require"
	}
}

// network returns the address of a pg_hba.conf rule as a CIDR block or keyword, or "" for a host
// name. The field after the address may be a netmask.
func network(address, next string) string {
	if mask := net.ParseIP(next); mask != nil {
		if !strings.Contains(next, ":") {
			mask = mask.To4()
		}
		if ones, bits := net.IPMask(mask).Size(); bits != 0 {
			address += "/" + strconv.Itoa(ones)
		}
	}
	if _, _, err := net.ParseCIDR(address); err != nil && !slices.Contains([]string{"all", "samehost", "samenet"}, address) {
		return ""
	}
	return address
}
