// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package certificate

import (
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"time"
)

const (
	// Clients on other hosts keep a copy of the authority's certificate, which no program can renew for them.
	hostAuthorityLifetime = 50 * 365 * 24 * time.Hour
	// hostBackdate covers a hardware clock that was set in the wrong time zone.
	hostBackdate = 24 * time.Hour
)

// NewHostAuthority creates the authority of a cluster whose members issue their own certificates.
func NewHostAuthority(cluster string, now time.Time) (Pair, error) {
	// A common name has at most 64 characters. The random part tells an authority from its successor.
	template := authorityTemplate(fmt.Sprintf("gausskit %.40s %.8s", cluster, rand.Text()), now)
	template.NotBefore, template.NotAfter = now.Add(-hostBackdate), now.Add(hostAuthorityLifetime)
	return issue(template, template, nil, nil)
}

// Host is like [Server], for a host that may be reached by its IP address and may have a wrong clock.
func Host(current, authority Pair, names []string, lifetime time.Duration, now time.Time) (Pair, error) {
	template := serverTemplate(names, lifetime, now)
	// Before version 15, libpq compares an IP address only with the DNS names. That of openGauss uses only the common name.
	template.NotBefore, template.DNSNames = now.Add(-hostBackdate), names
	return renew(current, authority, template, now)
}

// Split returns the certificates and the private key in PEM text, without any other content.
func Split(text []byte) (p Pair) {
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		switch block.Type {
		case "CERTIFICATE":
			if _, err := x509.ParseCertificate(block.Bytes); err == nil {
				p.Cert = append(p.Cert, pem.EncodeToMemory(block)...)
			}
		case "PRIVATE KEY", "EC PRIVATE KEY", "RSA PRIVATE KEY":
			p.Key = pem.EncodeToMemory(block)
		}
	}
	return p
}

// PEM returns the content of a file with both parts. One rename then replaces both.
func (p Pair) PEM() []byte { return slices.Concat(p.Cert, p.Key) }

// ValidFrom returns the start of the certificate's validity, or zero if the pair is invalid.
func (p Pair) ValidFrom() time.Time {
	cert, _, err := p.parse()
	if err != nil {
		return time.Time{}
	}
	return cert.NotBefore
}

// CanIssue returns an error unless the pair is a certificate authority.
func (p Pair) CanIssue() error {
	if len(p.Cert) == 0 || len(p.Key) == 0 {
		return errors.New("want a certificate and its unencrypted private key in PEM format")
	}
	cert, _, err := p.parse()
	if err == nil && !cert.IsCA {
		return errors.New("the certificate is not that of an authority")
	}
	return err
}
