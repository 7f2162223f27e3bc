// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// DefaultDataDir is the data directory in a file that [Init] writes.
const DefaultDataDir = "/var/lib/gausskit/data"

// InitOptions describes a new cluster for [Init].
type InitOptions struct {
	// Cluster is the name of the cluster and of its first database. Required.
	Cluster string
	// Members lists all members as NAME=HOST, in the same order on every host. The default is a
	// single member on 127.0.0.1.
	Members []string
	// Name selects this host's member. The default is the member whose address belongs to this host.
	Name     string
	Engine   EngineKind
	Port     int      // the port of all database servers; default 5432
	DataDir  string   // default DefaultDataDir
	Programs string   // the value of server.programs; optional
	Etcd     []string // the addresses of an external etcd; by default the members run the store
	Prefix   string   // the value of store.prefix; optional
	// Timing selects the timeouts: "fast", "balanced" or "careful"; see [ha.Fast], [ha.Balanced] and
	// [ha.Careful]. With "" or "default", the file sets none.
	Timing string
	// TLS encrypts connections with certificates from a new authority; see [ClusterTLS]. It also gives the
	// embedded store its own secret, and adds a read-only token.
	TLS bool
}

// Init writes a new member file, and returns its configuration. The secrets are in the directory
// "secrets" next to the file. Because they must be the same on all hosts, Init generates them only
// for the first member in the list, and fails on other hosts until they have been copied there. It
// never overwrites a file. When run as root, it gives the secrets to the server's user, and creates
// the parent of the data directory for that user.
func Init(path string, o InitOptions) (Config, error) {
	path, err := filepath.Abs(path)
	if err != nil {
		return Config{}, fmt.Errorf("member: init: %w", err)
	}
	if _, err := os.Lstat(path); err == nil {
		return Config{}, fmt.Errorf("member: init: %s: %w; edit it, or delete it to start over", path, fs.ErrExist)
	}
	peers, self, err := o.members()
	if err != nil {
		return Config{}, &Problem{Text: err.Error()}
	}
	timing, err := timingLines(o.Timing)
	if err != nil {
		return Config{}, &Problem{Text: err.Error()}
	}
	secrets := secretsBeside(path)
	if self != peers[0] {
		secrets.source = peers[0].Host
	}
	text := []byte(o.text(peers, self, secrets, timing))
	c, err := Parse(path, text)
	if err != nil {
		for _, part := range parts(err) {
			if p, ok := errors.AsType[*Problem](part); ok {
				// The file has not been written.
				p.File = ""
				p.Line = 0
				p.Column = 0
			}
		}
		return Config{}, err
	}
	as, err := c.host().account()
	if err == nil && as.User != nil && as.Name == "nobody" {
		err = errors.New("the server's operating system user (postgres, or omm for openGauss) does not exist; install the database first")
	}
	secrets.owner = as.Owner
	if err == nil {
		err = secrets.provideAll(&c)
	}
	if err == nil {
		err = makeStateDir(filepath.Dir(filepath.Clean(c.DataDir)), as.Owner)
	}
	if err == nil {
		err = atomicfile.Write(path, text, 0o644, atomicfile.Owner{})
	}
	if err != nil {
		return Config{}, fmt.Errorf("member: init: %w", err)
	}
	return c, nil
}

// timingLines returns the settings of a timing profile as lines of YAML.
func timingLines(name string) (lines []string, err error) {
	profile, ok := map[string]ha.Settings{"": {}, "default": {}, "fast": ha.Fast(), "balanced": ha.Balanced(), "careful": ha.Careful()}[name]
	if !ok {
		return nil, fmt.Errorf("timing %q: want fast, default, balanced or careful", name)
	}
	var values map[string]string
	text, err := json.Marshal(profile)
	if err == nil {
		err = json.Unmarshal(text, &values)
	}
	for key, value := range values {
		lines = append(lines, key+": "+value)
	}
	slices.Sort(lines)
	return lines, err
}

// members parses the list of members, and finds this host's member in it.
func (o *InitOptions) members() (peers []control.Peer, self control.Peer, err error) {
	list := o.Members
	if len(list) == 0 {
		list = []string{cmp.Or(o.Name, "m1") + "=127.0.0.1"}
	}
	var own []control.Peer
	for _, text := range list {
		p, err := control.ParsePeer(text)
		if err != nil || p.Port != control.DefaultPort {
			return nil, self, fmt.Errorf("member %q: want NAME=HOST without a port, such as m1=10.0.0.11", text)
		}
		peers = append(peers, p)
		if strings.EqualFold(p.Name, o.Name) || (o.Name == "" && isOwnHost(p.Host)) {
			own = append(own, p)
		}
	}
	switch err := control.ValidatePeers(peers); {
	case err != nil:
		return nil, self, err
	case len(own) == 1:
		return peers, own[0], nil
	case o.Name != "":
		return nil, self, fmt.Errorf("the name %q is not in the list of members", o.Name)
	}
	return nil, self, fmt.Errorf("%d of the listed members have an address of this host; select this host's member with --name", len(own))
}

// isOwnHost reports whether a host name or address belongs to one of this host's interfaces.
func isOwnHost(host string) bool { return ownSubnet(host) != "" }

// ownSubnet returns the subnet of the interface that has the address of a host, or "" if this host has no such interface.
func ownSubnet(host string) string {
	ips, _ := net.LookupIP(host) // after a failure, the caller asks for the member's name
	own, _ := net.InterfaceAddrs()
	for _, a := range own {
		if network, ok := a.(*net.IPNet); ok && slices.ContainsFunc(ips, network.IP.Equal) {
			return (&net.IPNet{IP: network.IP.Mask(network.Mask), Mask: network.Mask}).String()
		}
	}
	return ""
}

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

// text returns the content of the member file.
func (o *InitOptions) text(peers []control.Peer, self control.Peer, secrets *secretsDir, timing []string) string {
	var b strings.Builder
	add := func(wanted bool, format string, args ...any) {
		if wanted {
			fmt.Fprintf(&b, format+"\n", args...)
		}
	}
	secret := func(name string) string { return "{file: " + scalars(secrets.file(name)) + "}" }
	address := func(p control.Peer) string {
		return scalars(net.JoinHostPort(p.Host, strconv.Itoa(cmp.Or(o.Port, 5432))))
	}
	var others []string
	for _, p := range peers {
		if p != self {
			others = append(others, fmt.Sprintf("{name: %s, address: %s}", scalars(p.Name), address(p)))
		}
	}
	gauss := o.Engine == OpenGauss
	clients := "samenet"
	method := "scram-sha-256"
	if gauss { // it closes the connection of a client that only samenet admits
		clients, method = cmp.Or(ownSubnet(self.Host), clients), "sha256"
	}
	kind := "host"
	if o.TLS {
		kind = "hostssl"
	}
	database := strings.NewReplacer("-", "_", ".", "_").Replace(strings.ToLower(o.Cluster))
	add(true, "# docs/reference/member-file.md describes all keys. After a change, run: gausskit member --check")
	add(true, "cluster: %s\nname: %s\nengine: %v\naddress: %s", scalars(o.Cluster), scalars(self.Name), o.Engine, address(self))
	add(true, "dataDir: %s\nstore:", scalars(cmp.Or(o.DataDir, DefaultDataDir)))
	add(len(o.Etcd) == 0 && !o.TLS, "  embedded: {peers: [%s]}", scalars(o.Members...))
	add(len(o.Etcd) == 0 && o.TLS, "  embedded:\n    peers: [%s]\n    secret: %s", scalars(o.Members...), secret(storeSecretName))
	add(len(o.Etcd) > 0, "  endpoints: [%s]", scalars(o.Etcd...))
	add(o.Prefix != "", "  prefix: %s", scalars(o.Prefix))
	add(o.TLS, "tls:    # the member issues and renews its certificate\n  authority: %s\n  ca: %s",
		scalars(secrets.file(authorityName)), scalars(secrets.caFile()))
	add(true, "replication:\n  password: %s", secret("replication-password"))
	add(!gauss, "  networks: [samehost, samenet]    # add the subnets of any members outside this host's subnets")
	add(gauss, "  peers: [%s]", strings.Join(others, ", "))
	add(true, "server:\n  access:    # pg_hba.conf rules for clients\n    - %s all app %s %s", kind, clients, method)
	add(o.Programs != "", "  programs: %s", scalars(o.Programs))
	add(true, "http:\n  clients:    # the status page and the API ask for this token\n    - {name: admin, token: %s}", secret("admin-token"))
	add(o.TLS, "    - {name: monitor, token: %s, readOnly: true}", secret(monitorTokenName))
	add(len(o.Members) == 0, "  listen: 127.0.0.1:8008")
	add(len(peers) >= 3 || len(timing) > 0, "settings:    # once the cluster exists, change these with gausskit edit-config")
	// With fewer than three members, commits would wait whenever one member is missing.
	add(len(peers) >= 3, "  durability: {k: 1, quorum: true}")
	add(len(timing) > 0, "  # the timing profile %s\n  %s", o.Timing, strings.Join(timing, "\n  "))
	add(true, "setup:    # applies only when the database is created\n  roles: [{name: app, password: %s}]", secret("app-password"))
	add(!slices.Contains([]string{"", "postgres", "template0", "template1"}, database), "  databases: [{name: %s, owner: app}]", scalars(database))
	return b.String()
}

// makeStateDir creates the directory in which a member creates its data, run and store directories.
// The package's directory belongs to root if the package was installed before the database.
func makeStateDir(dir string, owner atomicfile.Owner) error {
	if err := engine.MakeDir(dir, owner); err != nil || dir != filepath.Dir(DefaultDataDir) || !isEmpty(dir) {
		return err
	}
	return makePrivate(dir, 0o750, owner)
}
