// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
)

func TestCheckOfPostgreSQL(t *testing.T) {
	if _, err := postgres.FindBinaries(t.Context()); err != nil {
		longtest.Missing(t, "PostgreSQL: %v", err)
	}
	for _, tt := range []struct {
		host, server string
		want         []string
	}{
		{"127.0.0.1", "parameters: {work_mem: 64MB, shared_preload_libraries: [plpgsql, pgoutput], app.mode: x}", nil},
		{"0.0.0.0", "programs: /nonexistent", []string{"address: other members cannot connect", "server.programs: "}},
		{"127.0.0.1", `parameters: {shared_bufers: 1GB, work_mem: 64M, max_wal_senders: 0, max_connections: 3, synchronous_commit: off,
   session_preload_libraries: [plpgsql, absent], ssl: on, ssl_cert_file: /nonexistent}`, []string{
			"server.parameters.shared_bufers: ", "did you mean shared_buffers?", "server.parameters.work_mem: ", "Valid units", "max_wal_senders must be",
			"3 reserved connections", "server.parameters.synchronous_commit: ", "absent is not installed", "/nonexistent (ssl_cert_file) does not exist",
		}},
	} {
		c, err := member.Parse("m.yaml", fmt.Appendf(nil, `cluster: c
name: m
address: %s:5432
dataDir: /nonexistent/data
store: {endpoints: [127.0.0.1:1]}
replication: {password: {env: UNSET}}
settings: {durability: {k: 1, quorum: true}}
server: {%s}`, tt.host, tt.server))
		if err != nil {
			t.Fatal(err)
		}
		if err = c.Check(); err != nil && tt.want == nil {
			t.Error(err)
		}
		for _, want := range tt.want {
			if !strings.Contains(fmt.Sprint(err), want) {
				t.Errorf("want %q in:\n%v", want, err)
			}
		}
	}
}
