// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build cgo && linux

package libdss

/*
#include <stdlib.h>
#include "libdss.h"
*/
import "C"

import (
	"errors"
	"fmt"
	"strings"
	"unsafe"

	"github.com/gausskit/gausskit/internal/clib"
	"github.com/gausskit/gausskit/internal/clib/dsscall"
)

// The Go and C constants must be equal.
const (
	_ = uint(C.GK_NUM_OPS - dsscall.NumOps)
	_ = uint(dsscall.NumOps - C.GK_NUM_OPS)
	_ = uint(C.GK_LOG_LEVEL - dsscall.OpLogLevel)
	_ = uint(C.GK_OPEN - dsscall.OpOpen)
	_ = uint(C.GK_SYMLINK - dsscall.OpSymlink)
)

// maxVersion is the lowest library version whose struct layouts are unknown to this package, which
// is the next minor version. dss_get_lib_version encodes a version as major * 1,000,000 + minor *
// 1,000 + n.
const maxVersion = 1000

// library is an open libdssapi that one client has claimed for its exclusive use.
type library struct {
	lib     *clib.Library
	table   *C.struct_gk_dss // in C memory
	version int
}

// Load opens the library, applies the settings and returns a description of its version. It
// contacts no server.
func Load(s dsscall.Settings) (dsscall.Library, string, error) {
	name := s.Library
	if name == "" {
		name = "libdssapi.so"
	}
	lib, err := clib.Open(name)
	if err != nil {
		return nil, "", err
	}
	if C.gk_dss_claim() != 0 {
		return nil, "", errors.New("libdss: the library is already in use, and its settings apply to the whole process")
	}
	l := &library{lib: lib, table: (*C.struct_gk_dss)(C.calloc(1, C.size_t(unsafe.Sizeof(C.struct_gk_dss{}))))}
	text, err := l.setUp(s)
	if err != nil {
		l.Release()
		return nil, "", err
	}
	return l, text, nil
}

func (l *library) setUp(s dsscall.Settings) (string, error) {
	if err := l.lib.Resolve(symbols(l.table)); err != nil {
		return "", err
	}
	buf := make([]byte, 512)
	l.version = int(C.gk_dss_version(l.table, (*C.char)(unsafe.Pointer(&buf[0]))))
	if l.knowsLayouts() {
		l.table.sized = 1
	}
	text, _, _ := strings.Cut(string(buf), "\x00")
	description := fmt.Sprintf("%d (%s)", l.version, strings.TrimSpace(text))

	server, home := C.CString(s.Server), C.CString(s.LogHome)
	defer C.free(unsafe.Pointer(server))
	defer C.free(unsafe.Pointer(home))
	c := C.gk_dss_new()
	if c == nil {
		return "", errNoMemory()
	}
	defer C.gk_dss_free(c)
	timeout := C.int(s.ConnectTimeout.Milliseconds())
	if C.gk_dss_setup(l.table, c, server, timeout, home, C.uint32_t(s.LogLevel), C.int(s.LogFD)) != 0 {
		r := failure(c)
		return "", fmt.Errorf("libdss: settings: %s (%d)", r.Text, r.Code)
	}
	return description, nil
}

func (l *library) knowsLayouts() bool { return l.version > 0 && l.version < maxVersion }

func errNoMemory() error { return errors.New("libdss: out of memory") }

// Release allows another user in this process to claim the library. The library stays loaded; see
// the package comment.
func (l *library) Release() {
	C.gk_dss_unclaim()
	C.free(unsafe.Pointer(l.table))
	l.table = nil
}

// Thread returns a handle for calling the library from the current OS thread.
func (l *library) Thread() dsscall.Thread {
	return &thread{l: l, table: l.table, c: C.gk_dss_new()}
}

// thread holds the struct for arguments and results.
type thread struct {
	l     *library
	table *C.struct_gk_dss
	c     *C.struct_gk_dss_call
}

// Free releases this thread's resources.
func (t *thread) Free() {
	if t.c != nil {
		C.gk_dss_free(t.c)
	}
	t.c = nil
}

// Do executes one call with one transition into C.
func (t *thread) Do(c dsscall.Call) dsscall.Result {
	if t.c == nil {
		return dsscall.Result{Failed: true, Code: 2415, Text: "out of memory"}
	}
	if c.Op == dsscall.OpRead {
		n := C.gk_dss_read(t.table, t.c, C.int32_t(c.Handle), unsafe.Pointer(unsafe.SliceData(c.Buf)), C.int32_t(c.Y), C.int64_t(c.X))
		if n < 0 {
			return failure(t.c)
		}
		return dsscall.Result{N: int64(n)}
	}
	if text := t.unknownLayout(c.Op); text != "" {
		return dsscall.Result{Failed: true, Missing: true, Text: text}
	}
	a, b := unsafe.Slice((*byte)(unsafe.Pointer(&t.c.a)), len(t.c.a)), unsafe.Slice((*byte)(unsafe.Pointer(&t.c.b)), len(t.c.b))
	if len(c.A) > dsscall.MaxText || len(c.B) > dsscall.MaxText {
		return dsscall.TooLong()
	}
	a[copy(a, c.A)], b[copy(b, c.B)] = 0, 0
	t.c.flags = C.int32_t(c.Flags)
	t.c.handle = C.int32_t(c.Handle)
	t.c.x = C.int64_t(c.X)
	t.c.y = C.int64_t(c.Y)
	C.gk_dss_call(t.table, t.c, C.int(c.Op), unsafe.Pointer(unsafe.SliceData(c.Buf)))
	if t.c.failed != 0 {
		return failure(t.c)
	}
	r := dsscall.Result{N: int64(t.c.n)}
	if t.c.size > 0 && (c.Op != dsscall.OpOpen || t.unknownLayout(dsscall.OpFstat) == "") {
		r.Data = append(r.Data, unsafe.Slice((*byte)(unsafe.Pointer(t.c.data)), int(t.c.size))...)
	}
	return r
}

// unknownLayout returns error text if op fills a struct whose layout is unknown in this library
// version. It returns "" if op is safe to call.
func (t *thread) unknownLayout(op dsscall.Op) string {
	if t.l.knowsLayouts() {
		return ""
	}
	switch op {
	case dsscall.OpStatus, dsscall.OpStat, dsscall.OpLstat, dsscall.OpFstat, dsscall.OpReadDir, dsscall.OpTimes:
		return fmt.Sprintf("with a known structure layout in version %d", t.l.version)
	}
	return ""
}

func failure(c *C.struct_gk_dss_call) dsscall.Result {
	if c.missing != nil {
		return dsscall.Result{Failed: true, Missing: true, Text: C.GoString(c.missing)}
	}
	return dsscall.Result{Failed: true, Code: int32(c.code), Text: C.GoString(&c.text[0])}
}
