// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package respool

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/dms"
)

// use is a port that a node listens on.
type use struct {
	node  *nodeView
	what  string // "database"
	kind  string // "dss", "dms", "db"
	port  int
	where at
}

// uses lists the ports of a node.
func (l *linter) uses(n *nodeView) []use {
	var all []use
	if p := n.port("port"); p > 0 {
		all = append(all, use{n, "the database", "db", p, n.guc("port")}, use{n, "the database's second port", "db", p + 1, n.guc("port")})
	}
	for _, name := range []string{"comm_sctp_port", "comm_control_port"} {
		if p := n.port(name); p > 0 {
			all = append(all, use{n, name, "db", p, n.guc(name)})
		}
	}
	if self, ok := n.nodes.Get(n.id); ok && n.id >= 0 {
		all = append(all, use{n, "dssserver", "dss", int(self.Addr.Port()), n.ini("DSS_NODES_LIST")})
	}
	if id, err := n.settings.InstanceID(l.dms); err == nil && n.has() {
		if self, ok := n.url.Instance(id); ok {
			all = append(all, use{n, "DMS", "dms", int(self.Addr.Port()), n.guc(dms.ParamURL)})
		}
	}
	return all
}

// ports checks rule 11: no port is used twice on a host or lies in the ephemeral range.
func (l *linter) ports() {
	l.fromDMS()
	l.withInst(l.withConf(l.all()))
	for _, group := range l.hosts() {
		owner := map[int]use{}
		for _, n := range group {
			for _, u := range l.uses(n) {
				if o, taken := owner[u.port]; taken && (o.node != n || o.what != u.what) {
					if !(o.kind != u.kind && o.kind != "db" && u.kind != "db") { // rule 12
						l.bad(n, u.where, fmt.Sprintf("%s listens on %d, as does %s of %s", u.what, u.port, o.what, o.node.label(n)),
							"give each service its own port")
					}
				} else {
					owner[u.port] = u
				}
				l.ephemeral(u)
			}
		}
	}
}

// label returns the name of node n for use in a message about another node. It adds the cluster's
// name if the two nodes are in different clusters.
func (n *nodeView) label(from *nodeView) string {
	if n.site != from.site {
		return n.Name + " of cluster " + n.site.Name
	}
	return n.Name
}

func (l *linter) ephemeral(u use) {
	if u.node.Facts == nil || u.node.Facts.Ephemeral == [2]int{} {
		l.needs("Facts.Ephemeral")
		return
	}
	r := u.node.Facts.Ephemeral
	if u.port >= r[0] && u.port <= r[1] {
		l.bad(u.node, u.where, fmt.Sprintf("%s listens on %d, which is in the ephemeral port range (%d to %d)", u.what, u.port, r[0], r[1]),
			"choose a lower port, or add it to net.ipv4.ip_local_reserved_ports")
	}
}

// lowPorts checks rule 12: ports are at least 1024, and DSS and DMS use different ports.
func (l *linter) lowPorts() {
	l.withInst(l.withConf(l.all()))
	for _, group := range l.hosts() {
		owner := map[int]use{}
		for _, n := range group {
			for _, u := range l.uses(n) {
				if u.port < 1024 {
					l.bad(n, u.where, fmt.Sprintf("%s listens on %d, which requires root", u.what, u.port), "choose a port of 1024 or above")
				}
				if u.kind == "db" {
					continue
				}
				if o, taken := owner[u.port]; taken && o.kind != u.kind {
					l.bad(n, u.where, fmt.Sprintf("%s listens on %d, as does %s of %s", u.what, u.port, o.what, o.node.label(n)),
						"give DSS and DMS different ports")
				} else if !taken {
					owner[u.port] = u
				}
			}
		}
	}
}

// directories checks rule 13: instances on one host share no directory, and sockets are on a local
// file system.
func (l *linter) directories() {
	l.fromDMS()
	for _, group := range l.hosts() {
		owner := map[string]string{}
		for _, n := range group {
			mine := map[string]at{}
			add := func(dir string, where at) {
				if dir != "" {
					dir = path.Clean(dir)
					if _, again := mine[dir]; !again {
						mine[dir] = where
					}
				}
			}
			add(n.DataDir, at{key: "data directory"})
			add(n.DSSHome, at{key: "DSS_HOME"})
			if n.inst != nil {
				add(n.text("LSNR_PATH", l), n.ini("LSNR_PATH"))
				add(n.text("LOG_HOME", l), n.ini("LOG_HOME"))
			}
			if n.DataDir != "" && n.DataDir == n.DSSHome {
				l.bad(n, at{key: "data directory"}, n.DataDir+" is also DSS_HOME", "use separate directories")
			}
			for _, dir := range sorted(mine) {
				if o, taken := owner[dir]; taken {
					l.bad(n, mine[dir], dir+" is also used by "+o, "give each instance its own directory")
					continue
				}
				owner[dir] = n.Name + " of cluster " + n.site.Name
			}
			l.network(n)
		}
	}
}

func (l *linter) network(n *nodeView) {
	if n.Facts == nil {
		l.needs("Facts.Network")
		return
	}
	socket := n.socketPath()
	for _, dir := range n.Facts.Network {
		if socket != "" && strings.HasPrefix(socket, strings.TrimRight(path.Clean(dir), "/")+"/") {
			l.bad(n, n.ini("LSNR_PATH"), "is on a network file system, where sockets do not work", "choose a directory on a local disk")
		}
	}
}

func sorted[V any](m map[string]V) []string {
	keys := make([]string, 0, len(m))
	for k := range m {
		keys = append(keys, k)
	}
	slices.Sort(keys)
	return keys
}

// versions checks rule 19: the DSS and DMS libraries have the same versions as their servers.
func (l *linter) versions() {
	for _, n := range l.withFacts(l.all(), "Facts.APIs", func(f Facts) bool { return len(f.APIs) > 0 }) {
		for _, a := range n.Facts.APIs {
			if a.Library != a.Server {
				l.bad(n, at{key: a.Name}, fmt.Sprintf("the library has version %d, but the server requires %d and does not start", a.Library, a.Server),
					"build or install the server and the libraries from the same release")
			}
		}
	}
}
