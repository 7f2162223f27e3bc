// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package control

import (
	"crypto/ed25519"
	"crypto/hkdf"
	"crypto/pbkdf2"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"net"
	"os"
	"sync/atomic"
	"time"
	"unicode/utf8"

	"github.com/gausskit/gausskit/internal/format/plaintext"
)

// kdfIterations is the PBKDF2 iteration count. Anyone who can connect to a node sees its
// certificate and can test guesses of the secret against it. Changing the count, the
// salt or the names below would lock out the nodes of earlier releases.
const kdfIterations = 100_000

// Credentials are the certificate authority, the certificate and the private key of a node or client, in PEM.
type Credentials struct{ CA, Cert, Key []byte }

// Credentials reads the configured certificates, or derives them from the secret. Derived
// credentials are the same on every call and never expire.
func (c *Config) Credentials() (Credentials, error) {
	if c.Certificates != (Certificates{}) {
		return c.Certificates.read()
	}
	if c.Secret == "" {
		return Credentials{}, errors.New("the store needs a secret or certificates")
	}
	own, err := c.fromSecret(string(c.Secret), "secret")
	if err != nil || c.AcceptedSecret == "" {
		return own, err
	}
	accepted, err := c.fromSecret(string(c.AcceptedSecret), "accepted secret")
	own.CA = append(own.CA, accepted.CA...) // swapping the secrets changes the order, which restarts the node
	return own, err
}

func (c *Config) fromSecret(secret, name string) (Credentials, error) {
	if n := utf8.RuneCountInString(secret); n < MinSecret && !allLoopback(c.Peers) {
		return Credentials{}, fmt.Errorf("the store's %s must have at least %d characters", name, MinSecret)
	}
	seed, err := pbkdf2.Key(sha256.New, secret, []byte("gausskit store "+c.Cluster), kdfIterations, ed25519.SeedSize)
	if err != nil {
		return Credentials{}, fmt.Errorf("cannot derive the store's certificates: %w", err)
	}
	self, _ := c.Self()
	return derive(seed, c.Cluster, self)
}

// derive creates a certificate authority from a seed, and issues a certificate for the given peer.
// If the peer is the zero value, it issues a client certificate.
func derive(seed []byte, cluster string, self Peer) (Credentials, error) {
	template := func(name string) *x509.Certificate {
		serial := sha256.Sum256([]byte(name + " " + self.Host))
		return &x509.Certificate{
			SerialNumber: new(big.Int).SetBytes(serial[:16]), Subject: pkix.Name{CommonName: name}, BasicConstraintsValid: true,
			// The validity period is wide, so that a host with a wrong clock can still connect.
			NotBefore: time.Unix(0, 0), NotAfter: time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC),
		}
	}
	ca, caKey := template("gausskit store "+cluster), ed25519.NewKeyFromSeed(seed)
	ca.SerialNumber = big.NewInt(1)
	ca.IsCA = true
	ca.KeyUsage = x509.KeyUsageCertSign

	leaf := template("gausskit client")
	if self != (Peer{}) {
		leaf = template(self.Name)
		leaf.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}
		if ip := net.ParseIP(self.Host); ip != nil {
			leaf.IPAddresses = []net.IP{ip}
		} else {
			leaf.DNSNames = []string{self.Host}
		}
	}
	leaf.KeyUsage, leaf.ExtKeyUsage = x509.KeyUsageDigitalSignature, append(leaf.ExtKeyUsage, x509.ExtKeyUsageClientAuth)
	leafSeed, err := hkdf.Expand(sha256.New, seed, "key of "+self.Name, ed25519.SeedSize)
	if err != nil {
		return Credentials{}, err
	}
	leafKey := ed25519.NewKeyFromSeed(leafSeed)

	caDER, caErr := x509.CreateCertificate(rand.Reader, ca, ca, caKey.Public(), caKey)
	leafDER, leafErr := x509.CreateCertificate(rand.Reader, leaf, ca, leafKey.Public(), caKey)
	keyDER, keyErr := x509.MarshalPKCS8PrivateKey(leafKey)
	if err := errors.Join(caErr, leafErr, keyErr); err != nil {
		return Credentials{}, fmt.Errorf("cannot create the store's certificates: %w", err)
	}
	encode := func(kind string, der []byte) []byte { return pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}) }
	return Credentials{CA: encode("CERTIFICATE", caDER), Cert: encode("CERTIFICATE", leafDER), Key: encode("PRIVATE KEY", keyDER)}, nil
}

func (c Certificates) read() (Credentials, error) {
	if c.CA == "" || c.Cert == "" || c.Key == "" {
		return Credentials{}, errors.New("the store's certificates need all of ca, cert and key")
	}
	ca, caErr := readPEM(c.CA)
	cert, certErr := readPEM(c.Cert)
	key, keyErr := readPEM(c.Key)
	return Credentials{ca, cert, key}, errors.Join(caErr, certErr, keyErr)
}

// readPEM returns a file as UTF-8. The file is read repeatedly, so it cannot be a pipe.
func readPEM(path string) ([]byte, error) {
	const limit = 16 << 20
	if info, err := os.Stat(path); err != nil {
		return nil, err
	} else if !info.Mode().IsRegular() || info.Size() > limit {
		return nil, fmt.Errorf("%s: want a regular file of at most %d bytes", path, limit)
	}
	raw, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	text, err := plaintext.Decode(raw)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return []byte(text), nil
}

// TLS returns a configuration for both ends of a connection. Each end requires the other to present
// a certificate signed by the store's authority. Certificate files are read again for each
// connection, so a renewed certificate needs no restart.
func (c *Config) TLS() (*tls.Config, error) {
	creds, err := c.Credentials()
	if err != nil {
		return nil, err
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(creds.CA) {
		return nil, fmt.Errorf("%s contains no PEM certificate", c.Certificates.CA)
	}
	pair, err := tls.X509KeyPair(creds.Cert, creds.Key)
	if err != nil {
		return nil, fmt.Errorf("cannot use certificate %s with key %s: %w", c.Certificates.Cert, c.Certificates.Key, err)
	}
	files := c.Certificates
	var last atomic.Pointer[tls.Certificate]
	last.Store(&pair)
	current := func() (*tls.Certificate, error) {
		// Errors are ignored here: there are no files if the credentials are derived from a secret, and a
		// file may be incomplete during certificate renewal.
		if creds, err := files.read(); err == nil {
			if renewed, err := tls.X509KeyPair(creds.Cert, creds.Key); err == nil {
				last.Store(&renewed)
			}
		}
		return last.Load(), nil
	}
	return &tls.Config{
		MinVersion: tls.VersionTLS12, RootCAs: pool, ServerName: files.ServerName,
		ClientCAs: pool, ClientAuth: tls.RequireAndVerifyClientCert,
		GetCertificate:       func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return current() },
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return current() },
	}, nil
}
