// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package dcflog_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/gausskit/gausskit/dcf/dcflog"
)

// certificate creates a self-signed certificate.
func certificate(t testing.TB) *dcflog.TLS {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "dcflog test"}, IsCA: true, BasicConstraintsValid: true,
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(365 * 24 * time.Hour),
		KeyUsage:    x509.KeyUsageDigitalSignature | x509.KeyUsageCertSign,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	cert, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	private, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	write := func(name, kind string, der []byte) string {
		path := filepath.Join(t.TempDir(), name)
		if err := os.WriteFile(path, pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	path := write("cert.pem", "CERTIFICATE", cert)
	return &dcflog.TLS{CA: path, Cert: path, Key: write("key.pem", "PRIVATE KEY", private)}
}

// TestTLS runs a group whose nodes encrypt their traffic. The stub library accepts the settings but
// encrypts nothing.
func TestTLS(t *testing.T) {
	tls := certificate(t)
	members := startGroup(t, groupOf(t, 3), func(c *dcflog.Config) { c.TLS = tls })
	index, err := members[0].log().Write(t.Context(), []byte("secret"))
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range members {
		if err := m.log().Await(t.Context(), index); err != nil {
			t.Error(err)
		}
	}
}
