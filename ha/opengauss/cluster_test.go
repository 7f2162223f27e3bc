// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/hatest"
	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/internal/host/freeport"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/xlog"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
)

// limit is the timeout of every wait in these tests. It is generous, because a real server can take
// a minute to start on a busy machine.
const limit = 3 * time.Minute

func TestMain(m *testing.M) {
	code := m.Run()
	if shared.base != "" {
		if err := os.RemoveAll(shared.base); err != nil {
			fmt.Fprintln(os.Stderr, err)
			code = 1
		}
	}
	os.Exit(code)
}

// template is an installation and a stopped database that members are copied
// from.
type template struct {
	once      sync.Once
	base      string
	home      string
	data      string // data directory of the database
	simulated bool
	err       error
}

var shared template

// makeDir creates a directory that the server user can access and whose path is short enough for
// Unix sockets. It uses a memory file system if there is enough space.
func makeDir() (string, error) {
	const memory, enough = "/dev/shm", 1 << 30
	var fs syscall.Statfs_t
	where := ""
	if os.Getenv("TMPDIR") == "" && syscall.Statfs(memory, &fs) == nil && fs.Bavail*uint64(fs.Bsize) > enough {
		where = memory
	}
	dir, err := os.MkdirTemp(where, "gk")
	if err != nil {
		return "", err
	}
	return dir, os.Chmod(dir, 0o755)
}

// install uses the installation in $GAUSSHOME, or builds the simulated one if there is none. The
// build omits the race detector, because the servers are not under test and it would slow down
// every run of a program.
func (s *template) install(ctx context.Context) error {
	if s.home = os.Getenv("GAUSSHOME"); s.home != "" {
		s.simulated = gaussdbsim.IsIn(s.home)
		return nil
	}
	s.simulated, s.home = true, filepath.Join(s.base, "app")
	return gaussdbsim.InstallPlain(ctx, s.home)
}

// prepare creates the template on first use.
func (s *template) prepare(t testing.TB) string {
	t.Helper()
	s.once.Do(func() {
		if s.base, s.err = makeDir(); s.err != nil {
			return
		}
		ctx, cancel := context.WithTimeout(context.Background(), 20*limit) // the real gs_initdb takes minutes on a busy machine
		defer cancel()
		if s.err = s.install(ctx); s.err != nil {
			return
		}
		s.data = filepath.Join(s.base, "data")
		kept := s.kept()
		if _, err := os.Stat(kept); err == nil {
			s.data = kept
			return
		}
		e, err := opengauss.New(config("m-1", s.data, freePort(t), nil))
		if err != nil {
			s.err = err
			return
		}
		s.err = errors.Join(e.Init(ctx), s.fill(ctx, e), e.Stop(ctx, ha.StopFast), e.Close())
		if s.err == nil && kept != "" {
			s.err = copyDir(s.data, kept)
		}
	})
	if s.err != nil {
		t.Fatal(s.err)
	}
	return s.data
}

// kept returns the directory that caches the database for the next run, or "" if there is none.
func (s *template) kept() string {
	pool := os.Getenv("GAUSSKIT_TEST_POOL")
	if pool == "" || s.simulated {
		return ""
	}
	return filepath.Join(pool, "database")
}

// copyDir copies a directory atomically and preserves file ownership.
func copyDir(from, to string) error {
	part := to + ".part"
	if out, err := exec.Command("cp", "-a", from, part).CombinedOutput(); err != nil {
		return fmt.Errorf("cp: %w: %s", err, out)
	}
	return os.Rename(part, to)
}

// fill creates the table that the tests use.
func (*template) fill(ctx context.Context, e *opengauss.Engine) error {
	if err := e.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}); err != nil {
		return err
	}
	conn, err := gausspgx.Connect(ctx, e.ConnString("postgres")+" password=Gauss_123")
	if err != nil {
		return err
	}
	_, err = conn.Exec(ctx, "CREATE TABLE rows (key text PRIMARY KEY)")
	return errors.Join(err, conn.Close(ctx))
}

func config(m ha.MemberID, dir string, port int, peers []opengauss.Peer) opengauss.Config {
	c := opengauss.Config{Member: m, DataDir: dir, Port: port, Peers: peers, Home: shared.home, Logger: logger(), Password: "Gauss_123", InitOptions: []string{"--locale=C", "-E", "UTF8"}}
	if shared.simulated {
		c.ReadRecord = simulatedRecord
	}
	return c
}

// simulatedRecord reads a WAL record of the simulated server, whose positions refer to the end of a
// record.
func simulatedRecord(dataDir string, at ha.LSN) (opengauss.LogRecord, error) {
	l, err := xlog.Open(filepath.Join(dataDir, "pg_xlog"))
	if err != nil {
		return opengauss.LogRecord{}, err
	}
	m := l.Before(uint64(at))
	return opengauss.LogRecord{End: at, Term: ha.Term(m.Term)}, l.Close()
}

// logger writes to standard error if GAUSSKIT_TEST_LOG is set.
func logger() *zap.Logger {
	if os.Getenv("GAUSSKIT_TEST_LOG") == "" {
		return zap.NewNop()
	}
	l, err := zap.NewDevelopment()
	if err != nil {
		return zap.NewNop()
	}
	return l
}

// freePort reserves a port for one server, along with the ports that the server derives from it.
func freePort(t testing.TB) int {
	t.Helper()
	ports, err := freeport.Take(1, 1, 4, 5, aboveDCF)
	if err != nil {
		t.Fatal(err)
	}
	return ports[0]
}

// member is one member of a cluster.
type member struct {
	t      testing.TB
	cfg    opengauss.Config
	engine *opengauss.Engine
	frozen bool
}

func newMember(t testing.TB, cfg opengauss.Config) *member {
	t.Helper()
	m := &member{t: t, cfg: cfg}
	m.engine = m.newEngine()
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), limit)
		defer cancel()
		if err := errors.Join(m.engine.Stop(ctx, ha.StopKill), m.freeMemory()); err != nil {
			t.Error(err)
		}
		if t.Failed() {
			for _, path := range []string{m.engine.LogFile(), filepath.Join(cfg.DataDir, "pg_log", "gaussdb.log")} {
				if text, err := os.ReadFile(path); err == nil {
					t.Logf("log of %s:\n%s", cfg.Member, text)
				}
			}
		}
	})
	return m
}

func (m *member) newEngine() *opengauss.Engine {
	m.t.Helper()
	e, err := opengauss.New(m.cfg)
	if err != nil {
		m.t.Fatal(err)
	}
	m.t.Cleanup(func() {
		if err := e.Close(); err != nil {
			m.t.Error(err)
		}
	})
	return e
}

// testDir creates a directory for one test in the same location as makeDir.
func testDir(t testing.TB) string {
	t.Helper()
	dir, err := makeDir()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := os.RemoveAll(dir); err != nil {
			t.Error(err)
		}
	})
	return dir
}

type cluster []*member

func newCluster(t testing.TB) hatest.EngineCluster { return newMembers(t, 3) }

// newMembers creates members whose data is a copy of the template.
func newMembers(t testing.TB, n int) cluster {
	t.Helper()
	from := shared.prepare(t)
	base := testDir(t)
	var all []opengauss.Peer
	for i := range n {
		all = append(all, opengauss.Peer{Member: ha.MemberID("m-" + strconv.Itoa(i+1)), Host: "127.0.0.1", Port: freePort(t)})
	}
	var c cluster
	for i, p := range all {
		dir := filepath.Join(base, string(p.Member))
		if err := copyDir(from, dir); err != nil {
			t.Fatal(err)
		}
		peers := slices.Delete(slices.Clone(all), i, i+1)
		c = append(c, newMember(t, config(p.Member, dir, p.Port, peers)))
	}
	return c
}

func (c cluster) Member(i int) hatest.EngineMember { return c[i] }

func (m *member) Engine() ha.Engine { return m.engine }

func (m *member) Twin() ha.Engine { return m.newEngine() }

func (m *member) Upstream() ha.Upstream { return m.engine.Upstream() }

func (m *member) connect(ctx context.Context) (*pgx.Conn, error) {
	return gausspgx.Connect(ctx, m.engine.ConnString("postgres")+" password=Gauss_123")
}

func (m *member) Write(ctx context.Context, key string) error {
	conn, err := m.connect(ctx)
	if err != nil {
		return err
	}
	defer conn.Close(context.WithoutCancel(ctx))
	_, err = conn.Exec(ctx, "INSERT INTO rows VALUES ($1)", key)
	return err
}

// BeginWrite implements hatest.SlowWriter. Both statements are sent as one command and run in one
// transaction.
func (m *member) BeginWrite(ctx context.Context, key string, d time.Duration) (func() error, error) {
	conn, err := m.connect(ctx)
	if err != nil {
		return nil, err
	}
	ended := make(chan error, 1)
	go func() {
		defer conn.Close(context.WithoutCancel(ctx))
		_, err := conn.PgConn().Exec(ctx, fmt.Sprintf("INSERT INTO rows VALUES ('%s'); SELECT pg_sleep(%g)", key, d.Seconds())).ReadAll()
		ended <- err
	}()
	look, err := m.connect(ctx)
	if err != nil {
		return nil, err
	}
	defer look.Close(context.WithoutCancel(ctx))
	for runs := 0; runs == 0; {
		const query = "SELECT count(*) FROM pg_stat_activity WHERE state = 'active' AND query LIKE 'INSERT INTO rows%pg_sleep%'"
		if err := look.QueryRow(ctx, query).Scan(&runs); err != nil {
			return nil, err
		}
	}
	return func() error { return <-ended }, nil
}

func (m *member) Has(ctx context.Context, key string) (bool, error) {
	conn, err := m.connect(ctx)
	if err != nil {
		return false, err
	}
	defer conn.Close(context.WithoutCancel(ctx))
	var found int
	err = conn.QueryRow(ctx, "SELECT count(*) FROM rows WHERE key = $1", key).Scan(&found)
	return found > 0, err
}

func (m *member) pid() (int, error) {
	text, err := os.ReadFile(filepath.Join(m.cfg.DataDir, "postmaster.pid"))
	if err != nil {
		return 0, err
	}
	file, err := opengauss.ParsePIDFile(string(text))
	return file.PID, err
}

func (m *member) signal(sig syscall.Signal) error {
	pid, err := m.pid()
	if err != nil {
		return err
	}
	return syscall.Kill(pid, sig)
}

func (m *member) Kill() error { return m.signal(syscall.SIGKILL) }

// Freeze suspends the server to simulate a hung machine. It waits until all threads have stopped,
// which can take a while on a busy machine.
func (m *member) Freeze() error {
	m.frozen = true
	if err := m.signal(syscall.SIGSTOP); err != nil {
		return err
	}
	pid, err := m.pid()
	for began := time.Now(); err == nil && !stopped(pid); runtime.Gosched() {
		if time.Since(began) > limit {
			err = fmt.Errorf("process %d goes on", pid)
		}
	}
	return err
}

// stopped reports whether all threads of a process are stopped.
func stopped(pid int) bool {
	threads, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/stat", pid))
	for _, name := range threads {
		text, rerr := os.ReadFile(name)
		_, state, _ := strings.Cut(string(text), ") ")
		if rerr != nil || !strings.HasPrefix(state, "T") {
			return false
		}
	}
	return err == nil && len(threads) > 0
}

func (m *member) Thaw() error {
	if !m.frozen {
		return nil
	}
	m.frozen = false
	return m.signal(syscall.SIGCONT)
}

func (m *member) Wipe() error { return os.RemoveAll(m.cfg.DataDir) }

func TestEngineKeepsTheContract(t *testing.T) {
	hatest.TestEngine(t, func(t testing.TB) hatest.EngineCluster {
		switch filepath.Base(t.Name()) {
		case "StandbyFollowsItsUpstream", "PromotionBringsTheSyncSet", "AcknowledgedSurvivesKill":
		default:
			longtest.Skip(t, "starts servers")
		}
		return newCluster(t)
	})
}
