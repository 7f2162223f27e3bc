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
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
)

// openToGroup gives the files of a stopped server the permissions that initdb --allow-group-access
// would set.
func (m *member) openToGroup(t testing.TB) {
	t.Helper()
	must(t, exec.Command("chmod", "-R", "g+rX", m.cfg.DataDir).Run())
}

// TestGroupReadsTheFilesOfAPromotion verifies that the files created by a promotion are
// group-readable. They include the placeholder history files for skipped timelines and their
// archive status files.
func TestGroupReadsTheFilesOfAPromotion(t *testing.T) {
	longtest.Skip(t, "starts real servers")
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	a, old, heir := newArchive(t, base), newCopy(t, base, "m1"), newCopy(t, base, "m2")
	for _, m := range []*member{old, heir} {
		m.openToGroup(t)
		a.use(m, false)
	}
	old.start(ctx, t)
	heir.follow(ctx, t, old)
	old.lose(ctx, t, heir)
	must(t, heir.engine.Promote(ctx, ha.PromoteSpec{Term: 3, Timeline: 4}))
	wal := filepath.Join(heir.cfg.DataDir, "pg_wal")
	eventually(ctx, t, func() bool {
		done, err := filepath.Glob(filepath.Join(wal, "archive_status", "*.history.done"))
		return err == nil && len(done) == 3
	})
	must(t, heir.engine.Stop(ctx, ha.StopFast))
	must(t, heir.engine.Close()) // nothing is being written any more
	heir.replaceEngine()
	for _, dir := range []string{wal, a.dir} {
		must(t, filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
			if err == nil && info.Mode().Perm()&0o040 == 0 {
				t.Errorf("%s has mode %v", path, info.Mode())
			}
			return err
		}))
	}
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
	must(t, standby.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: primary.Upstream(), Copy: true}))
	standby.streams(ctx, t)
	for name, want := range map[string]fs.FileMode{"server.key": 0o600, "server.crt": 0o640} {
		info, err := os.Stat(filepath.Join(standby.cfg.DataDir, name))
		if must(t, err); info.Mode().Perm() != want {
			t.Errorf("%s has mode %v, want %v", name, info.Mode(), want)
		}
	}
}

// speakTLS gives a server a key and a certificate in its data directory.
func (m *member) speakTLS(t testing.TB) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(t, err)
	self := &x509.Certificate{DNSNames: []string{string(m.cfg.Member)}, NotAfter: time.Now().Add(time.Hour)}
	public, err := x509.CreateCertificate(rand.Reader, self, self, key.Public(), key)
	must(t, err)
	private, err := x509.MarshalPKCS8PrivateKey(key)
	must(t, err)
	data, err := os.Stat(m.cfg.DataDir)
	must(t, err)
	for name, block := range map[string]*pem.Block{"server.crt": {Type: "CERTIFICATE", Bytes: public}, "server.key": {Type: "PRIVATE KEY", Bytes: private}} {
		path := filepath.Join(m.cfg.DataDir, name)
		must(t, os.WriteFile(path, pem.EncodeToMemory(block), 0o600))
		must(t, os.Chown(path, ownerOf(data), -1))
	}
	m.cfg.Parameters["ssl"] = "on"
	m.replaceEngine()
}
