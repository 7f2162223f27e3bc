// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package etcdtest_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/host/freeport"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/test/etcdtest"
	"github.com/gausskit/gausskit/test/fixture"
)

func TestRenewedAuthorityOfEtcdIsUsed(t *testing.T) {
	t.Parallel()
	a, local := newAuthority(t), net.IPv4(127, 0, 0, 1)
	a.sign("server", local)
	a.sign("m1", local)
	s := server(t, etcdtest.WithTLS(a.file("server"), a.file("server-key"), a.file("ca")))
	store, err := member.OpenStore(&member.Config{Store: member.Store{
		Endpoints: s.Endpoints(), TLS: member.TLS{CA: a.file("ca"), Cert: a.file("m1"), Key: a.file("m1-key")},
	}}, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	put(t, store, "a", "1")
	restart := func(what string) {
		t.Helper()
		s.Stop()
		if err := errors.Join(s.Restart(bounded(t, patience)), retry(bounded(t, patience), loader(store))); err != nil {
			t.Fatalf("%s: cannot restart etcd and read from it: %v", what, err)
		}
	}
	a.cert, a.key = a.sign("ca", nil)
	a.sign("server", local)
	a.sign("m1", local)
	restart("with a new authority")
	if err := os.WriteFile(a.file("m1-key"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	restart("while a file is half written")
}

func TestReloadGivesTheServerItsRenewedCertificate(t *testing.T) {
	longtest.Skip(t, "runs a real server")
	fixture.Postgres(t)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	dir := fixture.Dir(t)
	ports, err := freeport.Take(1)
	must(errors.Join(err, os.Chmod(dir, 0o755)))
	ctx := bounded(t, 4*time.Minute)
	cfg := member.Config{
		Cluster: "orders", Name: "m1", Address: fmt.Sprint("127.0.0.1:", ports[0]), DataDir: filepath.Join(dir, "m1"),
		Store:       member.Store{Endpoints: server(t).Endpoints()},
		Replication: member.Replication{Password: member.ClearSecret("between members")},
		Server:      member.Server{Parameters: map[string]string{"shared_buffers": "16MB"}, Access: []string{"host all app 127.0.0.1/32 trust"}},
		Setup:       member.Setup{Roles: []member.Role{{Name: "app"}}},
		HTTP:        member.HTTP{Listen: "off"},
		Log:         member.Log{File: filepath.Join(dir, "log")},
	}
	m, err := member.Start(ctx, cfg)
	must(err)
	defer func() { must(m.Close(context.WithoutCancel(ctx))) }()
	_, err = m.Node().Admin().AwaitPrimary(ctx)
	must(err)

	a := &authority{t: t, dir: dir}
	renew := func() {
		a.cert, a.key = a.sign("ca", nil)
		a.sign("server", net.IPv4(127, 0, 0, 1))
		data, err := os.Stat(cfg.DataDir)
		must(err)
		owner := int(data.Sys().(*syscall.Stat_t).Uid)
		must(errors.Join(os.Chown(a.file("server"), owner, -1), os.Chown(a.file("server-key"), owner, -1)))
	}
	verified := func() {
		t.Helper()
		must(retry(bounded(t, patience), func(context.Context) error {
			conn, err := pgx.Connect(ctx, fmt.Sprintf("postgres://app@%s/postgres?sslmode=verify-full&sslrootcert=%s", cfg.Address, a.file("ca")))
			if err != nil {
				return err
			}
			return conn.Close(ctx)
		}))
	}
	renew()
	cfg.Server.Parameters = map[string]string{"shared_buffers": "16MB", "ssl": "on", "ssl_cert_file": a.file("server"), "ssl_key_file": a.file("server-key")}
	_, err = m.Reload(ctx, cfg)
	must(err)
	verified()
	renew()
	done, err := m.Reload(ctx, cfg)
	must(err)
	verified()
	if !slices.Contains(done.Changed, "server.parameters.ssl_cert_file") {
		t.Errorf("the reload reports %+v", done)
	}

	// The next manager finds an existing database, so its setup section has no effect.
	const warning = "setup.roles: has no effect"
	warned := func(context.Context) error {
		log, err := os.ReadFile(cfg.Log.File)
		if err == nil && !strings.Contains(string(log), warning) {
			err = errors.New("the log lacks: " + warning)
		}
		return err
	}
	if warned(ctx) == nil {
		t.Error("the manager that created the database warned of its setup")
	}
	must(m.Leave(ctx))
	m, err = member.Start(ctx, cfg)
	must(err)
	must(retry(bounded(t, patience), warned))
}
