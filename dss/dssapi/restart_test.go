// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dssapi_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestProgramOutlivesKilledServers kills and restarts the server ten times while 64 goroutines
// work. Every acknowledged write must be present at the end, and every error must be of a
// documented kind.
func TestProgramOutlivesKilledServers(t *testing.T) {
	server, cfg := newServer(t)
	cfg.Threads = 8
	c := withHelper(t, cfg)
	check(t, c.Mkdir(t.Context(), "+data/d"))

	ctx, cancel := context.WithCancel(t.Context())
	var workers sync.WaitGroup
	var finished, cutOff, refused atomic.Int64
	errs := make(chan error, 64)
	for i := range 64 {
		workers.Go(func() {
			w := &writer{c: c, path: fmt.Sprintf("+data/d/%d", i)}
			for ctx.Err() == nil {
				err := w.step(ctx)
				switch {
				case err == nil:
					finished.Add(1)
				case errors.Is(err, dss.ErrConnectionLost):
					cutOff.Add(1)
				case errors.Is(err, dss.ErrUnreachable):
					refused.Add(1)
				case ctx.Err() == nil:
					errs <- fmt.Errorf("%s: %w", w.path, err)
					return
				}
			}
			errs <- w.verify(context.Background())
		})
	}
	for round := range 10 {
		progress(t, &finished, int64(64))
		server.Kill()
		before := cutOff.Load() + refused.Load()
		testkit.Await(t, time.Minute, "a call to fail on the killed server", func() bool { return cutOff.Load()+refused.Load() > before })
		check(t, server.Restart())
		if round == 5 {
			runtime.GC()
		}
	}
	progress(t, &finished, 64)
	cancel()
	workers.Wait()
	close(errs)
	for err := range errs {
		if err != nil {
			t.Error(err)
		}
	}
	t.Logf("%d calls went well, %d were cut off, %d found no server", finished.Load(), cutOff.Load(), refused.Load())
}

// progress waits until n more calls have succeeded.
func progress(t *testing.T, count *atomic.Int64, n int64) {
	t.Helper()
	from := count.Load()
	testkit.Await(t, time.Minute, "more calls to succeed", func() bool { return count.Load() >= from+n })
}

// writer writes numbered blocks to an open file and tracks which ones were acknowledged.
type writer struct {
	c     *dss.Client
	path  string
	f     *dss.File
	next  int
	acked []int
}

const block = 512

func (w *writer) step(ctx context.Context) (err error) {
	if w.f == nil {
		w.f, err = w.c.OpenFile(ctx, w.path, os.O_RDWR|os.O_CREATE)
		return err
	}
	n := w.next % 40
	w.next++
	if _, err := w.f.WriteAtContext(ctx, bytes.Repeat([]byte{byte(n + 1)}, block), int64(n*block)); err != nil {
		return err
	}
	if !slices.Contains(w.acked, n) {
		w.acked = append(w.acked, n)
	}
	_, err = w.f.Stat()
	return err
}

func (w *writer) verify(ctx context.Context) error {
	if w.f == nil {
		return nil
	}
	defer w.f.Close()
	for _, n := range w.acked {
		p := make([]byte, block)
		if _, err := w.f.ReadAtContext(ctx, p, int64(n*block)); err != nil {
			return err
		}
		if !bytes.Equal(p, bytes.Repeat([]byte{byte(n + 1)}, block)) {
			return fmt.Errorf("%s: block %d was acknowledged and is lost", w.path, n)
		}
	}
	return nil
}

func TestOpenFilesAreReopened(t *testing.T) {
	server, cfg := newServer(t)
	c := withHelper(t, cfg)
	ctx := t.Context()
	create(t, c, "+data/a", random(5000))
	create(t, c, "+data/b", random(100))
	a := must[*dss.File](t)(c.Open(ctx, "+data/a"))
	defer a.Close()
	b := must[*dss.File](t)(c.Open(ctx, "+data/b"))
	defer b.Close()
	must[int64](t)(a.Seek(1000, 0))
	check(t, c.Rename(ctx, "+data/a", "+data/c"))

	server.Kill()
	if _, err := c.Stat(ctx, "+data/c"); !errors.Is(err, dss.ErrUnreachable) || errors.Is(err, fs.ErrNotExist) {
		t.Errorf("without a server: %v", err)
	}
	check(t, server.Restart())
	p := make([]byte, 100)
	if _, err := a.Read(p); err != nil || !bytes.Equal(p, random(5000)[1000:1100]) {
		t.Errorf("after the restart: %v", err)
	}

	// Replace the file. The client detects this by the creation time, which has a resolution of one
	// second.
	check(t, c.Remove(ctx, "+data/b"))
	nextSecond(t, c)
	create(t, c, "+data/b", random(100))
	server.Kill()
	check(t, server.Restart())
	if _, err := b.ReadAt(p, 0); !errors.Is(err, dss.ErrReplaced) {
		t.Errorf("another file: %v; want ErrReplaced", err)
	}
}

// nextSecond waits until the file creation time advances to the next second, so that new files can
// be distinguished from existing ones.
func nextSecond(t *testing.T, c *dss.Client) {
	t.Helper()
	now := func() time.Time {
		check(t, c.Mkfile(t.Context(), "+data/late", true))
		defer func() { check(t, c.Remove(t.Context(), "+data/late")) }()
		return must[dss.FileInfo](t)(c.Stat(t.Context(), "+data/late")).Created()
	}
	first := now()
	testkit.Await(t, time.Minute, "the server's clock to advance", func() bool { return now().After(first) })
}

// TestInterruptedChangesAreUncertain kills the server while requests are in progress.
func TestInterruptedChangesAreUncertain(t *testing.T) {
	server, cfg := newServer(t)
	cfg.Threads = 2
	c := withHelper(t, cfg)
	connect(t, c, 2)
	check(t, c.Mkdir(t.Context(), "+data/warm"))
	server.Freeze(t)
	errs := make(chan error, 1)
	started := make(chan struct{})
	go func() { close(started); errs <- c.Mkdir(t.Context(), "+data/x") }()
	<-started
	ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
	defer cancel()
	_, err := c.Stat(ctx, "+data/warm")                 // blocks long enough for the other request to start
	answered := err == nil && shared.real.Program != "" // with a real server, Stat may be served from shared memory
	if !answered && !errors.Is(err, context.DeadlineExceeded) || errors.Is(err, dss.ErrUncertain) {
		t.Errorf("a look whose time is up: %v", err)
	}
	server.Kill()
	err = <-errs
	var e *dss.UnfinishedError
	if !errors.As(err, &e) || !e.Uncertain || !errors.Is(err, dss.ErrUncertain) || !errors.Is(err, dss.ErrConnectionLost) ||
		e.Op != "mkdir" || e.Path != "+data/x" {
		t.Errorf("a change that was cut off: %#v %v", err, err)
	}
	check(t, server.Restart())
	must[dss.Status](t)(c.Status(t.Context()))
}

func TestCallsRespectDeadlines(t *testing.T) {
	server, cfg := newServer(t)
	cfg.Timeout, cfg.Threads = 2*time.Second, 2 // enough for a busy machine with a sanitizer
	c := withHelper(t, cfg)
	ctx := t.Context()
	create(t, c, "+data/f", random(600))
	f := must[*dss.File](t)(c.OpenFile(ctx, "+data/f", os.O_RDWR))
	defer f.Close()
	connect(t, c, 2)
	server.Freeze(t)
	begin := time.Now()
	err := c.Mkdir(ctx, "+data/x") // fails after Timeout
	if !errors.Is(err, os.ErrDeadlineExceeded) || !errors.Is(err, dss.ErrUncertain) || errors.Is(err, dss.ErrConnectionLost) {
		t.Errorf("after %v: %v; want an uncertain timeout, but no lost connection", time.Since(begin), err)
	}
	canceled, cancel := context.WithCancel(ctx)
	cancel()
	if err := c.Mkdir(canceled, "+data/y"); !errors.Is(err, context.Canceled) || errors.Is(err, dss.ErrUncertain) {
		t.Errorf("canceled before it began: %v", err)
	}
	// One thread is blocked on the server. The other still serves calls that do not need the server.
	// This is checked only with the stub, because a real server may have been stopped while holding
	// the volume group lock.
	if n, err := f.ReadAt(make([]byte, 512), 0); n != 512 && shared.real.Program == "" {
		t.Errorf("read from the volume: %d, %v", n, err)
	}
	check(t, server.Thaw())
	testkit.Await(t, time.Minute, "the delayed request to complete", func() bool {
		_, err := c.Stat(ctx, "+data/x")
		return err == nil // the delayed request completed and its thread is free again
	})
	if d := time.Since(begin); d > 30*time.Second {
		t.Errorf("took %v; want at most 30s", d)
	}
}

// connect connects n threads. Each thread connects on its first call.
func connect(t *testing.T, c *dss.Client, n int) {
	t.Helper()
	if n == 0 {
		return
	}
	check(t, c.Pin(t.Context(), func(p *dss.Client) error {
		connect(t, c, n-1)
		_, err := p.Status(t.Context())
		return err
	}))
}

// TestStuckHelpersAreReplaced verifies that the client replaces a helper process that is blocked on
// an unresponsive server.
func TestStuckHelpersAreReplaced(t *testing.T) {
	server, cfg := newServer(t)
	// The call timeout allows for starting the next helper and for one failed connection attempt.
	cfg.Timeout, cfg.Threads, cfg.ConnectTimeout = time.Second, 1, 100*time.Millisecond
	if shared.real.Program != "" {
		cfg.Timeout, cfg.ConnectTimeout = 10*time.Second, time.Second // a connection can take this long on a busy machine
	}
	c := withHelper(t, cfg)
	server.Freeze(t)
	tries := 0
	testkit.Await(t, time.Minute, "a call to find the server unreachable", func() bool {
		_, err := c.Stat(t.Context(), "+data")
		// The next helper finds the server unresponsive. Some releases of the real library keep
		// waiting for a server that has accepted the connection.
		tries++
		return errors.Is(err, dss.ErrUnreachable) || shared.real.Program != "" && tries == 3 && err != nil
	})
	check(t, server.Thaw())
	testkit.Await(t, time.Minute, "the thawed server to respond", func() bool { _, err := c.Stat(t.Context(), "+data"); return err == nil })
}

func TestStandbyErrorsAreClassified(t *testing.T) {
	cfg := newStandby(t)
	c := withHelper(t, cfg)
	_, err := c.Stat(t.Context(), "+data/no")
	var e *dss.Error
	if !errors.As(err, &e) || e.Code != dss.CodeRemote || e.Remote == nil || e.Remote.Code != dss.CodeNotExist || !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("error for a missing file on a standby = %v, want CodeRemote around CodeNotExist, matching fs.ErrNotExist", err)
	}
	check(t, c.Mkdir(t.Context(), "+data/d"))
	if err := c.Mkdir(t.Context(), "+data/d"); !errors.Is(err, fs.ErrExist) {
		t.Errorf("second Mkdir = %v, want fs.ErrExist", err)
	}
	if f, err := c.OpenFile(t.Context(), "+data/f", os.O_RDWR|os.O_CREATE); err != nil {
		t.Error(err)
	} else {
		check(t, f.Close())
	}
	if f, err := c.OpenFile(t.Context(), "+data/f", os.O_RDWR|os.O_CREATE); err != nil {
		t.Error(err)
	} else {
		check(t, f.Close())
	}
	if s := must[dss.Status](t)(c.Status(t.Context())); s.IsMaster() || !s.IsReady() {
		t.Errorf("Status = %v, want a ready standby", s)
	}
}

// TestStandbysHaveStaleLengths covers a file that was extended through another client. The standby
// still has the old length, so it sees the new data as a gap. That range must not be filled with
// zeros.
func TestStandbysHaveStaleLengths(t *testing.T) {
	cfg := newStandby(t)
	ctx := t.Context()
	a, b := withHelper(t, cfg), withHelper(t, cfg)
	f := must[*dss.File](t)(a.Create(ctx, "+data/f"))
	defer f.Close()
	must[int](t)(f.WriteAt(random(1000), 0))
	g := must[*dss.File](t)(b.OpenFile(ctx, "+data/f", os.O_RDWR))
	defer g.Close()
	must[int](t)(f.WriteAt(random(50000), 0))
	if info := must[fs.FileInfo](t)(g.Stat()); info.Size() != 1000 {
		t.Errorf("the standby knows %d bytes", info.Size())
	}
	must[int](t)(g.WriteAt([]byte("end"), 60000))
	want := append(append(random(50000), make([]byte, 10000)...), "end"...)
	wantContent(t, g, want)
	wantContent(t, f, want)
}

func TestCloseLeaksNothing(t *testing.T) {
	for _, way := range []struct {
		name string
		open func(context.Context, dss.ClientConfig) (*dss.Client, error)
	}{{"helper", dss.Open}, {"in process", openInProcess}} {
		t.Run(way.name, func(t *testing.T) {
			cfg := config(t)
			cfg.Log = func(dss.LogLine) {}
			settle := func() (int, int, int, int) {
				return descriptors(t), len(children(t)), runtime.NumGoroutine(), sharedMemory(t)
			}
			round := func() {
				c := must[*dss.Client](t)(way.open(t.Context(), cfg))
				dir := newDir(t, c)
				create(t, c, dir+"/f", random(100))
				check(t, c.Remove(t.Context(), dir+"/f"))
				check(t, c.Remove(t.Context(), dir))
				check(t, c.Close())
				check(t, c.Close()) // a second Close has no effect
				if _, err := c.Status(t.Context()); !errors.Is(err, fs.ErrClosed) {
					t.Errorf("after Close: %v; want ErrClosed", err)
				}
			}
			round() // warm up: one-time allocations are not leaks
			d, p, _, m := settle()
			for range 3 {
				round()
			}
			// The connection of an exited thread is closed after a short delay.
			testkit.Await(t, time.Minute, "the resources to be released", func() bool { d2, p2, _, m2 := settle(); return d2 <= d && p2 <= p && m2 <= m })
		})
	}
}

// sharedMemory counts the memory mappings that are shared with a helper.
func sharedMemory(t testing.TB) int {
	t.Helper()
	b, err := os.ReadFile("/proc/self/maps")
	if err != nil {
		t.Skipf("needs /proc: %v", err)
	}
	return strings.Count(string(b), "gausskit-dss")
}

func TestLeakedFilesAreFound(t *testing.T) {
	cfg := config(t)
	c := must[*dss.Client](t)(dss.Open(t.Context(), cfg))
	dir := newDir(t, c)
	create(t, c, dir+"/a", nil)
	create(t, c, dir+"/b", nil)
	must[*dss.File](t)(c.Open(t.Context(), dir+"/b"))
	must[*dss.File](t)(c.Open(t.Context(), dir+"/a"))
	closed := must[*dss.File](t)(c.Open(t.Context(), dir+"/a"))
	check(t, closed.Close())
	err := c.Close()
	var leak *dss.LeakError
	if !errors.As(err, &leak) || !slices.Equal(leak.Paths, []string{dir + "/a", dir + "/b"}) {
		t.Errorf("Close with open files = %v, want a *LeakError for a and b", err)
	}
	c = withHelper(t, cfg)
	check(t, removeAll(t.Context(), c, dir))
}

// killHelper kills the client's helper and waits until the client has noticed.
func killHelper(t testing.TB, c *dss.Client) {
	t.Helper()
	pid := c.HelperPID()
	if pid <= 0 { // kill would signal a process group
		t.Fatal("there is no helper")
	}
	check(t, syscall.Kill(pid, syscall.SIGKILL))
	testkit.Await(t, time.Minute, "a new helper", func() bool { return c.HelperPID() != pid })
}

func TestReadSurvivesAKilledHelper(t *testing.T) {
	c := withHelper(t, config(t))
	dir := newDir(t, c)
	create(t, c, dir+"/f", random(700))
	f := must[*dss.File](t)(c.Open(t.Context(), dir+"/f"))
	defer f.Close()
	for range 3 {
		killHelper(t, c)
		if n, err := f.ReadAt(make([]byte, 700), 0); n != 700 {
			t.Fatalf("ReadAt after the helper was killed = %d, %v; want 700 bytes", n, err)
		}
	}
}

// TestConcurrentFirstCallsSucceed makes a helper's threads open their first connections
// concurrently. The library does not support that and would crash if it were called directly.
func TestConcurrentFirstCallsSucceed(t *testing.T) {
	cfg := config(t)
	cfg.Threads = 8
	c := withHelper(t, cfg)
	dir := newDir(t, c)
	create(t, c, dir+"/f", random(100))
	for range 3 {
		killHelper(t, c)
		var all sync.WaitGroup
		for range cfg.Threads {
			all.Go(func() {
				f, err := c.Open(t.Context(), dir+"/f")
				if err == nil {
					err = f.Close()
				}
				if err != nil {
					t.Error(err)
				}
			})
		}
		all.Wait()
	}
}
