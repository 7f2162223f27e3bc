// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"cmp"
	"fmt"
	"net"
	"regexp"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/ha/member/internal/poolsetup"
)

// initFile is the content of a member file that [Init] writes.
type initFile struct {
	InitOptions
	peers   []control.Peer
	self    control.Peer
	secrets *secretsDir
	listen  string // server.listen; optional

	httpListen string          // optional
	pool       *poolsetup.Pool // nil without shared storage

	// Lines of YAML.
	tags       []string
	settings   []string
	timing     []string
	parameters []string
	storage    []string
}

const fileHeading = "# docs/reference/member-file.md describes all keys. After a change, run: gausskit member --check"

// plainScalar matches the values that need no quotes in YAML.
var plainScalar = regexp.MustCompile(`^[\w/][\w/.=-]*$`) // read-only

// scalars formats values for a YAML file, separated by commas.
func scalars(values ...string) string {
	var out []string
	for _, v := range values {
		if !plainScalar.MatchString(v) || strings.EqualFold(v, "null") {
			v = strconv.Quote(v)
		}
		out = append(out, v)
	}
	return strings.Join(out, ", ")
}

// yamlLines collects the lines of a file.
type yamlLines struct{ strings.Builder }

func (b *yamlLines) add(wanted bool, format string, args ...any) {
	if wanted {
		fmt.Fprintf(b, format+"\n", args...)
	}
}

func (f *initFile) secret(name string) string { return "{file: " + scalars(f.secrets.file(name)) + "}" }

func (f *initFile) address(p control.Peer) string {
	return scalars(net.JoinHostPort(p.Host, strconv.Itoa(cmp.Or(f.Port, 5432))))
}

func (f *initFile) createsDatabase() bool { return f.Adopt == "" && f.pool == nil }

func (f *initFile) text() string {
	var b yamlLines
	b.add(true, fileHeading)
	b.add(true, "cluster: %s\nname: %s\nengine: %v\naddress: %s", scalars(f.Cluster), scalars(f.self.Name), f.Engine, f.address(f.self))
	b.add(true, "dataDir: %s", scalars(cmp.Or(f.DataDir, DefaultDataDir)))
	b.add(f.Adopt != "", "shadow: true    # the manager only observes until gausskit take-over")
	b.add(len(f.tags) > 0, "tags: {%s}", strings.Join(f.tags, ", "))
	b.add(f.pool != nil, "storage:\n  %s", strings.Join(f.storage, "\n  "))
	f.addStore(&b)
	b.add(f.TLS, "tls:    # the member issues and renews its certificate\n  authority: %s\n  ca: %s",
		scalars(f.secrets.file(authorityName)), scalars(f.secrets.caFile()))
	f.addReplication(&b)
	f.addServer(&b)
	f.addFence(&b)
	b.add(true, "http:\n  clients:    # the status page and the API ask for this token\n    - {name: admin, token: %s}", f.secret("admin-token"))
	b.add(f.TLS, "    - {name: monitor, token: %s, readOnly: true}", f.secret(monitorTokenName))
	b.add(len(f.Members) == 0, "  listen: 127.0.0.1:8008")
	b.add(f.httpListen != "", "  listen: %s", f.httpListen)
	b.add(len(f.settings)+len(f.timing) > 0, "settings:    # once the cluster exists, change these with gausskit edit-config")
	b.add(len(f.settings) > 0, "  %s", strings.Join(f.settings, "\n  "))
	b.add(len(f.timing) > 0, "  # the timing profile %s\n  %s", f.Timing, strings.Join(f.timing, "\n  "))
	if f.createsDatabase() {
		database := f.database()
		b.add(true, "setup:    # applies only when the database is created\n  roles: [{name: app, password: %s}]", f.secret("app-password"))
		b.add(database != "" && f.Compatibility == "", "  databases: [{name: %s, owner: app}]", scalars(database))
		b.add(database != "" && f.Compatibility != "", "  databases: [{name: %s, owner: app, compatibility: %s}]    # A (Oracle), B (MySQL), C, D or PG",
			scalars(database), scalars(f.Compatibility))
		b.add(len(f.DatabaseOptions) > 0, "  initOptions: [%s]", scalars(f.DatabaseOptions...))
	}
	return b.String()
}

func (f *initFile) addStore(b *yamlLines) {
	b.add(true, "store:")
	b.add(len(f.Etcd) == 0 && !f.TLS, "  embedded: {peers: [%s]}", scalars(f.storePeers()...))
	b.add(len(f.Etcd) == 0 && f.TLS, "  embedded:\n    peers: [%s]\n    secret: %s", scalars(f.storePeers()...), f.secret(storeSecretName))
	b.add(len(f.Etcd) > 0, "  endpoints: [%s]", scalars(f.Etcd...))
	b.add(f.Prefix != "", "  prefix: %s", scalars(f.Prefix))
}

func (f *initFile) addReplication(b *yamlLines) {
	var others []string
	for _, p := range f.peers {
		if p != f.self {
			others = append(others, fmt.Sprintf("{name: %s, address: %s}", scalars(p.Name), f.address(p)))
		}
	}
	b.add(true, "replication:\n  password: %s", f.secret("replication-password"))
	b.add(f.Engine != OpenGauss, "  networks: [samehost, samenet]    # add the subnets of any members outside this host's subnets")
	b.add(f.Engine == OpenGauss && f.pool == nil, "  peers: [%s]", strings.Join(others, ", "))
}

func (f *initFile) addServer(b *yamlLines) {
	clients, method := "samenet", "scram-sha-256"
	if f.Engine == OpenGauss { // it closes the connection of a client that only samenet admits
		clients, method = cmp.Or(ownSubnet(f.self.Host), clients), "sha256"
	}
	kind := "host"
	if f.TLS {
		kind = "hostssl"
	}
	b.add(true, "server:")
	b.add(f.createsDatabase(), "  access:    # pg_hba.conf rules for clients\n    - %s all app %s %s", kind, clients, method)
	b.add(f.Programs != "", "  programs: %s", scalars(f.Programs))
	b.add(f.listen != "", "  listen: %s", scalars(f.listen))
	b.add(len(f.parameters) > 0, "  parameters:\n    %s", strings.Join(f.parameters, "\n    "))
}
