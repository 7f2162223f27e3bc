// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestNewNodeNamesWhatPreventsItsStart makes the mistakes with which a server would retry its DCF node without end.
func TestNewNodeNamesWhatPreventsItsStart(t *testing.T) {
	m := configureGroup(t, 3)[0]
	expectRefusal := func(name, value, want string) {
		t.Helper()
		valid := m.cfg.Parameters[name]
		m.cfg.Parameters[name] = value
		err := m.newEngine().Start(t.Context(), ha.StartSpec{Mode: ha.StartStandby})
		m.cfg.Parameters[name] = valid
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Fatalf("Start with %s = %s returned %v, want an error with %q", name, value, err, want)
		}
	}
	closed := filepath.Join(testDir(t), "closed")
	testkit.Must(t, os.Mkdir(closed, 0o555))
	expectRefusal("dcf_data_path", filepath.Join(closed, "orders", "dcf"), "cannot create files in "+closed)

	nodes := m.cfg.Parameters["dcf_config"]
	expectRefusal("dcf_config", strings.Replace(nodes, "127.0.0.1", "192.0.2.1", 1), "192.0.2.1, which this machine does not have")

	other, err := new(net.ListenConfig).Listen(t.Context(), "tcp", fmt.Sprint("127.0.0.1:", m.cfg.Port+aboveDCF))
	testkit.Must(t, err)
	defer other.Close()
	expectRefusal("dcf_config", nodes, "another program listens on "+other.Addr().String())
	testkit.Must(t, other.Close())

	if err := m.newEngine().Start(t.Context(), ha.StartSpec{Mode: ha.StartStandby}); err != nil {
		t.Errorf("Start without a mistake = %v, want nil", err)
	}
}
