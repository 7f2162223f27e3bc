// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package members

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/guard"
	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/internal/freeport"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/test/testbed"
)

// memberVariable names an environment variable that holds a member's configuration. If it is set,
// the test binary runs that member, as a vendor's program that embeds the SDK would. This lets the
// member read the simulated server's WAL.
const memberVariable = "GAUSSKIT_TEST_MEMBER"

func TestMain(m *testing.M) {
	helper := guard.Helper()
	file := os.Getenv(memberVariable)
	if file == "" {
		os.Exit(m.Run())
	}
	cfg, err := member.Load(file)
	if err == nil {
		replaced, ignore := signal.NotifyContext(context.Background(), syscall.SIGUSR1)
		defer ignore()
		ctx, leave := context.WithCancelCause(context.Background())
		context.AfterFunc(replaced, func() { leave(ha.ErrLeave) })
		ctx, stop := signal.NotifyContext(ctx, syscall.SIGTERM)
		defer stop()
		cfg.Guard = helper
		if gaussdbsim.IsIn(cfg.Server.Programs) {
			cfg.OpenGauss = func(c *opengauss.Config) { c.ReadRecord = testbed.ReadSimulatedRecord }
			cfg.SharedStorage = readSimulatedVolume
		}
		err = member.Run(ctx, cfg)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "member:", err)
		os.Exit(1)
	}
}

const gaussConfiguration = `cluster: orders
name: m%d
address: 127.0.0.1:%d
engine: opengauss
dataDir: %s
store: {endpoints: %s}
replication: {password: Between_members1, peers: [%s]}
server: {programs: %s, access: [host orders app 127.0.0.1/32 sha256]}
setup:
  initOptions: [--locale=C, -E, UTF8]
  roles: [{name: app, password: Of_the_app1}]
  databases: [{name: orders, owner: app}]
settings: {durability: {k: 1, quorum: true}}
http: {listen: off}
`

// TestOpenGauss runs three openGauss members, with a role and a database from the configuration
// file. The servers are real if GAUSSHOME is set, and simulated otherwise. An application writes
// before and after the primary's server is killed. Then a standby is copied again, and the whole
// cluster is stopped and started.
func TestOpenGauss(t *testing.T) {
	longtest.Skip(t, "starts servers")
	s := emptySite(t)
	dir, store := s.dir, s.store
	home := os.Getenv("GAUSSHOME")
	if home == "" {
		home = filepath.Join(dir, "app")
		must(t, gaussdbsim.InstallPlain(t.Context(), home))
	}
	ports, err := freeport.Take(3, 1) // the following port is used for replication
	must(t, err)
	var hosts, numbers []string
	for i, port := range ports {
		var peers []string
		for j, other := range ports {
			if j != i {
				peers = append(peers, fmt.Sprintf("{name: m%d, address: '127.0.0.1:%d'}", j+1, other))
			}
		}
		name := fmt.Sprintf("m%d", i+1)
		p := &process{file: filepath.Join(dir, name+".yaml"), address: fmt.Sprintf("127.0.0.1:%d", port), data: filepath.Join(dir, name)}
		must(t, os.WriteFile(p.file, fmt.Appendf(nil, gaussConfiguration, i+1, port, p.data, store.Endpoints()[0], strings.Join(peers, ", "), home), 0o600))
		p.env = []string{memberVariable + "=" + p.file}
		s.members[ha.MemberID(name)] = p
		hosts, numbers = append(hosts, "127.0.0.1"), append(numbers, fmt.Sprint(port))
	}
	s.openAdmin()
	for name := range s.members {
		s.start(name)
		t.Cleanup(func() { s.end(name, syscall.SIGTERM) })
	}
	first := s.primary("", 2)

	at := fmt.Sprintf("host=%s port=%s user=app password=Of_the_app1 dbname=orders sslmode=disable connect_timeout=5 target_session_attrs=read-write",
		strings.Join(hosts, ","), strings.Join(numbers, ","))
	do := func(statement string) {
		t.Helper()
		var err error
		s.eventually(statement, func() bool {
			var conn *pgx.Conn
			if conn, err = gausspgx.Connect(t.Context(), at); err == nil {
				_, err = conn.Exec(t.Context(), statement)
				err = errors.Join(err, conn.Close(t.Context()))
			}
			return err == nil
		})
	}
	do("CREATE TABLE t (row int PRIMARY KEY)")
	do("INSERT INTO t VALUES (1)")
	must(t, syscall.Kill(s.serverPID(first), syscall.SIGKILL))
	do("INSERT INTO t VALUES (2)")
	s.damageAndReinit()
	s.stopAndStart()
	conn, err := gausspgx.Connect(t.Context(), at)
	must(t, err)
	defer conn.Close(t.Context())
	var rows int
	must(t, conn.QueryRow(t.Context(), "SELECT count(*) FROM t").Scan(&rows))
	if rows != 2 {
		t.Errorf("%d rows, want 2", rows)
	}
}
