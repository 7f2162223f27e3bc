// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package omsite_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/ha/opengauss/release"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/regions"
	"github.com/gausskit/gausskit/internal/testinfra/hostlab"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/respool"
	"github.com/gausskit/gausskit/sdr"
	"github.com/gausskit/gausskit/sdr/gssdr"
	"github.com/gausskit/gausskit/sdr/omsite"
)

// storageSite is a cluster of real servers whose shared storage is plain files on this machine.
type storageSite struct {
	t     *testing.T
	dir   string
	pool  respool.Cluster
	nodes []storageNode
	cm    *realCM
}

// storageNode is one host of a storageSite.
type storageNode struct {
	respool.Member
	enter string // command prefix that runs a program on this node's host
	id    int
	home  string // GAUSSHOME
	run   string // PGHOST
	env   []string
}

const (
	storagePort = 26000
	storageSize = 12 << 30 // size of a sparse file
)

// newStorageSite returns a cluster that was never part of a disaster recovery pair. Creating one
// takes minutes, so it is cached in $GAUSSKIT_TEST_POOL and each test gets a copy.
func newStorageSite(t *testing.T, base, name string, hosts []*hostlab.Host, key int) *storageSite {
	t.Helper()
	who, err := user.Lookup("nobody")
	if err != nil {
		t.Skipf("needs the user nobody: %v", err)
	}
	s := &storageSite{t: t, dir: filepath.Join(base, name)}
	s.pool = respool.Cluster{
		Name: name, Release: release.V700RC2, Data: "data", Log: "log", LockDir: filepath.Join(s.dir, "lock"),
		Groups: []respool.Group{
			{Name: "data", Volume: filepath.Join(s.dir, "dev", "data"), Size: storageSize, Unit: 2048},
			{Name: "log", Volume: filepath.Join(s.dir, "dev", "log"), Size: storageSize, Unit: 2048},
		},
		Manager: respool.Manager{Kind: respool.ManagerNodes},
		Install: respool.Install{Home: home, User: who.Username, OS: who.Username, Logs: filepath.Join(s.dir, "log"), Root: s.dir},
		Params: map[string]string{
			"shared_buffers": "128MB", "bulk_write_ring_size": "16MB", "cstore_buffers": "16MB", "max_connections": "30", "max_process_memory": "3GB",
			"ss_interconnect_channel_count": "2", "ss_work_thread_count": "16", "ss_recv_msg_pool_size": "32MB",
			"wal_file_init_num": "3", // 1 GB each
		},
	}
	for i := range hosts {
		dir := filepath.Join(s.dir, strconv.Itoa(i))
		s.pool.Members = append(s.pool.Members, respool.Member{
			Name: fmt.Sprintf("dn_%d", 6001+i), Addr: netip.MustParseAddr("127.0.0.1"), DSSHome: filepath.Join(dir, "dss"), DataDir: filepath.Join(dir, "data"),
			Port: uint16(storagePort + 100*i), ShmKey: key,
		})
	}
	enter := " -S " + who.Uid + " -G " + who.Gid + " --"
	kept := s.dir + ".made"
	if _, err := os.Stat(kept); err != nil {
		s.make(there{"": hosts[0].Enter() + enter})
		s.copy(s.dir, kept+".part") // a sparse copy is one seventh of the size
		s.must("mv", "-T", kept+".part", kept)
	}
	t.Cleanup(func() { s.must("rm", "-rf", s.dir) })
	s.copy(kept, s.dir)
	for i, h := range hosts {
		m := &s.pool.Members[i]
		m.Host, m.Addr, m.Port = fmt.Sprintf("%s%d", name, i+1), netip.MustParseAddr(h.Addr), storagePort
		s.nodes = append(s.nodes, storageNode{id: i, enter: h.Enter() + enter})
	}
	for i := range s.nodes {
		s.configure(i)
	}
	return s
}

func (s *storageSite) must(args ...string) {
	s.t.Helper()
	if out, err := exec.Command(args[0], args[1:]...).CombinedOutput(); err != nil {
		s.t.Fatalf("command %v failed: %v: %s", args, err, out)
	}
}

func (s *storageSite) copy(from, to string) {
	s.t.Helper()
	s.must("rm", "-rf", to)
	s.must("cp", "-a", "--sparse=always", from, to)
}

// open creates a world-writable directory.
func (s *storageSite) open(dir string) string {
	s.t.Helper()
	if err := errors.Join(os.MkdirAll(dir, 0o777), os.Chmod(dir, 0o777)); err != nil {
		s.t.Fatal(err)
	}
	return dir
}

// make runs respool's plan on one host.
func (s *storageSite) make(exec plan.Executor) {
	s.t.Helper()
	s.must("rm", "-rf", s.dir)
	for i := range s.pool.Members {
		s.open(s.dir)
		s.open(filepath.Join(s.dir, strconv.Itoa(i)))
	}
	p, err := s.pool.Plan()
	if err != nil {
		s.t.Fatal(err)
	}
	r := plan.Runner{Plan: p, Exec: exec, Store: new(plan.MemoryStore), Timeout: 30 * time.Minute,
		Secret: func(context.Context, string) (string, error) { return "Gauss_123", nil },
		Report: func(e plan.Event) {
			if e.Kind == plan.EventDone {
				s.t.Logf("%s %s", time.Now().Format(time.TimeOnly), e.Step)
			}
		}}
	if err := r.Run(s.t.Context()); err != nil {
		s.t.Fatal(err)
	}
}

// configure sets a member up with its host's address and a separate installation directory. That
// directory holds the socket of the member's CM agent.
func (s *storageSite) configure(i int) {
	s.t.Helper()
	m, n := s.pool.Members[i], &s.nodes[i]
	dir := filepath.Dir(m.DataDir)
	n.Member, n.home, n.run = m, s.open(filepath.Join(dir, "app")), s.open(filepath.Join(dir, "run"))
	s.open(filepath.Join(n.home, "bin"))
	for _, part := range []string{".", "bin"} {
		all, err := os.ReadDir(filepath.Join(home, part))
		if err != nil {
			s.t.Fatal(err)
		}
		for _, e := range all {
			if e.Name() != "bin" {
				if err := os.Symlink(filepath.Join(home, part, e.Name()), filepath.Join(n.home, part, e.Name())); err != nil {
					s.t.Fatal(err)
				}
			}
		}
	}
	log := s.open(filepath.Join(n.run, "log"))
	s.open(filepath.Join(log, "cm"))
	s.open(filepath.Join(log, "cm", "cm_client"))
	n.env = []string{"LC_ALL=C", "HOME=" + n.run, "GAUSSHOME=" + n.home, "GAUSSLOG=" + log, "PGHOST=" + n.run, "DSS_HOME=" + m.DSSHome,
		"PATH=" + filepath.Join(n.home, "bin") + ":/usr/local/bin:/usr/bin:/bin", "LD_LIBRARY_PATH=" + filepath.Join(n.home, "lib")}
	s.edit(dss.InstPath(m.DSSHome), func(string, string) (string, error) { return s.pool.Inst(i), nil })
	s.edit(filepath.Join(m.DataDir, "postgresql.conf"), func(name, text string) (string, error) {
		return respool.SetAll(name, text, s.pool.Settings(i))
	})
}

// edit changes a file and preserves its owner.
func (s *storageSite) edit(name string, change func(name, text string) (string, error)) {
	s.t.Helper()
	text, err := os.ReadFile(name)
	if err == nil {
		var next string
		if next, err = change(name, string(text)); err == nil {
			err = os.WriteFile(name, []byte(next), 0)
		}
	}
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *storageSite) site() *omsite.Site {
	s.t.Helper()
	cfg := omsite.Config{Name: s.pool.Name, Port: storagePort, Parallel: len(s.nodes), Exec: s.cm, HasCM: !s.cm.listsOnly.Load(), Storage: gssdr.Stream, Patience: 6 * time.Minute, Poll: pause()}
	for _, n := range s.nodes {
		cfg.Nodes = append(cfg.Nodes, omsite.Node{Name: n.Name, Host: n.Host, Address: n.Addr.String(), Dir: n.DataDir, Env: n.env})
	}
	site, err := omsite.New(cfg)
	if err != nil {
		s.t.Fatal(err)
	}
	return site
}

// ask runs a statement on a server.
func (s *storageSite) ask(i int, text string) regions.Output {
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	n := s.nodes[i]
	r, err := s.cm.there.Run(ctx, n.Host, plan.Command{Env: n.env, Args: []string{"gsql", "-p", strconv.Itoa(storagePort), "-d", "postgres", "-X", "-q", "-t", "-A", "-c", text}})
	if err != nil {
		return regions.Output{Text: err.Error(), Exit: -1}
	}
	return regions.Output{Text: strings.TrimSpace(string(r.Stdout) + string(r.Stderr)), Exit: r.Exit}
}

// servers returns the site's servers in the form that a writer needs.
func (s *storageSite) servers() (all []server) {
	for i := range s.nodes {
		all = append(all, func(text string) regions.Output { return s.ask(i, text) })
	}
	return all
}

// begins makes CM start a standalone cluster.
func (s *storageSite) begins() {
	s.t.Helper()
	s.cm = newRealCM(s)
	s.cm.ctl(s.t.Context(), "start")
	roles := ""
	if !testkit.Poll(5*time.Minute, func() bool {
		roles = ""
		for i := range s.nodes {
			roles += s.ask(i, "select local_role, db_state from pg_stat_get_stream_replications()").Text + " "
		}
		return strings.Count(roles, "Primary|Normal") == 1 && strings.Count(roles, "Standby|Normal") == len(s.nodes)-1
	}) {
		s.t.Fatalf("roles in %s after 5 minutes = %s, want one primary and the rest standbys, all normal", s.pool.Name, roles)
	}
}

// TestStorage runs the disaster recovery tasks on two CM-managed clusters while a client writes.
// Each cluster uses shared storage, and the standby cluster receives the WAL by streaming.
func TestStorage(t *testing.T) { testStorage(t, true) }

// TestStorageWithoutCM is the same test with servers that CM does not manage.
func TestStorageWithoutCM(t *testing.T) { testStorage(t, false) }

func testStorage(t *testing.T, hasCM bool) {
	t.Helper()
	base := os.Getenv("GAUSSKIT_TEST_POOL")
	if _, err := os.Stat(filepath.Join(home, "bin", "dssserver")); !isReal || err != nil || base == "" {
		t.Skip("needs a real dssserver in GAUSSHOME, and GAUSSKIT_TEST_POOL")
	}
	lan := hostlab.New(t, 4)
	if lan == nil {
		return // the test has already run in a separate network namespace
	}
	base = filepath.Join(base, "storage")
	north, south := newStorageSite(t, base, "north", lan.Hosts[:2], 61), newStorageSite(t, base, "south", lan.Hosts[2:], 62)
	north.begins()
	south.begins()
	north.cm.listsOnly.Store(!hasCM)
	south.cm.listsOnly.Store(!hasCM)
	w := &world{t: t, north: north.site(), south: south.site()}
	is := func(s *omsite.Site, want string) {
		t.Helper()
		st, err := s.Look(t.Context())
		var members []string // the servers elect their own leader
		for _, m := range st.Members {
			members = append(members, cmp.Or(m.Role, m.State))
		}
		slices.Sort(members)
		if got := fmt.Sprintf("%s of %q, writable %t: %s", st.Role, st.Partner, st.Writable, strings.Join(members, ", ")); err != nil || got != want {
			t.Errorf("%s is %s; %v, %v; want %s", s.Name(), got, st.Open, err, want)
		}
	}
	const (
		primary = `primary of %q, writable true: Primary, Standby`
		standby = `standby of %q, writable false: Main Standby, Standby`
	)
	are := func(first, second *omsite.Site) {
		t.Helper()
		is(first, fmt.Sprintf(primary, second.Name()))
		is(second, fmt.Sprintf(standby, first.Name()))
	}
	for i := range north.nodes {
		north.ask(i, "create table t(i int)")
	}
	is(w.north, `alone of "", writable true: Primary, Standby`)
	x := write(t, append(north.servers(), south.servers()...))
	w.run(sdr.Start(w.north, w.south))
	are(w.north, w.south)
	task, err := sdr.Switchover(w.north, w.south)
	w.abort("north: stop", task, err)
	are(w.north, w.south)
	x.Gap()
	for _, pair := range [][2]*omsite.Site{{w.north, w.south}, {w.south, w.north}} {
		began := time.Now()
		w.run(sdr.Switchover(pair[0], pair[1]))
		t.Logf("%s and %s have changed places after %v, with %v without a write", pair[0].Name(), pair[1].Name(), time.Since(began).Round(time.Second), x.Gap().Round(time.Second))
		are(pair[1], pair[0])
	}
	if acked, missing := countLost(x, north.servers()[0]); acked == 0 || missing > 0 {
		t.Errorf("two switchovers have lost %d of %d rows", missing, acked)
	}
	w.run(sdr.Failover(w.south, w.north))
	is(w.south, fmt.Sprintf(primary, "north"))
	is(w.north, `superseded of "south", writable false: stopped, stopped`)
	w.run(sdr.Return(w.south, w.north))
	are(w.south, w.north)
	w.run(sdr.Stop(w.south, w.north))
	is(w.south, `alone of "", writable true: Normal, Standby`)
	south.ask(0, "insert into t values (-1)")
	south.ask(1, "insert into t values (-1)")
	if out := north.ask(0, "select count(*) from t where i = -1"); out.Text != "0" {
		t.Errorf("a site that has left still gets what is written: %s", out.Text)
	}
}
