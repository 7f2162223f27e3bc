// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/etcd"
)

// OpenStore opens the store for a configuration. It connects in the background, so an unavailable
// etcd is not an error; calls fail until etcd is back. It fails only for mistakes such as a missing
// file or secret. The logger may be nil.
func OpenStore(c *Config, log *zap.Logger) (*etcd.Store, error) {
	cfg, err := c.storeConfig()
	if err != nil {
		return nil, err
	}
	cfg.Logger = log
	return etcd.Dial(cfg)
}

// StoreConfig returns the etcd configuration that [OpenStore] uses. It is for programs that connect
// differently, such as a command that should fail immediately if etcd is unavailable.
func (c *Config) StoreConfig() (etcd.Config, error) { return c.storeConfig() }

func (c *Config) storeConfig() (etcd.Config, error) { return c.etcdConfig(&c.Store, "store") }

// etcdConfig returns the connection settings for the store that is configured under the given key.
func (c *Config) etcdConfig(s *Store, key string) (etcd.Config, error) {
	if s.Embedded != nil || (s == &c.Store && c.hasNoStore()) {
		return c.embeddedClient(s, key)
	}
	cfg := etcd.Config{Endpoints: s.Endpoints, User: s.User, Prefix: cmp.Or(s.Prefix, DefaultPrefix)}
	password, err := s.Password.Read()
	if err != nil {
		err = c.origin.problem(key+".password", "%v", err)
	}
	cfg.Password = etcd.Secret(password)
	if s.Password.File != "" {
		cfg.ReloadPassword = func() (etcd.Secret, error) {
			password, err := s.Password.Read()
			return etcd.Secret(password), err
		}
	}
	terr := error(nil)
	if s.TLS != (TLS{}) {
		cfg.ReloadTLS = s.TLS.client
		if cfg.TLS, terr = s.TLS.client(); terr != nil {
			terr = c.origin.problem(key+".tls", "%v", terr)
		}
	}
	return cfg, errors.Join(err, terr)
}

// statusReader reads the cluster's status through a connection of its own, so it needs no running member.
type statusReader struct {
	cluster string
	name    ha.MemberID
	store   func() (etcd.Config, error) // reads the credentials
}

func (c *Config) statusReader() statusReader {
	return statusReader{cluster: c.Cluster, name: c.Name, store: c.storeConfig}
}

func (r statusReader) read(ctx context.Context) (none ha.ClusterStatus, err error) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	cfg, err := r.store()
	if err != nil {
		return none, err
	}
	store, err := etcd.Dial(cfg)
	if err != nil {
		return none, err
	}
	defer func() { err = errors.Join(err, store.Close()) }()
	return ha.NewAdmin(store, r.cluster, string(r.name)).Status(ctx)
}

// client builds a TLS client configuration from the configured files. The returned configuration
// rereads the certificate for each connection.
func (t *TLS) client() (*tls.Config, error) {
	out := &tls.Config{MinVersion: tls.VersionTLS12, ServerName: t.ServerName}
	if t.CA != "" {
		pool, err := readCAs(t.CA)
		if err != nil {
			return nil, err
		}
		out.RootCAs = pool
	}
	if t.Cert != "" || t.Key != "" {
		pair, err := renewableKeyPair(t.Cert, t.Key)
		if err != nil {
			return nil, err
		}
		out.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			return pair(), nil
		}
	}
	return out, nil
}

func readCAs(path string) (*x509.CertPool, error) {
	text, err := readFile(path, maxPEM)
	if err != nil {
		return nil, err
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(text) {
		return nil, fmt.Errorf("%s contains no PEM certificate", path)
	}
	return pool, nil
}
