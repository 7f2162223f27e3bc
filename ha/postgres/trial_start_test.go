// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres_test

import (
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/postgres"
)

func expectError(t testing.TB, what string, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("%s returned %v, want an error with %q", what, err, want)
	}
}

func TestClientCertNeedsTLSAndFiles(t *testing.T) {
	for want, r := range map[string]postgres.Replication{
		"want verify-ca or verify-full": {ClientCert: "1"},
		"needs TLS":                     {ClientCert: "verify-ca"},
		"sslcert and sslkey":            {ClientCert: "verify-ca", Params: map[string]string{"sslmode": "require"}},
	} {
		expectError(t, "Validate", postgres.Config{Member: "m1", DataDir: "/data", Port: 5432, Replication: r}.Validate(), want)
	}
}
