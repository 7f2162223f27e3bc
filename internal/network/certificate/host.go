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
	return renew(current, authority, hostTemplate(names, lifetime, now), now)
}

func hostTemplate(names []string, lifetime time.Duration, now time.Time) *x509.Certificate {
	template := serverTemplate(names, lifetime, now)
	// Before version 15, libpq compares an IP address only with the DNS names. That of openGauss uses only the common name.
	template.NotBefore, template.DNSNames = now.Add(-hostBackdate), names
	return template
}

// Provisional replaces [Host] while it is unknown whether now or other is the right time, or neither. It keeps the
// current certificate, even if that is due, unless it is unusable at one of those times. A new one is valid from the
// start of the authority, and no shorter than the current one, so no host rejects it that accepted the current one.
func Provisional(current, authority Pair, names []string, lifetime time.Duration, now, other time.Time) (Pair, error) {
	parent, signer, err := authority.parse()
	if err != nil {
		return current, fmt.Errorf("read the certificate authority: %w", err)
	}
	latest := func(times ...time.Time) time.Time { return slices.MaxFunc(times, time.Time.Compare) }
	template := hostTemplate(names, lifetime, latest(now, other))
	template.NotBefore = parent.NotBefore
	if cert, _, err := current.parse(); err == nil && cert.CheckSignatureFrom(parent) == nil {
		covers := func(t time.Time) bool {
			return !cert.NotBefore.After(latest(t, parent.NotBefore)) && t.Before(cert.NotAfter)
		}
		if sameNames(cert, template) && covers(now) && covers(other) {
			return current, nil
		}
		template.NotAfter = latest(template.NotAfter, cert.NotAfter)
	}
	return issue(template, parent, nil, signer)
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

// Validity returns the start and the end of the certificate's validity, or zeros if the pair is invalid.
func (p Pair) Validity() (from, until time.Time) {
	cert, _, err := p.parse()
	if err != nil {
		return from, until
	}
	return cert.NotBefore, cert.NotAfter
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
