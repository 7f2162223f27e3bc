// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && unix

package opengauss_test

import (
	"fmt"
	"os"
	"os/user"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/opengauss"
	"github.com/gausskit/gausskit/internal/host/command"
	"github.com/gausskit/gausskit/internal/host/freeport"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim"
	"github.com/gausskit/gausskit/internal/testinfra/pgtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestFenceOnHostSurvivesARestart uses the simulated openGauss unless GAUSSHOME is set. The server is
// restarted without -M, in which case its commits wait for no standby.
func TestFenceOnHostSurvivesARestart(t *testing.T) {
	l := &lab{t: t, names: []string{"p"}}
	var err error
	l.dir, err = os.MkdirTemp("", "ogtest")
	testkit.Must(l.t, err)
	t.Cleanup(func() { testkit.Must(l.t, os.RemoveAll(l.dir)) })
	home, owner := os.Getenv("GAUSSHOME"), "omm"
	if home == "" {
		home, owner = l.dir+"/home", "postgres"
		testkit.Must(l.t, gaussdbsim.InstallPlain(t.Context(), home))
	}
	var executor pgtest.As
	if os.Getuid() == 0 {
		account, err := user.Lookup(owner)
		testkit.Must(l.t, err)
		executor.User, err = command.AsUser(account)
		testkit.Must(l.t, err)
		testkit.Must(l.t, os.Chown(l.dir, int(executor.User.UID), int(executor.User.GID)))
	}
	l.hosts = topology.Hosts{Executor: executor, Env: []string{"GAUSSHOME=" + home, "LD_LIBRARY_PATH=" + home + "/lib", "PATH=" + home + "/bin:/usr/bin:/bin"}}
	l.ports, err = freeport.Take(1, 1, 2, 4, 5)
	testkit.Must(l.t, err)
	l.sh("gs_initdb -D p --nodename=dn -w %s --locale=C -E UTF8", password)
	l.sh(`printf '%%s\n' "port = %d" "unix_socket_directory = '%s'" "shared_buffers = 64MB" "cstore_buffers = 16MB" >>p/postgresql.conf`, l.ports[0], l.dir)
	t.Cleanup(func() { l.sh("gs_ctl stop -D p -m immediate || true") })
	l.sh("gs_ctl start -D %s/p -t 300", l.dir)
	sql := func(text string) error {
		return l.try("gsql -h %s -p %d -d postgres -v ON_ERROR_STOP=1 -c '%s'", l.dir, l.ports[0], text)
	}
	testkit.Must(l.t, sql("CREATE TABLE t (n int)"))

	m := topology.Member{
		Address: l.address("p"), DataDir: l.dir + "/p", Role: topology.Primary, Sync: topology.Sync{Setting: "s1"},
		Settings: map[string]string{"most_available_sync": "on", "synchronous_commit": "local"},
	}
	driver := opengauss.New(opengauss.Config{Hosts: l.hosts})
	defer driver.Close()
	for range 2 { // the server is running, and then stopped
		testkit.Must(l.t, driver.FenceOnHost(l.ctx(), m))
	}
	l.sh("gs_ctl start -D %s/p -t 300", l.dir)
	if err := sql("INSERT INTO t VALUES (1)"); !strings.Contains(fmt.Sprint(err), "read-only") {
		t.Errorf("a write after the restart returned %v, want a read-only error", err)
	}
	const want = "most_available_sync=on\nsynchronous_commit=local\nsynchronous_standby_names=s1\n"
	if saved, err := os.ReadFile(m.DataDir + ".gausskit-fence"); string(saved) != want {
		t.Errorf("the saved settings are %q (%v), want %q", saved, err, want)
	}
}
