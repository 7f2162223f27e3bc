// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"crypto/rand"

	"github.com/gausskit/gausskit/ha/postgres/internal/pgconf"
)

// NewPassword returns a random password of 26 letters and digits for
// Replication.Password.
func NewPassword() Secret { return Secret(rand.Text()) }

// PasswordVerifier returns the SCRAM verifier that a server stores for a password. Use it in
// statements such as CREATE ROLE app LOGIN PASSWORD '...', so that the password reaches neither the
// server nor its log.
func PasswordVerifier(password Secret) (string, error) { return pgconf.NewVerifier(string(password)) }
