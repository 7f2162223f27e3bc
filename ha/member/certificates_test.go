// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package member_test

import (
	"context"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func certificateWarning(m *member.Member) string {
	w, _ := m.Node().Status().Warnings.Get(ha.AlarmCertificateExpiring)
	return w.Text
}

// TestExpiringCertificateFiles verifies that the alarm names each file, including one with a byte
// order mark and CRLF, and that a shorter warning period clears the alarm.
func TestExpiringCertificateFiles(t *testing.T) {
	cfg, dir := newConfig(t), t.TempDir()
	cfg.HTTP.Cert, cfg.HTTP.Key = certify(t, dir, "http") // valid for an hour
	cfg.Store.Endpoints[0] = "https://" + cfg.Store.Endpoints[0]
	cfg.Store.TLS.Cert, cfg.Store.TLS.Key = certify(t, dir, "store")
	ca, _ := certify(t, dir, "replication")
	text, err := os.ReadFile(ca)
	testkit.Must(t, err)
	testkit.Must(t, os.WriteFile(ca, []byte("\uFEFF"+strings.ReplaceAll(string(text), "\n", "\r\n")), 0o600))
	cfg.Replication.Params = map[string]string{"sslrootcert": ca}
	m, err := member.Start(t.Context(), cfg)
	testkit.Must(t, err)
	defer func() { testkit.Must(t, m.Close(context.WithoutCancel(t.Context()))) }()
	testkit.Await(t, limit, "the alarm", func() bool { return certificateWarning(m) != "" })
	for _, key := range []string{"http.cert", "store.tls.cert", "replication.params.sslrootcert"} {
		if !strings.Contains(certificateWarning(m), key) {
			t.Errorf("%q does not name %s", certificateWarning(m), key)
		}
	}
	cfg.CertificateWarning = ha.Duration(time.Minute)
	_, err = m.Reload(t.Context(), cfg)
	testkit.Must(t, err)
	testkit.Await(t, limit, "no alarm", func() bool { return certificateWarning(m) == "" })
}

// TestExpiringServerCertificate covers the server's default certificate file, which the member's
// configuration does not name.
func TestExpiringServerCertificate(t *testing.T) {
	cfg := newConfig(t)
	cfg.Server.Parameters["ssl"] = "on"
	e, err := member.NewEngine(&cfg, nil)
	testkit.Must(t, err)
	defer func() { testkit.Must(t, e.Close()) }()
	initial := cfg
	initial.Server.Parameters = nil
	first, err := member.NewEngine(&initial, nil)
	testkit.Must(t, err)
	testkit.Must(t, first.(ha.Initialiser).Init(t.Context()))
	testkit.Must(t, first.Close())
	cert, key := certify(t, cfg.DataDir, "server")
	info, err := os.Stat(cfg.DataDir)
	testkit.Must(t, err)
	for _, file := range []string{cert, key} {
		testkit.Must(t, os.Chown(file, int(info.Sys().(*syscall.Stat_t).Uid), -1))
	}
	testkit.Must(t, os.Rename(cert, strings.TrimSuffix(cert, ".pem")+".crt"))
	testkit.Must(t, e.Start(t.Context(), ha.StartSpec{Mode: ha.StartStandby}))
	defer func() { testkit.Must(t, e.Stop(context.WithoutCancel(t.Context()), ha.StopImmediate)) }()
	m, err := member.Start(t.Context(), cfg)
	testkit.Must(t, err)
	defer func() { testkit.Must(t, m.Close(context.WithoutCancel(t.Context()))) }()
	testkit.Await(t, limit, "the alarm", func() bool { return strings.Contains(certificateWarning(m), "the database server's certificate") })
}
