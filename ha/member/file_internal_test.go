// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"math/big"
	"os"
	"path/filepath"
	"testing"
)

// The server can read some keys that Go cannot, so only a readable key counts as a mismatch.
func TestKeyMismatchDiffersFromAnUnreadableKey(t *testing.T) {
	must := func(der []byte, err error) []byte {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return der
	}
	write := func(kind string, der []byte) string {
		path := filepath.Join(t.TempDir(), "file.pem")
		must(nil, os.WriteFile(path, pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}), 0o600))
		return path
	}
	own, err1 := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	other, err2 := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	otherType, err3 := rsa.GenerateKey(rand.Reader, 1024)
	must(nil, errors.Join(err1, err2, err3))
	template := &x509.Certificate{SerialNumber: big.NewInt(1)}
	cert := write("CERTIFICATE", must(x509.CreateCertificate(rand.Reader, template, template, own.Public(), own)))
	pkcs8 := func(key crypto.Signer) string { return write("PRIVATE KEY", must(x509.MarshalPKCS8PrivateKey(key))) }
	for name, c := range map[string]struct {
		key             string
		fails, mismatch bool
	}{
		"own key":          {pkcs8(own), false, false},
		"other PKCS 8 key": {pkcs8(other), true, true},
		"other EC key":     {write("EC PRIVATE KEY", must(x509.MarshalECPrivateKey(other))), true, true},
		"RSA key":          {write("RSA PRIVATE KEY", x509.MarshalPKCS1PrivateKey(otherType)), true, true},
		"encrypted key":    {write("ENCRYPTED PRIVATE KEY", []byte("opaque")), true, false},
	} {
		if _, err := readKeyPair(cert, c.key); (err != nil) != c.fails || errors.Is(err, errKeyMismatch) != c.mismatch {
			t.Errorf("%s: readKeyPair returned %v, want an error: %t, a mismatch: %t", name, err, c.fails, c.mismatch)
		}
	}
}
