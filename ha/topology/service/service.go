// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package service

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/ha/dcs/etcd"
	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/monitor"
	"github.com/gausskit/gausskit/ha/topology/mysql"
	"github.com/gausskit/gausskit/ha/topology/opengauss"
	"github.com/gausskit/gausskit/ha/topology/postgres"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/plan"
)

// Service bundles a monitor with its store and drivers. Call Monitor.Run, and then Close.
type Service struct {
	Monitor *monitor.Monitor
	Log     *member.Logger

	node    control.Process // nil with an external etcd
	closers []io.Closer
}

// Open starts this instance's store node and creates the monitor. It succeeds even if the store and
// the databases are unavailable. The launcher argument comes from embedded.Helper, and may be nil
// with an external etcd. The context applies only to startup.
func Open(ctx context.Context, c *Config, launcher control.Launcher) (_ *Service, err error) {
	if err := c.Validate(); err != nil {
		return nil, err
	}
	s := &Service{}
	if s.Log, err = member.NewLogger(c.Log); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, s.Close())
		}
	}()
	for _, warning := range c.Warnings() {
		s.Log.Warn("the configuration may contain a mistake", zap.Error(warning))
	}
	for _, problem := range parts(c.Unsupported()) {
		s.Log.Error("a setting that concerns recovery has no effect", zap.Error(problem))
	}
	cfg := monitor.Config{
		Settings: c.settings(), Name: c.InstanceName(), Logger: s.Log.Logger,
		ClusterDrivers: map[string][]topology.Driver{}, Admins: map[string]*ha.Admin{},
	}
	if cfg.Drivers, err = s.drivers(c, Cluster{}, ""); err != nil {
		return nil, err
	}
	for i, cluster := range c.Clusters {
		key := fmt.Sprintf("clusters[%d]", i)
		if cluster.User+cluster.Programs != "" || !cluster.Password.IsZero() {
			if cfg.ClusterDrivers[cluster.Name], err = s.drivers(c, cluster, key); err != nil {
				return nil, err
			}
		}
		if cluster.MemberFile != "" {
			if cfg.Admins[cluster.Name], err = s.admin(cluster.MemberFile, cfg.Name); err != nil {
				return nil, c.problem(key+".memberFile", err)
			}
		}
	}
	if cfg.Store, err = s.openStore(ctx, c, launcher); err != nil {
		return nil, err
	}
	s.Monitor, err = monitor.New(cfg)
	return s, err
}

// Close closes all connections and stops the store node. If the other instances need this node for
// a quorum, it keeps running until they no longer do.
func (s *Service) Close() error {
	var errs []error
	for _, c := range s.closers {
		errs = append(errs, c.Close())
	}
	if s.node != nil {
		ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
		defer cancel()
		errs = append(errs, s.node.Stop(ctx))
	}
	return errors.Join(append(errs, s.Log.Close())...)
}

func (c *Config) problem(key string, err error) error {
	return (*member.Problem)(c.document.Problem(key, "%v", err))
}

// StoreConfig returns the connection settings for the monitor's store, for use with [etcd.Open] and
// [monitor.NewClient].
func (c *Config) StoreConfig() (etcd.Config, error) {
	m := c.asMember()
	if c.ownsSecret() {
		if _, err := m.Store.Embedded.Secret.Read(); errors.Is(err, fs.ErrNotExist) {
			return etcd.Config{}, fmt.Errorf("%w: gausskit monitor has never been run with the data directory %s", monitor.ErrNotActive, c.dataDir())
		} else if err != nil {
			return etcd.Config{}, fmt.Errorf("%w; run this command as the monitor's user", err)
		}
	}
	cfg, err := m.StoreConfig()
	return cfg, joined(c.locate(err))
}

func (s *Service) openStore(ctx context.Context, c *Config, launcher control.Launcher) (*etcd.Store, error) {
	m := c.asMember()
	if c.ownsSecret() {
		if err := createSecret(c.dataDir(), m.Store.Embedded.Secret.File); err != nil {
			return nil, c.problem("dataDir", err)
		}
	}
	cfg, err := c.StoreConfig()
	if err != nil {
		return nil, err
	}
	if m.UsesEmbeddedStore() {
		if launcher == nil {
			return nil, c.problem("store.endpoints", errors.New("must be set, because this program was built without the embedded store"))
		}
		node, err := m.EmbeddedConfig()
		if err != nil {
			return nil, joined(c.locate(err))
		}
		if s.node, err = launcher.Launch(ctx, node, s.Log.Logger); err != nil {
			return nil, fmt.Errorf("cannot start the embedded store: %w", err)
		}
	}
	cfg.Logger = s.Log.Logger
	store, err := etcd.Dial(cfg)
	if err == nil {
		s.closers = append(s.closers, store)
	}
	return store, err
}

func createSecret(dir, path string) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return atomicfile.Write(path, []byte(rand.Text()+"\n"), 0o600, atomicfile.Owner{})
}

// admin returns an admin client for a cluster that gausskit members manage. It uses only the
// cluster and store settings from the member configuration file at path.
func (s *Service) admin(path, actor string) (*ha.Admin, error) {
	file, err := member.Load(path)
	relevant := slices.DeleteFunc(parts(err), func(err error) bool {
		p, ok := errors.AsType[*member.Problem](err)
		return ok && p.Key != "" && p.Key != "cluster" && !strings.HasPrefix(p.Key, "store")
	})
	if len(relevant) > 0 {
		return nil, errors.Join(relevant...)
	}
	store, err := member.OpenStore(&file, s.Log.Logger)
	if err != nil {
		return nil, err
	}
	s.closers = append(s.closers, store)
	return ha.NewAdmin(store, file.Cluster, actor), nil
}

// drivers creates a driver for each database. The cluster's own settings override the common ones.
func (s *Service) drivers(c *Config, cluster Cluster, clusterKey string) ([]topology.Driver, error) {
	var errs []error
	login := func(key, user string, secret member.Secret) topology.Credentials {
		password, err := secret.Read()
		if err != nil {
			errs = append(errs, c.problem(key, err))
		}
		return topology.Credentials{User: user, Password: password}
	}
	access := func(key string, d Database) (topology.Credentials, topology.Hosts) {
		if !cluster.Password.IsZero() || cluster.User != "" { // the common password belongs to a different user
			key, d.Password = clusterKey, cluster.Password
		}
		hosts := topology.Hosts{BinDir: cmp.Or(cluster.Programs, d.Programs), Env: d.Env}
		if d.OSUser != "" || c.SSH.Local {
			hosts.Executor = hostExecutor{c.SSH, d.OSUser}
		}
		return login(key+".password", cmp.Or(cluster.User, d.User), d.Password), hosts
	}
	var pg postgres.Config
	var og opengauss.Config
	my := mysql.Config{OptionFiles: c.MySQL.OptionFiles, StartCommand: c.MySQL.StartCommand, RebuildCommand: c.MySQL.RebuildCommand}
	my.TLS, my.Queries = c.MySQL.TLS, c.MySQL.Queries
	pg.Credentials, pg.Hosts = access("postgresql", c.PostgreSQL)
	og.Credentials, og.Hosts = access("opengauss", c.OpenGauss)
	if og.Credentials == (topology.Credentials{}) { // database detection also tries the openGauss driver on PostgreSQL servers
		og.Credentials = pg.Credentials
	}
	my.Credentials, my.Hosts = access("mysql", c.MySQL.Database)
	my.Replication = login("mysql.replicationPassword", c.MySQL.ReplicationUser, c.MySQL.ReplicationPassword)
	if len(errs) > 0 {
		return nil, errs[0]
	}
	drivers := []topology.Driver{postgres.New(pg), opengauss.New(og), mysql.New(my)}
	for _, d := range drivers {
		s.closers = append(s.closers, d)
	}
	return drivers, nil
}

// hostExecutor runs programs on the database hosts.
type hostExecutor struct {
	SSH
	user string
}

func (e hostExecutor) Run(ctx context.Context, host string, c plan.Command) (plan.Result, error) {
	if !e.Local {
		return plan.SSH{Path: e.Path, Options: e.Options, Extend: []string{"PATH", "LD_LIBRARY_PATH"}}.Run(ctx, e.user+"@"+host, c)
	}
	// Never run a remote member's command locally: the same data directory path on this host could
	// belong to a different server.
	if ip, _ := netip.ParseAddr(host); !ip.IsLoopback() && host != "localhost" {
		return plan.Result{}, &net.AddrError{Err: "ssh.local is set, and this is not a loopback address", Addr: host}
	}
	return plan.Local{AnyHost: true}.Run(ctx, host, c)
}
