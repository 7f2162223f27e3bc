// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
)

// TestCopySecureFiles copies the keys from a member of one cluster to a member of another,
// replacing the old keys. A wrong password, or a source without files, must change nothing. The
// server requires no password from its own machine or from the addresses in its channels. Other
// addresses need a replication rule.
func TestCopySecureFiles(t *testing.T) {
	c := newMembers(t, 2)
	from, to := c[0], c[1]
	from.cfg.Host, from.cfg.Peers = "127.0.0.21", nil
	from.engine = from.newEngine()
	rule := conf.HBARule{Type: "host", Databases: conf.Words("replication"), Users: conf.Words("all"), Address: conf.Words("127.0.0.1/32")[0], Method: "sha256"}
	err := conf.EditHBA(t.Context(), filepath.Join(from.cfg.DataDir, "pg_hba.conf"), func(h *conf.HBA) error { return h.Set(rule) })
	if err != nil {
		t.Fatal(err)
	}
	if err := from.engine.Start(t.Context(), ha.StartSpec{Mode: ha.StartPrimary}); err != nil {
		t.Fatal(err)
	}
	dir := func(m *member) string { return filepath.Join(m.cfg.DataDir, "gs_secure_files") }
	put := func(m *member, name, text string) {
		path := filepath.Join(dir(m), name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o644)); err != nil {
			t.Fatal(err)
		}
	}
	put(to, "old", "goes")
	user := ""
	for _, word := range strings.Fields(to.engine.ConnString("postgres")) {
		if strings.HasPrefix(word, "user=") {
			user = word
		}
	}
	o := opengauss.SecureFilesOptions{Remote: fmt.Sprintf("host=%s port=%d %s sslmode=disable", from.cfg.Host, from.cfg.Port+1, user), Password: "Gauss_123"}
	copyFiles := func() error { return to.engine.Native().CopySecureFiles(t.Context(), o) }
	if err := copyFiles(); err == nil || !strings.Contains(err.Error(), "gs_secure_files") {
		t.Errorf("from a member that has none: %v", err)
	}
	key := strings.Repeat("k", 512) + "\x00\xff"
	put(from, "hadr.key.cipher", key)
	put(from, "empty", "")
	put(from, "bin/version.cfg", "7.0\n")
	o.Password = "wrong"
	if err := copyFiles(); !errors.Is(err, gausspgx.ErrWrongPassword) || strings.Contains(err.Error(), "wrong ") && strings.Contains(err.Error(), "Gauss") {
		t.Errorf("a wrong password: %v", err)
	}
	if _, err := os.Stat(filepath.Join(dir(to), "old")); err != nil {
		t.Errorf("a copy that failed has changed something: %v", err)
	}
	o.Password = "Gauss_123"
	if err := copyFiles(); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{"hadr.key.cipher": key, "empty": "", "bin/version.cfg": "7.0\n"} {
		path := filepath.Join(dir(to), name)
		got, err := os.ReadFile(path)
		if err != nil || string(got) != want {
			t.Errorf("copy of %s = %q, %v; want %q", name, got, err, want)
		}
		if info, err := os.Stat(path); err != nil || info.Mode().Perm() != 0o600 {
			t.Errorf("Stat of %s = %v, %v; want mode 0600", name, info, err)
		}
	}
	if left, err := filepath.Glob(dir(to) + "*"); err != nil || len(left) != 1 {
		t.Errorf("directories after the copy = %v, %v; want one, and no temporary directory", left, err)
	}
	if _, err := os.Stat(filepath.Join(dir(to), "old")); !os.IsNotExist(err) {
		t.Errorf("the old file is there: %v", err)
	}
}
