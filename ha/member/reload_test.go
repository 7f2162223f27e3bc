// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member_test

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"math/big"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// certify writes a certificate for the local machine, and its key.
func certify(t *testing.T, dir, name string) (cert, key string) {
	t.Helper()
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	testkit.Must(t, err)
	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotAfter: time.Now().Add(time.Hour), DNSNames: []string{name}}
	der, err := x509.CreateCertificate(rand.Reader, template, template, private.Public(), private)
	testkit.Must(t, err)
	secret, err := x509.MarshalPKCS8PrivateKey(private)
	testkit.Must(t, err)
	cert, key = filepath.Join(dir, name+".pem"), filepath.Join(dir, name+".key")
	testkit.Must(t, os.WriteFile(cert, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), 0o600))
	testkit.Must(t, os.WriteFile(key, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: secret}), 0o600))
	return cert, key
}

// TestReloadOfCertificates replaces the certificate and then disables TLS, without changing the
// listen address.
func TestReloadOfCertificates(t *testing.T) {
	cfg, dir := newConfig(t), t.TempDir()
	cfg.HTTP.Cert, cfg.HTTP.Key = certify(t, dir, "first")
	m, err := member.Start(t.Context(), cfg)
	testkit.Must(t, err)
	defer func() { testkit.Must(t, m.Close(context.WithoutCancel(t.Context()))) }()
	seen := func() (name, protocol string) {
		conn, err := tls.Dial("tcp", cfg.HTTP.Listen, &tls.Config{InsecureSkipVerify: true, NextProtos: []string{"h2"}})
		if err != nil {
			return err.Error(), ""
		}
		defer conn.Close()
		state := conn.ConnectionState()
		return state.PeerCertificates[0].DNSNames[0], state.NegotiatedProtocol
	}
	testkit.Await(t, limit, "the first certificate", func() bool { name, protocol := seen(); return name == "first" && protocol == "h2" })
	cfg.HTTP.Cert, cfg.HTTP.Key = certify(t, dir, "second")
	_, err = m.Reload(t.Context(), cfg)
	testkit.Must(t, err)
	if name, protocol := seen(); name != "second" || protocol != "h2" {
		t.Errorf("after the reload: certificate %q, protocol %q", name, protocol)
	}
	cfg.HTTP.Cert, cfg.HTTP.Key = "", ""
	_, err = m.Reload(t.Context(), cfg)
	testkit.Must(t, err)
	testkit.Await(t, limit, "an answer without TLS", func() bool { return lives(cfg.HTTP.Listen) })
}
