// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package server

import (
	"net"
	"net/netip"
	"os/user"
	"slices"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/internal/format/hba"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/sql"
	"github.com/gausskit/gausskit/replconn"
)

// Client authentication, as in auth.cpp (ClientAuthentication), hba.cpp (hba_getauthmethod,
// check_hba) and postinit.cpp (process_startup_options).

// tools are the application names of openGauss's own programs.
var tools = []string{"gs_ctl", "cm_agent", "gs_rewind", "gs_clean", "OM"}

func (c *client) isTool() bool {
	return slices.Contains(tools, c.args["application_name"]) || strings.Contains(c.args["options"], "remotetype=internaltool")
}

// admit returns the authentication method for a client; "trust" means none.
func (c *client) admit(name string, initial, tool bool) (method string, err error) {
	if c.args["replication"] == "hadr_main_standby" && !c.local {
		if method = c.s.mainMethod(); method == "reject" {
			return "", sql.Errorf("28000", "pg_hba.conf rejects replication connection for host %q, user %q", c.peer(), name)
		}
		return method, nil
	}
	if c.replicates() && (c.local || c.isInternal()) {
		return "trust", nil // for any user name
	}
	if method, err = c.method(name); err != nil {
		return "", err
	}
	loopback := c.local || isLoopback(c.peer())
	refuse := func(format string, args ...any) (string, error) { return "", sql.Errorf("28000", format, args...) }
	switch {
	case method == "reject" && c.replicates():
		return refuse("no pg_hba.conf entry for replication connection from host %q, user %q", c.peer(), name)
	case method == "reject":
		return refuse("no pg_hba.conf entry for host %q, user %q, database %q", c.peer(), name, c.args["database"])
	case c.local && method == "trust" && !(initial && c.isOf(name)):
		method = "sha256"
	case !c.local && method == "trust" && !tool && !loopback:
		return refuse("Forbid remote connection with trust method!")
	case !c.local && method == "trust" && !tool:
		method = "sha256"
	case method != "trust" && initial && !loopback:
		return refuse("Forbid remote connection with initial user.")
	case method != "trust" && method != "sha256" && method != "md5":
		return "", sql.Errorf(sql.CodeUnsupported, "authentication method %s is not supported by the simulated server", method)
	}
	switch {
	case !tool:
	case !c.local && !c.isInternal() && !(c.args["application_name"] == "gs_ctl" && c.replicates()):
		return refuse("Forbid remote connection via internal maintenance tools.")
	case !initial:
		return "", sql.Errorf("0LP01", "Inner maintenance tools only for the initial user.")
	}
	return method, nil
}

// isLoopback imitates IsLoopBackAddr, which accepts only 127.0.0.1 and ::1. The rest of 127.0.0.0/8
// counts as remote.
func isLoopback(a netip.Addr) bool { return a.String() == "127.0.0.1" || a.String() == "::1" }

// isOf reports whether the peer of a Unix socket belongs to the named operating system user.
func (c *client) isOf(name string) bool {
	conn, ok := c.conn.(*net.UnixConn)
	if !ok {
		return false
	}
	uid, err := peerUID(conn)
	if err != nil {
		return false
	}
	u, err := user.LookupId(strconv.Itoa(uid))
	return err == nil && u.Username == name
}

// isInternal imitates is_node_internal_connection. It reports whether the client's address equals
// the address that the client connected to, or appears in a replication channel setting.
func (c *client) isInternal() bool {
	from := c.peer().String()
	if to, err := netip.ParseAddrPort(c.conn.LocalAddr().String()); err == nil && to.Addr().Unmap().String() == from {
		return true
	}
	for _, prefix := range []string{"replconninfo", "cross_cluster_replconninfo"} {
		for n := 1; n <= replconn.SlotsPerKind; n++ {
			if strings.Contains(c.s.cfg.text(prefix+strconv.Itoa(n)), from) {
				return true
			}
		}
	}
	return false
}

func (c *client) peer() netip.Addr {
	if a, err := netip.ParseAddrPort(c.conn.RemoteAddr().String()); err == nil {
		return a.Addr().Unmap()
	}
	return netip.Addr{}
}

// method finds the matching rule in pg_hba.conf.
func (c *client) method(user string) (string, error) {
	h, err := conf.OpenHBA(c.s.dir.Path("pg_hba.conf"))
	if err == nil {
		err = h.Err()
	}
	if err != nil {
		return "", sql.Errorf("F0000", "could not load pg_hba.conf: %v", err)
	}
	for _, r := range h.Rules() {
		if c.matches(r, user) {
			return r.Method, nil
		}
	}
	return "reject", nil
}

func (c *client) matches(r conf.HBARule, user string) bool {
	switch {
	case c.local != (r.Type == "local"), r.Type == "hostssl" && !c.tls, r.Type == "hostnossl" && c.tls:
		return false
	case !c.matchesDatabase(r.Databases) || !matchesName(r.Users, user):
		return false
	case c.local:
		return true
	}
	addr := r.Address.Text
	switch addr {
	case "all":
		return true
	case "samehost", "samenet", "localhost":
		return isLoopback(c.peer())
	}
	network, _ := hba.Network(addr, r.Mask) // a host name matches no address
	return network.Contains(c.peer())
}

// matchesDatabase matches a rule's database. "all" does not match replication connections, and
// "replication" matches only those (hba.cpp: check_db).
func (c *client) matchesDatabase(list []conf.HBAToken) bool {
	keyword := slices.ContainsFunc(list, func(t conf.HBAToken) bool { return t.Text == "replication" && !t.Quoted })
	if c.replicates() {
		return keyword
	}
	return matchesName(list, c.args["database"])
}

func matchesName(list []conf.HBAToken, name string) bool {
	return slices.ContainsFunc(list, func(t conf.HBAToken) bool { return t.Text == "all" && !t.Quoted || t.Text == name })
}
