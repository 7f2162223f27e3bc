// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres_test

import (
	"errors"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestConfigReportsAllProblemsAtOnce(t *testing.T) {
	good := postgres.Config{Member: "m1", DataDir: "/srv/m1", Port: 5432}
	if err := good.Validate(); err != nil {
		t.Errorf("a good configuration: %v; want no error", err)
	}
	for want, change := range map[string]func(*postgres.Config){
		"Member: \"M1\"":                                 func(c *postgres.Config) { c.Member = "M1" },
		"DataDir: missing":                               func(c *postgres.Config) { c.DataDir, c.RunDir = "", "/run/m1" },
		"DataDir: \"m1\": want an absolute":              func(c *postgres.Config) { c.DataDir, c.RunDir = "m1", "/run/m1" },
		"DataDir: \"/\"":                                 func(c *postgres.Config) { c.DataDir, c.RunDir = "/", "/run/m1" },
		"is inside the data directory":                   func(c *postgres.Config) { c.RunDir = "/srv/m1/run" },
		"the maximum is 107":                             func(c *postgres.Config) { c.RunDir = "/" + strings.Repeat("x", 100) },
		"RunDir: \"/a,b/run\": must not contain a comma": func(c *postgres.Config) { c.RunDir = "/a,b/run" },
		"Access: \"hots all":                             func(c *postgres.Config) { c.Access = []string{"hots all all all trust"} },
		"Access: \"host all all trust\"":                 func(c *postgres.Config) { c.Access = []string{"host all all trust"} },
		"Port: 0":                                        func(c *postgres.Config) { c.Port = 0 },
		"Port: 65536":                                    func(c *postgres.Config) { c.Port = 65536 },
		"Host: \"a,b\"":                                  func(c *postgres.Config) { c.Host = "a,b" },
		"Listen: ":                                       func(c *postgres.Config) { c.Listen = "a'b" },
		"Superuser: \"Root\"":                            func(c *postgres.Config) { c.Superuser = "Root" },
		"Replication.User: \"postgres\" is":              func(c *postgres.Config) { c.Replication.User = "postgres" },
		"Replication.User: \"a b\"":                      func(c *postgres.Config) { c.Replication.User = "a b" },
		"Replication.Password: contains a newline":       func(c *postgres.Config) { c.Replication.Password = "a\nb" },
		"Replication.Password: is not UTF-8":             func(c *postgres.Config) { c.Replication.Password = "\xff" },
		"Replication.Networks: \"10.0.0.1\"":             func(c *postgres.Config) { c.Replication.Networks = []string{"10.0.0.1"} },
		"Replication.Params: \"password\"":               func(c *postgres.Config) { c.Replication.Params = map[string]string{"password": "x"} },
		"Replication.PassFile: \"pass\"":                 func(c *postgres.Config) { c.Replication.PassFile = "pass" },
		"sslpassword would be readable":                  func(c *postgres.Config) { c.Replication.Params = map[string]string{"sslpassword": "x"} },
		"Parameters: port is managed":                    func(c *postgres.Config) { c.Parameters = map[string]string{"port": "1"} },
		"Parameters: primary_conninfo is":                func(c *postgres.Config) { c.Parameters = map[string]string{"primary_conninfo": "x"} },
		"Parameters: \"a b\" is not":                     func(c *postgres.Config) { c.Parameters = map[string]string{"a b": "1"} },
		"Parameters: wal_level = \"minimal\"":            func(c *postgres.Config) { c.Parameters = map[string]string{"wal_level": "minimal"} },
		"Parameters: work_mem: contains a newline":       func(c *postgres.Config) { c.Parameters = map[string]string{"work_mem": "1\n"} },
		"InitOptions: \"-D/x\"":                          func(c *postgres.Config) { c.InitOptions = []string{"-D/x"} },
		"InitOptions: \"--username=x\"":                  func(c *postgres.Config) { c.InitOptions = []string{"--username=x"} },
		"InitOptions: \"locale\"":                        func(c *postgres.Config) { c.InitOptions = []string{"locale"} },
	} {
		c := good
		change(&c)
		err := c.Validate()
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("want an error with %q, got %v", want, err)
		} else if strings.Contains(err.Error(), "\n") {
			t.Errorf("%q: more than one problem: %v", want, err)
		}
		if _, nerr := postgres.New(c); nerr == nil || !strings.Contains(nerr.Error(), want) {
			t.Errorf("New: want an error with %q, got %v", want, nerr)
		}
	}
}

func TestMissingBinaries(t *testing.T) {
	cfg := config("m1", filepath.Join(t.TempDir(), "m1"), 5432)
	cfg.BinDir = t.TempDir()
	_, err := postgres.New(cfg)
	if !errors.Is(err, postgres.ErrNoPostgres) || !strings.Contains(err.Error(), cfg.BinDir) || !strings.Contains(err.Error(), "pg_rewind") {
		t.Errorf("an empty BinDir: %v", err)
	}
}

func TestBinariesOfAnotherProduct(t *testing.T) {
	cfg := config("m1", filepath.Join(t.TempDir(), "m1"), 5432)
	cfg.BinDir = tempDir(t)
	for _, name := range []string{"postgres", "initdb", "pg_basebackup", "pg_controldata", "pg_rewind"} {
		testkit.Must(t, os.WriteFile(filepath.Join(cfg.BinDir, name), []byte("#!/bin/sh\necho 'postgres (PostgreSQL) 9.6.24'\n"), 0o755))
	}
	if _, err := postgres.New(cfg); !errors.Is(err, postgres.ErrNoPostgres) || !strings.Contains(err.Error(), "too old") {
		t.Errorf("release 9.6: %v; want ErrNoPostgres and the text \"too old\"", err)
	}
}

func TestOccupiedPort(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	m := newCopy(t, tempDir(t), "m1")
	l, err := net.Listen("tcp", "127.0.0.1:"+strconv.Itoa(m.cfg.Port))
	testkit.Must(t, err)
	err = m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary})
	if !errors.Is(err, postgres.ErrPortInUse) || !strings.Contains(err.Error(), strconv.Itoa(m.cfg.Port)) || !strings.Contains(err.Error(), m.cfg.DataDir) {
		t.Errorf("start on an occupied port: %v", err)
	}
	if ha.Uncertain(err) || m.observe(ctx, t).Running {
		t.Error("the server must not run")
	}
	testkit.Must(t, l.Close())
	m.start(ctx, t)
}

func TestDataThatTheServerWouldReject(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	m := newCopy(t, base, "m1")
	start := func() error { return m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}) }
	version := filepath.Join(m.cfg.DataDir, "PG_VERSION")
	text, err := os.ReadFile(version)
	testkit.Must(t, err)
	testkit.Must(t, os.WriteFile(version, []byte("11\n"), 0o600))
	if err := start(); !errors.Is(err, postgres.ErrVersion) || !strings.Contains(err.Error(), "release 11") {
		t.Errorf("start with data of release 11: %v", err)
	}
	testkit.Must(t, os.WriteFile(version, text, 0o600))
	testkit.Must(t, os.Chmod(m.cfg.DataDir, 0o755))
	testkit.Must(t, start())
	testkit.Must(t, m.engine.Stop(ctx, ha.StopFast))
	wantMode(t, m.cfg.DataDir, 0o700)
	if os.Getuid() == 0 {
		info, err := os.Stat(version)
		testkit.Must(t, err)
		testkit.Must(t, os.Chown(m.cfg.DataDir, 0, 0))
		if err := start(); !errors.Is(err, postgres.ErrPermission) || !strings.Contains(err.Error(), "belongs to uid 0") {
			t.Errorf("start with root's data: %v", err)
		}
		testkit.Must(t, os.Chown(m.cfg.DataDir, ownerOf(info), -1))
		testkit.Must(t, os.Chmod(base, 0o700))
		if err := start(); !errors.Is(err, postgres.ErrPermission) || !strings.Contains(err.Error(), "cannot enter "+base) {
			t.Errorf("start below a closed directory: %v", err)
		}
		testkit.Must(t, os.Chmod(base, 0o755))
	}
	m.start(ctx, t)
}
