// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build unix

package opengauss_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/cmagent"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/disk"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// sharers is a set of hosts that share one storage. Each runs a node, an agent, a dssserver and a
// gaussdb. The programs come from $GAUSSHOME if it includes dssserver and dsscmd
// (shared_pool_test.go), and are simulated otherwise.
type sharers struct {
	t      *testing.T
	base   string
	volume string // path of the simulated volume
	ttl    time.Duration
	wait   time.Duration // timeout for reaching a state
	store  *memory.Store
	admin  *ha.Admin
	hosts  map[ha.MemberID]*host
	source *ha.Source // set in a standby cluster
}

// host is one host of the cluster. Nothing can start on it while it is powered off.
type host struct {
	*opengauss.SharedEngine
	c    *sharers
	name ha.MemberID
	cfg  opengauss.SharedConfig
	link *testkit.Severed
	off  atomic.Bool
	end  func() // stops the node, the engine and the agent
}

var errNoPower = errors.New("the host has no power")

func (h *host) Start(ctx context.Context, spec ha.StartSpec) error {
	if h.off.Load() {
		return errNoPower
	}
	return h.SharedEngine.Start(ctx, spec)
}

func (h *host) StartFollowing(ctx context.Context) error {
	if h.off.Load() {
		return errNoPower
	}
	return h.SharedEngine.StartFollowing(ctx)
}

// Level and Fence implement a fencing device that only checks that the host is powered off. The
// tests need it because storage fencing does not work on plain files.
func (c *sharers) Level() ha.FenceLevel { return ha.FenceDevice }

func (c *sharers) Fence(_ context.Context, info ha.FenceInfo) error {
	if h := c.hosts[info.Old]; h == nil || !h.off.Load() {
		return fmt.Errorf("%s has power", info.Old)
	}
	return nil
}

func realPrograms() bool {
	home := os.Getenv("GAUSSHOME")
	_, err := os.Stat(filepath.Join(home, "bin", "dssserver"))
	return home != "" && err == nil && !gaussdbsim.IsIn(home)
}

// sharedDir returns the directory in which clusters are created. Real clusters are kept in
// $GAUSSKIT_TEST_POOL.
func sharedDir(t *testing.T) string {
	t.Helper()
	if dir := os.Getenv("GAUSSKIT_TEST_POOL"); dir != "" && realPrograms() {
		return dir
	}
	dir, err := makeDir()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	return dir
}

func newSharers(t *testing.T, dir string) *sharers {
	t.Helper()
	c := &sharers{t: t, base: dir, ttl: 3 * time.Second, wait: 4 * limit, store: memory.New(), hosts: map[ha.MemberID]*host{}}
	t.Cleanup(func() { _ = c.store.Close() })
	if realPrograms() {
		c.ttl, c.wait = ha.DefaultTTL, 12*limit // a start takes minutes on a busy machine
	}
	c.mkdir(c.base)
	c.admin = ha.NewAdmin(c.store, "c", "test")
	return c
}

func (c *sharers) boots() {
	c.t.Helper()
	for _, h := range c.hosts {
		h.boot()
	}
}

// simulate sets up hosts with simulated programs. It does not create the volume.
func (c *sharers) simulate(members int) {
	c.t.Helper()
	shared.prepare(c.t)
	if !shared.simulated {
		c.t.Skip("no dssserver in GAUSSHOME")
	}
	c.volume = filepath.Join(c.base, "volume")
	for n := range members {
		c.makeHost(n)
	}
}

// makeVolume creates the volume, with the database of the first member of the given cluster.
func (c *sharers) makeVolume(from *sharers) {
	c.t.Helper()
	if err := gaussdbsim.MakeVolume(c.volume, from.hosts[memberName(0)].cfg.Config.DataDir); err != nil {
		c.t.Fatal(err)
	}
}

func (c *sharers) dir(n int, path string) string {
	return filepath.Join(c.base, strconv.Itoa(n), path)
}

func (c *sharers) write(name, text string, mode os.FileMode) {
	c.t.Helper()
	if err := os.WriteFile(name, []byte(text), mode); err != nil {
		c.t.Fatal(err)
	}
	if err := os.Chmod(name, mode); err != nil {
		c.t.Fatal(err)
	}
}

func (c *sharers) mkdir(dir string) string {
	c.t.Helper()
	if err := os.MkdirAll(dir, 0o777); err != nil {
		c.t.Fatal(err)
	}
	if err := os.Chmod(dir, 0o777); err != nil {
		c.t.Fatal(err)
	}
	return dir
}

// install creates a separate GAUSSHOME for a host to hold the agent's socket. All other entries are
// links.
func (c *sharers) install(n int, from string) string {
	c.t.Helper()
	c.mkdir(c.dir(n, ""))
	home := c.mkdir(c.dir(n, "app"))
	for _, dir := range []string{".", "bin"} {
		entries, err := os.ReadDir(filepath.Join(from, dir))
		if err != nil {
			c.t.Fatal(err)
		}
		c.mkdir(filepath.Join(home, dir))
		for _, e := range entries {
			if e.Name() == "bin" {
				continue
			}
			if err := os.Symlink(filepath.Join(from, dir, e.Name()), filepath.Join(home, dir, e.Name())); err != nil {
				c.t.Fatal(err)
			}
		}
	}
	return home
}

// makeHost sets up a host with simulated programs.
func (c *sharers) makeHost(n int) {
	t := c.t
	t.Helper()
	home := c.install(n, shared.home)
	storage := c.mkdir(c.dir(n, "dss"))
	c.mkdir(filepath.Join(storage, "cfg"))
	c.write(dss.InstPath(storage), fmt.Sprintf("INST_ID = %d\n", n), 0o644)
	c.write(dss.VGsPath(storage), "data:"+c.volume+"\n", 0o644)
	cfg := config(memberName(n), c.dir(n, "data"), freePort(t), nil)
	cfg.Home = home
	ctx, cancel := context.WithTimeout(t.Context(), 4*limit)
	defer cancel()
	maker, err := opengauss.New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(maker.Init(ctx), maker.Close()); err != nil {
		t.Fatal(err)
	}
	c.add(n, opengauss.SharedConfig{
		Config: cfg, DSS: dss.Cmd{Path: filepath.Join(home, "bin", "dsscmd"), Home: storage}, Instance: n,
		SystemID: func() (uint64, error) {
			v, err := disk.Read(c.volume)
			return v.Control.SystemID, err
		},
	})
	c.hosts[memberName(n)].configure(fmt.Sprintf("\nsynchronous_standby_names = '*'\nss_enable_dss = on\nss_enable_dms = on\nss_instance_id = %d\n", n))
}

// configure appends lines to postgresql.conf and preserves the file's owner.
func (h *host) configure(lines string) {
	h.c.t.Helper()
	f, err := os.OpenFile(filepath.Join(h.cfg.Config.DataDir, "postgresql.conf"), os.O_APPEND|os.O_WRONLY, 0)
	if err != nil {
		h.c.t.Fatal(err)
	}
	_, err = f.WriteString(lines)
	if err := errors.Join(err, f.Close()); err != nil {
		h.c.t.Fatal(err)
	}
}

func memberName(n int) ha.MemberID { return ha.MemberID(fmt.Sprintf("m%d", n+1)) }

func (c *sharers) add(n int, cfg opengauss.SharedConfig) {
	cfg.Config.RunDir = c.dir(n, "run")
	c.hosts[memberName(n)] = &host{c: c, name: memberName(n), cfg: cfg}
	c.t.Cleanup(func() {
		if c.t.Failed() {
			c.logs(n)
		}
	})
}

// logs copies the most recent output of a host's servers to the test log.
func (c *sharers) logs(n int) {
	files, err := filepath.Glob(c.dir(n, "run/*.log"))
	if err != nil {
		c.t.Error(err)
	}
	if c.volume != "" {
		files = append(files, c.dir(n, "data/pg_log/gaussdb.log"))
	}
	for _, name := range files {
		if text, err := os.ReadFile(name); err == nil {
			c.t.Logf("%s of %s:\n%s", filepath.Base(name), memberName(n), text[max(0, len(text)-4000):])
		}
	}
}

// boot starts the agent and the node.
func (h *host) boot() {
	t, c := h.c.t, h.c
	t.Helper()
	h.off.Store(false)
	h.link = &testkit.Severed{Store: c.store}
	locals, err := cmagent.Locals(h.link, "c", h.cfg.Instance)
	if err != nil {
		t.Fatal(err)
	}
	socket := cmagent.SocketPath(h.cfg.Config.Home)
	agent, err := cmagent.Listen(cmagent.Config{Path: socket, Instances: locals, Logger: logger()})
	if err != nil {
		t.Fatal(err)
	}
	if info, err := os.Stat(h.cfg.Config.DataDir); err != nil { // under root, the servers run as another user
		t.Fatal(err)
	} else if st, ok := info.Sys().(*syscall.Stat_t); ok {
		if err := os.Chown(socket, int(st.Uid), int(st.Gid)); err != nil {
			t.Fatal(err)
		}
	}
	serving, stop := context.WithCancel(context.Background())
	served := make(chan error, 1)
	go func() { served <- agent.Serve(serving) }()
	if h.SharedEngine, err = opengauss.NewShared(h.cfg); err != nil {
		t.Fatal(err)
	}
	if c.volume != "" {
		h.ReadSimulated(c.volume)
	}
	cfg := ha.Config{
		Cluster: "c", Name: h.name, Address: "127.0.0.1:" + strconv.Itoa(h.cfg.Config.Port), Engine: h, Store: h.link, Logger: logger(),
		Settings: ha.Settings{Arbitration: ha.ArbitrationStorage, TTL: c.ttl, FailoverLimit: -1, PromoteLimit: 2 * time.Minute},
	}
	if cfg.Source = c.source; h.cfg.Unfenced {
		cfg.Fencer = c
	}
	node, err := ha.Start(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	ended := false
	h.end = func() {
		if ended {
			return
		}
		ended = true
		h.link.Off.Store(false)
		ctx, cancel := context.WithTimeout(context.Background(), 2*limit)
		defer cancel()
		if err := errors.Join(node.Close(ctx), h.Close()); err != nil {
			t.Error(err)
		}
		stop()
		if err := <-served; err != nil {
			t.Error(err)
		}
	}
	t.Cleanup(h.end)
}

// kill powers off a host: its connection to the store is cut and its servers are killed.
func (h *host) kill() {
	h.c.t.Helper()
	h.off.Store(true)
	h.link.Off.Store(true)
	for _, dir := range []string{h.cfg.Config.DataDir, h.cfg.DSS.Home} {
		info, err := os.Stat(dir)
		if err != nil {
			h.c.t.Fatal(err)
		}
		pids, err := postmaster.ProcessesIn(info, "gaussdb", "dssserver")
		if err != nil {
			h.c.t.Fatal(err)
		}
		for _, pid := range pids {
			if err := syscall.Kill(pid, syscall.SIGKILL); err != nil && !errors.Is(err, syscall.ESRCH) {
				h.c.t.Fatal(err)
			}
		}
	}
}

// insert writes a row through a member's server. The first call creates the table.
func (h *host) insert(ctx context.Context, key string) error {
	conn, err := gausspgx.Connect(ctx, h.ConnString("postgres")+" password=Gauss_123")
	if err != nil {
		return err
	}
	defer conn.Close(context.WithoutCancel(ctx))
	if key == "first" {
		if _, err := conn.Exec(ctx, "CREATE TABLE IF NOT EXISTS kept (key text)"); err != nil {
			return err
		}
	}
	_, err = conn.Exec(ctx, "INSERT INTO kept VALUES ('"+key+"')")
	return err
}

// writes retries a write until it commits, and returns the elapsed time.
func (h *host) writes(key string) time.Duration {
	h.c.t.Helper()
	began, last := time.Now(), error(nil)
	pause := time.NewTicker(20 * time.Millisecond)
	defer pause.Stop()
	for ; time.Since(began) < h.c.wait; <-pause.C {
		ctx, cancel := context.WithTimeout(h.c.t.Context(), 2*time.Second)
		last = h.insert(ctx, key)
		cancel()
		if last == nil {
			return time.Since(began)
		}
	}
	h.c.t.Fatalf("no row is committed by %s: %v", h.name, last)
	return 0
}

// rows returns the keys that a member's server can read.
func (h *host) rows(ctx context.Context) ([]string, error) {
	conn, err := gausspgx.Connect(ctx, h.ConnString("postgres")+" password=Gauss_123")
	if err != nil {
		return nil, err
	}
	defer conn.Close(context.WithoutCancel(ctx))
	rows, err := conn.Query(ctx, "SELECT key FROM kept")
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(rows, pgx.RowTo[string])
}
