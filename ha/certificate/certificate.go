// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package certificate

import (
	"errors"
	"time"

	issuer "github.com/gausskit/gausskit/internal/network/certificate"
)

// Pair is a certificate and its private key, in PEM.
type Pair struct{ Cert, Key []byte }

// Validate returns an error unless the certificate and the key belong together, and a member that trusts
// the given authorities would accept the certificate.
func (p Pair) Validate(authorities []byte, now time.Time) error {
	return issuer.Pair(p).Validate(authorities, now)
}

// Authority returns a new authority for ten years if current is empty. Otherwise it returns current, renewed with
// the same key and name after two thirds of its lifetime. It fails if current is unreadable.
func Authority(current Pair, name string, now time.Time) (Pair, error) {
	next, err := issuer.Authority(issuer.Pair(current), name, now)
	return Pair(next), err
}

// Server returns the current certificate if it has the given authority, names and lifetime, and a third of that
// lifetime is left. Otherwise it issues one. It needs at least one host name or IP address.
func Server(current, authority Pair, names []string, lifetime time.Duration, now time.Time) (Pair, error) {
	if len(names) == 0 {
		return current, errors.New("certificate: a server's certificate needs a name")
	}
	next, err := issuer.Server(issuer.Pair(current), issuer.Pair(authority), names, lifetime, now)
	return Pair(next), err
}
