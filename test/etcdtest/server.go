// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package etcdtest

import (
	"context"
	"crypto/tls"
	"fmt"
	"net/url"
	"os"
	"path/filepath"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/embed"
	"go.uber.org/zap"
	"golang.org/x/crypto/bcrypt"

	"github.com/gausskit/gausskit/internal/host/freeport"
)

// Option changes the configuration of a server before it starts.
type Option func(*embed.Config)

// Server is an etcd server in this process.
type Server struct {
	cfg  *embed.Config
	etcd *embed.Etcd // nil while stopped
}

// Start runs a single server with its data below dir, and waits until it responds. It listens on
// free ports of 127.0.0.1, which a restart reuses.
func Start(ctx context.Context, dir string, options ...Option) (*Server, error) {
	addrs, err := freeAddrs(2)
	if err != nil {
		return nil, err
	}
	s := newServer("e0", dir, addrs[0], addrs[1], options)
	s.cfg.InitialCluster = s.cfg.InitialClusterFromName(s.cfg.Name)
	return s, s.Restart(ctx)
}

// newServer configures a server. Elections are ten times faster than etcd's default, which allows a
// lease of one second.
func newServer(name, dir, client, peer string, options []Option) *Server {
	cfg := embed.NewConfig()
	cfg.Name = name
	cfg.Dir = filepath.Join(dir, name)
	cfg.ListenClientUrls = []url.URL{{Scheme: "http", Host: client}}
	cfg.AdvertiseClientUrls = cfg.ListenClientUrls
	cfg.ListenPeerUrls = []url.URL{{Scheme: "http", Host: peer}}
	cfg.AdvertisePeerUrls = cfg.ListenPeerUrls
	cfg.TickMs, cfg.ElectionMs = 20, 200
	cfg.UnsafeNoFsync = true
	cfg.BcryptCost = uint(bcrypt.MinCost)
	cfg.ZapLoggerBuilder = embed.NewZapLoggerBuilder(zap.NewNop())
	for _, o := range options {
		o(cfg)
	}
	return &Server{cfg: cfg}
}

// WithTLS makes clients connect with TLS. The files are in PEM format. If ca is set, clients must
// present a certificate signed by that CA.
func WithTLS(cert, key, ca string) Option {
	return func(cfg *embed.Config) {
		for i := range cfg.ListenClientUrls {
			cfg.ListenClientUrls[i].Scheme = "https"
		}
		cfg.ClientTLSInfo.CertFile, cfg.ClientTLSInfo.KeyFile = cert, key
		cfg.ClientTLSInfo.TrustedCAFile, cfg.ClientTLSInfo.ClientCertAuth = ca, ca != ""
	}
}

// WithTokenTTL makes auth tokens expire after the given number of idle seconds.
func WithTokenTTL(seconds uint) Option {
	return func(cfg *embed.Config) { cfg.AuthTokenTTL = seconds }
}

// WithLogger enables the server's log.
func WithLogger(l *zap.Logger) Option {
	return func(cfg *embed.Config) { cfg.ZapLoggerBuilder = embed.NewZapLoggerBuilder(l) }
}

// Restart starts a stopped server with its data, and waits until it responds.
func (s *Server) Restart(ctx context.Context) error {
	if err := s.launch(); err != nil {
		return err
	}
	return s.ready(ctx)
}

func (s *Server) launch() error {
	if s.etcd != nil {
		return fmt.Errorf("etcdtest: start %s: it runs", s.cfg.Name)
	}
	if err := os.MkdirAll(s.cfg.Dir, 0o700); err != nil {
		return fmt.Errorf("etcdtest: start %s: %w", s.cfg.Name, err)
	}
	cfg := *s.cfg // copied, because package embed modifies the configuration
	e, err := embed.StartEtcd(&cfg)
	if err != nil {
		return fmt.Errorf("etcdtest: start %s: %w", s.cfg.Name, err)
	}
	s.etcd = e
	return nil
}

func (s *Server) ready(ctx context.Context) error {
	select {
	case <-s.etcd.Server.ReadyNotify():
		return nil
	case err := <-s.etcd.Err():
		s.Stop()
		return fmt.Errorf("etcdtest: start %s: %w", s.cfg.Name, err)
	case <-ctx.Done():
		s.Stop()
		return fmt.Errorf("etcdtest: start %s: %w", s.cfg.Name, ctx.Err())
	}
}

// Stop stops the server and keeps its data. Stopping a stopped server is not an error.
func (s *Server) Stop() {
	if s.etcd == nil {
		return
	}
	s.etcd.Close()
	s.etcd = nil
}

// Addr returns host:port for clients.
func (s *Server) Addr() string { return s.cfg.ListenClientUrls[0].Host }

// Endpoints returns the URLs for clients.
func (s *Server) Endpoints() []string {
	u := s.cfg.ListenClientUrls[0]
	return []string{u.String()}
}

// IsLeader reports whether the server is running and is the leader.
func (s *Server) IsLeader() bool {
	return s.etcd != nil && s.etcd.Server.Leader() == s.etcd.Server.MemberID()
}

// Client creates a client for the server, without logging. The caller must close it. A nil config
// disables TLS.
func (s *Server) Client(config *tls.Config) (*clientv3.Client, error) {
	return newClient(s.Endpoints(), config)
}

func newClient(endpoints []string, config *tls.Config) (*clientv3.Client, error) {
	c, err := clientv3.New(clientv3.Config{Endpoints: endpoints, TLS: config, Logger: zap.NewNop()})
	if err != nil {
		return nil, fmt.Errorf("etcdtest: client: %w", err)
	}
	return c, nil
}

// freeAddrs returns n addresses on 127.0.0.1 with distinct ports.
func freeAddrs(n int) ([]string, error) {
	ports, err := freeport.Take(n)
	if err != nil {
		return nil, fmt.Errorf("etcdtest: %w", err)
	}
	var addrs []string
	for _, port := range ports {
		addrs = append(addrs, fmt.Sprintf("127.0.0.1:%d", port))
	}
	return addrs, nil
}
