// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// InitPartner prepares an existing member for a second site: a new cluster with the given name and members, as
// NAME=IP. It adds that cluster to the member file as the partner, and admits its servers. The manager applies this
// when it restarts. The new site uses the same ports and secrets; see [InitOptions].StandbyOf.
func InitPartner(path, cluster string, members []string) (c Config, err error) {
	if path, err = filepath.EvalSymlinks(path); err != nil { // an edit would replace the link
		return Config{}, fmt.Errorf("member: init: %w", err)
	}
	var invalid error
	err = atomicfile.Edit(path, func(text string) (string, error) {
		text, c, invalid = withPartner(path, text, strings.ToLower(cluster), members)
		return text, invalid
	})
	if invalid != nil {
		return Config{}, invalid
	} else if err != nil {
		return Config{}, fmt.Errorf("member: init: %w", err)
	}
	return c, nil
}

// withPartner returns the text and the configuration of a member file with a partner. It keeps the comments.
func withPartner(path, text, cluster string, members []string) (string, Config, error) {
	c, err := Parse(path, []byte(text))
	if err != nil {
		return "", Config{}, err
	}
	keys, err := c.partnerKeys(cluster, members)
	if err != nil {
		return "", Config{}, &Problem{Text: err.Error()}
	}
	var root, added yaml.Node
	if err := errors.Join(yaml.Load([]byte(text), &root), yaml.Load([]byte(keys), &added)); err != nil {
		return "", Config{}, err
	}
	mergeNodes(root.Content[0], added.Content[0])
	edited, err := yaml.Dump(&root, yaml.WithIndent(2), yaml.WithLineWidth(-1))
	if err != nil {
		return "", Config{}, err
	}
	c, err = parseUnwritten(path, edited)
	return string(edited), c, err
}

// mergeNodes sets the keys of one mapping in another, at any depth.
func mergeNodes(into, from *yaml.Node) {
	for added := range slices.Chunk(from.Content, 2) {
		var old *yaml.Node
		for pair := range slices.Chunk(into.Content, 2) {
			if pair[0].Value == added[0].Value {
				old = pair[1]
			}
		}
		switch {
		case old == nil:
			into.Content = append(into.Content, added...)
		case old.Kind == yaml.MappingNode && added[1].Kind == yaml.MappingNode:
			mergeNodes(old, added[1])
		default:
			*old = *added[1]
		}
	}
}

// partnerKeys returns the YAML that admits a new cluster.
func (c *Config) partnerKeys(cluster string, members []string) (string, error) {
	if err := c.checkSecondSite(); err != nil {
		return "", err
	}
	if c.Partner != nil && c.Partner.Cluster != cluster {
		return "", fmt.Errorf("the cluster already has the partner %s; run gausskit sdr stop, and remove that key first", c.Partner.Cluster)
	}
	if len(members) == 0 {
		return "", fmt.Errorf("list the members of %s as NAME=IP", cluster)
	}
	_, port := splitAddress(c.Address)
	var addresses []string
	for _, text := range members {
		p, err := control.ParsePeer(text)
		if _, notIP := netip.ParseAddr(p.Host); err != nil || notIP != nil || p.Port != control.DefaultPort {
			return "", fmt.Errorf("member %q: want NAME=IP without a port, such as s1=10.2.0.11", text)
		}
		if own, _ := splitAddress(c.Address); own == p.Host {
			return "", fmt.Errorf("member %q has the address of %s; list the members of the new site", text, c.Name)
		}
		addresses = append(addresses, net.JoinHostPort(p.Host, strconv.Itoa(port)))
	}
	secret, _ := c.storeSecret(&c.Store, "store")
	var b yamlLines
	b.add(true, "partner:\n  cluster: %s\n  store:\n    embedded:\n      peers: [%s]\n      secret: {file: %s}",
		scalars(cluster), scalars(members...), scalars(secret.File))
	b.add(c.Engine == OpenGauss, "replication:\n  otherCluster: [%s]", scalars(union(c.Replication.OtherCluster, addresses)...))
	b.add(c.Engine != OpenGauss, "replication:\n  networks: [%s]", scalars(c.networksWith(addresses)...))
	return b.String(), nil
}

// checkSecondSite refuses the files from which [Init] cannot derive a second site.
func (c *Config) checkSecondSite() error {
	store, key := c.storeSecret(&c.Store, "store")
	switch {
	case c.Witness:
		return errors.New("a witness needs no change for a second site; use the file of a member with a database")
	case c.Settings.Arbitration != ha.ArbitrationGrant:
		return fmt.Errorf("cannot create a second site with settings.arbitration %v; see docs/operate/second-site.md", c.Settings.Arbitration)
	case c.UsesEmbeddedStore() && (c.Store.Embedded == nil || len(c.Store.Embedded.Peers) == 0):
		return errors.New("the store listens only on this machine; list the member in store.embedded.peers, so that the second site can reach it")
	case store.File == "":
		return fmt.Errorf("%s must be {file: PATH}, so that the second site can get a copy", key)
	}
	return nil
}

// networksWith returns replication.networks with the servers at the given addresses. It skips host names, which that key does not accept.
func (c *Config) networksWith(addresses []string) []string {
	networks := c.Replication.Networks
	if len(networks) == 0 {
		networks = []string{"samehost", "samenet"}
	}
	for _, address := range addresses {
		if server, err := netip.ParseAddrPort(address); err == nil {
			networks = union(networks, []string{netip.PrefixFrom(server.Addr(), server.Addr().BitLen()).String()})
		}
	}
	return networks
}

// union returns a followed by those elements of b that a lacks.
func union(a, b []string) []string {
	return slices.Concat(a, slices.DeleteFunc(slices.Clone(b), func(s string) bool { return slices.Contains(a, s) }))
}
