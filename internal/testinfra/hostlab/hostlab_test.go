// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hostlab_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/xlog"
	"github.com/gausskit/gausskit/internal/testinfra/hostlab"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

const (
	engineVariable = "GAUSSKIT_TEST_ENGINE" // holds a JSON-encoded member whose engine the test binary should run
	password       = "Gauss_123"
	port           = 5432             // the same on all hosts
	patience       = 60 * time.Second // timeout for asynchronous changes
)

func TestMain(m *testing.M) {
	text := os.Getenv(engineVariable)
	if text == "" {
		os.Exit(m.Run())
	}
	if err := serve(text); err != nil {
		fmt.Fprintln(os.Stderr, "engine:", err)
		os.Exit(1)
	}
}

// member describes where an engine runs.
type member struct {
	Kind  string // postgres or opengauss
	Dir   string // shared by all members
	Home  string // openGauss installation
	Name  ha.MemberID
	Host  string
	Peers map[ha.MemberID]string // host of each peer
}

func (m member) open() (hostlab.Server, func(database string) string, error) {
	data := filepath.Join(m.Dir, string(m.Name))
	if m.Kind == "postgres" {
		e, err := postgres.New(postgres.Config{
			Member: m.Name, DataDir: data, Host: m.Host, Port: port, Replication: postgres.Replication{Password: password},
			Parameters: map[string]string{"shared_buffers": "16MB"}, InitOptions: []string{"--wal-segsize=1"},
		})
		if err != nil {
			return nil, nil, err
		}
		return e, e.ConnString, nil
	}
	c := opengauss.Config{
		Member: m.Name, DataDir: data, Host: m.Host, Port: port, Home: m.Home, Password: password,
		InitOptions: []string{"--locale=C", "-E", "UTF8"},
	}
	for name, host := range m.Peers {
		c.Peers = append(c.Peers, opengauss.Peer{Member: name, Host: host, Port: port})
	}
	if gaussdbsim.IsIn(m.Home) {
		c.ReadRecord = simulatedRecord
	}
	e, err := opengauss.New(c)
	if err != nil {
		return nil, nil, err
	}
	return e, func(database string) string { return e.ConnString(database) + " password=" + password }, nil
}

// simulatedRecord reads the WAL of the simulated server, in which a position refers to the end of a
// record.
func simulatedRecord(dataDir string, at ha.LSN) (opengauss.LogRecord, error) {
	l, err := xlog.Open(filepath.Join(dataDir, "pg_xlog"))
	if err != nil {
		return opengauss.LogRecord{}, err
	}
	m := l.Before(uint64(at))
	return opengauss.LogRecord{End: at, Term: ha.Term(m.Term)}, l.Close()
}

func serve(text string) error {
	var m member
	if err := json.Unmarshal([]byte(text), &m); err != nil {
		return err
	}
	e, connString, err := m.open()
	if err != nil {
		return err
	}
	query := func(ctx context.Context, sql string) (string, error) {
		conn, err := gausspgx.Connect(ctx, connString("postgres"))
		if err != nil {
			return "", err
		}
		var value any
		err = conn.QueryRow(ctx, sql).Scan(&value)
		if errors.Is(err, pgx.ErrNoRows) { // the statement returns no rows
			err = nil
		}
		return fmt.Sprint(value), errors.Join(err, conn.Close(ctx))
	}
	return errors.Join(hostlab.Serve(context.Background(), e, query, os.Stdin, os.Stdout), e.Close())
}

// home finds openGauss, or builds the simulated version under dir.
func home(t *testing.T, dir string) string {
	if found := os.Getenv("GAUSSHOME"); found != "" {
		return found
	}
	built := filepath.Join(dir, "app")
	if err := gaussdbsim.InstallPlain(t.Context(), built); err != nil {
		t.Fatal(err)
	}
	return built
}

// lab is a cluster with a host for each member.
type lab struct {
	t       *testing.T
	members []*hostlab.Engine
	ups     []ha.Upstream
}

func newLab(t *testing.T, kind string, lan *hostlab.LAN) *lab {
	dir, err := os.MkdirTemp("", "gk")
	if err == nil {
		err = os.Chmod(dir, 0o755) // accessible to the servers' user
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := os.RemoveAll(dir); err != nil {
			t.Error(err)
		}
	})
	m := member{Kind: kind, Dir: dir}
	if kind == "opengauss" {
		m.Home = home(t, dir)
	}
	l := &lab{t: t}
	for i, host := range lan.Hosts {
		m.Name, m.Host, m.Peers = ha.MemberID(fmt.Sprintf("m%d", i+1)), host.Addr, map[ha.MemberID]string{}
		for j, other := range lan.Hosts {
			if j != i {
				m.Peers[ha.MemberID(fmt.Sprintf("m%d", j+1))] = other.Addr
			}
		}
		l.ups = append(l.ups, ha.Upstream{Member: m.Name, Address: fmt.Sprintf("%s:%d", m.Host, port)})
		text, err := json.Marshal(m)
		if err != nil {
			t.Fatal(err)
		}
		cmd := host.Command(context.Background(), os.Args[0])
		cmd.Env, cmd.Stderr = append(os.Environ(), engineVariable+"="+string(text)), t.Output()
		e, err := hostlab.Connect(cmd)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			if err := errors.Join(e.Stop(ha.StopKill), e.Close()); err != nil {
				t.Error(err)
			}
		})
		l.members = append(l.members, e)
	}
	return l
}

// must fails the test if a step returned an error.
func (l *lab) must(step string, err error) {
	l.t.Helper()
	if err != nil {
		l.t.Fatalf("%s failed: %v", step, err)
	}
	l.t.Logf("done: %s", step)
}

// write inserts a row.
func (l *lab) write(i int, row string) {
	l.t.Helper()
	_, err := l.members[i].Query("INSERT INTO rows VALUES ('" + row + "') RETURNING key")
	l.must("write "+row+" on m"+fmt.Sprint(i+1), err)
}

// shows waits until member i contains exactly the given rows.
func (l *lab) shows(i int, rows ...string) {
	l.t.Helper()
	questions := map[string]string{"SELECT count(*) FROM rows": fmt.Sprint(len(rows))}
	for _, row := range rows {
		questions["SELECT count(*) FROM rows WHERE key = '"+row+"'"] = "1"
	}
	for sql, want := range questions {
		var got string
		var err error
		if !testkit.Poll(patience, func() bool { got, err = l.members[i].Query(sql); return err == nil && got == want }) {
			l.t.Fatalf("m%d: %s: %q, want %s: %v", i+1, sql, got, want, err)
		}
	}
	l.t.Logf("m%d has %v", i+1, rows)
}

// TestMembersOnSeparateHosts creates a cluster with a separate address for each member. It covers
// setting a password at the first start, full copies, a rewind without a copy, and a cascade
// standby.
func TestMembersOnSeparateHosts(t *testing.T) {
	for _, kind := range []string{"postgres", "opengauss"} {
		t.Run(kind, func(t *testing.T) {
			if kind == "postgres" {
				if _, err := postgres.FindBinaries(t.Context()); err != nil {
					longtest.Missing(t, "%v", err)
				}
			}
			lan := hostlab.New(t, 3)
			if lan == nil {
				return
			}
			l := newLab(t, kind, lan)
			first, second, third := l.members[0], l.members[1], l.members[2]
			l.must("make a database", first.Init())
			l.must("start it", first.Start(ha.StartSpec{Mode: ha.StartPrimary, Term: 1}))
			_, err := first.Query("CREATE TABLE rows (key text PRIMARY KEY)")
			l.must("make a table", err)
			l.must("copy it to m2", second.Rejoin(ha.RejoinSpec{Upstream: l.ups[0], Term: 1}))
			l.must("copy it to m3", third.Rejoin(ha.RejoinSpec{Upstream: l.ups[0], Term: 1}))
			l.must("wait for a standby at each commit", first.SetSync(ha.SyncSet{K: 1, Members: []ha.MemberID{"m2", "m3"}}))
			l.write(0, "a")
			l.shows(1, "a")
			l.shows(2, "a")

			l.must("wait for nobody", first.SetSync(ha.SyncSet{}))
			l.must("detach m2", second.Detach())
			l.must("detach m3", third.Detach())
			l.write(0, "b") // this row is not replicated
			l.must("stop m1", first.Stop(ha.StopImmediate))
			l.must("promote m2", second.Promote(ha.PromoteSpec{Term: 2, Timeline: 2}))
			l.write(1, "c")
			l.must("rewind m1", first.Rejoin(ha.RejoinSpec{Upstream: l.ups[1], Term: 2, NoCopy: true}))
			l.shows(0, "a", "c")

			// m1 has the rows from its rewind before it streams, and an openGauss standby sends no WAL until then.
			testkit.Poll(patience, func() bool {
				err = third.Rejoin(ha.RejoinSpec{Upstream: l.ups[0], Term: 2})
				return err == nil
			})
			l.must("let m3 follow m1, a standby", err)
			l.write(1, "d")
			l.shows(2, "a", "c", "d")
		})
	}
}

// TestHostsCanBeUnplugged tests the lab itself, without database servers.
func TestHostsCanBeUnplugged(t *testing.T) {
	lan := hostlab.New(t, 2)
	if lan == nil {
		return
	}
	reach := func(within int) error {
		// A host without a server refuses the connection. An unplugged host does not respond.
		out, err := lan.Hosts[0].Command(t.Context(), "bash", "-c", fmt.Sprintf("timeout %d bash -c '</dev/tcp/%s/9' 2>&1", within, lan.Hosts[1].Addr)).CombinedOutput()
		if strings.Contains(string(out), "refused") {
			return nil
		}
		return fmt.Errorf("%v: %s", err, out)
	}
	const soon, patience = 1, 30 // seconds; use the long timeout if the host should be reachable
	if err := reach(patience); err != nil {
		t.Errorf("plugged in: %v; want no error", err)
	}
	lan.Hosts[1].Unplug(t)
	if reach(soon) == nil {
		t.Error("unplugged, and still there")
	}
	lan.Hosts[1].Plug(t)
	if err := reach(patience); err != nil {
		t.Errorf("plugged in again: %v; want no error", err)
	}
}
