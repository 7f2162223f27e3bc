// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && unix

package opengauss_test

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/opengauss"
	"github.com/gausskit/gausskit/internal/testinfra/gausstest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestFenceOnHostSurvivesARestart uses the simulated openGauss unless GAUSSHOME is set. The server is
// restarted without -M, in which case its commits wait for no standby.
func TestFenceOnHostSurvivesARestart(t *testing.T) {
	l := &lab{t: t, Cluster: gausstest.Prepare(t, "p")}
	l.Sh("gs_initdb -D p --nodename=dn -w %s --locale=C -E UTF8", password)
	l.Sh(`printf '%%s\n' "port = %d" "unix_socket_directory = '%s'" "shared_buffers = 64MB" "cstore_buffers = 16MB" >>p/postgresql.conf`, l.Ports[0], l.Dir)
	l.Sh("gs_ctl start -D %s/p -t 300", l.Dir)
	sql := func(text string) error {
		return l.Try("gsql -h %s -p %d -d postgres -v ON_ERROR_STOP=1 -c '%s'", l.Dir, l.Ports[0], text)
	}
	testkit.Must(l.t, sql("CREATE TABLE t (n int)"))

	m := topology.Member{
		Address: l.Address("p"), DataDir: l.Dir + "/p", Role: topology.Primary, Sync: topology.Sync{Setting: "s1"},
		Settings: map[string]string{"most_available_sync": "on", "synchronous_commit": "local"},
	}
	driver := opengauss.New(opengauss.Config{Hosts: l.Hosts})
	defer driver.Close()
	for range 2 { // the server is running, and then stopped
		testkit.Must(l.t, driver.FenceOnHost(l.ctx(), m))
	}
	l.Sh("gs_ctl start -D %s/p -t 300", l.Dir)
	if err := sql("INSERT INTO t VALUES (1)"); !strings.Contains(fmt.Sprint(err), "read-only") {
		t.Errorf("a write after the restart returned %v, want a read-only error", err)
	}
	const want = "most_available_sync=on\nsynchronous_commit=local\nsynchronous_standby_names=s1\n"
	if saved, err := os.ReadFile(m.DataDir + ".gausskit-fence"); string(saved) != want {
		t.Errorf("the saved settings are %q (%v), want %q", saved, err, want)
	}
}
