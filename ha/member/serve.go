// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/ha/httpapi"
	"github.com/gausskit/gausskit/ha/httpapi/page"
	"github.com/gausskit/gausskit/ha/member/internal/clocks"
	"github.com/gausskit/gausskit/ha/metrics"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// Serve serves a node's health checks, metrics and API until ctx is done. It logs failures and
// retries, because a busy port or a missing certificate or token must not stop the member from
// managing its server.
func Serve(ctx context.Context, c *Config, node *ha.Node, log *zap.Logger) {
	var d listener
	defer d.close()
	var both sync.WaitGroup
	defer both.Wait()
	partner := newSites(c, nil)
	both.Go(func() { partner.watch(ctx, c, log) })
	(&site{node: node, log: log, listener: &d, cfg: c, partner: partner}).serve(ctx)
}

// site is the HTTP server at one address.
type site struct {
	node     *ha.Node
	log      *zap.Logger
	listener *listener
	// partner holds the status of this cluster and of its partner cluster at the other site. It is
	// nil if no partner is configured.
	partner *sites
	disks   *diskMonitor
	clocks  *clocks.Watch   // nil outside a Member
	store   control.Process // nil with an external etcd

	mu      sync.Mutex
	cfg     *Config          // the latest configuration
	handler *httpapi.Handler // nil while nothing is served
	secure  *tls.Config      // for new connections; nil without TLS
}

func (s *site) serve(ctx context.Context) {
	if s.config().HTTP.Listen == off {
		return
	}
	const pause = 5 * time.Second
	for last := ""; ctx.Err() == nil; {
		err := s.serveOnce(ctx)
		if ctx.Err() != nil {
			return
		}
		if err != nil && err.Error() != last {
			last = err.Error()
			logProblems(s.log, zap.ErrorLevel, "cannot serve HTTP", err)
		}
		wait.For(ctx, pause)
	}
}

func (s *site) config() *Config {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.cfg
}

func (s *site) serveOnce(ctx context.Context) error {
	handler, secure, l, err := s.begin(ctx)
	if err != nil {
		return err
	}
	defer func() {
		s.mu.Lock()
		s.handler = nil
		s.mu.Unlock()
		handler.Close()
	}()
	if secure != nil {
		secure = secure.Clone()
		secure.GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) {
			s.mu.Lock()
			defer s.mu.Unlock()
			return s.secure, nil
		}
	}
	if s.config().issuesForHTTP() {
		return s.serveBoth(ctx, handler, l, secure)
	}
	return handler.Serve(ctx, l, secure)
}

func (s *site) begin(ctx context.Context) (*httpapi.Handler, *tls.Config, net.Listener, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	handler, secure, err := s.newHandler(s.cfg)
	if err != nil {
		return nil, nil, nil, err
	}
	l, err := s.listener.open(ctx, s.cfg.HTTP.address())
	if err != nil {
		handler.Close()
		return nil, nil, nil, s.cfg.origin.problem("http.listen", "%v", err)
	}
	s.handler, s.secure = handler, secure
	return handler, secure, l, nil
}

// show switches to another configuration without closing connections.
func (s *site) show(c *Config) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.handler != nil {
		next, secure, err := s.newHandler(c)
		if err != nil {
			return err
		}
		s.handler.Replace(next)
		s.secure = secure
	}
	s.cfg = c // a later restart of the server uses this configuration
	return nil
}

// takes reports whether a configuration can be applied to the running server: it must keep the
// address, and must not turn TLS on or off.
func (s *site) takes(c *Config) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.cfg.HTTP.Listen != off && s.cfg.HTTP.address() == c.HTTP.address() && (s.cfg.HTTP.Cert == "") == (c.HTTP.Cert == "")
}

func (h *HTTP) address() string { return cmp.Or(h.Listen, DefaultHTTP) }

// newHandler builds the HTTP handler and its TLS configuration.
func (s *site) newHandler(c *Config) (*httpapi.Handler, *tls.Config, error) {
	secure, err := c.servedHTTP().TLSConfig()
	if err != nil {
		return nil, nil, c.origin.problem("http", "%v", err)
	}
	cfg, err := HTTPConfig(c, s.node, s.log)
	if err != nil {
		return nil, nil, err
	}
	collectors := []prometheus.Collector{s.disks}
	if s.clocks != nil {
		collectors = append(collectors, s.clocks.Metrics(c.Cluster))
	}
	if s.store != nil {
		cfg.StoreProblem = func() string { return storeProblem(s.store.Status()) }
	}
	if s.partner != nil {
		cfg.Sites, collectors = s.partner.status, append(collectors, metrics.NewSites(s.partner.status))
	}
	cfg.Metrics = metrics.Handler(s.node, collectors...)
	h, err := httpapi.New(cfg)
	if err != nil {
		return nil, nil, c.origin.problem("http", "%v", err)
	}
	return h, secure, nil
}

// listener keeps a port open while its server is replaced, as when TLS is turned on or off. A load
// balancer marks a member as down after two refused connections in a row.
type listener struct {
	mu      sync.Mutex
	address string
	first   net.Listener // keeps the port open; nil if there is none
}

// open returns a listener that an HTTP server can close without releasing the port.
func (d *listener) open(ctx context.Context, address string) (net.Listener, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.first == nil || d.address != address {
		l, err := (&net.ListenConfig{}).Listen(ctx, "tcp", address)
		if err != nil {
			return nil, err
		}
		d.shut()
		d.first, d.address = l, address
	}
	tcp, ok := d.first.(*net.TCPListener)
	if !ok {
		return nil, fmt.Errorf("%s is not a TCP address", address)
	}
	file, err := tcp.File()
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return net.FileListener(file)
}

func (d *listener) shut() {
	if d.first != nil {
		_ = d.first.Close() // nothing accepts connections from it
		d.first = nil
	}
}

func (d *listener) close() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.shut()
}

// HTTPConfig converts a configuration to an [httpapi.Config].
func HTTPConfig(c *Config, node *ha.Node, log *zap.Logger) (httpapi.Config, error) {
	cfg := httpapi.Config{
		Node:     node,
		Page:     page.Handler(),
		Metrics:  metrics.Handler(node),
		OpenRead: c.HTTP.OpenRead,
		Hosts:    c.HTTP.Hosts,
		Tags:     c.HTTP.tags(),
		Logger:   log,
	}
	var errs []error
	for i, client := range c.HTTP.Clients {
		token, err := client.Token.Read()
		if err != nil {
			errs = append(errs, c.origin.problem(fmt.Sprintf("http.clients[%d].token", i), "%v", err))
		}
		cfg.Clients = append(cfg.Clients, httpapi.Client{
			Name: client.Name, Token: httpapi.Secret(token), Certificate: client.Certificate, ReadOnly: client.ReadOnly,
		})
	}
	passwords, err := c.passwords()
	if err != nil {
		errs = append(errs, c.origin.problem("replication.password", "%v", err))
	}
	for i, password := range passwords {
		keys, err := c.memberKeys(password)
		name := memberClient
		if i > 0 {
			name += fmt.Sprintf(" (earlier password %d)", i)
		}
		errs = append(errs, err)
		cfg.Clients = append(cfg.Clients, httpapi.Client{Name: name, Token: keys.token, PledgeKey: keys.signing, Member: true})
	}
	return cfg, errors.Join(errs...)
}

// tags returns each tag under both its original and its lower-case name. Earlier releases read the
// names in lower case, and noloadbalance is looked up in lower case.
func (h *HTTP) tags() map[string]string {
	all := map[string]string{}
	for name, value := range h.Tags {
		all[strings.ToLower(name)] = value
	}
	maps.Copy(all, h.Tags)
	return all
}

// TLSConfig returns the server's TLS configuration, or nil without a certificate. It rereads the
// certificate for each connection, so that a renewal takes effect.
func (h *HTTP) TLSConfig() (*tls.Config, error) {
	if h.Cert == "" {
		return nil, nil
	}
	pair, err := renewableKeyPair(h.Cert, h.Key)
	if err != nil {
		return nil, err
	}
	cfg := &tls.Config{
		MinVersion:     tls.VersionTLS12,
		NextProtos:     []string{"h2", "http/1.1"},
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return pair(), nil },
	}
	if h.ClientCA != "" {
		pool, err := readCAs(h.ClientCA)
		if err != nil {
			return nil, err
		}
		cfg.ClientCAs, cfg.ClientAuth = pool, tls.VerifyClientCertIfGiven
	}
	return cfg, nil
}
