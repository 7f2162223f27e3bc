// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/ha/dcs/etcd"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/pair"
)

// hasNoStore reports whether the configuration does not mention a store. The member then
// runs a store of its own on loopback. A store section that is present but empty is an error.
func (c *Config) hasNoStore() bool {
	if c.origin.has("store") {
		return false
	}
	s := &c.Store
	return s.Endpoints == nil && s.Embedded == nil && s.Prefix+s.User == "" && s.TLS == (TLS{})
}

// UsesEmbeddedStore reports whether the members run the store themselves.
func (c *Config) UsesEmbeddedStore() bool { return c.Store.Embedded != nil || c.hasNoStore() }

// EmbeddedConfig describes the embedded store and this member's node in it. It reads the
// secret, and fails if the cluster uses an external etcd.
func (c *Config) EmbeddedConfig() (control.Config, error) {
	if !c.UsesEmbeddedStore() {
		return control.Config{}, c.origin.problem("store", "the cluster uses an external etcd, not the embedded store")
	}
	cfg, err := c.embeddedPeers(&c.Store, "store")
	cfg.Cluster = c.Cluster
	cfg.Name = string(c.Name)
	cfg.Dir = c.storeDir()
	if e := c.Store.Embedded; e != nil {
		cfg.Listen, cfg.ElectionTimeout = e.Listen, time.Duration(e.ElectionTimeout)
	}
	return cfg, err
}

// embeddedPeers returns the settings that a client needs to connect to an embedded store.
func (c *Config) embeddedPeers(s *Store, key string) (control.Config, error) {
	e := cmp.Or(s.Embedded, &Embedded{})
	cfg := control.Config{Certificates: control.Certificates(s.TLS)}
	for i, text := range e.Peers {
		p, err := control.ParsePeer(text)
		if err != nil {
			return cfg, c.origin.problem(fmt.Sprintf("%s.embedded.peers[%d]", key, i), "%v", err)
		}
		cfg.Peers = append(cfg.Peers, p)
	}
	if s.Embedded == nil && c.Replication.Password.IsZero() {
		return cfg, c.origin.problem("store.endpoints", missing) // the file does not configure a member
	}
	if len(cfg.Peers) == 0 {
		cfg.Peers = []control.Peer{{Name: string(c.Name), Host: "127.0.0.1", Port: control.DefaultPort}}
	}
	if s.TLS != (TLS{}) {
		return cfg, nil
	}
	secret, secretKey := c.storeSecret(s, key)
	text, err := secret.Read()
	if err != nil {
		return cfg, c.origin.problem(secretKey, "%v", err)
	}
	accepted, err := e.AcceptedSecret.Read()
	if err != nil {
		return cfg, c.origin.problem(key+".embedded.acceptedSecret", "%v", err)
	}
	cfg.Secret, cfg.AcceptedSecret = etcd.Secret(text), etcd.Secret(accepted)
	return cfg, nil
}

// storeSecret returns the secret of an embedded store, and the configuration key that specifies it.
func (c *Config) storeSecret(s *Store, key string) (Secret, string) {
	if s.Embedded != nil && !s.Embedded.Secret.IsZero() {
		return s.Embedded.Secret, key + ".embedded.secret"
	}
	return c.Replication.Password, "replication.password"
}

func (c *Config) storeDir() string {
	if e := c.Store.Embedded; e != nil && e.Dir != "" {
		return filepath.Clean(e.Dir)
	}
	return filepath.Clean(c.DataDir) + ".store"
}

// embeddedClient returns the client configuration for the embedded store of this cluster or of its
// partner.
func (c *Config) embeddedClient(s *Store, key string) (etcd.Config, error) {
	cfg, err := c.embeddedPeers(s, key)
	if err != nil {
		return etcd.Config{}, err
	}
	if s == &c.Store {
		cfg.Cluster, cfg.Name = c.Cluster, string(c.Name)
	} else {
		cfg.Cluster = c.Partner.Cluster
	}
	client, err := control.NewClient(cfg)
	if _, secretKey := c.storeSecret(s, key); err != nil && s.TLS != (TLS{}) {
		return etcd.Config{}, c.origin.problem(key+".tls", "%v", err)
	} else if err != nil && secretKey == "replication.password" {
		return etcd.Config{}, c.origin.problem(key+".embedded.secret", "not set, and replication.password cannot be used instead: %v", err)
	} else if err != nil {
		return etcd.Config{}, c.origin.problem(secretKey, "%v", err)
	}
	out := client.StoreConfig()
	out.Prefix = cmp.Or(s.Prefix, DefaultPrefix)
	return out, nil
}

// embedded validates the configuration of an embedded store.
func (k *checker) embedded(s *Store, key string) {
	e := s.Embedded
	if e == nil {
		return
	}
	k.add(len(s.Endpoints) > 0, key+".endpoints", "cannot be combined with %s.embedded", key)
	k.add(s.User != "" || !s.Password.IsZero(), key+".user", "the embedded store has no users: it authenticates by certificate")
	hasTLS := s.TLS != (TLS{})
	k.add(hasTLS && (s.TLS.CA == "" || s.TLS.Cert == ""), key+".tls", "the embedded store needs all of ca, cert and key")
	k.add(hasTLS && !e.Secret.IsZero(), key+".embedded.secret", "cannot be combined with %s.tls", key)
	k.add(hasTLS && !e.AcceptedSecret.IsZero(), key+".embedded.acceptedSecret", "cannot be combined with %s.tls", key)
	own := s == &k.c.Store
	secret, _ := k.c.storeSecret(s, key)
	key += ".embedded"
	k.add(!hasTLS && secret.IsZero(), key+".secret", missing)

	var peers []control.Peer
	for i, text := range e.Peers {
		p, err := control.ParsePeer(text)
		k.add(err != nil, fmt.Sprintf("%s.peers[%d]", key, i), "%v", err)
		if err == nil {
			peers = append(peers, p)
		}
	}
	if len(peers) > 0 && len(peers) == len(e.Peers) {
		for _, text := range lines(control.ValidatePeers(peers)) {
			k.add(true, key+".peers", "%s", text)
		}
		listed := slices.ContainsFunc(peers, func(p control.Peer) bool { return p.Name == string(k.c.Name) })
		k.add(own && k.c.Name != "" && !listed, key+".peers", "must include this member, %s", k.c.Name)
	}
	if !own {
		k.add(len(e.Peers) == 0, key+".peers", missing)
		k.add(e.Dir+e.Listen != "" || e.ElectionTimeout != 0, key, "only peers and secret apply to another cluster's store")
		return
	}
	_, err := netip.ParseAddr(e.Listen)
	k.add(e.Listen != "" && err != nil, key+".listen", "%q: want an IP address without a port", e.Listen)
	timeout := cmp.Or(time.Duration(e.ElectionTimeout), control.DefaultElectionTimeout)
	k.add(timeout < control.MinElectionTimeout || timeout > control.MaxElectionTimeout, key+".electionTimeout",
		"%v: want %v to %v", timeout, control.MinElectionTimeout, control.MaxElectionTimeout)
	k.add(timeout > pair.MaxProbeTimeout && k.c.pairPeer() != "", key+".electionTimeout", "%v: want at most %v with two hosts that fence each other",
		timeout, pair.MaxProbeTimeout)
	k.add(e.Dir != "" && !filepath.IsAbs(e.Dir), key+".dir", "%q: want an absolute path", e.Dir)
	inside := k.c.DataDir != "" && engine.ResolvesWithin(k.c.DataDir, k.c.storeDir())
	k.add(inside && !k.c.Witness, key+".dir", "must be outside dataDir, which a new copy of the database replaces")
}

// embeddedWarnings returns warnings about store settings that are valid but probably unintended.
func (c *Config) embeddedWarnings() []*Problem {
	var list []*Problem
	if e := c.Store.Embedded; e != nil && len(e.Peers) == 2 && c.pairPeer() == "" {
		remedy := "a witness (gausskit init --witness) or a third member"
		if c.Settings.Arbitration == ha.ArbitrationGrant {
			remedy = "a witness (gausskit init --witness), a third member or fence devices"
		}
		list = append(list, c.origin.problem("store.embedded.peers", "with two peers, the database stops accepting writes when either host fails, "+
			"even the standby's, until that host returns or an operator recovers the store. Add %s; see %s", remedy, addWitnessPage))
	}
	if c.Witness && (c.Address != "" || c.HTTP.Listen != "" || c.Tags != (ha.Tags{})) {
		list = append(list, c.origin.problem("witness", "a witness runs no database and no HTTP server: only cluster, name, store and log have an effect"))
	}
	return list
}

// launchStore starts this member's store node. It returns nil with an external etcd.
func launchStore(ctx context.Context, c *Config, log *zap.Logger) (control.Process, error) {
	if !c.UsesEmbeddedStore() {
		return nil, nil
	}
	if c.StoreLauncher == nil {
		return nil, c.origin.problem("store.endpoints", "must be set, because this program was built without the embedded store")
	}
	if c.hasNoStore() && isEmpty(c.storeDir()) && !isEmpty(c.DataDir) {
		// The store section may have been deleted from the file by mistake. With a separate store, this
		// member could become a second primary.
		return nil, c.origin.problem("store", "missing, and %s already holds a database. If it belongs to a cluster, name that cluster's store; "+
			"if this is the only member, use store: {embedded: {}}", c.DataDir)
	}
	if _, err := c.storeConfig(); err != nil { // for bad credentials, this error names the configuration key
		return nil, err
	}
	cfg, err := c.EmbeddedConfig()
	if err != nil {
		return nil, err
	}
	if c.pairPeer() != "" {
		ctx = pair.WithDevices(ctx)
	}
	return c.StoreLauncher.Launch(ctx, cfg, log)
}

func isEmpty(dir string) bool {
	entries, err := os.ReadDir(dir)
	entries = slices.DeleteFunc(entries, func(e os.DirEntry) bool { return e.Name() == "lost+found" })
	return len(entries) == 0 && (err == nil || errors.Is(err, os.ErrNotExist))
}

// storeWatch tells the store node where the primary is, raises the store's problems as
// an alarm, and reports its voters for the forecast.
type storeWatch struct {
	process   control.Process // nil with an external etcd
	node      localNode
	setVoters func(all, down []ha.MemberID)
}

func (w storeWatch) run(ctx context.Context) {
	if w.process == nil {
		return
	}
	// A node that joins or restarts is unhealthy for a few seconds, which should not raise an alarm.
	const grace = 10 * time.Second
	var since time.Time
	ticker := time.NewTicker(2 * time.Second)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
		w.process.SetPrimary(roleOf(w.node.Status().State) == "primary")
		// The alarm is published through the store, so a report from a node without a majority would be
		// out of date when it arrives. The manager raises its own alarm about an unreachable store.
		node := w.process.Status()
		var cluster ha.ClusterStatus
		if len(node.Failing) > 0 || node.Epoch > 0 {
			cluster, _ = w.node.Cluster() // it is empty until the records have been read
		}
		text := storeWarning(node, cluster.Members)
		if text == "" {
			since = time.Now()
		} else if since.IsZero() {
			since, text = time.Now(), ""
		} else if time.Since(since) < grace {
			text = ""
		}
		w.node.Warn(ha.AlarmStoreDegraded, text)
		w.setVoters(storeVoters(node, text != "", cluster.Members))
	}
}

// storeProblem returns why a rollout must not count on a store node, or "" if it can.
func storeProblem(n control.Node) string {
	voters := 0
	for _, m := range n.Members {
		if !m.Learner {
			voters++
		}
	}
	switch {
	case !n.Healthy:
		return "its store node is not healthy: " + cmp.Or(n.Problem, "starting")
	case n.Stopping || n.Leaving:
		return "its store node is stopping"
	case !n.Serves() && voters < control.MaxVoters:
		return "its store node does not vote yet"
	}
	return ""
}
