// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/dcs/etcd"
)

// OpenStore makes the store of a configuration. It connects when it can: an etcd that is
// away is no error, and calls fail until it is back. Errors are mistakes: a missing file,
// a secret that is not there. The logger may be nil.
func OpenStore(c *Config, log *zap.Logger) (*etcd.Store, error) {
	cfg, err := c.storeConfig()
	if err != nil {
		return nil, err
	}
	cfg.Logger = log
	return etcd.Dial(cfg)
}

// StoreConfig says how [OpenStore] reaches etcd, for programs that open it in their own
// way: an operator's command wants to hear at once that etcd is away.
func (c *Config) StoreConfig() (etcd.Config, error) { return c.storeConfig() }

func (c *Config) storeConfig() (etcd.Config, error) { return c.etcdConfig(&c.Store, "store") }

// etcdConfig says how a store is reached that stands under a key of the configuration.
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

// client reads the files. The certificate is read again for each connection, also by a
// program that uses the result itself.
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
