// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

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
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
	"github.com/gausskit/gausskit/test/fixture"
)

func TestReloadGivesTheServerItsRenewedCertificate(t *testing.T) {
	fixture.Postgres(t)
	dir := fixture.Dir(t)
	ports, err := freeport.Take(1)
	testkit.Must(t, errors.Join(err, os.Chmod(dir, 0o755)))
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
	testkit.Must(t, err)
	defer func() { testkit.Must(t, m.Close(context.WithoutCancel(ctx))) }()
	_, err = m.Node().Admin().AwaitPrimary(ctx)
	testkit.Must(t, err)

	a := &authority{t: t, dir: dir}
	renew := func() {
		a.cert, a.key = a.sign("ca", nil)
		a.sign("server", net.IPv4(127, 0, 0, 1))
		data, err := os.Stat(cfg.DataDir)
		testkit.Must(t, err)
		owner := int(data.Sys().(*syscall.Stat_t).Uid)
		testkit.Must(t, errors.Join(os.Chown(a.file("server"), owner, -1), os.Chown(a.file("server-key"), owner, -1)))
	}
	verified := func() {
		t.Helper()
		testkit.Must(t, retry(bounded(t, patience), func(context.Context) error {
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
	testkit.Must(t, err)
	verified()
	renew()
	done, err := m.Reload(ctx, cfg)
	testkit.Must(t, err)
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
	testkit.Must(t, m.Leave(ctx))
	m, err = member.Start(ctx, cfg)
	testkit.Must(t, err)
	testkit.Must(t, retry(bounded(t, patience), warned))
}
