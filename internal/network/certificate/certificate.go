// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package certificate

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"net"
	"slices"
	"time"
)

const (
	authorityLifetime = 10 * 365 * 24 * time.Hour
	// backdate makes a new certificate valid on a node whose clock is behind.
	backdate = 5 * time.Minute
)

// Pair is a certificate and its private key, in PEM.
type Pair struct{ Cert, Key []byte }

func (p Pair) parse() (*x509.Certificate, crypto.Signer, error) {
	pair, err := tls.X509KeyPair(p.Cert, p.Key)
	if err != nil {
		return nil, nil, err
	}
	return pair.Leaf, pair.PrivateKey.(crypto.Signer), nil // all key types that the parser returns can sign
}

// Validate returns an error unless the certificate and the key belong together, and a member that trusts
// the given authorities would accept the certificate. As in libpq, the chain must end at a self-signed one.
func (p Pair) Validate(authorities []byte, now time.Time) error {
	leaf, _, err := p.parse()
	if err != nil {
		return err
	}
	opts := x509.VerifyOptions{Roots: x509.NewCertPool(), Intermediates: x509.NewCertPool(), CurrentTime: now}
	opts.Intermediates.AppendCertsFromPEM(slices.Concat(p.Cert, []byte("\n"), authorities))
	for block, rest := pem.Decode(authorities); block != nil; block, rest = pem.Decode(rest) {
		if cert, err := x509.ParseCertificate(block.Bytes); err == nil && bytes.Equal(cert.RawIssuer, cert.RawSubject) {
			opts.Roots.AddCert(cert)
		}
	}
	if _, err := leaf.Verify(opts); err != nil {
		return fmt.Errorf("verify the certificate with the root certificates in ca.crt: %w", err)
	}
	return nil
}

// isDue reports whether two thirds of a certificate's lifetime have passed.
func isDue(c *x509.Certificate, backdated time.Duration, now time.Time) bool {
	return c.NotAfter.Sub(now) < (c.NotAfter.Sub(c.NotBefore)-backdated)/3
}

func authorityTemplate(name string, now time.Time) *x509.Certificate {
	return &x509.Certificate{
		Subject: pkix.Name{CommonName: name}, NotBefore: now.Add(-backdate), NotAfter: now.Add(authorityLifetime),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign,
	}
}

// Authority returns the current authority if it is still good, and otherwise a new or renewed one. A
// renewal keeps the key and the name, so clients that have the old certificate continue to work.
func Authority(current Pair, name string, now time.Time) (Pair, error) {
	template := authorityTemplate(name, now)
	if len(current.Cert)+len(current.Key) == 0 {
		return issue(template, template, nil, nil)
	}
	cert, key, err := current.parse()
	if err != nil {
		return current, fmt.Errorf("read the certificate authority: %w", err)
	}
	if !isDue(cert, backdate, now) {
		return current, nil
	}
	template.RawSubject, template.SubjectKeyId = cert.RawSubject, cert.SubjectKeyId
	return issue(template, template, key, key)
}

// Server returns the current certificate if it has the given authority, names and lifetime, and is
// not due for renewal. Otherwise it issues one.
func Server(current, authority Pair, names []string, lifetime time.Duration, now time.Time) (Pair, error) {
	return renew(current, authority, serverTemplate(names, lifetime, now), now)
}

func serverTemplate(names []string, lifetime time.Duration, now time.Time) *x509.Certificate {
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: names[0]}, NotBefore: now.Add(-backdate), NotAfter: now.Add(lifetime),
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	for _, name := range names {
		if ip := net.ParseIP(name); ip != nil {
			template.IPAddresses = append(template.IPAddresses, ip)
		} else {
			template.DNSNames = append(template.DNSNames, name)
		}
	}
	return template
}

// renew issues a certificate from a template, unless the current one is equivalent and not yet due.
func renew(current, authority Pair, template *x509.Certificate, now time.Time) (Pair, error) {
	parent, signer, err := authority.parse()
	if err != nil {
		return current, fmt.Errorf("read the certificate authority: %w", err)
	}
	if cert, _, err := current.parse(); err == nil && cert.CheckSignatureFrom(parent) == nil {
		sameLifetime := cert.NotAfter.Sub(cert.NotBefore) == template.NotAfter.Sub(template.NotBefore)
		if sameNames(cert, template) && sameLifetime && !now.Before(cert.NotBefore) && !isDue(cert, now.Sub(template.NotBefore), now) {
			return current, nil
		}
	}
	return issue(template, parent, nil, signer)
}

func sameNames(a, b *x509.Certificate) bool {
	return slices.Equal(a.DNSNames, b.DNSNames) && slices.EqualFunc(a.IPAddresses, b.IPAddresses, net.IP.Equal)
}

// issue generates a key if key is nil, and signs with that key if signer is nil.
func issue(template, parent *x509.Certificate, key, signer crypto.Signer) (_ Pair, err error) {
	if key == nil {
		if key, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader); err != nil {
			return Pair{}, fmt.Errorf("generate a key: %w", err)
		}
	}
	if signer == nil {
		signer = key
	}
	cert, err := x509.CreateCertificate(rand.Reader, template, parent, key.Public(), signer)
	if err != nil {
		return Pair{}, fmt.Errorf("issue a certificate for %s: %w", template.Subject.CommonName, err)
	}
	private, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return Pair{}, fmt.Errorf("encode a key: %w", err)
	}
	return Pair{pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private})}, nil
}
