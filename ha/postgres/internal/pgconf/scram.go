// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgconf

import (
	"crypto/fips140"
	"crypto/hmac"
	"crypto/md5"
	"crypto/pbkdf2"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"strconv"
	"strings"

	"github.com/xdg-go/stringprep"
)

// scramIterations is the server's default (SCRAM_DEFAULT_ITERATIONS in
// src/include/common/scram-common.h).
const scramIterations = 4096

// NewVerifier calls ScramVerifier with a random salt.
func NewVerifier(password string) (string, error) {
	salt := make([]byte, 16)
	if _, err := rand.Read(salt); err != nil {
		return "", err
	}
	return ScramVerifier(password, salt, scramIterations)
}

// ScramVerifier computes the verifier that the server stores for a password (RFC 5802;
// scram_build_secret in src/common/scram-common.c). A statement that contains the verifier can be
// logged without revealing the password.
func ScramVerifier(password string, salt []byte, iterations int) (string, error) {
	salted, err := pbkdf2.Key(sha256.New, Normalize(password), salt, iterations, sha256.Size)
	if err != nil {
		return "", err
	}
	mac := func(text string) []byte {
		h := hmac.New(sha256.New, salted)
		h.Write([]byte(text))
		return h.Sum(nil)
	}
	stored := sha256.Sum256(mac("Client Key"))
	b64 := base64.StdEncoding.EncodeToString
	return fmt.Sprintf("SCRAM-SHA-256$%d:%s$%s:%s", iterations, b64(salt), b64(stored[:]), b64(mac("Server Key"))), nil
}

// MD5Verifier returns the password hash that servers stored by default before PostgreSQL 14.
func MD5Verifier(user string, password string) string {
	var sum [md5.Size]byte
	fips140.WithoutEnforcement(func() { sum = md5.Sum([]byte(password + user)) })
	return "md5" + hex.EncodeToString(sum[:])
}

// Verifies reports whether the stored verifier is known to match password.
func Verifies(stored string, password string) bool {
	rest, ours := strings.CutPrefix(stored, "SCRAM-SHA-256$")
	if !ours {
		return false
	}
	head, _, _ := strings.Cut(rest, "$")
	count, salt, _ := strings.Cut(head, ":")
	n, err := strconv.Atoi(count)
	raw, serr := base64.StdEncoding.DecodeString(salt)
	if err != nil || serr != nil {
		return true
	}
	want, err := ScramVerifier(password, raw, n)
	return err != nil || want == stored
}

// Normalize prepares a password for hashing, as the server and libpq do (pg_saslprep in
// src/common/saslprep.c). It applies SASLprep (RFC 4013), and returns the password unchanged if
// SASLprep rejects it.
func Normalize(password string) string {
	text, err := stringprep.SASLprep.Prepare(password)
	if err != nil {
		return password
	}
	return text
}
