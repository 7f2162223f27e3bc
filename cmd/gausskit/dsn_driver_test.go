// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/member"
)

func TestConnectionStringSuitsItsDriver(t *testing.T) {
	cluster := member.DSN{Addresses: []string{"db1:5432", "[::1]:5433"}, Database: "a b", User: "x&y", Writable: true, RootCert: "/etc/c a.crt"}
	one := member.DSN{Addresses: []string{"db1:5432"}}
	single := member.DSN{Addresses: []string{"db1:5432"}, Writable: true, RootCert: "/ca.crt"}
	const (
		timeouts     = "tcp_user_timeout=3000&keepalives_idle=1&keepalives_interval=1&keepalives_count=3"
		jdbcTimeouts = "connectTimeout=2&socketTimeout=10&tcpKeepAlive=true"
	)
	for _, test := range []struct {
		driver    driver
		dsn       member.DSN
		openGauss bool
		want      string
	}{
		{"", cluster, true, cluster.URI()},
		{driverGo, cluster, false, cluster.URI()},
		{driverGo, cluster, true, strings.Replace(cluster.URI(), "verify-full", "verify-ca", 1)},
		{driverGo, single, true, single.URI()},
		{driverJDBC, single, true, "jdbc:opengauss://db1:5432/?" + jdbcTimeouts + "&sslmode=verify-full&sslrootcert=/ca.crt"},
		{driverLibpq, cluster, false, cluster.URI() + "&" + timeouts},
		{driverLibpq, one, false, "postgresql://db1:5432/?connect_timeout=2&" + timeouts},
		{driverJDBC, one, false, "jdbc:postgresql://db1:5432/?" + jdbcTimeouts},
		{driverJDBC, cluster, true, "jdbc:opengauss://db1:5432,[::1]:5433/a%20b?user=x%26y&targetServerType=master&hostRecheckSeconds=1&" +
			jdbcTimeouts + "&sslmode=verify-full&sslrootcert=/etc/c%20a.crt"},
	} {
		if _, got := test.driver.format(test.dsn, test.openGauss); got != test.want {
			t.Errorf("the URI for driver %q is %s, want %s", test.driver, got, test.want)
		}
	}
	if got, _ := driverGo.format(cluster, true); !strings.Contains(got, " sslmode=verify-ca ") {
		t.Errorf("the string for openGauss's Go driver is %s, want sslmode=verify-ca", got)
	}
	withoutStore(t, "dsn --driver odbc", exitUsage, "want libpq, jdbc or go")
	withoutStore(t, "dsn --driver jdbc --local", exitUsage, "Unix socket")
}
