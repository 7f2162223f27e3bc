// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package embedded_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/dcs/embedded"
	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// issue creates a certificate authority and a certificate for an address.
func issue(t *testing.T, ip string, usage ...x509.ExtKeyUsage) control.Certificates {
	dir := t.TempDir()
	write := func(name, kind string, der []byte, err error) string {
		testkit.Must(t, err)
		testkit.Must(t, os.WriteFile(filepath.Join(dir, name), pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}), 0o600))
		return filepath.Join(dir, name)
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	testkit.Must(t, err)
	ca := &x509.Certificate{Subject: pkix.Name{CommonName: "ca"}, NotAfter: time.Now().Add(time.Hour), IsCA: true, BasicConstraintsValid: true}
	leaf := &x509.Certificate{Subject: pkix.Name{CommonName: "node"}, NotAfter: ca.NotAfter, IPAddresses: []net.IP{net.ParseIP(ip)}, ExtKeyUsage: usage}
	var files control.Certificates
	der, err := x509.CreateCertificate(rand.Reader, ca, ca, key.Public(), key)
	files.CA = write("ca.pem", "CERTIFICATE", der, err)
	der, err = x509.CreateCertificate(rand.Reader, leaf, ca, key.Public(), key)
	files.Cert = write("cert.pem", "CERTIFICATE", der, err)
	leaf.Subject.CommonName = "renewed"
	der, err = x509.CreateCertificate(rand.Reader, leaf, ca, key.Public(), key)
	write("renewed.pem", "CERTIFICATE", der, err)
	der, err = x509.MarshalPKCS8PrivateKey(key)
	files.Key = write("key.pem", "PRIVATE KEY", der, err)
	return files
}

func TestUnusableCertificatesAreReported(t *testing.T) {
	foreign := issue(t, "127.0.0.1")
	foreign.CA = issue(t, "127.0.0.1").CA
	cfg := newCluster(t, 1).configs[0]
	for want, files := range map[string]control.Certificates{
		"both serverAuth and clientAuth": issue(t, "127.0.0.1", x509.ExtKeyUsageServerAuth),
		"not 127.0.0.1":                  issue(t, "127.0.0.2"),
		"unknown authority":              foreign,
	} {
		cfg.Certificates = files
		if _, err := embedded.Helper().Launch(t.Context(), cfg, nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("want %q: %v", want, err)
		}
	}
}
