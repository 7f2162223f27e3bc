// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dssapi_test

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/dss/dssapi"
	"github.com/gausskit/gausskit/dss/dsstest"
	"github.com/gausskit/gausskit/internal/clib"
	"github.com/gausskit/gausskit/internal/testinfra/cc"
	"github.com/gausskit/gausskit/internal/testinfra/cmstub"
	"github.com/gausskit/gausskit/internal/testinfra/dssstub"
)

// site is the test environment. It uses stubs by default. If GAUSSKIT_LIBDSSAPI names the real
// library, it uses that library and real servers. GAUSSKIT_DSSSERVER is the path of dssserver, and
// dsscmd must be in the same directory. If GAUSSKIT_DSSSERVER is unset, GAUSSKIT_DSS_SERVER
// ("UDS:...") and GAUSSKIT_DSS_GROUP ("data") name a running server, which is never killed. A
// process cannot reconnect after a server restart, so all tests in this process share one server.
type site struct {
	skip    string
	stub    dssstub.Files // empty when testing the real library
	real    dssstub.Real  // empty when testing the stub
	library string
	url     string
	server  *dssstub.Server // a real server, started on first use
	dir     string
	group   string
	helper  dss.HelperCommand
}

var shared site

func TestMain(m *testing.M) { os.Exit(run(m)) }

func run(m *testing.M) int {
	shared.helper = dssapi.Helper()
	shared.group = "data"
	if args := os.Getenv(envVictim); args != "" {
		parts := strings.Split(args, "|")
		return runVictim(parts[0], parts[1], parts[2])
	}
	if path := os.Getenv("GAUSSKIT_LIBDSSAPI"); path != "" {
		return runReal(m, path)
	}
	if !clib.Enabled {
		shared.skip = "built without cgo"
		return m.Run()
	}
	dir, err := os.MkdirTemp("", "dss")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	defer os.RemoveAll(dir)
	shared.stub, err = dssstub.Build(context.Background(), dir, compilerFlags()...)
	switch {
	case errors.Is(err, cc.ErrMissing):
		shared.skip = err.Error()
		return m.Run()
	case err != nil:
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	server, err := dssstub.Start(shared.stub.Server, dir, nil, "data", "xlog")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	defer server.Kill()
	shared.library, shared.url = shared.stub.Library, server.URL()
	return m.Run()
}

// runReal runs the tests with a real library.
func runReal(m *testing.M, library string) int {
	shared.library, shared.url = library, os.Getenv("GAUSSKIT_DSS_SERVER")
	if g := os.Getenv("GAUSSKIT_DSS_GROUP"); g != "" {
		shared.group = g
	}
	if program := os.Getenv("GAUSSKIT_DSSSERVER"); program != "" {
		shared.real = dssstub.Real{Program: program, Command: filepath.Join(filepath.Dir(program), "dsscmd"), Library: filepath.Dir(library)}
		if err := dssstub.LeaveRoot(); err != nil {
			fmt.Fprintln(os.Stderr, "cannot switch to the server's user:", err)
			return 1
		}
	}
	defer func() {
		if shared.server != nil {
			shared.server.End()
		}
		os.RemoveAll(shared.dir)
	}()
	return m.Run()
}

func startReal(group string) (*dssstub.Server, string, error) {
	dir, err := os.MkdirTemp("", "dss")
	if err != nil {
		return nil, "", err
	}
	server, err := shared.real.Start(dir, group)
	return server, dir, err
}

// compilerFlags returns the extra flags for building the stub, such as those of the address sanitizer.
func compilerFlags() []string { return strings.Fields(os.Getenv("GAUSSKIT_STUB_CFLAGS")) }

// config returns the configuration for the shared server.
func config(t testing.TB) dss.ClientConfig {
	t.Helper()
	cfg := bareConfig(t)
	if shared.url == "" {
		var err error
		if shared.server, shared.dir, err = startReal(shared.group); err != nil {
			os.RemoveAll(shared.dir)
			t.Fatal(err)
		}
		shared.url = shared.server.URL()
	}
	cfg.Server = shared.url
	return cfg
}

func bareConfig(t testing.TB) dss.ClientConfig {
	t.Helper()
	if shared.skip != "" {
		t.Skip(shared.skip)
	}
	cfg := dss.ClientConfig{Library: shared.library, Helper: shared.helper, VolumeGroups: []string{shared.group}}
	if shared.stub.Server == "" {
		cfg.Timeout, cfg.ConnectTimeout = 3*time.Minute, time.Minute // creating the maps of written pages is slow, and the machine may be busy
	}
	return cfg
}

// newServer starts a dedicated server that the test may kill. The flags apply to the stub.
func newServer(t testing.TB, flags ...string) (*dssstub.Server, dss.ClientConfig) {
	t.Helper()
	cfg := bareConfig(t)
	var server *dssstub.Server
	var dir string
	var err error
	switch {
	case shared.stub.Server != "":
		if dir, err = os.MkdirTemp("", "dss"); err == nil {
			server, err = dssstub.Start(shared.stub.Server, dir, flags, "data")
		}
	case shared.real.Program == "":
		t.Skip("needs a server that the test can kill and restart")
	default:
		server, dir, err = startReal("data")
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.End)
	cfg.Server = server.URL()
	return server, cfg
}

// newStandby starts a standby server. With real servers it also starts the master.
func newStandby(t testing.TB) dss.ClientConfig {
	t.Helper()
	cfg := bareConfig(t)
	dir := must[string](t)(os.MkdirTemp("", "dss"))
	t.Cleanup(func() { os.RemoveAll(dir) })
	var server *dssstub.Server
	var err error
	switch {
	case shared.stub.Server != "":
		server, err = dssstub.Start(shared.stub.Server, dir, []string{"-s"}, "data")
	case shared.real.Program == "":
		t.Skip("needs a server that the test can start as a standby")
	default:
		real := shared.real
		if real.CM = os.Getenv("GAUSSKIT_LIBCMCLIENT"); real.CM == "" {
			real.CM = must[string](t)(cmstub.Build(t.Context(), dir))
		}
		server, err = real.StartStandby(dir, "data")
	}
	check(t, err)
	t.Cleanup(server.End)
	cfg.Server = server.URL()
	return cfg
}

// opener opens a client, either through a helper or in process.
type opener func(testing.TB, dss.ClientConfig) *dss.Client

func withHelper(t testing.TB, cfg dss.ClientConfig) *dss.Client {
	t.Helper()
	return opened(t)(dss.Open(t.Context(), cfg))
}

func inProcess(t testing.TB, cfg dss.ClientConfig) *dss.Client {
	t.Helper()
	return opened(t)(dss.OpenInProcess(t.Context(), dssapi.Load, cfg))
}

func opened(t testing.TB) func(*dss.Client, error) *dss.Client {
	t.Helper()
	return func(c *dss.Client, err error) *dss.Client {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			if err := c.Close(); err != nil {
				t.Error(err)
			}
		})
		return c
	}
}

func inMemory(t testing.TB, server *dsstest.Server) *dss.Client {
	t.Helper()
	return opened(t)(server.Open(t.Context()))
}

// everyWay runs a test with both kinds of client of the library, and with a server in memory, each in
// its own directory. These tests are the conformance suite of package dsstest.
func everyWay(t *testing.T, test func(t *testing.T, c *dss.Client, dir string)) {
	for _, way := range []struct {
		name string
		open opener
	}{{"helper", withHelper}, {"in process", inProcess}} {
		t.Run(way.name, func(t *testing.T) {
			c := way.open(t, config(t))
			test(t, c, newDir(t, c))
		})
	}
	t.Run("in memory", func(t *testing.T) {
		c := inMemory(t, dsstest.NewServer(shared.group))
		test(t, c, newDir(t, c))
	})
}

// newDir creates a directory and removes it recursively when the test ends.
func newDir(t testing.TB, c *dss.Client) string {
	t.Helper()
	dir := "+" + shared.group + "/" + strings.Map(func(r rune) rune {
		if strings.ContainsRune("/ #", r) {
			return '_'
		}
		return r
	}, t.Name())
	if err := c.Mkdir(t.Context(), dir); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := removeAll(context.Background(), c, dir); err != nil && !errors.Is(err, fs.ErrClosed) {
			t.Error(err)
		}
	})
	return dir
}

func removeAll(ctx context.Context, c *dss.Client, dir string) error {
	entries, err := c.ReadDir(ctx, dir)
	for _, e := range entries {
		if path := dir + "/" + e.Name(); e.IsDir() {
			err = errors.Join(err, removeAll(ctx, c, path))
		} else {
			err = errors.Join(err, c.Remove(ctx, path))
		}
	}
	return errors.Join(err, c.Remove(ctx, dir))
}

// descriptors counts the open files of the process.
func descriptors(t testing.TB) int {
	t.Helper()
	entries, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		t.Skipf("needs /proc: %v", err)
	}
	return len(entries)
}

// children lists the existing child processes, including zombies.
func children(t testing.TB) []string {
	t.Helper()
	paths, err := filepath.Glob("/proc/self/task/*/children")
	if err != nil || len(paths) == 0 {
		t.Skip("needs /proc/self/task/*/children")
	}
	var pids []string
	for _, p := range paths {
		b, err := os.ReadFile(p)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			continue // the thread has exited
		}
		pids = append(pids, strings.Fields(string(b))...)
	}
	return pids
}
