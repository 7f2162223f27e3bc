// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package member_test

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim"
)

func TestGsqlGetsThePassword(t *testing.T) {
	home := t.TempDir()
	if err := gaussdbsim.Install(t.Context(), home); err != nil {
		t.Fatal(err)
	}
	t.Setenv("APP_PASSWORD", "Gauss_123")
	c, err := member.Parse("m.yaml", fmt.Appendf(nil, `{cluster: c, name: m, engine: opengauss, address: "127.0.0.1:5432", dataDir: /nonexistent/data,
store: {endpoints: ["127.0.0.1:1"]}, replication: {password: {env: APP_PASSWORD}}, server: {programs: %q}, setup: {roles: [{name: app, password: {env: APP_PASSWORD}}]}}`, home))
	if err != nil {
		t.Fatal(err)
	}
	for arguments, want := range map[string]string{"-c|SELECT 1": "Gauss_123\n", "-f|a.sql": "Gauss_123\n", "-f|-": "", "-c|COPY t FROM STDIN": "", "-A": ""} {
		cmd, err := c.SQLClient(t.Context(), member.DSN{Addresses: []string{c.Address}, User: "app"}, strings.Split(arguments, "|")...)
		if err != nil {
			t.Fatal(err)
		}
		var input []byte
		if cmd.Stdin != nil {
			input, _ = io.ReadAll(cmd.Stdin) // a string cannot fail
		}
		if string(input) != want || slices.Contains(cmd.Args, "--pipeline") != (want != "") || strings.Contains(cmd.String(), "Gauss_123") {
			t.Errorf("%s: the command is %s with the input %q, want the input %q", arguments, cmd, input, want)
		}
	}
}
