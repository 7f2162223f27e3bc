// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"sync/atomic"

	"github.com/gausskit/gausskit/internal/format/configfile"
)

// maxPEM is the size limit for a PEM file. It is far larger than a system's CA bundle.
const maxPEM = 16 << 20

// readFile reads a file that the configuration names, with a timeout and a size limit.
func readFile(path string, limit int64) ([]byte, error) { return configfile.ReadFile(path, limit) }

// readKeyPair reads a certificate and its private key.
func readKeyPair(certPath, keyPath string) (*tls.Certificate, error) {
	cert, err := readFile(certPath, maxPEM)
	if err != nil {
		return nil, err
	}
	key, err := readFile(keyPath, maxPEM)
	if err != nil {
		return nil, err
	}
	pair, err := tls.X509KeyPair(cert, key)
	if err != nil && keysDiffer(cert, key) {
		err = errKeyMismatch
	}
	if err != nil {
		return nil, fmt.Errorf("%s and %s: %w", certPath, keyPath, err)
	}
	return &pair, nil
}

var errKeyMismatch = errors.New("the private key does not match the certificate")

// keysDiffer reports whether a certificate and a private key are both readable, but are not a pair.
func keysDiffer(certPEM, keyPEM []byte) bool {
	cert, err := x509.ParseCertificate(firstBlock(certPEM, "CERTIFICATE"))
	if err != nil {
		return false
	}
	der := firstBlock(keyPEM, "PRIVATE KEY")
	key, err := x509.ParsePKCS8PrivateKey(der)
	if err != nil {
		key, err = x509.ParsePKCS1PrivateKey(der)
	}
	if err != nil {
		key, err = x509.ParseECPrivateKey(der)
	}
	signer, signs := key.(crypto.Signer)
	public, known := cert.PublicKey.(interface{ Equal(crypto.PublicKey) bool })
	return err == nil && signs && known && !public.Equal(signer.Public())
}

// firstBlock returns the contents of the first PEM block whose type ends with kind, or nil.
func firstBlock(text []byte, kind string) []byte {
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if strings.HasSuffix(block.Type, kind) {
			return block.Bytes
		}
	}
	return nil
}

// renewableKeyPair reads a certificate and its key, and returns a function that reads them
// again. While the files are unusable, as in the middle of a renewal, that function returns the
// last good pair.
func renewableKeyPair(certPath, keyPath string) (func() *tls.Certificate, error) {
	var last atomic.Pointer[tls.Certificate]
	pair, err := readKeyPair(certPath, keyPath)
	last.Store(pair)
	return func() *tls.Certificate {
		if pair, err := readKeyPair(certPath, keyPath); err == nil {
			last.Store(pair)
		}
		return last.Load()
	}, err
}

// readRegularFile is like readFile, but returns nothing for a pipe, because reading would drain the
// pipe.
func readRegularFile(path string, limit int64) ([]byte, error) {
	if info, err := os.Stat(path); err == nil && info.Mode()&fs.ModeNamedPipe != 0 {
		return nil, nil
	}
	return readFile(path, limit)
}
