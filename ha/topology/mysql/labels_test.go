// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package mysql_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/mysql"
	"github.com/gausskit/gausskit/internal/testinfra/mysqltest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestQueriesAndTLSSettings(t *testing.T) {
	server := mysqltest.NewCluster(t, mysqltest.MariaDB, mysqltest.Options{}).Servers[0]
	options := filepath.Join(t.TempDir(), "my.cnf")
	if err := os.WriteFile(options, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	probe := func(config mysql.Config) (topology.Member, error) {
		config.Credentials, config.OptionFiles = topology.Credentials{User: mysqltest.Operator, Password: mysqltest.Password}, []string{options}
		driver := mysql.New(config)
		defer driver.Close()
		return driver.Probe(t.Context(), server.Address)
	}
	queries := mysql.Queries{Promotion: "SELECT 'must_not'", Zone: "SELECT 'a' FROM DUAL WHERE 0", ClusterAlias: "SELECT ' shop '", Alias: "SELECT SLEEP(60)"}
	testkit.Eventually(t, func() error { // on a busy machine, the time may expire before the last query
		m, err := probe(mysql.Config{Queries: queries})
		if err == nil && m.Labels != (topology.Labels{Promotion: "never", ClusterAlias: "shop", Error: "the alias query failed: no result within 300ms"}) {
			err = fmt.Errorf("the labels are %+v, want the results of all but the slow query", m.Labels)
		}
		return err
	})

	// The server has no certificate that the system trusts.
	if _, err := probe(mysql.Config{TLS: mysql.TLS{Optional: true}}); err != nil {
		t.Errorf("the login with optional TLS failed: %v", err)
	}
	if _, err := probe(mysql.Config{TLS: mysql.TLS{CA: options}}); err == nil || !strings.Contains(err.Error(), "no certificate in PEM format") {
		t.Errorf("the login with an empty CA file returned %v, want an error about that file", err)
	}
}
