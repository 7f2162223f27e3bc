// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build cgo && linux

package libdms

/*
#include <stdlib.h>
#include "libdms.h"
*/
import "C"

import (
	"strings"
	"unsafe"

	"github.com/gausskit/gausskit/internal/clib"
)

// Library is an open libdms. Its methods may be called from any goroutine.
type Library struct {
	lib     *clib.Library
	table   *C.struct_gk_dms // in C memory and never freed, like the library
	version int
	build   string
}

// Open opens the library and queries its version.
func Open(name string) (*Library, error) {
	// libdms calls ceil but is not linked against libm; it relies on the database server to load
	// libm.
	clib.Provide("libm.so.6")
	lib, err := clib.Open(name)
	if err != nil {
		return nil, err
	}
	l := &Library{lib: lib, table: (*C.struct_gk_dms)(C.calloc(1, C.size_t(unsafe.Sizeof(C.struct_gk_dms{}))))}
	err = lib.Resolve([]clib.Symbol{
		{Name: "dms_get_version", Func: &l.table.get_version},
		{Name: "dms_get_error", Func: &l.table.get_error},
		{Name: "dms_reset_error", Func: &l.table.reset_error, Optional: true},
		{Name: "dms_show_version", Func: &l.table.show_version, Optional: true},
		{Name: "dms_calc_mem_usage", Func: &l.table.calc_mem_usage, Optional: true},
	})
	if err != nil {
		C.free(unsafe.Pointer(l.table))
		return nil, err // the library stays loaded; see the package comment
	}
	text := make([]byte, C.GK_DMS_TEXT)
	l.version = int(C.gk_dms_version(l.table, (*C.char)(unsafe.Pointer(&text[0]))))
	build, _, _ := strings.Cut(string(text), "\x00")
	l.build = strings.TrimSpace(build)
	return l, nil
}

// Name returns the name that the library was opened with.
func (l *Library) Name() string { return l.lib.Name() }

// Version returns the version number; see also Build.
func (l *Library) Version() int { return l.version }

// Build returns the library's source revision and build time, or "" if it reports none.
func (l *Library) Build() string { return l.build }

// Memory queries how much memory the library would need.
func (l *Library) Memory(s Sizes) (Answer, error) {
	if l.table.calc_mem_usage == nil {
		return Answer{}, l.lib.Missing("dms_calc_mem_usage")
	}
	at := places(l.version)
	if len(at) == 0 {
		return Answer{Unknown: true}, nil
	}
	sizes := C.struct_gk_dms_sizes{
		buffers: C.uint64_t(s.Buffers), pool: C.uint64_t(s.Pool), channels: C.uint32_t(s.Channels),
		workers: C.uint32_t(s.Workers), sessions: C.uint32_t(s.Sessions), page: C.uint32_t(s.Page),
	}
	var a C.struct_gk_dms_answer
	switch C.gk_dms_memory(l.table, &sizes, (*C.int32_t)(unsafe.Pointer(&at[0])), C.int(len(at)), &a) {
	case C.GK_DMS_DONE:
		return Answer{Total: uint64(a.total)}, nil
	case C.GK_DMS_UNKNOWN:
		return Answer{Unknown: true}, nil
	}
	return Answer{Failed: true, Code: int(a.code), Text: C.GoString(&a.text[0])}, nil
}

// places returns the possible offsets of data_buffer_size, the first size field of dms_profile_t
// (dms_api.h), for a library version. The offsets apply to openGauss builds on x86_64 and arm64.
// One version can have several offsets, because callbacks were added earlier in the struct without
// changing the version number.
func places(version int) []int32 {
	switch version {
	case 135: // 6.0.0-RC1
		return []int32{1176}
	case 140: // after 6.0.0-RC1
		return []int32{1280}
	case 166: // 6.0.0, 6.0.1
		return []int32{1376}
	case 178: // after 6.0.1
		return []int32{1400}
	case 179: // 7.0.0-RC2, 7.0.0-RC1
		return []int32{1480, 1472}
	}
	return nil
}
