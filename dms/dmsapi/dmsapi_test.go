// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dmsapi_test

import (
	"errors"
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/gausskit/gausskit/dms"
	"github.com/gausskit/gausskit/dms/dmsapi"
	"github.com/gausskit/gausskit/internal/clib"
	"github.com/gausskit/gausskit/internal/testinfra/cc"
	"github.com/gausskit/gausskit/internal/testinfra/dmsstub"
)

// build compiles a stub of the given version and opens it.
func build(t *testing.T, v dmsstub.Version) *dmsapi.Library {
	t.Helper()
	if !clib.Enabled {
		t.Skip("built without cgo")
	}
	path, err := dmsstub.Build(t.Context(), t.TempDir(), v, strings.Fields(os.Getenv("GAUSSKIT_STUB_CFLAGS"))...)
	if errors.Is(err, cc.ErrMissing) {
		t.Skip(err)
	}
	if err != nil {
		t.Fatal(err)
	}
	return open(t, path)
}

func open(t *testing.T, path string) *dmsapi.Library {
	t.Helper()
	lib, err := dmsapi.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	return lib
}

// library opens the library named by GAUSSKIT_LIBDMS, or a stub.
func library(t *testing.T) *dmsapi.Library {
	t.Helper()
	if path := os.Getenv("GAUSSKIT_LIBDMS"); path != "" {
		return open(t, path)
	}
	return build(t, dmsstub.Version{})
}

// small returns the baseline sizing, whose result was recorded from the real library.
func small() dmsapi.Sizing {
	return dmsapi.Sizing{Buffers: 1 << 30, Channels: 4, Workers: 8, MessagePool: 64 << 20, Sessions: 100}
}

func TestVersion(t *testing.T) {
	lib := library(t)
	if lib.Version() <= 0 || !strings.HasPrefix(lib.Build(), "libdms.so ") || strings.HasSuffix(lib.Build(), "\n") {
		t.Errorf("version %d, %q; want a positive version, and one line that names libdms.so", lib.Version(), lib.Build())
	}
	if !strings.HasSuffix(lib.Path(), ".so") {
		t.Errorf("path %q; want a shared library", lib.Path())
	}
}

// TestMemory compares the results with those of the real library, version 179 (7.0.0-RC2).
func TestMemory(t *testing.T) {
	lib := library(t)
	with := func(f func(*dmsapi.Sizing)) dmsapi.Sizing {
		s := small()
		f(&s)
		return s
	}
	for _, x := range []struct {
		name   string
		sizing dmsapi.Sizing
		want   int64
	}{
		{"the fact sheet's", small(), 7017612280},
		{"more buffers", with(func(s *dmsapi.Sizing) { s.Buffers = 32 << 30 }), 66802379960},
		{"more channels", with(func(s *dmsapi.Sizing) { s.Channels = 32 }), 8959242488},
		{"more workers", with(func(s *dmsapi.Sizing) { s.Workers = 128 }), 7017758200},
		{"a larger pool", with(func(s *dmsapi.Sizing) { s.MessagePool = 1 << 30 }), 8024245240},
		{"a server's sessions", with(func(s *dmsapi.Sizing) { s.Sessions = 0 }), 7663038520},
		{"larger pages", with(func(s *dmsapi.Sizing) { s.PageSize = 32 << 10 }), 5571198520},
		{"all at its most", dmsapi.Sizing{Buffers: 8 << 40, Channels: 32, Workers: 128, MessagePool: 1 << 30}, 15807290605560},
	} {
		got, err := lib.Memory(x.sizing)
		if err != nil {
			t.Errorf("%s: Memory: %v; want no error", x.name, err)
		} else if got != x.want && lib.Version() == 179 {
			t.Errorf("%s: %d, want %d", x.name, got, x.want)
		}
	}
}

// TestLayoutIsDetectedByProbing verifies that the layout is detected by probing the library,
// because two releases with different layouts both report version 179. An unknown layout must yield
// an error, not a guessed result.
func TestLayoutIsDetectedByProbing(t *testing.T) {
	want, err := build(t, dmsstub.Version{}).Memory(small())
	if err != nil {
		t.Fatal(err)
	}
	for _, v := range []dmsstub.Version{{Number: 179, Sizes: 1472}, {Number: 178, Sizes: 1400}, {Number: 166, Sizes: 1376},
		{Number: 140, Sizes: 1280}, {Number: 135, Sizes: 1176}} {
		lib := build(t, v)
		if got, err := lib.Memory(small()); err != nil || got != want || lib.Version() != v.Number {
			t.Errorf("%+v: version %d, %d, %v; want %d", v, lib.Version(), got, err, want)
		}
	}
	for _, v := range []dmsstub.Version{{Number: 180}, {Number: 179, Sizes: 1488}, {Number: 95, Old: true}} {
		lib := build(t, v)
		if got, err := lib.Memory(small()); got != 0 || !errors.Is(err, errors.ErrUnsupported) || !strings.Contains(err.Error(), lib.Path()) {
			t.Errorf("Memory with library %+v = %d, %v; want 0 and ErrUnsupported with the library's path", v, got, err)
		}
	}
}

func TestInvalidSizingsAreRejected(t *testing.T) {
	lib := library(t)
	for _, x := range []struct {
		sizing dmsapi.Sizing
		want   string // the expected fields, in order
	}{
		{dmsapi.Sizing{}, "Buffers Channels Workers MessagePool"},
		{dmsapi.Sizing{Buffers: 9 << 40, Channels: 33, Workers: 129, MessagePool: 2 << 30, Sessions: 16321, PageSize: 64 << 10},
			"Buffers Channels Workers MessagePool Sessions PageSize"},
		{dmsapi.Sizing{Buffers: -1, Channels: -1, Workers: -1, MessagePool: -1, Sessions: -1, PageSize: -1},
			"Buffers Channels Workers MessagePool Sessions PageSize PageSize"},
		{dmsapi.Sizing{Buffers: 1 << 30, Channels: 1, Workers: 1, MessagePool: 1, PageSize: 8000}, "PageSize"},
	} {
		_, err := lib.Memory(x.sizing)
		if err == nil {
			t.Errorf("Memory accepts the invalid sizing %+v", x.sizing)
			continue
		}
		var fields []string
		for line := range strings.Lines(err.Error()) {
			fields = append(fields, strings.Fields(strings.TrimPrefix(line, "dmsapi: sizing: "))[0])
		}
		if got := strings.Join(fields, " "); got != x.want {
			t.Errorf("%+v: %v\nwant one on each of %s", x.sizing, err, x.want)
		}
	}
}

// TestErrorsKeepAllTheirCauses verifies that each error includes all of its messages, even with
// concurrent calls from many threads.
func TestErrorsKeepAllTheirCauses(t *testing.T) {
	lib := build(t, dmsstub.Version{Fails: true})
	var workers sync.WaitGroup
	for range 64 {
		workers.Go(func() {
			_, err := lib.Memory(small())
			var e *dms.Error
			if !errors.As(err, &e) || len(e.Causes) != 2 || !errors.Is(err, dms.Code(10006)) || !errors.Is(err, dms.Code(10005)) {
				t.Errorf("Memory = %v, want a *dms.Error with the two causes 10006 and 10005", err)
			}
		})
	}
	workers.Wait()
}

func TestOpenRejectsOtherFiles(t *testing.T) {
	if !clib.Enabled {
		t.Skip("built without cgo")
	}
	if _, err := dmsapi.Open("/nowhere/libdms.so"); !errors.Is(err, errors.ErrUnsupported) || !strings.Contains(err.Error(), "/nowhere/libdms.so") {
		t.Errorf("Open of a missing file = %v, want ErrUnsupported with its name", err)
	}
	if _, err := dmsapi.Open("libm.so.6"); !errors.Is(err, errors.ErrUnsupported) || !strings.Contains(err.Error(), "dms_get_version") {
		t.Errorf("Open of another library = %v, want ErrUnsupported for dms_get_version", err)
	}
}

func TestSizingOf(t *testing.T) {
	s, err := dmsapi.SizingOf(dms.Settings{"ss_work_thread_count": "64", "ss_recv_msg_pool_size": "128MB"}, dms.Newest, 4<<30)
	want := dmsapi.Sizing{Buffers: 4 << 30, Channels: 16, Workers: 64, MessagePool: 128 << 20}
	if err != nil || s != want {
		t.Errorf("%+v, %v; want %+v", s, err, want)
	}
	_, err = dmsapi.SizingOf(dms.Settings{"ss_work_thread_count": "1000", "ss_recv_msg_pool_size": "x"}, dms.Newest, 4<<30)
	if err == nil || !strings.Contains(err.Error(), "ss_work_thread_count") || !strings.Contains(err.Error(), "ss_recv_msg_pool_size") {
		t.Errorf("SizingOf with two invalid parameters = %v, want an error that names both", err)
	}
	if _, err := dmsapi.SizingOf(nil, dms.Newest, 0); err == nil || !strings.Contains(err.Error(), "Buffers") {
		t.Errorf("SizingOf without buffers = %v, want an error that names Buffers", err)
	}
}
