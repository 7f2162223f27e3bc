// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/dcf"
	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/format/configfile"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/sdr/gssdr"
)

// DefaultDataDir is the data directory in a file that [Init] writes.
const DefaultDataDir = "/var/lib/gausskit/data"

// InitOptions describes a cluster for [Init].
type InitOptions struct {
	// Cluster is the name of the cluster and of its first database. Required, except with Adopt and StandbyOf.
	Cluster string
	// Members lists all members as NAME=HOST, in the same order on every host. The default is a
	// single member on 127.0.0.1.
	Members []string
	// Witness names a host without a database as NAME=HOST, which only votes in the embedded store. With it, two
	// members survive the loss of either host. On that host, Init writes the witness's file.
	Witness string
	// Name selects this host's member. The default is the member whose address belongs to this host.
	Name     string
	Engine   EngineKind
	Port     int      // the port of all database servers; default 5432
	DataDir  string   // default DefaultDataDir
	Programs string   // the value of server.programs; optional
	Etcd     []string // the addresses of an external etcd; by default the members run the store
	Prefix   string   // the value of store.prefix; optional
	// DatabaseOptions are additional options for initdb or gs_initdb, such as --locale=C.UTF-8.
	DatabaseOptions []string
	// Compatibility is the SQL dialect of the first openGauss database; see [Database].Compatibility. The default
	// is A, unless DatabaseOptions select another for all databases.
	Compatibility string
	// Timing selects the timeouts: "fast", "balanced" or "careful"; see [ha.Fast], [ha.Balanced] and
	// [ha.Careful]. With "" or "default", the file sets none.
	Timing string
	// TLS encrypts connections with certificates from a new authority; see [ClusterTLS]. It also gives the
	// embedded store its own secret, and adds a read-only token.
	TLS bool
	// DCF creates a DCF group of openGauss servers. It needs at least two members, with IP addresses.
	DCF bool
	// Adopt is the path of the XML file with which OM installed a running streaming cluster. The member file
	// then describes this host's server, in shadow mode. Empty fields get their values from the XML file,
	// Engine is openGauss, and Members lists only the servers that have other names than OM gives them.
	Adopt string
	// Fence describes a device for each member's host. With it, two members fail over without a third host.
	// The agent must be installed. The secrets are copied to the directory of the cluster's secrets.
	Fence Fence
	// Volumes creates an openGauss cluster on shared storage. It lists the block device for data, and optionally one
	// for WAL. Init then also creates this host's instance, and for the first member formats the devices, which must
	// be blank. It needs Programs, and must finish on one host after the other before any member starts.
	Volumes []string
	// StorageTrial creates two members on shared storage on this machine, with plain files as volumes. They occupy the
	// directory of the member file, which describes m1. The files m2.yaml and witness.yaml are written beside it.
	StorageTrial bool
	// StandbyOf is the path of a copy of another cluster's member file, after [InitPartner]. The new member belongs to
	// the partner that this file names, and takes most keys from it. That cluster must be running. Of the other options,
	// only Name, DataDir and Programs apply.
	StandbyOf string
	// Report receives progress and warnings, one line at a time. It may be nil.
	Report func(line string)
}

func (o *InitOptions) report(line string) {
	if o.Report != nil {
		o.Report(line)
	}
}

// Init writes a new member file, and returns its configuration. The secrets are in the directory
// "secrets" next to the file. Because they must be the same on all hosts, Init generates them only
// for the first member in the list, and fails on other hosts until they have been copied there. It
// never overwrites a file. When run as root, it gives the secrets to the server's user, and creates
// the parent of the data directory for that user.
func Init(path string, o InitOptions) (Config, error) {
	return InitContext(context.Background(), path, o)
}

// InitContext is like [Init]. The context cancels the creation of instances, which takes minutes.
func InitContext(ctx context.Context, path string, o InitOptions) (Config, error) {
	path, err := filepath.Abs(path)
	if err != nil {
		return Config{}, fmt.Errorf("member: init: %w", err)
	}
	if _, err := os.Lstat(path); err == nil {
		return Config{}, fmt.Errorf("member: init: %s: %w; edit it, or delete it to start over", path, fs.ErrExist)
	}
	switch {
	case o.StandbyOf != "":
		return initStandbySite(ctx, path, o)
	case o.StorageTrial:
		return initTrial(ctx, path, o)
	}
	file, err := o.plan(secretsBeside(path))
	if err != nil {
		return Config{}, &Problem{Text: err.Error()}
	}
	if file.self != file.peers[0] {
		file.secrets.source = file.peers[0].Host
	}
	if file.isWitness() {
		return file.writeWitness(path)
	}
	return file.write(ctx, path)
}

// write creates what the member needs, and then its file.
func (f *initFile) write(ctx context.Context, path string) (Config, error) {
	text := []byte(f.text())
	c, err := parseUnwritten(path, text)
	if err != nil {
		return Config{}, err
	}
	as, err := c.installedAccount()
	f.secrets.owner = as.Owner
	if err == nil {
		err = f.secrets.provideAll(&c)
	}
	if err == nil {
		err = f.copyFenceSecrets()
	}
	if err == nil {
		err = makeStateDir(filepath.Dir(filepath.Clean(c.DataDir)), as.Owner)
	}
	if err == nil && f.pool != nil {
		err = f.createInstances(ctx, path, &c, as)
	}
	if err == nil {
		err = atomicfile.Write(path, text, 0o644, atomicfile.Owner{})
	}
	if err != nil {
		return Config{}, fmt.Errorf("member: init: %w", err)
	}
	for _, w := range powerTimeoutWarnings(ctx, &c) {
		c.origin.Warnings = append(c.origin.Warnings, (*configfile.Problem)(w))
	}
	f.reportCompatibility()
	return c, nil
}

// parseUnwritten is like Parse, but its errors name no place in the file.
func parseUnwritten(path string, text []byte) (Config, error) {
	c, err := Parse(path, text)
	if err == nil {
		return c, nil
	}
	for _, part := range parts(err) {
		if p, ok := errors.AsType[*Problem](part); ok {
			p.File = ""
			p.Line = 0
			p.Column = 0
		}
	}
	return Config{}, err
}

// installedAccount returns the user that the database's installation has created.
func (c *Config) installedAccount() (engine.Account, error) {
	as, err := c.host().account()
	if err == nil && as.User != nil && as.Name == "nobody" {
		err = errors.New("the server's operating system user (postgres, or omm for openGauss) does not exist; install the database first")
	}
	return as, err
}

// plan checks the options, and determines the content of the member file.
func (o InitOptions) plan(secrets *secretsDir) (*initFile, error) {
	var installed gssdr.Installation
	var err error
	if o.Adopt != "" && len(o.DatabaseOptions) > 0 {
		return nil, errors.New("an adoption creates no database, so it takes no options for gs_initdb")
	}
	if o.Adopt != "" {
		if installed, err = o.readInstallation(); err != nil {
			return nil, err
		}
	}
	if err := o.checkWitness(); err != nil {
		return nil, err
	}
	f := &initFile{InitOptions: o, secrets: secrets}
	if f.peers, f.self, err = o.members(); err != nil {
		return nil, err
	}
	if f.timing, err = timingLines(o.Timing); err != nil {
		return nil, err
	}
	switch {
	case f.isWitness():
		return f, nil
	case len(o.Volumes) > 0:
		err = f.planPool()
	case o.Adopt != "":
		err = f.planAdoption(installed)
	case o.DCF:
		err = f.planGroup()
	case len(f.peers) >= 3: // with fewer, commits would wait whenever one member is missing
		f.settings = []string{"durability: {k: 1, quorum: true}"}
	case o.Fence.enabled(): // the survivor of a host's loss has no standby
		f.settings = []string{"durability: {k: 1, degrade: 1s}"}
	case o.Witness != "":
		f.settings = []string{"durability: {k: 1, degrade: 5s}"}
	}
	if err == nil {
		err = f.planFence()
	}
	if err == nil {
		err = f.planCompatibility()
	}
	return f, err
}

// planGroup adds the settings and parameters of a DCF group, whose first member is the first leader.
func (f *initFile) planGroup() error {
	const port = 16683
	if f.Engine != OpenGauss || len(f.peers) < 2 {
		return errors.New("a DCF group needs the engine opengauss, and at least two members")
	}
	var nodes []dcf.Node
	for i, p := range f.peers {
		ip, err := netip.ParseAddr(p.Host)
		if err != nil {
			return fmt.Errorf("member %s=%s: DCF needs an IP address", p.Name, p.Host)
		}
		nodes = append(nodes, dcf.Node{ID: i + 1, Addr: netip.AddrPortFrom(ip, port), Role: dcf.RoleFollower})
	}
	nodes[0].Role = dcf.RoleLeader
	dataDir := cmp.Or(f.DataDir, DefaultDataDir)
	f.settings = []string{"arbitration: dcf"}
	f.parameters = []string{
		fmt.Sprint("dcf_node_id: ", slices.Index(f.peers, f.self)+1),
		"dcf_config: '" + dcf.ConfigOf(nodes...).Canonical() + "'",
		"dcf_data_path: " + scalars(filepath.Join(dataDir, "dcf_data")),
		"dcf_log_path: " + scalars(filepath.Join(dataDir, "dcf_log")),
		fmt.Sprint(dcf.ParamElection, ": ", electionSeconds(f.Timing), "    # seconds; must be the same on all members"),
	}
	if f.TLS {
		f.parameters = append(f.parameters, "dcf_ssl: on    # must be the same on all running servers")
	} else {
		f.parameters = append(f.parameters, "dcf_ssl: off    # on needs tls")
	}
	return nil
}

// electionSeconds returns how long the leader of a DCF group may be silent with a timing profile. The default also
// tolerates a leader with the server's own default of 3 s, whose heartbeats are a second apart.
func electionSeconds(timing string) int {
	return cmp.Or(map[string]int{"fast": 1, "balanced": 3, "careful": 10}[timing], 2)
}

// timingProfiles returns the settings of each timing profile.
func timingProfiles() map[string]ha.Settings {
	return map[string]ha.Settings{"": {}, "default": {}, "fast": ha.Fast(), "balanced": ha.Balanced(), "careful": ha.Careful()}
}

// timingLines returns the settings of a timing profile as lines of YAML.
func timingLines(name string) (lines []string, err error) {
	profile, ok := timingProfiles()[name]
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

// members parses the list of members, and finds this host's member in it. On the witness's host, self is not one of the peers.
func (o *InitOptions) members() (peers []control.Peer, self control.Peer, err error) {
	list := o.storePeers()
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
	all := peers
	if o.Witness != "" {
		witness := all[len(all)-1]
		peers = all[:len(all)-1]
		if i := slices.IndexFunc(peers, func(p control.Peer) bool { return p.Host == witness.Host }); i >= 0 {
			return nil, self, fmt.Errorf("the witness %s needs a host of its own, but %s also runs on %s", witness.Name, peers[i].Name, witness.Host)
		}
	}
	switch err := control.ValidatePeers(all); {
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

// makeStateDir creates the directory in which a member creates its data, run and store directories.
// The package's directory belongs to root if the package was installed before the database.
func makeStateDir(dir string, owner atomicfile.Owner) error {
	if err := engine.MakeDir(dir, owner); err != nil || dir != filepath.Dir(DefaultDataDir) || !isEmpty(dir) {
		return err
	}
	return makePrivate(dir, 0o750, owner)
}
