// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"io"
	"os"
	"os/user"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// withoutStore runs a command that needs no store.
func withoutStore(t *testing.T, line string, code exitCode, want string) {
	t.Helper()
	var out strings.Builder
	p := &program{in: io.MultiReader(), out: &out, errOut: &out, env: func(string) string { return "" }}
	if got := p.run(t.Context(), strings.Fields(line)); got != int(code) || !strings.Contains(strings.Join(strings.Fields(out.String()), " "), want) {
		t.Errorf("gausskit %s: exit code %d, want %d and %q:\n%s", line, got, code, want, &out)
	}
}

func TestInitWritesAValidMemberFile(t *testing.T) {
	if _, err := user.Lookup("postgres"); err != nil && os.Getuid() == 0 {
		t.Skipf("needs the user postgres when run as root: %v", err)
	}
	dir := testkit.ShortDir(t)
	t.Chdir(dir)
	const create, members = "init --data-dir lib/data --cluster Web-Shop -c ", " m1=127.0.0.1,m2=127.0.0.2 m3=127.0.0.3"
	withoutStore(t, "init -c m1.yaml", exitUsage, "--cluster")
	withoutStore(t, create+"m1.yaml m1=127.0.0.1:5432", exitUsage, "without a port")
	withoutStore(t, create+"m1.yaml m2=127.0.0.2", exitUsage, "--name")
	withoutStore(t, create+"m1.yaml --name m4"+members, exitUsage, "not in the list")
	withoutStore(t, create+"m1.yaml --port 70000"+members, exitUsage, "70000")
	withoutStore(t, create+"m2.yaml --name m2"+members, exitError, "run gausskit init on 127.0.0.1 first")
	if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
		t.Fatalf("failed commands left %v, %v", left, err)
	}
	withoutStore(t, create+"m1.yaml"+members, exitDone, "Copy that directory")
	password, err := member.Secret{File: filepath.Join(dir, "secrets", "replication-password")}.Read()
	if err != nil {
		t.Fatal(err)
	}
	withoutStore(t, create+"m1.yaml"+members, exitRefused, "already exists")
	withoutStore(t, create+"m2.yaml --name m2 --etcd 127.0.0.1:1"+members, exitDone, "member m2")
	withoutStore(t, create+"single.yaml", exitDone, "member m1")
	for file, quorum := range map[string]bool{"m1.yaml": true, "m2.yaml": true, "single.yaml": false} {
		c, err := member.Load(file)
		if got, _ := c.Replication.Password.Read(); err != nil || got != password || len(c.Warnings()) > 0 || c.Settings.Durability.Quorum != quorum {
			t.Errorf("%s: error %v, warnings %v, configuration %+v", file, err, c.Warnings(), c)
		}
	}
	withoutStore(t, create+"slow.yaml --timing slow", exitUsage, "want fast, default, balanced or careful")
	for profile, want := range map[string]ha.Settings{"fast": ha.Fast(), "default": {}, "balanced": ha.Balanced(), "careful": ha.Careful()} {
		withoutStore(t, create+profile+".yaml --timing "+profile, exitDone, "member m1")
		if c, err := member.Load(profile + ".yaml"); err != nil || c.Settings != want {
			t.Errorf("settings with --timing %s = %+v, %v; want %+v", profile, c.Settings, err, want)
		}
	}
	withoutStore(t, "dsn --local -c m1.yaml", exitDone, "host="+dir+"/lib/data.run port=5432 dbname=postgres user=postgres")
	withoutStore(t, "sql -c m1.yaml SELECT 1", exitUsage, "in quotes")
	withoutStore(t, "sql -c CHECKPOINT", exitUsage, "use -c only to name the member file")
	withoutStore(t, "sql -c m1.yaml --cluster other", exitUsage, "belongs to cluster web-shop")
	withoutStore(t, "backup -c m1.yaml --if-primary", exitUsage, "backup.run: missing")
	withoutStore(t, "version", exitDone, "gausskit version ")
}

func TestPackagedSampleIsValid(t *testing.T) {
	if c, err := member.Load("../../packaging/member.yaml"); err != nil || len(c.Warnings()) > 0 {
		t.Errorf("error %v, warnings %v", err, c.Warnings())
	}
}

func TestDriverReadsTheDSN(t *testing.T) {
	dsn := member.DSN{Addresses: []string{"db1:5433", "db2:5434"}, Database: `it's a\b?`, User: "a@b c", Writable: true}
	for _, text := range []string{dsn.String(), dsn.URI()} {
		c, err := pgconn.ParseConfig(text)
		if err != nil {
			t.Fatal(err)
		}
		if c.Database != dsn.Database || c.User != dsn.User || c.Fallbacks[len(c.Fallbacks)-1].Port != 5434 || c.ValidateConnect == nil {
			t.Errorf("%s was read as %+v", text, c)
		}
	}
}

func TestInitWithTLS(t *testing.T) {
	if _, err := user.Lookup("postgres"); err != nil && os.Getuid() == 0 {
		t.Skipf("needs the user postgres when run as root: %v", err)
	}
	t.Chdir(testkit.ShortDir(t))
	const create = "init --data-dir lib/data --cluster orders m1=127.0.0.1 m2=127.0.0.2 m3=127.0.0.3 -c "
	withoutStore(t, create+"m2.yaml --name m2 --tls", exitError, "run gausskit init on 127.0.0.1 first")
	withoutStore(t, create+"m1.yaml --tls", exitDone, "cluster-ca.crt")
	withoutStore(t, create+"m1.yaml --tls", exitRefused, "To add TLS to an existing cluster")
	withoutStore(t, create+"m2.yaml --name m2", exitError, "add --tls")
	withoutStore(t, create+"m2.yaml --name m2 --tls", exitDone, "member m2")
	withoutStore(t, "init --tls --data-dir lib/data --cluster orders -c single.yaml", exitDone, "member m1")
	if c, err := member.Load("m2.yaml"); err != nil || len(c.Exposures())+len(c.Warnings())+len(c.TLSWarnings(t.Context())) > 0 {
		t.Errorf("error %v, notes %v, warnings %v, %v; want none", err, c.Exposures(), c.Warnings(), c.TLSWarnings(t.Context()))
	}
	withoutStore(t, "init --secrets-only -c m1.yaml", exitDone, "has the authority")
	if err := os.Remove("secrets/authority.pem"); err != nil {
		t.Fatal(err)
	}
	withoutStore(t, "init --secrets-only -c m1.yaml", exitError, "copy that file from another member")
}

func TestDSNQuotesTheCAFile(t *testing.T) {
	dsn := member.DSN{Addresses: []string{"db1:5432"}, RootCert: "/missing/it's a+b&c.crt"}
	for _, text := range []string{dsn.String(), dsn.URI()} {
		if _, err := pgconn.ParseConfig(text); err == nil || !strings.Contains(err.Error(), "open "+dsn.RootCert+":") {
			t.Errorf("%s: got %v, want an attempt to open %s", text, err, dsn.RootCert)
		}
	}
}
