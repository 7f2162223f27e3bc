// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/internal/format/hba"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// standbySite derives a member of a second site from a member file of the first.
type standbySite struct {
	source  Config // its secrets are in this host's directory
	peers   []control.Peer
	self    control.Peer
	subnet  string   // of this host; may be empty
	servers []string // the addresses of the first site's servers
}

func initStandbySite(ctx context.Context, path string, o InitOptions) (Config, error) {
	source, err := Load(o.StandbyOf)
	if err != nil {
		return Config{}, err
	}
	secrets := secretsBeside(path)
	s, copies, err := newStandbySite(source, o, secrets)
	if err != nil {
		return Config{}, &Problem{File: o.StandbyOf, Text: err.Error()}
	}
	as, err := s.source.installedAccount()
	secrets.owner = as.Owner
	if err == nil {
		err = secrets.takeCopies(&s.source, copies)
	}
	if err == nil {
		s.servers, err = s.source.statusReader().serverAddresses(ctx)
	}
	if err != nil {
		return Config{}, fmt.Errorf("member: init: %w", err)
	}
	derived := s.config()
	text, err := yaml.Dump(derived, yaml.WithIndent(2), yaml.WithLineWidth(-1))
	if err != nil {
		return Config{}, fmt.Errorf("member: init: %w", err)
	}
	text = append([]byte(fileHeading+"\n"), text...)
	c, err := parseUnwritten(path, text)
	if err != nil {
		return Config{}, err
	}
	if err = makeStateDir(filepath.Dir(filepath.Clean(c.DataDir)), as.Owner); err == nil {
		err = atomicfile.Write(path, text, 0o644, atomicfile.Owner{})
	}
	if err != nil {
		return Config{}, fmt.Errorf("member: init: %w", err)
	}
	if omitted := omittedKeys(&s.source, &derived); len(omitted) > 0 {
		o.report(fmt.Sprintf("warning: these keys of %s belong to its site, and were not copied: %s", o.StandbyOf, strings.Join(omitted, ", ")))
	}
	return c, nil
}

// newStandbySite also returns the original path of each secret, by its path on this host.
func newStandbySite(source Config, o InitOptions, secrets *secretsDir) (s *standbySite, copies map[string]string, err error) {
	if err := source.checkSecondSite(); err != nil {
		return nil, nil, err
	}
	if source.Partner == nil || source.Partner.Store == nil || source.Partner.Store.Embedded == nil {
		return nil, nil, fmt.Errorf("the file names no second site; run gausskit init --partner on the hosts of %s, and copy it again", source.Cluster)
	}
	o.Members = source.Partner.Store.Embedded.Peers
	s = &standbySite{source: source}
	if s.peers, s.self, err = o.members(); err != nil {
		return nil, nil, err
	}
	s.subnet = ownSubnet(s.self.Host)
	s.source.DataDir = cmp.Or(o.DataDir, source.DataDir)
	s.source.Server.Programs = cmp.Or(o.Programs, source.Server.Programs)
	copies, err = s.source.moveSecrets(secrets)
	return s, copies, err
}

// moveSecrets points the secrets that a second site needs to a directory.
func (c *Config) moveSecrets(to *secretsDir) (copies map[string]string, err error) {
	secrets := []*Secret{&c.Replication.Password, &c.Store.Password, &c.Partner.Store.Embedded.Secret}
	if e := c.Store.Embedded; e != nil {
		secrets = append(secrets, &e.Secret, &e.AcceptedSecret)
	}
	for i := range c.HTTP.Clients {
		secrets = append(secrets, &c.HTTP.Clients[i].Token)
	}
	if !c.Setup.Reconcile {
		c.Setup = Setup{}
	}
	for i := range c.Setup.Roles {
		secrets = append(secrets, &c.Setup.Roles[i].Password)
	}
	paths := []*string{&c.TLS.Authority, &c.Store.TLS.CA, &c.Store.TLS.Cert, &c.Store.TLS.Key}
	for _, s := range secrets {
		if s.clear != "" {
			return nil, errors.New("the file contains a secret in plain text; replace it with {file: PATH}")
		}
		paths = append(paths, &s.File)
	}
	copies = map[string]string{}
	for _, path := range slices.DeleteFunc(paths, func(p *string) bool { return *p == "" }) {
		moved := to.file(filepath.Base(*path))
		if other, taken := copies[moved]; taken && other != *path {
			return nil, fmt.Errorf("the secrets %s and %s would both be copied to %s; rename one", other, *path, moved)
		}
		copies[moved] = *path
		*path = moved
	}
	if c.TLS.enabled() {
		c.TLS.CA = to.caFile()
	}
	return copies, nil
}

// takeCopies gives the secrets of another cluster to the server's user. It names all that are missing.
func (d *secretsDir) takeCopies(source *Config, copies map[string]string) error {
	var missing []string
	for path, original := range copies {
		if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
			missing = append(missing, original)
		}
	}
	slices.Sort(missing)
	if len(missing) > 0 {
		return fmt.Errorf("both sites need the same secrets; copy %s from %s of %s to the directory %s",
			strings.Join(missing, ", "), source.Name, source.Cluster, d.path)
	}
	d.source = string(source.Name)
	for path := range copies {
		if err := d.provide(path, nil); err != nil {
			return err
		}
	}
	if source.TLS.enabled() {
		return d.provideAuthority(source, source.TLS.Authority)
	}
	return nil
}

// serverAddresses reads the addresses of a cluster's servers from its store, which also verifies the secrets and the network.
func (r statusReader) serverAddresses(ctx context.Context) (addresses []string, err error) {
	status, err := r.read(ctx)
	if err != nil {
		return nil, fmt.Errorf("cannot read the status of %s: %w; its members must be running, and their store must be reachable", r.cluster, err)
	}
	for _, m := range status.Members {
		if m.Status.Address != "" {
			addresses = append(addresses, m.Status.Address)
		}
	}
	if len(addresses) == 0 {
		return nil, fmt.Errorf("%s has no members yet; start them first", r.cluster)
	}
	return addresses, nil
}

// config returns the new member's configuration. It omits whatever may name a host, a device or a repository of the first site.
func (s *standbySite) config() Config {
	from := &s.source
	_, port := splitAddress(from.Address)
	address := func(p control.Peer) string { return net.JoinHostPort(p.Host, strconv.Itoa(port)) }
	c := Config{
		Cluster: from.Partner.Cluster, Name: ha.MemberID(s.self.Name), Address: address(s.self), DataDir: from.DataDir, Engine: from.Engine,
		Store:       *from.Partner.Store,
		Replication: Replication{User: from.Replication.User, Password: from.Replication.Password},
		TLS:         ClusterTLS{Authority: from.TLS.Authority, CA: from.TLS.CA, Optional: from.TLS.Optional, Lifetime: from.TLS.Lifetime},
		Server: Server{
			Parameters: maps.Clone(from.Server.Parameters), Access: s.access(), AllowFromCluster: from.Server.AllowFromCluster,
			OSUser: from.Server.OSUser, Programs: from.Server.Programs, Release: from.Server.Release, Superuser: from.Server.Superuser,
		},
		Settings:  from.Settings,
		Setup:     Setup{Reconcile: from.Setup.Reconcile, Roles: from.Setup.Roles, Databases: from.Setup.Databases},
		StandbyOf: &ha.Source{Cluster: from.Cluster, Addresses: s.servers},
		Partner:   &Partner{Cluster: from.Cluster, Store: from.storeForPartner(), RPO: from.Partner.RPO, RPOBytes: from.Partner.RPOBytes, RTO: from.Partner.RTO},
		HTTP:      HTTP{Clients: slices.DeleteFunc(slices.Clone(from.HTTP.Clients), func(c Client) bool { return c.Token.IsZero() })},
	}
	maps.DeleteFunc(c.Server.Parameters, func(name, _ string) bool { return strings.HasPrefix(name, "archive_") || name == "restore_command" })
	c.Settings.Fencing = 0
	if len(s.peers) != len(s.servers) {
		c.Settings.Durability = ha.Durability{}
	}
	if len(s.peers) != len(s.servers) && len(s.peers) >= 3 {
		c.Settings.Durability = ha.Durability{K: 1, Quorum: true}
	}
	if c.Engine != OpenGauss {
		c.Replication.Networks = from.networksWith(s.servers)
		return c
	}
	c.Replication.OtherCluster = s.servers
	for _, p := range s.peers {
		if p != s.self {
			c.Replication.Peers = append(c.Replication.Peers, Peer{Name: ha.MemberID(p.Name), Address: address(p)})
		}
	}
	return c
}

// access returns the first site's client rules. A rule for that site's own subnet is followed by one for this host's.
func (s *standbySite) access() (rules []string) {
	host, _ := splitAddress(s.source.Address)
	theirs, _ := netip.ParseAddr(host) // no network contains the result for a host name
	ours, _ := netip.ParseAddr(s.self.Host)
	for _, line := range s.source.Server.Access {
		rules = append(rules, line)
		rule, _ := hba.Parse(line)
		network := rule.Network()
		isTheirSubnet := network.Contains(theirs) && !network.IsSingleIP() && !network.Contains(ours)
		if isTheirSubnet && s.subnet != "" && rule.Method() != "trust" {
			rules = union(rules, []string{strings.Replace(line, network.String(), s.subnet, 1)})
		}
	}
	return rules
}

// storeForPartner returns the keys with which another cluster's members reach this cluster's store.
func (c *Config) storeForPartner() *Store {
	s := c.Store
	if s.Embedded != nil {
		s.Embedded = &Embedded{Peers: s.Embedded.Peers, Secret: s.Embedded.Secret, AcceptedSecret: s.Embedded.AcceptedSecret}
	}
	return &s
}

// omittedKeys lists the keys of the first site's file that the second site may need its own value for.
func omittedKeys(source, derived *Config) (keys []string) {
	kept := append(differences(&Config{}, derived), "shadow", "replication.peers", "settings.durability")
	for _, key := range differences(&Config{}, source) {
		if !slices.Contains(kept, key) && !strings.HasPrefix(key, "store.") {
			keys = append(keys, key)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(source.Server.Parameters)) {
		if _, copied := derived.Server.Parameters[name]; !copied {
			keys = append(keys, serverParameter+name)
		}
	}
	return keys
}
