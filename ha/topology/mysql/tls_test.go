// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package mysql_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/mysql"
	"github.com/gausskit/gausskit/internal/testinfra/mysqltest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
	"github.com/gausskit/gausskit/internal/testinfra/untidy"
)

func TestTLSSettingsWithCertificates(t *testing.T) {
	dir, other := t.TempDir(), t.TempDir()
	untidy.NewTLS(t, dir, []string{"127.0.0.1"}, "gausskit")
	untidy.NewTLS(t, other, []string{"127.0.0.1"})
	file := func(name string) string { return filepath.Join(dir, name) }
	ca, wrongCA, cert, key := file("ca.crt"), filepath.Join(other, "ca.crt"), file("user-gausskit.crt"), file("user-gausskit.key")
	testkit.Must(t, os.WriteFile(file("plain.cnf"), []byte("[client]\nssl-mode=DISABLED\n"), 0o600))
	arguments := []string{"--ssl-ca=" + ca, "--ssl-cert=" + file("server.crt"), "--ssl-key=" + file("server.key")}
	eachLong(t, mysqltest.Options{Arguments: arguments}, func(b *bed) {
		b.Servers[0].Exec("ALTER USER gausskit REQUIRE X509")
		for name, c := range map[string]struct {
			user    string
			tls     mysql.TLS
			options []string
			want    topology.Failure
		}{
			"a client certificate":             {user: mysqltest.Operator, tls: mysql.TLS{CA: ca, Cert: cert, Key: key}},
			"no client certificate":            {user: mysqltest.Operator, tls: mysql.TLS{CA: ca}, want: topology.Denied},
			"a certificate without its key":    {user: mysqltest.Operator, tls: mysql.TLS{CA: ca, Cert: cert}, want: topology.Denied},
			"the wrong authority":              {user: mysqltest.Reader, tls: mysql.TLS{CA: wrongCA}, want: topology.Denied},
			"skipVerify":                       {user: mysqltest.Operator, tls: mysql.TLS{CA: wrongCA, Cert: cert, Key: key, SkipVerify: true}},
			"optional":                         {user: mysqltest.Reader, tls: mysql.TLS{CA: wrongCA, Optional: true}},
			"optional, but the account is not": {user: mysqltest.Operator, tls: mysql.TLS{CA: wrongCA, Cert: cert, Key: key, Optional: true}, want: topology.Denied},
			"an option file takes precedence":  {user: mysqltest.Reader, tls: mysql.TLS{CA: wrongCA}, options: []string{file("plain.cnf")}},
		} {
			config := configFor(c.user)
			config.TLS, config.OptionFiles = c.tls, append(config.OptionFiles, c.options...)
			if _, err := newDriver(b.t, config).Probe(b.ctx, b.Servers[0].Address); topology.FailureOf(err) != c.want {
				b.t.Errorf("%s: the probe returned %v, want the failure %q", name, err, c.want)
			}
		}
	})
}
