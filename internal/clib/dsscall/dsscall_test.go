// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build linux

package dsscall_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/clib/dsscall"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// fake implements the library in Go, so that the call transport can be tested without C. It serves
// a single file and requires aligned reads. OpMkdir blocks until the gate channel is closed,
// possibly forever. For OpReadDir, Call.A specifies how many bytes to return.
type fake struct {
	mu      sync.Mutex
	tids    map[int]bool
	handles int
	begun   int // number of slow opens started
	gate    chan struct{}
	once    sync.Once // closes gate
	freed   sync.WaitGroup
}

func (f *fake) open() { f.once.Do(func() { close(f.gate) }) }

var content = bytes.Repeat([]byte("0123456789abcdef_"), 1000) // 17,000 bytes

func newFake() *fake { return &fake{tids: map[int]bool{}, gate: make(chan struct{})} }

func (f *fake) Release() {}

func (f *fake) Thread() dsscall.Thread {
	f.freed.Add(1)
	f.mu.Lock()
	defer f.mu.Unlock()
	f.tids[syscall.Gettid()] = true
	return &fakeThread{f, syscall.Gettid()}
}

type fakeThread struct {
	f   *fake
	tid int
}

func (t *fakeThread) Free() { t.f.freed.Done() }

func (t *fakeThread) Do(c dsscall.Call) dsscall.Result {
	if syscall.Gettid() != t.tid {
		return dsscall.Result{Failed: true, Text: "called on another thread"}
	}
	switch c.Op {
	case dsscall.OpRead:
		if (c.X|c.Y)%dsscall.BlockSize != 0 || !dsscall.IsAligned(c.Buf) || int64(len(c.Buf)) != c.Y {
			return dsscall.Result{Failed: true, Code: 2070, Text: "not aligned"}
		}
		return dsscall.Result{N: int64(copy(c.Buf, content[min(c.X, int64(len(content))):]))}
	case dsscall.OpMkdir:
		<-t.f.gate
	case dsscall.OpOpen:
		if c.A == "slow" {
			t.f.mu.Lock()
			t.f.begun++
			t.f.mu.Unlock()
			<-t.f.gate
		}
		t.f.mu.Lock()
		defer t.f.mu.Unlock()
		t.f.handles++
	case dsscall.OpClose:
		t.f.mu.Lock()
		defer t.f.mu.Unlock()
		t.f.handles--
	case dsscall.OpAllocated: // returns the number of open handles
		t.f.mu.Lock()
		defer t.f.mu.Unlock()
		return dsscall.Result{N: int64(t.f.handles)}
	case dsscall.OpUnit: // returns the number of slow opens started
		t.f.mu.Lock()
		defer t.f.mu.Unlock()
		return dsscall.Result{N: int64(t.f.begun)}
	case dsscall.OpRmdir: // unblocks the calls that are waiting on the gate channel
		t.f.open()
	case dsscall.OpReadDir:
		return dsscall.Result{Data: bytes.Repeat([]byte("ab"), len(c.A)*1000)}
	case dsscall.OpStat:
		return dsscall.Result{Failed: true, Code: 2190, Text: c.A}
	case dsscall.OpUnlink:
		panic("planted")
	}
	return dsscall.Result{N: 7}
}

func TestMain(m *testing.M) {
	if dsscall.IsHelper() {
		if err := dsscall.Serve(func(s dsscall.Settings) (dsscall.Library, string, error) {
			if s.Library == "none" {
				return nil, "", errors.New("no library")
			}
			return newFake(), "fake of " + s.Server, nil
		}); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		os.Exit(0)
	}
	if os.Getenv(envProgram) != "" {
		h, err := dsscall.StartHelper(context.Background(), dsscall.Command{Path: "/proc/self/exe"}, settings(2), time.Minute, nil)
		if err != nil {
			fmt.Println(err)
			os.Exit(1)
		}
		fmt.Println(h.PID)
		_, err = h.Call(context.Background(), dsscall.Call{Op: dsscall.OpMkdir}) // never returns
		fmt.Println(err)
		os.Exit(1)
	}
	os.Exit(m.Run())
}

// envProgram is the environment variable that makes the test binary start a helper, block one
// helper thread, and wait to be killed.
const envProgram = "GAUSSKIT_TEST_PROGRAM"

func TestHelperExitsWithItsProgram(t *testing.T) {
	program := exec.CommandContext(t.Context(), os.Args[0])
	program.Env = append(os.Environ(), envProgram+"=1")
	out, err := program.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := program.Start(); err != nil {
		t.Fatal(err)
	}
	var pid int
	if _, err := fmt.Fscan(out, &pid); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Kill(pid, syscall.SIGTERM); err != nil { // the helper ignores SIGTERM
		t.Fatal(err)
	}
	if !isAlive(pid) {
		t.Error("SIGTERM ended the helper")
	}
	if err := program.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	program.Wait()
	testkit.Await(t, 20*time.Second, "the helper to exit with its program", func() bool { return !isAlive(pid) })
}

// isAlive reports whether a process exists and is not a zombie.
func isAlive(pid int) bool {
	b, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return false
	}
	_, rest, _ := strings.Cut(string(b), ") ")
	return !strings.HasPrefix(rest, "Z")
}

func settings(threads int) dsscall.Settings {
	return dsscall.Settings{Server: "UDS:/x", Threads: threads, Slot: 16384, LogFD: -1}
}

func startHelper(t *testing.T, threads int, timeout time.Duration) *dsscall.Helper {
	t.Helper()
	h, err := dsscall.StartHelper(t.Context(), dsscall.Command{Path: "/proc/self/exe"}, settings(threads), timeout, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { h.Close() })
	return h
}

// callers returns one caller of each kind.
func callers(t *testing.T, threads int, timeout time.Duration) map[string]dsscall.Caller {
	t.Helper()
	f := newFake()
	pool := dsscall.NewPool(f, threads, timeout)
	t.Cleanup(func() { f.open(); pool.Close() })
	return map[string]dsscall.Caller{"pool": pool, "helper": startHelper(t, threads, timeout)}
}

// TestReadsAreAligned verifies that reads of any alignment return the correct content.
func TestReadsAreAligned(t *testing.T) {
	for name, caller := range callers(t, 2, time.Minute) {
		read := func(caller dsscall.Caller) {
			for _, offset := range []int64{0, 1, 511, 512, 513, 1024, 16384, 16999, 17000, 17408, 90000} {
				for _, n := range []int64{0, 1, 511, 512, 513, 4096, 8191, 15872} {
					buf := make([]byte, n)
					r, err := caller.Call(t.Context(), dsscall.Call{Op: dsscall.OpRead, X: offset, Y: n, Buf: buf})
					from := min(offset, int64(len(content)))
					want := content[from:min(from+n, int64(len(content)))]
					if err != nil || r.Failed || !bytes.Equal(buf[:r.N], want) {
						t.Fatalf("%s: %d at %d: %+v %v; want the bytes that were written", name, n, offset, r, err)
					}
				}
			}
		}
		read(caller)
		if err := caller.Pin(t.Context(), func(p dsscall.Caller) error { read(p); return nil }); err != nil {
			t.Error(err)
		}
	}
}

func TestResponsesReachTheirCallers(t *testing.T) {
	for name, caller := range callers(t, 4, time.Minute) {
		var workers sync.WaitGroup
		for i := range 64 {
			workers.Go(func() {
				for n := range 20 {
					text := fmt.Sprint(i, n)
					r, err := caller.Call(t.Context(), dsscall.Call{Op: dsscall.OpStat, A: text})
					if err != nil || !r.Failed || r.Code != 2190 || r.Text != text {
						t.Errorf("%s: Call(%q) = %+v, %v; want failure 2190 with the same text", name, text, r, err)
					}
				}
			})
		}
		workers.Wait()
	}
}

func TestLongDirectories(t *testing.T) {
	for name, caller := range callers(t, 1, time.Minute) {
		for _, n := range []int{0, 1, 5, 9, 100} {
			r, err := caller.Call(t.Context(), dsscall.Call{Op: dsscall.OpReadDir, A: strings.Repeat("x", n)})
			if err != nil || !bytes.Equal(r.Data, bytes.Repeat([]byte("ab"), n*1000)) {
				t.Errorf("%s: %d: %d bytes, %v; want the bytes that were written", name, n, len(r.Data), err)
			}
		}
	}
}

func TestPoolKeepsItsThreads(t *testing.T) {
	f := newFake()
	pool := dsscall.NewPool(f, 3, time.Minute)
	for range 20 {
		if r, err := pool.Call(t.Context(), dsscall.Call{Op: dsscall.OpStatus}); err != nil || r.N != 7 {
			t.Fatalf("Call = %+v, %v; want N = 7", r, err)
		}
	}
	if err := pool.Close(); err != nil {
		t.Fatal(err)
	}
	f.freed.Wait()
	if len(f.tids) != 3 || f.tids[os.Getpid()] {
		t.Errorf("threads %v of process %d", f.tids, os.Getpid())
	}
	if _, err := pool.Call(t.Context(), dsscall.Call{Op: dsscall.OpStatus}); !errors.Is(err, dsscall.ErrClosed) {
		t.Errorf("after Close: %v; want ErrClosed", err)
	}
	if err := pool.Pin(t.Context(), func(dsscall.Caller) error { return nil }); !errors.Is(err, dsscall.ErrClosed) {
		t.Errorf("after Close: %v; want ErrClosed", err)
	}
}

func TestCallsTimeOut(t *testing.T) {
	for name, caller := range callers(t, 2, 50*time.Millisecond) {
		var lost *dsscall.LostError
		_, err := caller.Call(t.Context(), dsscall.Call{Op: dsscall.OpMkdir})
		if !errors.As(err, &lost) || !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("%s: after its time: %v", name, err)
		}
		for range 1000 { // the context can expire before the call has started
			ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
			_, err = caller.Call(ctx, dsscall.Call{Op: dsscall.OpMkdir})
			if cancel(); errors.As(err, &lost) {
				break
			}
		}
		if !errors.As(err, &lost) || !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("%s: after its context's time: %v", name, err)
		}
		// Both threads are busy, so the next call does not start.
		_, err = caller.Call(t.Context(), dsscall.Call{Op: dsscall.OpMkdir})
		if err == nil || errors.As(err, &lost) {
			t.Errorf("%s: without a thread: %v", name, err)
		}
	}
}

// TestLateHandlesAreClosed abandons a call that opens a file, and then lets the call finish.
func TestLateHandlesAreClosed(t *testing.T) {
	h := startHelper(t, 2, 10*time.Second)
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error)
	go func() {
		_, err := h.Call(ctx, dsscall.Call{Op: dsscall.OpOpen, A: "slow"})
		done <- err
	}()
	for begun := int64(0); begun == 0; {
		r, err := h.Call(t.Context(), dsscall.Call{Op: dsscall.OpUnit})
		if err != nil {
			t.Fatal(err)
		}
		begun = r.N
	}
	cancel()
	if err := <-done; !errors.Is(err, context.Canceled) {
		t.Fatal(err)
	}
	if _, err := h.Call(t.Context(), dsscall.Call{Op: dsscall.OpRmdir}); err != nil {
		t.Fatal(err)
	}
	// Both threads become free only after the abandoned call has been drained.
	err := h.Pin(t.Context(), func(a dsscall.Caller) error {
		return h.Pin(t.Context(), func(b dsscall.Caller) error {
			r, err := b.Call(t.Context(), dsscall.Call{Op: dsscall.OpAllocated})
			if r.N != 0 {
				t.Errorf("%d handles are open; want 0", r.N)
			}
			return err
		})
	})
	if err != nil {
		t.Error(err)
	}
}

func TestStuckHelperIsKilled(t *testing.T) {
	h := startHelper(t, 1, 20*time.Millisecond)
	if _, err := h.Call(t.Context(), dsscall.Call{Op: dsscall.OpMkdir}); err == nil {
		t.Fatal("no error")
	}
	<-h.Lost() // after the helper's timeout of one second
	if _, err := h.Call(t.Context(), dsscall.Call{Op: dsscall.OpStatus}); !errors.Is(err, dsscall.ErrGone) {
		t.Errorf("Call after the helper was lost = %v, want ErrGone", err)
	}
}

// TestUnacceptedCallIsNotUncertain verifies that a call is reported as not started if the helper
// exits before accepting it. Such a call is safe to retry even if it modifies data.
func TestUnacceptedCallIsNotUncertain(t *testing.T) {
	h := startHelper(t, 1, time.Minute)
	if _, err := h.Call(t.Context(), dsscall.Call{Op: dsscall.OpStatus}); err != nil {
		t.Fatal(err)
	}
	testkit.Freeze(t, h.PID)
	time.AfterFunc(50*time.Millisecond, h.Kill)
	_, err := h.Call(t.Context(), dsscall.Call{Op: dsscall.OpMkdir})
	var lost *dsscall.LostError
	if !errors.Is(err, dsscall.ErrGone) || errors.As(err, &lost) {
		t.Errorf("Call that never began = %v, want ErrGone and no *LostError", err)
	}
}

func TestHelperReportsWhyItExited(t *testing.T) {
	h := startHelper(t, 2, time.Minute)
	_, err := h.Call(t.Context(), dsscall.Call{Op: dsscall.OpUnlink})
	var lost *dsscall.LostError
	if !errors.As(err, &lost) || !errors.Is(err, dsscall.ErrGone) || !strings.Contains(err.Error(), "exit status 2: panic: planted") || strings.Count(err.Error(), "\n\ngoroutine") != 1 {
		t.Errorf("Call = %v, want a *LostError that matches ErrGone, with the exit status, the panic and one stack", err)
	}
}

func TestHelperThatCannotServe(t *testing.T) {
	s := settings(1)
	s.Library = "none"
	for _, test := range []struct {
		path, want string
		s          dsscall.Settings
	}{
		{"/proc/self/exe", "no library", s},
		{"/bin/false", "exit status 1", settings(1)},
		{"/nowhere/helper", "no such file", settings(1)},
		{"/bin/cat", "does not answer", settings(1)},
	} {
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		h, err := dsscall.StartHelper(ctx, dsscall.Command{Path: test.path, Args: []string{"/dev/zero"}}, test.s, time.Second, nil)
		cancel()
		if h != nil || err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: %v, want %s", test.path, err, test.want)
		}
	}
}

func TestCloseDuringCalls(t *testing.T) {
	h, err := dsscall.StartHelper(t.Context(), dsscall.Command{Path: "/proc/self/exe"}, settings(3), time.Minute, nil)
	if err != nil {
		t.Fatal(err)
	}
	var workers sync.WaitGroup
	begun := make(chan struct{}, 64)
	for range 8 {
		workers.Go(func() {
			for {
				_, err := h.Call(t.Context(), dsscall.Call{Op: dsscall.OpStatus})
				if err != nil {
					if !errors.Is(err, dsscall.ErrGone) {
						t.Error(err)
					}
					return
				}
				select {
				case begun <- struct{}{}:
				default:
				}
			}
		})
	}
	<-begun
	runtime.Gosched()
	if err := h.Close(); err != nil {
		t.Error(err)
	}
	workers.Wait()
	if err := syscall.Kill(h.PID, 0); err == nil {
		t.Errorf("process %d is still there", h.PID)
	}
}
