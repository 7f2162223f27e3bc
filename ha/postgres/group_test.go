// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// openToGroup gives the files of a stopped server the permissions that initdb --allow-group-access
// would set.
func (m *member) openToGroup(t testing.TB) {
	t.Helper()
	testkit.Must(t, exec.Command("chmod", "-R", "g+rX", m.cfg.DataDir).Run())
}

// TestKeyIsNotGroupReadable checks that the TLS key stays private even if the group can read all
// other files. A server does not start if its key is group-readable.
func TestKeyIsNotGroupReadable(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	primary, standby := newCopy(t, base, "m1"), newCopy(t, base, "m2")
	for _, m := range []*member{primary, standby} {
		m.openToGroup(t)
		m.speakTLS(t)
	}
	primary.start(ctx, t)
	testkit.Must(t, standby.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: primary.Upstream(), Copy: true}))
	standby.streams(ctx, t)
	for name, want := range map[string]fs.FileMode{"server.key": 0o600, "server.crt": 0o640} {
		info, err := os.Stat(filepath.Join(standby.cfg.DataDir, name))
		if testkit.Must(t, err); info.Mode().Perm() != want {
			t.Errorf("%s has mode %v, want %v", name, info.Mode(), want)
		}
	}
}

// speakTLS gives a server a key and a certificate in its data directory.
func (m *member) speakTLS(t testing.TB) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	testkit.Must(t, err)
	self := &x509.Certificate{DNSNames: []string{string(m.cfg.Member)}, NotAfter: time.Now().Add(time.Hour)}
	public, err := x509.CreateCertificate(rand.Reader, self, self, key.Public(), key)
	testkit.Must(t, err)
	private, err := x509.MarshalPKCS8PrivateKey(key)
	testkit.Must(t, err)
	data, err := os.Stat(m.cfg.DataDir)
	testkit.Must(t, err)
	for name, block := range map[string]*pem.Block{"server.crt": {Type: "CERTIFICATE", Bytes: public}, "server.key": {Type: "PRIVATE KEY", Bytes: private}} {
		path := filepath.Join(m.cfg.DataDir, name)
		testkit.Must(t, os.WriteFile(path, pem.EncodeToMemory(block), 0o600))
		testkit.Must(t, os.Chown(path, ownerOf(data), -1))
	}
	m.cfg.Parameters["ssl"] = "on"
	m.replaceEngine()
}
