// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"crypto/tls"
	"fmt"
	"io/fs"
	"os"
	"sync/atomic"

	"github.com/gausskit/gausskit/internal/configfile"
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
	if err != nil {
		return nil, fmt.Errorf("%s and %s: %w", certPath, keyPath, err)
	}
	return &pair, nil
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
