// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgbouncer

import (
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestConnectionStrings(t *testing.T) {
	file := filepath.Join(t.TempDir(), "pgpass")
	if err := os.WriteFile(file, []byte("*:6432:pgbouncer:pgbouncer:secret\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PGPASSFILE", file)
	t.Setenv("PGPASSWORD", "")
	for _, dsn := range []string{"host=app1", "host=app1 dbname=orders", "postgres://pgbouncer@app1:6432", "postgres://pgbouncer@app1:6432/orders?sslmode=disable"} {
		if c, err := newConsole(dsn); err != nil || c.address() != "app1:6432" || c.config.Password != "secret" {
			t.Errorf("%s: %v; want app1:6432 with the file's password", dsn, err)
		}
	}
	for _, dsn := range []string{"", "app1:6432", "app1", "host=app1 password = secret", "postgres://u:secret@app1", "postgres://app1?password=secret"} {
		if _, err := newConsole(dsn); err == nil || strings.Contains(err.Error(), "secret") {
			t.Errorf("%q: %v; want an error without the password", dsn, err)
		}
	}
}

func TestClearTextPasswordNeedsConsent(t *testing.T) {
	for dsn, want := range map[string]string{"host=app1": "!password", "host=app1 require_auth=password": "password"} {
		if c, err := newConsole(dsn); err != nil || c.config.RequireAuth != want {
			t.Errorf("%s: %v; want require_auth=%s", dsn, err, want)
		}
	}
}

func TestDatabasesOfOtherProxiesAreLeftAlone(t *testing.T) {
	for _, c := range []struct {
		listen, host string
		want         bool
	}{{"127.0.0.1", "127.0.0.1", true}, {"127.0.0.1", "127.0.0.2", false}, {"", " 127.0.0.2", true}, {"0.0.0.0", "203.0.113.9", false}, {"", "", false}} {
		p := pooler{proxy: &net.TCPAddr{IP: net.ParseIP(c.listen)}}
		if got := p.isProxy(c.host); got != c.want {
			t.Errorf("a proxy on %q: isProxy(%q) = %t; want %v", c.listen, c.host, got, c.want)
		}
	}
}
