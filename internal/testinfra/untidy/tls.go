// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && unix

package untidy

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"math/big"
	"net"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"testing"
	"time"
)

// TLS is a certificate authority with one certificate for all servers, and one for each user.
type TLS struct {
	dir              string
	addresses, users []string
	ca               *x509.Certificate
	caKey            *ecdsa.PrivateKey
}

// NewTLS writes certificates for the servers' IP addresses and the database users into a directory that
// the server's user can read. If the test runs as root, the user postgres owns the files.
func NewTLS(t testing.TB, dir string, addresses []string, users ...string) TLS {
	t.Helper()
	c := TLS{dir: dir, addresses: addresses, users: users}
	c.ca = &x509.Certificate{Subject: pkix.Name{CommonName: "untidy"}, IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign}
	c.caKey = c.issue(t, "ca", c.ca, c.ca, nil)
	c.Renew(t)
	return c
}

// Renew replaces the certificates and keys of the servers and the users. It returns the serial number of the
// servers' new certificate.
func (c TLS) Renew(t testing.TB) *big.Int {
	t.Helper()
	server := &x509.Certificate{SerialNumber: big.NewInt(time.Now().UnixNano()), Subject: pkix.Name{CommonName: "server"},
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}}
	for _, address := range c.addresses {
		server.IPAddresses = append(server.IPAddresses, net.ParseIP(address))
	}
	c.issue(t, "server", server, c.ca, c.caKey)
	for _, name := range c.users {
		c.issue(t, "user-"+name, &x509.Certificate{Subject: pkix.Name{CommonName: name}, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}}, c.ca, c.caKey)
	}
	return server.SerialNumber
}

// issue writes NAME.crt and NAME.key. Without a signer, the certificate is self-signed.
func (c TLS) issue(t testing.TB, name string, template, parent *x509.Certificate, signer *ecdsa.PrivateKey) *ecdsa.PrivateKey {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatalf("cannot create the certificate %s: %v", name, err)
		}
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(err)
	if signer == nil {
		signer = key
	}
	template.NotBefore, template.NotAfter = time.Now().Add(-time.Hour), time.Now().AddDate(1, 0, 0)
	certificate, err := x509.CreateCertificate(rand.Reader, template, parent, &key.PublicKey, signer)
	must(err)
	private, err := x509.MarshalPKCS8PrivateKey(key)
	must(err)
	for suffix, block := range map[string]*pem.Block{".crt": {Type: "CERTIFICATE", Bytes: certificate}, ".key": {Type: "PRIVATE KEY", Bytes: private}} {
		path := filepath.Join(c.dir, name+suffix)
		must(os.WriteFile(path, pem.EncodeToMemory(block), 0o600))
		if os.Geteuid() == 0 {
			owner, err := user.Lookup("postgres")
			if err != nil {
				owner, err = user.Lookup("nobody")
			}
			must(err)
			uid, err := strconv.Atoi(owner.Uid)
			must(err)
			must(os.Chown(path, uid, -1))
		}
	}
	return key
}

// Parameters returns the server parameters that turn TLS on, as entries of a YAML flow mapping.
func (c TLS) Parameters() string {
	return fmt.Sprintf("ssl: on, ssl_ca_file: %s/ca.crt, ssl_cert_file: %[1]s/server.crt, ssl_key_file: %[1]s/server.key", c.dir)
}

// Rule returns a pg_hba.conf rule that requires a user's password and certificate.
func (TLS) Rule(database, user string) string {
	return fmt.Sprintf("hostssl %s %s samenet scram-sha-256 clientcert=verify-full", database, user)
}

// DSN returns the libpq keywords with which a user verifies the server and presents a certificate.
func (c TLS) DSN(user string) string {
	return fmt.Sprintf("sslmode=verify-full sslrootcert=%s/ca.crt sslcert=%[1]s/user-%s.crt sslkey=%[1]s/user-%[2]s.key", c.dir, user)
}

// ReplicationParams returns the same keywords as [TLS.DSN], as the value of replication.params.
func (c TLS) ReplicationParams(user string) string {
	return fmt.Sprintf("{sslmode: verify-full, sslrootcert: %s/ca.crt, sslcert: %[1]s/user-%s.crt, sslkey: %[1]s/user-%[2]s.key}", c.dir, user)
}
