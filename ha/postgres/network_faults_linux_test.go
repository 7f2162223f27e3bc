// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres_test

import (
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/postgres"
)

func TestResolverTimeoutOfTheServer(t *testing.T) {
	for want, cfg := range map[string]postgres.Config{
		"":          {Host: "192.0.2.1"},
		"timeout:1": {Host: "db1.invalid"},
		"timeout:7": {Host: "db1.invalid", Env: map[string]postgres.Secret{"RES_OPTIONS": "timeout:7"}},
	} {
		got := ""
		for _, variable := range postgres.EnvironmentOf(cfg) { // the last value applies
			if value, found := strings.CutPrefix(variable, "RES_OPTIONS="); found {
				got = value
			}
		}
		if got != want {
			t.Errorf("RES_OPTIONS on host %s = %q, want %q", cfg.Host, got, want)
		}
	}
}
