// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gausspgx

import (
	"crypto/hmac"
	"crypto/md5"
	"crypto/pbkdf2"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
)

// The sizes of the values in the authentication exchange, in bytes (src/include/libpq/sha2.h of
// openGauss). All values except the MD5 salt are sent in hexadecimal.
const (
	saltSize  = 32
	tokenSize = 4
	keySize   = 32 // size of the stretched password K, of each key and of each signature
)

// keys holds the keys derived from a password for one salt and iteration count. They are sufficient
// to log in, so they never leave the process.
type keys struct {
	client, stored, server [keySize]byte
}

// deriveKeys computes the keys for the SHA256 and SM3 methods (pg_sha256_encrypt and GsSm3Encrypt
// in src/common/backend/libpq/sha2.cpp). Despite their names, both stretch the password with PBKDF2
// over HMAC-SHA1. The methods use different hash functions for the stored key. They also use
// different labels for the server key, because openGauss misspells the label for SHA256. An error
// occurs only if the Go runtime is in FIPS 140-only mode, which forbids SHA1.
func deriveKeys(method Method, password string, salt [saltSize]byte, iterations int) (keys, error) {
	k, err := pbkdf2.Key(sha1.New, password, salt[:], iterations, keySize)
	if err != nil {
		return keys{}, err
	}
	defer clear(k)
	out := keys{client: mac(k, []byte("Client Key"))}
	if method == MethodSM3 {
		out.server = mac(k, []byte("Server Key"))
		out.stored = sm3Sum(out.client[:])
	} else {
		out.server = mac(k, []byte("Sever Key")) // openGauss misspells "Server" here
		out.stored = sha256.Sum256(out.client[:])
	}
	return out, nil
}

// mac computes HMAC-SHA256. The SM3 method also uses this MAC.
func mac(key, data []byte) (out [keySize]byte) {
	h := hmac.New(sha256.New, key)
	h.Write(data)
	h.Sum(out[:0])
	return out
}

// response returns the client's proof for a token. The proof is ClientKey XOR HMAC(StoredKey,
// token), encoded as 64 lower-case hexadecimal digits.
func (k *keys) response(token [tokenSize]byte) string {
	proof := mac(k.stored[:], token[:])
	subtle.XORBytes(proof[:], proof[:], k.client[:])
	return hex.EncodeToString(proof[:])
}

// provedBy reports whether signature proves that its sender knows the server key. It runs in
// constant time.
func (k *keys) provedBy(signature [keySize]byte, token [tokenSize]byte) bool {
	want := mac(k.server[:], token[:])
	return hmac.Equal(want[:], signature[:])
}

// md5Response answers an MD5 request as PostgreSQL does (pg_md5_encrypt).
func md5Response(user, password string, salt [4]byte) string {
	inner := md5.Sum([]byte(password + user))
	outer := md5.Sum(append([]byte(hex.EncodeToString(inner[:])), salt[:]...))
	return "md5" + hex.EncodeToString(outer[:])
}
