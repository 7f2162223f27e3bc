// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// writeOwned writes a file that belongs to the server's user.
func (m *member) writeOwned(t testing.TB, path string, content []byte, mode os.FileMode) string {
	t.Helper()
	data, err := os.Stat(m.cfg.DataDir)
	testkit.Must(t, err)
	testkit.Must(t, errors.Join(os.WriteFile(path, content, mode), os.Chmod(path, mode), os.Chown(path, ownerOf(data), -1)))
	return path
}

// selfSigned writes a certificate and its key next to the data directory.
func (m *member) selfSigned(t testing.TB, name string) (certFile, keyFile string) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	testkit.Must(t, err)
	self := &x509.Certificate{Subject: pkix.Name{CommonName: name}, NotAfter: time.Now().Add(time.Hour), IsCA: true, BasicConstraintsValid: true}
	public, err := x509.CreateCertificate(rand.Reader, self, self, key.Public(), key)
	testkit.Must(t, err)
	private, err := x509.MarshalPKCS8PrivateKey(key)
	testkit.Must(t, err)
	base := filepath.Join(filepath.Dir(m.cfg.DataDir), name)
	return m.writeOwned(t, base+".crt", pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: public}), 0o600),
		m.writeOwned(t, base+".key", pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private}), 0o600)
}

func (m *member) configuration(t testing.TB) (text string) {
	t.Helper()
	for _, name := range []string{"postgresql.conf", "gausskit.conf", "pg_hba.conf"} {
		content, err := os.ReadFile(filepath.Join(m.cfg.DataDir, name))
		testkit.Must(t, err)
		text += string(content)
	}
	return text
}

// TestValuesThatOnlyAStartRejects covers values that a reload merely logs.
func TestValuesThatOnlyAStartRejects(t *testing.T) {
	needPostgres(t)
	ctx, m := testContext(t), newCopy(t, tempDir(t), "m1")
	m.cfg.Parameters["logging_collector"] = "on"
	m.speakTLS(t)
	m.start(ctx, t)
	_, otherKey := m.selfSigned(t, "other")
	key, err := os.ReadFile(filepath.Join(m.cfg.DataDir, "server.key"))
	testkit.Must(t, err)
	groupKey := m.writeOwned(t, filepath.Join(m.cfg.DataDir, "group.key"), key, 0o660)
	before := m.configuration(t)
	for _, c := range []struct{ name, value, want string }{
		{"ssl_ciphers", "TLS_AES_256_GCM_SHA384", "cipher list"},
		{"ssl_ecdh_curve", "no_such_curve", "would not start"},
		{"ssl_key_file", "../other.key", "private key"},
		{"ssl_key_file", groupKey, "group or world access"},
		{"ssl_ca_file", otherKey, "root certificate"},
		{"ssl_dh_params_file", otherKey, "DH parameters"},
		{"ssl_max_protocol_version", "TLSv1.1", "protocol version"},
		{"log_directory", "/nonexistent/log", "could not open log file"},
		{"log_filename", "absent/server.log", "could not open log file"},
		{"min_wal_size", "1MB", "min_wal_size"},
	} {
		next := m.with(map[string]string{c.name: c.value})
		_, _, err := m.engine.Review(ctx, next, nil, []string{c.name})
		expectError(t, "Review of "+c.name, err, c.want)
		_, err = m.engine.SetParameters(ctx, next)
		expectError(t, "SetParameters with "+c.name, err, c.want)
	}
	if after := m.configuration(t); after != before {
		t.Errorf("rejected values changed the files to:\n%s", after)
	}
	logs, err := filepath.Glob(filepath.Join(m.cfg.DataDir, "log", "*trial*"))
	if err != nil || len(logs) > 0 {
		t.Errorf("the trial starts left %q in the log directory: %v", logs, err)
	}

	m.writeOwned(t, filepath.Join(m.cfg.DataDir, "admins"), []byte("alice\n"), 0o600)
	valid, rules := m.with(map[string]string{"ssl_ciphers": "HIGH", "log_directory": "elsewhere"}), []string{"host all @admins samenet scram-sha-256"}
	_, _, err = m.engine.Review(ctx, valid, rules, []string{"ssl_ciphers"})
	testkit.Must(t, err)
	_, err = m.engine.SetParameters(ctx, valid)
	testkit.Must(t, errors.Join(err, m.engine.CheckRestart(ctx), m.engine.Stop(ctx, ha.StopFast)))
	expectError(t, "SetAccess on a stopped server", m.engine.SetAccess(ctx, []string{"host all all samenet scram"}), "invalid authentication method")
	m.start(ctx, t)

	// A fault in the files blocks a restart, but not an unrelated change.
	other, err := os.ReadFile(otherKey)
	testkit.Must(t, err)
	m.writeOwned(t, filepath.Join(m.cfg.DataDir, "server.key"), other, 0o600)
	expectError(t, "CheckRestart with another key", m.engine.CheckRestart(ctx), "private key")
	_, err = m.engine.SetParameters(ctx, m.with(map[string]string{"work_mem": "5MB"}))
	testkit.Must(t, err)
	m.writeOwned(t, filepath.Join(m.cfg.DataDir, "server.key"), key, 0o600)
	m.addLine(t, "pg_ident.conf", "incomplete line")
	expectError(t, "CheckRestart with a bad user name map", m.engine.CheckRestart(ctx), "pg_ident.conf")
}

func TestValuesThatTheDataRulesOut(t *testing.T) {
	needPostgres(t)
	ctx, m := testContext(t), newCopy(t, tempDir(t), "m1")
	m.cfg.Parameters["wal_level"], m.cfg.Parameters["max_prepared_transactions"] = "logical", "5"
	m.replaceEngine()
	m.start(ctx, t)
	conn, err := m.connect(ctx)
	testkit.Must(t, err)
	defer conn.Close(ctx)
	exec := func(statements ...string) {
		for _, statement := range statements {
			_, err := conn.Exec(ctx, statement)
			testkit.Must(t, err)
		}
	}
	exec("SELECT pg_create_logical_replication_slot('changes', 'pgoutput'), pg_create_physical_replication_slot('backup')",
		"BEGIN", "SELECT txid_current()", "PREPARE TRANSACTION 'order'")
	removed := m.with(nil)
	delete(removed, "max_prepared_transactions")
	for _, when := range []string{"before", "after"} {
		_, _, err := m.engine.Review(ctx, removed, nil, []string{"max_prepared_transactions"})
		expectError(t, "Review of a removed limit "+when+" a checkpoint", err, "prepared transactions is 1")
		exec("CHECKPOINT")
	}
	cases := []struct{ name, value, want string }{
		{"wal_level", "replica", "slot changes"},
		{"max_replication_slots", "1", "2 replication slots"},
		{"max_prepared_transactions", "0", "prepared transactions is 1"},
	}
	review := func(name, value string) error {
		_, _, err := m.engine.Review(ctx, m.with(map[string]string{name: value}), nil, []string{name})
		return err
	}
	for _, c := range cases {
		expectError(t, "Review of "+c.name, review(c.name, c.value), c.want)
	}
	exec("SELECT pg_drop_replication_slot('changes')", "ROLLBACK PREPARED 'order'")
	for _, c := range cases {
		testkit.Must(t, review(c.name, c.value))
	}
}

// TestReloadIsProven covers values that the running server does not take, or that break new sessions.
func TestReloadIsProven(t *testing.T) {
	needPostgres(t)
	ctx, m := testContext(t), newCopy(t, tempDir(t), "m1")
	m.cfg.Parameters["shared_preload_libraries"] = "pg_stat_statements"
	m.replaceEngine()
	m.start(ctx, t)
	notALibrary := m.writeOwned(t, filepath.Join(m.cfg.DataDir, "text.so"), []byte("text"), 0o600)
	before := m.configuration(t)
	for name, value := range map[string]string{"session_preload_libraries": notALibrary, "pg_stat_statements.track": "everything"} {
		next := m.with(map[string]string{name: value})
		_, _, err := m.engine.Review(ctx, next, nil, []string{name})
		expectError(t, "Review of "+name, err, "rejected by a new session")
		if _, err := m.engine.SetParameters(ctx, next); err == nil || m.configuration(t) != before {
			t.Errorf("SetParameters with %s returned %v, want an error and unchanged files", name, err)
		}
		eventually(ctx, t, func() bool { return m.Write(ctx, rowKey()) == nil })
	}
	_, err := m.engine.SetParameters(ctx, m.with(map[string]string{"pg_stat_statements.save": "perhaps"}))
	expectError(t, "SetParameters with an extension's server-wide parameter", err, "rejects the new value of pg_stat_statements.save")

	main := filepath.Join(m.cfg.DataDir, "postgresql.conf")
	text, err := os.ReadFile(main)
	testkit.Must(t, err)
	m.writeOwned(t, main, append([]byte("work_men = 1\n"), text...), 0o600)
	_, err = m.engine.SetParameters(ctx, m.with(map[string]string{"work_mem": "9MB"}))
	if got := m.ask(ctx, t, "SHOW work_mem"); err != nil || got != "9MB" {
		t.Errorf("beside a misspelled line, work_mem is %s, want 9MB: %v", got, err)
	}
	waiting, err := m.engine.SetParameters(ctx, m.with(map[string]string{"shared_preload_libraries": ""}))
	if err != nil || !slices.Equal(waiting, []string{"shared_preload_libraries"}) {
		t.Errorf("after removing a parameter that needs a restart, %q wait: %v", waiting, err)
	}
}

// loginAsMember connects as the replication role, with additional libpq parameters.
func (m *member) loginAsMember(ctx context.Context, options string) error {
	cfg, err := pgx.ParseConfig(fmt.Sprintf("host=127.0.0.1 port=%d user=gausskit dbname=postgres %s", m.cfg.Port, options))
	if err != nil {
		return err
	}
	cfg.Password = string(testPassword)
	conn, err := pgx.ConnectConfig(ctx, cfg)
	if err != nil {
		return err
	}
	return conn.Close(ctx)
}

// TestMembersRequireTLS tightens a running pair step by step, with a new manager for each step.
func TestMembersRequireTLS(t *testing.T) {
	needPostgres(t)
	ctx, base := testContext(t), tempDir(t)
	primary, standby := newCopy(t, base, "m1"), newCopy(t, base, "m2")
	cert, key := primary.selfSigned(t, "gausskit")
	otherCA, _ := primary.selfSigned(t, "other")
	for _, m := range []*member{primary, standby} {
		m.cfg.Parameters["ssl_ca_file"] = cert
		m.speakTLS(t)
	}
	primary.start(ctx, t)
	standby.follow(ctx, t, primary)
	reconfigure := func(change func(*postgres.Config)) {
		t.Helper()
		for _, m := range []*member{standby, primary} {
			testkit.Must(t, m.engine.Close())
			change(&m.cfg)
			m.replaceEngine()
			_, err := m.engine.SetParameters(ctx, m.cfg.Parameters)
			testkit.Must(t, err)
		}
		primary.ask(ctx, t, "SELECT count(pg_terminate_backend(pid))::text FROM pg_stat_replication")
		row := rowKey()
		testkit.Must(t, primary.Write(ctx, row))
		eventually(ctx, t, func() bool { has, _ := standby.Has(ctx, row); return has })
	}
	testkit.Must(t, primary.loginAsMember(ctx, "sslmode=disable"))

	reconfigure(func(c *postgres.Config) {
		c.Replication.Params = map[string]string{"sslmode": "require", "sslcert": cert, "sslkey": key}
		c.Access = []string{"hostnossl all,replication all all reject"}
	})
	for _, m := range []*member{primary, standby} {
		expectError(t, "a login without TLS", m.loginAsMember(ctx, "sslmode=disable"), "rejects connection")
		testkit.Must(t, m.loginAsMember(ctx, "sslmode=require"))
	}
	_, _, err := primary.engine.Review(ctx, primary.with(map[string]string{"ssl": "off"}), nil, []string{"ssl"})
	expectError(t, "Review of ssl = off", err, "ssl must be on")

	reconfigure(func(c *postgres.Config) {
		c.Replication.ClientCert, c.Access = "verify-full", []string{"host all,replication all all scram-sha-256"}
	})
	expectError(t, "a login without TLS", primary.loginAsMember(ctx, "sslmode=disable"), "rejects connection")
	expectError(t, "a login without a certificate", primary.loginAsMember(ctx, "sslmode=require"), "certificate")
	_, err = primary.engine.SetParameters(ctx, primary.with(map[string]string{"ssl_ca_file": otherCA}))
	expectError(t, "SetParameters with another CA", err, "members could not connect")
	eventually(ctx, t, func() bool { return primary.loginAsMember(ctx, "sslmode=require sslcert="+cert+" sslkey="+key) == nil })
	testkit.Must(t, standby.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: primary.Upstream(), Copy: true}))
	standby.streams(ctx, t)
}

// A cluster whose TLS ends at a proxy has sslmode=require, but servers without TLS.
func TestServerWithoutTLSKeepsThePlainRule(t *testing.T) {
	needPostgres(t)
	ctx, m := testContext(t), newCopy(t, tempDir(t), "m1")
	m.cfg.Replication.Params = map[string]string{"sslmode": "require"}
	m.replaceEngine()
	m.start(ctx, t)
	_, err := m.engine.SetParameters(ctx, m.with(map[string]string{"work_mem": "5MB"}))
	testkit.Must(t, errors.Join(err, m.loginAsMember(ctx, "sslmode=disable"), m.engine.CheckRestart(ctx)))
}

// TestCrashLoopIsReported runs a standby whose replay fails at the same record after each start.
func TestCrashLoopIsReported(t *testing.T) {
	ctx, primary, standby := newPair(t)
	// The delay lets each start succeed before the server replays the record.
	space := filepath.Join(filepath.Dir(primary.cfg.DataDir), "space")
	data, err := os.Stat(primary.cfg.DataDir)
	testkit.Must(t, errors.Join(err, os.Mkdir(space, 0o700), os.Chown(space, ownerOf(data), -1)))
	_, err = standby.engine.SetParameters(ctx, standby.with(map[string]string{"recovery_min_apply_delay": "1h"}))
	testkit.Must(t, errors.Join(err, primary.Write(ctx, "delayed")))
	conn, err := primary.connect(ctx)
	testkit.Must(t, err)
	for _, sql := range []string{"CREATE TABLESPACE space LOCATION '" + space + "'", "DROP TABLESPACE space"} {
		_, err := conn.Exec(ctx, sql)
		testkit.Must(t, err)
	}
	testkit.Must(t, errors.Join(conn.Close(ctx), os.Remove(space)))
	for range 3 {
		_, err := standby.engine.SetParameters(ctx, standby.with(map[string]string{"recovery_min_apply_delay": "1h"}))
		testkit.Must(t, errors.Join(err, standby.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: primary.Upstream()})))
		_, _ = standby.engine.SetParameters(ctx, standby.cfg.Parameters) // the server may exit before it confirms the change
		eventually(ctx, t, func() bool { return !standby.observe(ctx, t).Running })
	}
	list := standby.observe(ctx, t).Warnings.List()
	if !slices.ContainsFunc(list, func(w ha.Warning) bool {
		return w.Code == "crash-loop" && strings.Contains(w.Text, `FATAL: directory "`+space+`" does not exist`)
	}) {
		t.Errorf("the warnings are %+v, want crash-loop with the server's error", list)
	}
}
