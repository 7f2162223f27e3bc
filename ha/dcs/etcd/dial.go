// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"path"
	"slices"
	"sync"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/network/deadlink"
	"github.com/gausskit/gausskit/internal/network/hostcache"
)

// Dial returns a store that connects in the background. Database managers need this, because a
// manager started while etcd is unreachable must still supervise its server. Dial sends no request,
// so it fails only for mistakes in cfg, with an error that matches dcs.ErrInvalid. Calls fail with
// dcs.ErrUnavailable until there is a connection, and with dcs.ErrDenied if etcd rejects the user.
// The store owns the connection, and Close closes it.
func Dial(cfg Config) (*Store, error) {
	s, err := cfg.connect(&hostcache.Cache{Connect: deadlink.Dial})
	if err != nil {
		return nil, err
	}
	s.workers.Go(func() { s.warnIfOld(s.life, cfg.Logger) })
	return s, nil
}

// connect creates a store that owns its connection. It sends no request.
func (c Config) connect(hosts *hostcache.Cache) (*Store, error) {
	if err := c.Validate(); err != nil {
		return nil, err
	}
	c.DialTimeout = cmp.Or(c.DialTimeout, DefaultDialTimeout)
	secure := latest(c.TLS, c.ReloadTLS)
	life, end := context.WithCancel(context.Background())
	var clients []*clientv3.Client
	var conns []grpc.ClientConnInterface
	disconnect := func() (err error) {
		for _, client := range clients {
			err = errors.Join(err, client.Close())
		}
		return err
	}
	var background sync.WaitGroup
	common := c.client(life, secure)
	for _, endpoint := range c.Endpoints {
		settings := common
		if c.Dialer == nil && isDirect(endpoint) {
			dial := func(ctx context.Context, address string) (net.Conn, error) { return hosts.Dial(ctx, "tcp", address) }
			settings.DialOptions = append(slices.Clone(common.DialOptions), grpc.WithContextDialer(dial))
			background.Go(func() { keepResolved(life, hosts, endpoint) })
		}
		settings.Endpoints = []string{endpoint}
		client, err := clientv3.New(settings)
		if err != nil {
			end()
			background.Wait()
			_ = disconnect() // can only return a cancellation error
			return nil, &configError{fmt.Errorf("etcd: dial %s: %w", endpoint, err)}
		}
		clients, conns = append(clients, client), append(conns, client.ActiveConnection())
	}
	conn, endpoints := conns[0], slices.Clone(c.Endpoints)
	if len(conns) > 1 {
		selector := newSelector(conns, path.Join(c.Prefix, c.Scope, "probe"))
		background.Go(func() { selector.run(life, endpoints) })
		conn = selector
	}
	login := newLoginConn(life, conn, c.User, latest(c.Password, c.ReloadPassword))
	login.log = c.Logger
	if c.User != "" {
		conn = login
	}
	s := newStore(life, conn, endpoints, c.Prefix)
	s.tls, s.dial = secure, c.Dialer
	s.owned = closerFunc(func() error {
		end()
		login.wait()
		background.Wait()
		return disconnect()
	})
	return s, nil
}

// latest returns a function that calls reload and falls back to the last good value on error. The
// initial value is used if reload is nil or has never succeeded.
func latest[T any](first T, reload func() (T, error)) func() T {
	var mu sync.Mutex
	return func() T {
		if reload == nil {
			return first
		}
		next, err := reload()
		mu.Lock()
		defer mu.Unlock()
		if err == nil {
			first = next
		}
		return first
	}
}

// reloadingTLS reloads the TLS configuration for each connection.
type reloadingTLS struct {
	credentials.TransportCredentials
	config func() *tls.Config
}

// ClientHandshake is described at credentials.TransportCredentials.
func (r *reloadingTLS) ClientHandshake(ctx context.Context, authority string, conn net.Conn) (net.Conn, credentials.AuthInfo, error) {
	return credentials.NewTLS(r.config()).ClientHandshake(ctx, authority, conn)
}

// Clone is described at credentials.TransportCredentials.
func (r *reloadingTLS) Clone() credentials.TransportCredentials {
	return &reloadingTLS{r.TransportCredentials.Clone(), r.config}
}

// configError is a mistake in a Config.
type configError struct{ error }

// Unwrap returns dcs.ErrInvalid and the validation errors.
func (e *configError) Unwrap() []error { return []error{dcs.ErrInvalid, e.error} }
