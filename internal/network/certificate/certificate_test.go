// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package certificate_test

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"slices"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/network/certificate"
)

const day = 24 * time.Hour

func TestServerCertificateIsRenewedOnlyWhenNeeded(t *testing.T) {
	now, names := time.Now(), []string{"orders-rw", "10.0.0.1"}
	authority, _ := certificate.Authority(certificate.Pair{}, "a", now)
	other, _ := certificate.Authority(certificate.Pair{}, "a", now)
	first, err := certificate.Server(certificate.Pair{}, authority, names, 90*day, now)
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		authority       certificate.Pair
		names           []string
		lifetime, after time.Duration
		want            bool
	}{
		"unchanged": {authority, names, 90 * day, 59 * day, false}, "due": {authority, names, 90 * day, 61 * day, true},
		"new member": {authority, append(names, "10.0.0.2"), 90 * day, 0, true}, "new lifetime": {authority, names, 30 * day, 0, true},
		"new authority": {other, names, 90 * day, 0, true},
	} {
		got, err := certificate.Server(first, c.authority, c.names, c.lifetime, now.Add(c.after))
		if renewed := !bytes.Equal(got.Cert, first.Cert); err != nil || renewed != c.want {
			t.Errorf("%s: renewed = %v, %v, want %v", name, renewed, err, c.want)
		}
	}
}

func TestValidateRefusesWhatMembersWouldRefuse(t *testing.T) {
	now := time.Now()
	authority, _ := certificate.Authority(certificate.Pair{}, "a", now)
	other, _ := certificate.Authority(certificate.Pair{}, "b", now)
	server, err := certificate.Server(certificate.Pair{}, authority, []string{"orders-rw"}, day, now)
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		pair        certificate.Pair
		authorities []byte
		after       time.Duration
		want        bool
	}{
		"its authority": {server, authority.Cert, 0, true}, "two authorities": {server, slices.Concat(other.Cert, authority.Cert), 0, true},
		"CRLF": {server, bytes.ReplaceAll(authority.Cert, []byte("\n"), []byte("\r\n")), 0, true}, "self-signed": {other, other.Cert, 0, true},
		"another authority": {server, other.Cert, 0, false}, "no root": {server, server.Cert, 0, false},
		"expired": {server, authority.Cert, 2 * day, false}, "another key": {certificate.Pair{Cert: server.Cert, Key: other.Key}, authority.Cert, 0, false},
	} {
		if err := c.pair.Validate(c.authorities, now.Add(c.after)); (err == nil) != c.want {
			t.Errorf("%s: Validate = %v, want success = %v", name, err, c.want)
		}
	}
}

func TestClientsOfTheOldAuthorityAcceptTheRenewedOne(t *testing.T) {
	now := time.Now()
	later := now.Add(8 * 365 * day)
	old, _ := certificate.Authority(certificate.Pair{}, "a", now)
	renewed, err := certificate.Authority(old, "b", later)
	if err != nil || bytes.Equal(renewed.Cert, old.Cert) {
		t.Fatalf("Authority after eight years = %v, want a renewed certificate", err)
	}
	server, _ := certificate.Server(certificate.Pair{}, renewed, []string{"orders-rw"}, day, later)
	pair, err := tls.X509KeyPair(server.Cert, server.Key)
	if err != nil {
		t.Fatal(err)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(old.Cert)
	if _, err := pair.Leaf.Verify(x509.VerifyOptions{Roots: roots, DNSName: "orders-rw", CurrentTime: later}); err != nil {
		t.Errorf("Verify with the old authority = %v, want success", err)
	}
	if got, err := certificate.Authority(certificate.Pair{Cert: old.Cert}, "a", now); err == nil || !bytes.Equal(got.Cert, old.Cert) {
		t.Errorf("Authority without its key = %v, want an error and the old certificate", err)
	}
}
