// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package roles

import (
	"crypto/fips140"
	"crypto/hmac"
	"crypto/md5"
	"crypto/pbkdf2"
	"crypto/sha1"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"slices"
	"strconv"
	"strings"

	"github.com/xdg-go/stringprep"
)

// Matches reports whether the verifier in pg_authid.rolpassword belongs to a user's password. Unlike
// a login, this check cannot lock an account.
func Matches(verifier, user, password string) bool {
	if rest, ok := strings.CutPrefix(verifier, "SCRAM-SHA-256$"); ok {
		return matchesSCRAM(rest, password)
	}
	if rest, ok := strings.CutPrefix(verifier, "sha256"); ok {
		return matchesGauss(rest, password, "Sever Key") // openGauss misspells it
	}
	if rest, ok := strings.CutPrefix(verifier, "sm3"); ok {
		return matchesGauss(rest, password, "Server Key")
	}
	var sum [md5.Size]byte
	fips140.WithoutEnforcement(func() { sum = md5.Sum([]byte(password + user)) })
	return verifier == "md5"+hex.EncodeToString(sum[:])
}

func serverKey(salted []byte, label string) []byte {
	h := hmac.New(sha256.New, salted)
	h.Write([]byte(label))
	return h.Sum(nil)
}

// matchesSCRAM checks ITERATIONS:SALT$STOREDKEY:SERVERKEY (RFC 5803).
func matchesSCRAM(text, password string) bool {
	fields := strings.FieldsFunc(text, func(r rune) bool { return r == ':' || r == '$' })
	if len(fields) != 4 {
		return false
	}
	rounds, err := strconv.Atoi(fields[0])
	salt, saltErr := base64.StdEncoding.DecodeString(fields[1])
	if err != nil || saltErr != nil || rounds > maxRounds {
		return false
	}
	if prepared, err := stringprep.SASLprep.Prepare(password); err == nil { // the server uses other passwords unchanged
		password = prepared
	}
	salted, err := pbkdf2.Key(sha256.New, password, salt, rounds, sha256.Size)
	return err == nil && base64.StdEncoding.EncodeToString(serverKey(salted, "Server Key")) == fields[3]
}

// maxRounds keeps a role that sets its own verifier from occupying the manager for hours.
const maxRounds = 10_000_000

// matchesGauss checks a salt and a server key in hexadecimal. The text ends with the iteration count,
// whose digits are offsets from fixed letters, lowest first (user.cpp: encode_iteration).
func matchesGauss(text, password, label string) bool {
	const field, zero = 2 * sha256.Size, "ecdfdcefade"
	if len(text) < 3*field+len(zero) {
		return false
	}
	rounds := int64(0)
	for i, letter := range slices.Backward([]byte(text[len(text)-len(zero):])) {
		rounds = 10*rounds + int64(letter-zero[i])
	}
	salt, err := hex.DecodeString(text[:field])
	if err != nil || rounds > maxRounds {
		return false
	}
	salted, err := pbkdf2.Key(sha1.New, password, salt, int(rounds), sha256.Size)
	return err == nil && hex.EncodeToString(serverKey(salted, label)) == text[field:2*field]
}
