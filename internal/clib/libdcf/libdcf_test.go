// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package libdcf_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/clib"
	"github.com/gausskit/gausskit/internal/clib/libdcf"
	"github.com/gausskit/gausskit/internal/testinfra/cc"
	"github.com/gausskit/gausskit/internal/testinfra/dcfstub"
)

// library returns the stub library, or the real one if GAUSSKIT_LIBDCF is set.
func library(t *testing.T) []byte {
	t.Helper()
	if !clib.Enabled {
		t.Skip("built without cgo")
	}
	path, err := os.Getenv("GAUSSKIT_LIBDCF"), error(nil)
	if path == "" {
		path, err = dcfstub.Build(t.Context(), t.TempDir(), strings.Fields(os.Getenv("GAUSSKIT_STUB_CFLAGS"))...)
	}
	if errors.Is(err, cc.ErrMissing) {
		t.Skip(err)
	}
	text, err2 := os.ReadFile(path)
	if err := errors.Join(err, err2); err != nil {
		t.Fatal(err)
	}
	return text
}

func open(t *testing.T, text []byte, name string) (*libdcf.Library, string) {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, text, 0o700); err != nil {
		t.Fatal(err)
	}
	l, err := libdcf.Open(path, false)
	if err != nil {
		t.Fatal(err)
	}
	return l, path
}

// TestErrorsBelongToTheirCall makes a call that sets the thread-local error, followed by calls that
// fail without setting or clearing it. The later calls must not report the stale error.
func TestErrorsBelongToTheirCall(t *testing.T) {
	l, _ := open(t, library(t), "libdcf.so")
	defer l.Release()
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	for op := libdcf.OpRead; op < libdcf.NumOps; op++ {
		r := l.Do(libdcf.Call{Op: libdcf.OpSetParam, Buf: []byte("NOSUCH\x001\x00")})
		if r.Ret != -1 || r.Code != 201 || !strings.Contains(r.Text, "NOSUCH") {
			t.Fatalf("setting an unknown parameter = %+v, want -1 and code 201 with its name", r)
		}
		if op == libdcf.OpSetApplied || op == libdcf.OpResume { // these succeed before the library is started
			continue
		}
		buf := append([]byte(`[{"stream_id":1,"node_id":1,"priority":1}]`), make([]byte, 100)...)
		r = l.Do(libdcf.Call{Op: op, Stream: 1, Node: 1, X: 1, Y: 1 << 20, Buf: buf})
		if r.Code == 201 || strings.Contains(r.Text, "NOSUCH") {
			t.Errorf("call %d: %+v; want no error of another call", op, r)
		}
		if query := op == libdcf.OpStreamInfo; r.Ret == 0 && op != libdcf.OpClusterInfo && op != libdcf.OpStatistics && op != libdcf.OpConnected &&
			op != libdcf.OpPriority || query && r.Code != 801 {
			t.Errorf("call %d before the start: %+v", op, r)
		}
	}
}

// TestEachSlotLoadsItsOwnCopy loads one copy of the library into each slot.
func TestEachSlotLoadsItsOwnCopy(t *testing.T) {
	text := library(t)
	var all []*libdcf.Library
	for i := range libdcf.Slots {
		l, path := open(t, text, fmt.Sprintf("libdcf-%d.so", i))
		all = append(all, l)
		if _, err := libdcf.Open(path, false); !errors.Is(err, libdcf.ErrInUse) {
			t.Errorf("opened twice: %v; want ErrInUse", err)
		}
	}
	path := filepath.Join(t.TempDir(), "one-more.so")
	if err := os.WriteFile(path, text, 0o700); err != nil {
		t.Fatal(err)
	}
	if _, err := libdcf.Open(path, false); err == nil {
		t.Error("one more than there are slots")
	}
	for _, l := range all {
		l.CloseEvents()
		if _, more := l.Take(libdcf.LaneEntries); more {
			t.Error("events of a library that was not started")
		}
		l.Release()
	}
	l, err := libdcf.Open(path, false)
	if err != nil {
		t.Fatal(err)
	}
	l.Release()
}
