// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package testbed

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/ha/hatest"
	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/internal/host/freeport"
	"github.com/gausskit/gausskit/test/etcdtest"
)

// Config describes a cluster.
type Config struct {
	Name     string // cluster name, also used as the table name; letters a-z only
	Dir      string // holds all files; see MakeDir
	Keep     bool   // keep the directory after Close
	Members  []ha.MemberID
	Settings ha.Settings
	// Binaries selects PostgreSQL, and Gauss selects an openGauss installation. With neither, the
	// servers are simulated in this process.
	Binaries postgres.Binaries
	Gauss    Gauss
	// Parameters holds additional server settings.
	Parameters map[string]string
	// Unguarded omits the guards that stop the server of a frozen or killed manager.
	Unguarded bool
	// Asks, if true, allows the managers to query each other. Fail-safe mode requires this.
	Asks bool
	// Embedded, if set, runs one embedded store node per member instead of a shared etcd server. It
	// requires real database servers.
	Embedded control.Launcher
	// Now returns the time since the test run started.
	Now   func() time.Duration
	Hooks Hooks
}

// Hooks receives events, from any goroutine. Nil fields are ignored.
type Hooks struct {
	StateChanged func(ha.StateChange)
	Status       func(*ha.ClusterStatus)
	Failed       func(error) // a manager has exited unexpectedly
	// Absent is called when a manager is killed or frozen. The function that it returns is called
	// when the manager is back.
	Absent func(ha.MemberID) (back func())
	// Deaf is called when a member's manager can no longer reach etcd.
	Deaf func(ha.MemberID) (hears func())
}

func (h Hooks) withDefaults() Hooks {
	away := func(ha.MemberID) func() { return func() {} }
	if h.Status == nil {
		h.Status = func(*ha.ClusterStatus) {}
	}
	if h.StateChanged == nil {
		h.StateChanged = func(ha.StateChange) {}
	}
	if h.Failed == nil {
		h.Failed = func(error) {}
	}
	if h.Absent == nil {
		h.Absent = away
	}
	if h.Deaf == nil {
		h.Deaf = away
	}
	return h
}

// Cluster is a test cluster: etcd, the network, the members and their files. Clients that write to
// it are managed separately.
type Cluster struct {
	Net     *Network
	Admin   *ha.Admin
	Members []Member
	Status  Latest[ha.ClusterStatus] // the status from the cluster's records

	cfg       Config
	etcd      *etcdtest.Server // nil with the embedded store
	nodes     map[ha.MemberID]*StoreNode
	store     *Store
	simulated []*Simulated
	real      []*Real

	stopFollowing context.CancelFunc
	following     sync.WaitGroup
}

// Open starts everything except the members. Even after an error it returns a cluster, which must
// be closed.
func Open(ctx context.Context, cfg Config) (*Cluster, error) {
	cfg.Hooks = cfg.Hooks.withDefaults()
	following, stop := context.WithCancel(context.WithoutCancel(ctx))
	c := &Cluster{cfg: cfg, Net: &Network{}, stopFollowing: stop}
	var err error
	if cfg.Embedded != nil {
		err = c.startStoreNodes(ctx)
	} else {
		c.etcd, err = etcdtest.Start(ctx, cfg.Dir)
	}
	if err != nil {
		return c, err
	}
	if cfg.Binaries.Dir == "" && cfg.Gauss.Home == "" {
		err = c.makeSimulated()
	} else {
		err = c.makeReal()
	}
	if err != nil {
		return c, err
	}
	access, err := c.connectStore(PartyOps)
	if err != nil {
		return c, err
	}
	if c.store, err = access.open(cfg.Name, ""); err != nil {
		return c, err
	}
	c.Admin = ha.NewAdmin(c.store, cfg.Name, cfg.Name)
	c.following.Go(func() {
		for st := range c.Admin.Watch(following) {
			cfg.Hooks.Status(&st)
			for name, n := range c.nodes {
				n.setPrimary(name == st.Primary)
			}
			c.Status.Update(func(v *ha.ClusterStatus) { *v = st })
		}
	})
	return c, nil
}

func (c *Cluster) makeSimulated() error {
	servers := hatest.NewServers()
	for _, name := range c.cfg.Members {
		if _, err := c.connectStore(Party(name)); err != nil {
			return err
		}
		server := servers.Server(name)
		m := newSimulated(server, ha.Config{
			Cluster: c.cfg.Name, Name: name, Address: server.Address(),
			Settings: c.cfg.Settings, Events: ha.Events{StateChanged: c.cfg.Hooks.StateChanged},
		}, c.Net, c.cfg.Hooks)
		c.Members, c.simulated = append(c.Members, m), append(c.simulated, m)
	}
	return nil
}

// ports selects the members' ports. If the engine requires specific port offsets, it also selects
// ports for the proxies between members.
func (c *Cluster) ports() (members, between []int, err error) {
	n := len(c.cfg.Members)
	if c.cfg.Gauss.Home == "" {
		members, err = freeport.Take(n)
		return members, nil, err
	}
	all, err := freeport.Take(n*n, gaussPorts()...)
	if err != nil {
		return nil, nil, err
	}
	return all[:n], all[n:], nil
}

func (c *Cluster) makeReal() error {
	ports, between, err := c.ports()
	if err != nil {
		return err
	}
	address := map[ha.MemberID]string{}
	var specs []spec
	for i, name := range c.cfg.Members {
		s := spec{
			Cluster: c.cfg.Name, Name: name, Base: c.cfg.Dir, Keep: c.cfg.Keep, BinDir: c.cfg.Binaries.Dir, Gauss: c.cfg.Gauss, Port: ports[i],
			Settings: c.cfg.Settings, Parameters: c.cfg.Parameters, Unguarded: c.cfg.Unguarded, Asks: c.cfg.Asks,
		}
		address[name] = s.address()
		specs = append(specs, s)
	}
	way := func(from, to ha.MemberID) error {
		if c.cfg.Gauss.Home != "" {
			port := between[0]
			between = between[1:]
			return c.Net.addGauss(port, from, to, address[to])
		}
		return c.Net.Add(Party(from), Party(to), address[to])
	}
	if err := c.Net.build(c.cfg.Members, address, way); err != nil {
		return err
	}
	for _, s := range specs {
		if s.storeAccess, err = c.connectStore(Party(s.Name)); err != nil {
			return err
		}
		s.Peers = map[ha.MemberID]peer{}
		for _, o := range c.cfg.Members {
			if o != s.Name {
				s.Peers[o] = peer{address[o], c.Net.Way(Party(s.Name), Party(o))}
			}
		}
		m, err := newReal(s, c.cfg.Name, c.cfg.Hooks)
		if err != nil {
			return err
		}
		c.Members, c.real = append(c.Members, m), append(c.real, m)
	}
	return nil
}

// Member returns the member with the given name, or nil.
func (c *Cluster) Member(name ha.MemberID) Member {
	for _, m := range c.Members {
		if m.Name() == name {
			return m
		}
	}
	return nil
}

// Servers returns the members if their servers are real.
func (c *Cluster) Servers() []*Real { return c.real }

// Prepare creates the writers' table on the primary. On a busy machine the first primary may lose
// its lease immediately, so Prepare retries on the next one until ctx is done.
func (c *Cluster) Prepare(ctx context.Context) error {
	if len(c.real) == 0 {
		return nil
	}
	for {
		err := c.prepare(ctx)
		if err == nil || ctx.Err() != nil || refused(err) {
			return err
		}
		Wait(ctx, 20*time.Millisecond)
	}
}

// refused reports whether a server rejected a statement for a reason other than a shutdown or a
// demotion.
func refused(err error) bool {
	const readOnly, endingClass = "25006", "57"
	pg := (*pgconn.PgError)(nil)
	return errors.As(err, &pg) && pg.Code != readOnly && !strings.HasPrefix(pg.Code, endingClass)
}

func (c *Cluster) prepare(ctx context.Context) error {
	st, err := c.Admin.AwaitPrimary(ctx)
	if err != nil {
		return err
	}
	for _, m := range c.real {
		if m.Name() != st.Primary {
			continue
		}
		conn, err := m.Connect(ctx)
		if err != nil {
			return err
		}
		defer hangUp(conn)
		return m.spec.dialect().prepare(ctx, conn, c.cfg.Name)
	}
	return fmt.Errorf("primary %s is not a member", st.Primary)
}

// Ports maps each server's port to its member.
func (c *Cluster) Ports() map[string]ha.MemberID {
	out := map[string]ha.MemberID{}
	for _, m := range c.real {
		out[strconv.Itoa(m.spec.Port)] = m.Name()
	}
	return out
}

// Client returns an application's view of the cluster. The client knows all members and finds the
// one that accepts writes, through the proxies. It is not notified of failovers.
func (c *Cluster) Client() (Client, error) {
	if len(c.real) == 0 {
		return &simulatedClient{members: c.simulated, now: c.cfg.Now}, nil
	}
	cfg, err := c.AppConfig()
	if err != nil {
		return nil, err
	}
	return &PostgresClient{table: c.cfg.Name, config: cfg, ports: c.Ports(), now: c.cfg.Now}, nil
}

// AppConfig returns the application's configuration for connecting through the proxies to whichever
// server accepts writes. It requires real servers.
func (c *Cluster) AppConfig() (*pgx.ConnConfig, error) {
	var addrs []string
	for _, m := range c.real {
		addrs = append(addrs, c.Net.Way(PartyApp, Party(m.Name())))
	}
	return c.real[0].spec.dialect().appConfig(addrs)
}

// AppConfigOf returns the application's configuration for one member, whether or not it accepts
// writes.
func (c *Cluster) AppConfigOf(m *Real) (*pgx.ConnConfig, error) {
	cfg, err := m.spec.dialect().appConfig([]string{c.Net.Way(PartyApp, Party(m.Name()))})
	if err == nil {
		cfg.ValidateConnect = nil
	}
	return cfg, err
}

// LoyalClient returns a client that always connects directly to one member, bypassing the proxies.
// It imitates an application that keeps using the old primary after a failover.
func (c *Cluster) LoyalClient(m Member) (Client, error) {
	switch m := m.(type) {
	case *Real:
		cfg, err := m.ConnConfig()
		if err != nil {
			return nil, err
		}
		return NewLoyalClient(cfg, c.cfg.Name, c.Ports(), c.cfg.Now), nil
	case *Simulated:
		return &simulatedClient{members: []*Simulated{m}, now: c.cfg.Now}, nil
	default:
		return nil, fmt.Errorf("member %T has no clients", m)
	}
}

// Close stops everything and removes the directory, unless it is to be kept. The writers and
// watchers must have stopped.
func (c *Cluster) Close() error {
	c.stopFollowing()
	c.following.Wait()
	err := errors.Join(spread(c.Members, Member.Destroy)...)
	c.Net.Close()
	if c.store != nil {
		err = errors.Join(err, c.store.Close())
	}
	if c.etcd != nil {
		c.etcd.Stop()
	}
	_, killErr := c.killStoreNodes()
	err = errors.Join(err, killErr)
	if !c.cfg.Keep {
		err = errors.Join(err, RemoveAll(c.cfg.Dir))
	}
	return err
}

// Records returns the store client that is used for administrative operations.
func (c *Cluster) Records() dcs.Store { return c.store }
