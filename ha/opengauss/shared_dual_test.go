// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build unix

package opengauss_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestOtherClusterIsAddedAndRemoved checks the files that a start writes. A channel must not use the port for
// clients, on which the server would then admit only administrators.
func TestOtherClusterIsAddedAndRemoved(t *testing.T) {
	if realPrograms() {
		t.Skip("TestRealPoolSites covers real servers")
	}
	c := newSharers(t, sharedDir(t))
	c.simulate(1)
	cfg := c.hosts[memberName(0)].cfg
	cfg.Config.User = "gausskit"
	filesWith := func(other ...string) string {
		cfg.Config.OtherCluster = other
		e, err := opengauss.NewShared(cfg)
		testkit.Must(t, err)
		_, err = e.SetParameters(t.Context(), nil)
		testkit.Must(t, err)
		testkit.Must(t, e.SetAccess(t.Context(), nil))
		o, err := e.Observe(t.Context())
		if err != nil || o.Data != ha.DataPresent || o.Storage.Dual != (len(other) > 0) {
			t.Errorf("with the other cluster %q, Observe = %+v, %v", other, o.Storage, err)
		}
		testkit.Must(t, e.Close())
		text := ""
		for _, name := range []string{"postgresql.conf", "pg_hba.conf"} {
			content, err := os.ReadFile(filepath.Join(cfg.Config.DataDir, name))
			testkit.Must(t, err)
			text += string(content)
		}
		return text
	}
	paired, alone := filesWith("192.0.2.1:5432"), filesWith()
	for _, want := range []string{"remotehost=192.0.2.1 remoteport=5433", "192.0.2.1/32", "\nsynchronous_standby_names = ''"} {
		if !strings.Contains(paired, want) || strings.Contains(alone, want) {
			t.Errorf("want %q only with the other cluster; the files are:\n%s\nand then:\n%s", want, paired, alone)
		}
	}
}
