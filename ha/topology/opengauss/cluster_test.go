// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && unix

package opengauss_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/opengauss"
	"github.com/gausskit/gausskit/ha/topology/topologytest"
	"github.com/gausskit/gausskit/internal/host/command"
	"github.com/gausskit/gausskit/internal/host/freeport"
	"github.com/gausskit/gausskit/internal/testinfra/pgtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
	"github.com/gausskit/gausskit/plan"
)

const password = "Test@12345"

// lab is a real openGauss cluster that the test sets up without a cluster manager. The first letter
// of a server's name gives its initial role: p for the primary, s for a synchronous standby, c for
// a cascade standby, and d for a member of a DCF group.
type lab struct {
	t         *testing.T
	dir       string
	hosts     topology.Hosts
	names     []string
	ports     []int
	driver    *opengauss.Driver
	collector *topology.Collector
	snapshot  topology.Snapshot
}

func (l *lab) ctx() context.Context {
	ctx, cancel := context.WithTimeout(l.t.Context(), 5*time.Minute)
	l.t.Cleanup(cancel)
	return ctx
}

// sh runs a script in the lab's directory as the operating system user that runs the servers.
func (l *lab) sh(format string, args ...any) {
	l.t.Helper()
	testkit.Must(l.t, l.try(format, args...))
}

func (l *lab) try(format string, args ...any) error {
	script := fmt.Sprintf("set -e; cd %s; { %s; } >sh.log 2>&1 </dev/null || { tail sh.log; exit 1; }", l.dir, fmt.Sprintf(format, args...))
	result, err := l.hosts.Executor.Run(context.Background(), "", plan.Command{Args: []string{"sh", "-c", script}, Env: l.hosts.Env})
	if err != nil || result.Exit != 0 {
		return errors.Join(err, fmt.Errorf("%s:\n%s%s", script, result.Stdout, result.Stderr))
	}
	return nil
}

func (l *lab) address(name string) string {
	return fmt.Sprint("127.0.0.1:", l.ports[slices.Index(l.names, name)])
}

func (l *lab) name(address string) string {
	return l.names[slices.IndexFunc(l.names, func(name string) bool { return l.address(name) == address })]
}

func (l *lab) member(name string) topology.Member { return *l.snapshot.Member(l.address(name)) }

func (l *lab) kill(address string) {
	l.sh("pid=$(head -n 1 %s/postmaster.pid); kill -9 $pid; while kill -0 $pid; do sleep 0.1; done", l.name(address))
}

func (l *lab) start(name, mode string) { l.sh("gs_ctl start -D %s/%s -t 300 -M %s", l.dir, name, mode) }

func newLab(t *testing.T, names ...string) *lab {
	home := os.Getenv("GAUSSHOME")
	if home == "" {
		t.Skip("GAUSSHOME does not name an openGauss installation")
	}
	l := &lab{t: t, names: names}
	var err error
	l.dir, err = os.MkdirTemp("", "ogtest")
	testkit.Must(l.t, err)
	var executor pgtest.As
	if os.Getuid() == 0 {
		account, err := user.Lookup("omm")
		testkit.Must(l.t, err)
		executor.User, err = command.AsUser(account)
		testkit.Must(l.t, err)
		testkit.Must(l.t, os.Chown(l.dir, int(executor.User.UID), int(executor.User.GID)))
	}
	l.hosts = topology.Hosts{Executor: executor, Env: []string{"GAUSSHOME=" + home, "LD_LIBRARY_PATH=" + home + "/lib", "PATH=" + home + "/bin:/usr/bin:/bin"}}
	t.Cleanup(func() {
		l.sh("for d in %s; do kill -CONT $(head -n 1 $d/postmaster.pid) && gs_ctl stop -D $d -m immediate || true; done", strings.Join(l.names, " "))
		testkit.Must(l.t, os.RemoveAll(l.dir))
	})
	l.ports, err = freeport.Take(len(l.names), 1, 2, 4, 5)
	testkit.Must(l.t, err)

	l.sh("gs_initdb -D %s --nodename=dn -w %s --locale=C -E UTF8 %s", names[0], password, map[byte]string{'d': "-c"}[names[0][0]])
	l.sh("for d in %s; do cp -pR %s $d; done", strings.Join(names[1:], " "), names[0])
	for i, name := range l.names {
		l.configure(i)
		l.start(name, map[byte]string{'p': "primary", 's': "standby", 'd': "standby", 'c': "cascade_standby"}[name[0]])
	}
	var primary int
	testkit.Eventually(t, func() error {
		primary = slices.IndexFunc(names, func(name string) bool { return l.try("gs_ctl query -D %s | grep 'local_role *: Primary'", name) == nil })
		if primary < 0 {
			return errors.New("no server is the primary")
		}
		return nil
	})
	l.sh(`gsql -h %s -p %d -d postgres -v ON_ERROR_STOP=1 -c "CREATE USER dba SYSADMIN PASSWORD '%[3]s'; CREATE USER viewer MONADMIN PASSWORD '%[3]s';
		CREATE USER app PASSWORD '%[3]s'; CREATE TABLE app.t (n int); GRANT ALL ON app.t TO app"`, l.dir, l.ports[primary], password)
	l.driver = l.login("dba", password)
	l.collector = &topology.Collector{Drivers: []topology.Driver{l.driver}, Timeout: 30 * time.Second}
	return l
}

func (l *lab) configure(i int) {
	name, port := l.names[i], l.ports[i]
	standbys := slices.DeleteFunc(slices.Clone(l.names), func(name string) bool { return name[0] != 's' })
	lines := []string{
		fmt.Sprint("port = ", port), "application_name = '" + name + "'", "listen_addresses = '127.0.0.1'", "unix_socket_directory = '" + l.dir + "'",
		"shared_buffers = 64MB", "cstore_buffers = 16MB", "max_connections = 60", "wal_file_init_num = 0", "fsync = off", "enable_double_write = off",
		"enable_incremental_checkpoint = off", "wal_level = hot_standby", "hot_standby = on", "max_wal_senders = 10", "audit_enabled = off",
		"wal_sender_timeout = 30s", "wal_receiver_timeout = 30s", "ustore_attr = 'ustats_tracker_naptime=1'",
	}
	if name[0] == 'd' {
		var nodes []string
		for j, port := range l.ports {
			nodes = append(nodes, fmt.Sprintf(`{"stream_id":1,"node_id":%d,"ip":"127.0.0.1","port":%d,"role":"FOLLOWER"}`, j+1, port+2))
		}
		// The first election takes up to 20 election timeouts, and newLab waits for two minutes.
		lines = append(lines, "enable_dcf = on", "dcf_ssl = off", "dcf_election_timeout = 3", fmt.Sprint("dcf_node_id = ", i+1),
			"dcf_config = '["+strings.Join(nodes, ",")+"]'",
			"dcf_data_path = '"+filepath.Join(l.dir, name, "dcf_data")+"'", "dcf_log_path = '"+filepath.Join(l.dir, name, "dcf_log")+"'")
	} else {
		lines = append(lines, "synchronous_standby_names = 'ANY 1 ("+strings.Join(standbys, ", ")+")'")
	}
	slot := 0
	for j, remote := range l.ports {
		if j != i {
			slot++
			lines = append(lines, fmt.Sprintf("replconninfo%d = 'localhost=127.0.0.1 localport=%d localheartbeatport=%d localservice=%d "+
				"remotehost=127.0.0.1 remoteport=%d remoteheartbeatport=%d remoteservice=%d'", slot, port+1, port+5, port+4, remote+1, remote+5, remote+4))
		}
	}
	path := filepath.Join(l.dir, name, "postgresql.conf")
	testkit.Must(l.t, os.WriteFile(path, []byte(strings.Join(lines, "\n")+"\n"), 0o600))
	const access = "local all all trust\nhost all dba,viewer,app 127.0.0.1/32 sha256\nhost all all 127.0.0.1/32 trust\n"
	testkit.Must(l.t, os.WriteFile(filepath.Join(l.dir, name, "pg_hba.conf"), []byte(access), 0o600))
}

func (l *lab) login(user, password string) *opengauss.Driver {
	driver := opengauss.New(opengauss.Config{Credentials: topology.Credentials{User: user, Password: password}, Hosts: l.hosts})
	l.t.Cleanup(func() { testkit.Must(l.t, driver.Close()) })
	return driver
}

func connect(ctx context.Context, address string) (*pgx.Conn, error) {
	return gausspgx.Connect(ctx, "postgres://app:Test%4012345@"+address+"/postgres?sslmode=disable")
}

func query(ctx context.Context, address, sql string) (string, error) {
	conn, err := connect(ctx, address)
	if err != nil {
		return "", err
	}
	defer conn.Close(ctx)
	results, err := conn.PgConn().Exec(ctx, sql).ReadAll()
	if err != nil || len(results[0].Rows) == 0 {
		return "", err
	}
	return string(results[0].Rows[0][0]), nil
}

// expect waits until the problems are exactly the given ones, each written as "code server".
func (l *lab) expect(want ...string) {
	l.t.Helper()
	testkit.Eventually(l.t, func() (err error) {
		if len(l.snapshot.Members) == 0 {
			if l.snapshot, err = l.collector.Discover(l.t.Context(), l.address(l.names[0])); err != nil {
				return err
			}
		}
		l.snapshot = l.collector.Refresh(l.t.Context(), l.snapshot)
		problems := topology.Analyze(l.snapshot, topology.Thresholds{})
		var got []string
		for _, p := range problems {
			if p.Code != topology.InactiveSlot { // the server creates slots by itself, and keeps them
				got = append(got, fmt.Sprint(p.Code, " ", l.name(p.Member)))
			}
		}
		if !slices.Equal(got, want) {
			return fmt.Errorf("problems are %q, want %q\n%+v", got, want, problems)
		}
		return nil
	})
}

func (l *lab) conformance(driver topology.Driver) topologytest.Cluster {
	parents := map[string]string{l.address("p"): ""}
	for child, parent := range map[string]string{"s1": "p", "s2": "p", "c1": "s1", "c2": "s2"} {
		parents[l.address(child)] = l.address(parent)
	}
	return topologytest.Cluster{
		Driver: driver, Parents: parents, Kill: l.kill,
		Write: func(ctx context.Context, address string) error {
			_, err := query(ctx, address, "INSERT INTO app.t VALUES (1)")
			return err
		},
		Count: func(ctx context.Context, address string) (int, error) {
			text, err := query(ctx, address, "SELECT count(*) FROM app.t")
			if err != nil {
				return 0, err
			}
			return strconv.Atoi(text)
		},
	}
}

func TestRealDCFGroup(t *testing.T) {
	l := newLab(t, "d1", "d2", "d3")
	l.expect()
	leader := *l.snapshot.Primary()
	viewer := &topology.Collector{Drivers: []topology.Driver{l.login("viewer", password)}, Timeout: 30 * time.Second}
	for _, name := range l.names {
		s, err := viewer.Discover(l.ctx(), l.address(name))
		testkit.Must(l.t, err)
		missing := s.Member(l.address(name)).MissingRights
		if len(s.Children(leader.Address)) != 2 || !slices.Equal(missing, []string{`GRANT gs_role_replication TO "viewer"`}) {
			t.Errorf("from %s: %+v; want two followers, and the grant of gs_role_replication as the only missing right", name, s.Members)
		}
	}
	if g := leader.Group; g == nil || g.Kind != topology.DCF || g.Size != 3 {
		t.Errorf("group: %+v; want a DCF group of three", g)
	}
	if err := l.driver.Fence(l.ctx(), leader); !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("fencing a group member: %v; want ErrUnsupported", err)
	}
	l.sh("gs_ctl setrunmode -D %s -x minority -v 1", l.name(leader.Address))
	l.expect("minority-mode " + l.name(leader.Address))
}

// TestRealCluster runs all steps on one cluster, because creating a cluster takes minutes.
func TestRealCluster(t *testing.T) {
	l := newLab(t, "p", "s1", "s2", "c1", "c2")
	l.expect()
	testkit.Must(l.t, l.driver.Follow(l.ctx(), l.member("c1"), l.member("s1")))
	testkit.Must(l.t, l.driver.Follow(l.ctx(), l.member("c2"), l.member("s2")))
	topologytest.TestDiscovery(t, l.conformance(l.driver))
	topologytest.TestDiscovery(t, l.conformance(l.login("viewer", password)))
	if m, err := l.login("app", password).Probe(l.ctx(), l.address("s1")); err != nil || !slices.Equal(m.MissingRights, []string{`ALTER USER "app" MONADMIN`}) {
		t.Errorf("without rights: %v, %v", m.MissingRights, err)
	}
	wrong := l.login("viewer", "Wrong@12345")
	for range 20 {
		if _, err := wrong.Probe(l.ctx(), l.address("p")); topology.FailureOf(err) != topology.Denied {
			t.Fatalf("wrong password: %v; want topology.FailureOf(err) = Denied", err)
		}
	}
	if _, err := l.login("viewer", password).Probe(l.ctx(), l.address("p")); err != nil {
		t.Errorf("polling with a wrong password locked the account: %v", err)
	}
	t.Log("discovery passed")

	topologytest.TestOperations(t, l.conformance(l.driver))
	t.Log("failover and rejoin passed")
	l.expect()
	testkit.Must(l.t, l.driver.Switchover(l.ctx(), *l.snapshot.Primary(), l.member("p")))
	l.expect()
	t.Log("switchover passed")

	// Promote a standby while the primary is still running, so that the two servers diverge.
	l.sh("gs_ctl failover -D s1")
	_, err := query(l.ctx(), l.address("s1"), "SET synchronous_commit = local; INSERT INTO app.t SELECT generate_series(1, 1000)")
	testkit.Must(l.t, err)
	_, err = query(l.ctx(), l.address("p"), "INSERT INTO app.t VALUES (1)")
	testkit.Must(l.t, err)
	l.expect("multiple-primaries s1")
	testkit.Must(l.t, l.driver.Stop(l.ctx(), l.member("s1")))
	l.start("s1", "standby")
	l.expect("needs-rebuild s1")
	testkit.Must(l.t, l.driver.Rejoin(l.ctx(), l.member("s1"), l.member("p")))
	l.expect()
	if saved, _ := filepath.Glob(l.dir + "/s1.gausskit-wal-*/0*"); len(saved) == 0 {
		t.Error("the diverged WAL was not saved")
	}
	t.Log("rewind passed")
	testkit.Must(l.t, l.driver.Rebuild(l.ctx(), l.member("s2"), l.member("p")))
	testkit.Must(l.t, l.driver.Stop(l.ctx(), l.member("c1")))
	l.expect("dead-replica c1")
	testkit.Must(l.t, l.driver.Start(l.ctx(), l.member("c1")))
	l.expect()
}
