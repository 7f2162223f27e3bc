// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build cgo && linux

package libdcf

/*
#include <stdlib.h>
#include "libdcf.h"
*/
import "C"

import (
	"fmt"
	"iter"
	"sync"
	"unsafe"

	"github.com/gausskit/gausskit/internal/clib"
)

// The Go and C constants must be equal.
const (
	_ = uint(C.GK_NUM_OPS - NumOps)
	_ = uint(NumOps - C.GK_NUM_OPS)
	_ = uint(C.GK_ROLE - OpRole)
	_ = uint(C.GK_WORK_MODE - OpWorkMode)
	_ = uint(C.GK_LOG - EventLog)
	_ = uint(EventLog - C.GK_LOG)
	_ = uint(C.GK_SLOTS - Slots)
)

// Library is an open libdcf with its callbacks. All methods may be called from any goroutine, but
// each lane must have only one reader.
type Library struct {
	lib   *clib.Library
	table *C.struct_gk_dcf // in C memory
	slot  C.int
	calls sync.Pool // of *C.struct_gk_dcf_call
}

// Open opens the library and registers its callbacks. If withLog is true, the library's log lines
// become events and it writes no log files.
func Open(name string, withLog bool) (*Library, error) {
	lib, err := clib.Open(name)
	if err != nil {
		return nil, err
	}
	l := &Library{lib: lib, table: (*C.struct_gk_dcf)(C.calloc(1, C.size_t(unsafe.Sizeof(C.struct_gk_dcf{}))))}
	l.calls.New = func() any { return new(C.struct_gk_dcf_call) }
	if err := lib.Resolve(symbols(l.table)); err != nil {
		C.free(unsafe.Pointer(l.table))
		return nil, err
	}
	var log C.int
	if withLog {
		log = 1
	}
	l.slot = C.gk_dcf_claim(l.table, log)
	if l.slot < 0 {
		C.free(unsafe.Pointer(l.table))
		if l.slot == -2 {
			return nil, ErrInUse
		}
		return nil, fmt.Errorf("libdcf: the maximum of %d libraries is already in use", Slots)
	}
	return l, nil
}

// Version returns the library's version string.
func (l *Library) Version() string { return C.GoString(C.gk_dcf_version(l.table)) }

// Missing returns the error for a call whose function the library lacks.
func (l *Library) Missing(name string) error { return l.lib.Missing(name) }

// Do executes a call with one transition into C.
func (l *Library) Do(call Call) Result {
	c := l.calls.Get().(*C.struct_gk_dcf_call)
	defer l.calls.Put(c)
	c.stream, c.node = C.uint32_t(call.Stream), C.uint32_t(call.Node)
	c.x, c.y = C.uint64_t(call.X), C.uint64_t(call.Y)
	C.gk_dcf_call(l.table, c, C.int(call.Op), unsafe.Pointer(unsafe.SliceData(call.Buf)), C.uint32_t(len(call.Buf)))
	r := Result{Ret: int(c.ret), N: uint64(c.n), Role: int(c.role), Ready: c.ready != 0}
	if call.Op == OpRead && r.Ret >= 0 {
		size := r.Ret
		r.Ret = 0
		if c.data == nil {
			r.Data = call.Buf[:size]
			return r
		}
		r.Data = C.GoBytes(unsafe.Pointer(c.data), C.int(size))
		C.free(unsafe.Pointer(c.data))
		return r
	}
	if r.Ret != 0 {
		if c.missing != nil {
			r.Missing = C.GoString(c.missing)
			return r
		}
		r.Code, r.Text = int(c.code), C.GoString(&c.text[0])
	}
	return r
}

// Skip suppresses the entries of a stream up to and including index. Call it before the node
// starts.
func (l *Library) Skip(stream int, index uint64) {
	C.gk_dcf_skip(l.slot, C.uint32_t(stream), C.uint64_t(index))
}

// Take waits for events in a lane and yields all of them. The boolean result reports whether more
// events can follow; it is false after CloseEvents.
func (l *Library) Take(lane int) (iter.Seq[Event], bool) {
	var memory *C.char
	n := C.gk_dcf_take(l.slot, C.int(lane), &memory)
	if n == 0 {
		return func(func(Event) bool) {}, false
	}
	all := unsafe.Slice((*byte)(unsafe.Pointer(memory)), int(n))
	return func(yield func(Event) bool) {
		const head = int(unsafe.Sizeof(C.struct_gk_dcf_event{}))
		for at := 0; at < len(all); {
			e := (*C.struct_gk_dcf_event)(unsafe.Pointer(&all[at]))
			size := int(e.size)
			event := Event{Kind: EventKind(e.kind), Stream: int(e.stream), Index: uint64(e.index), Key: uint64(e.key),
				Data: all[at+head : at+head+size : at+head+size]}
			if !yield(event) {
				return
			}
			at += (head + size + 7) &^ 7
		}
	}, true
}

// CloseEvents makes Take return once the queued events have been read.
func (l *Library) CloseEvents() { C.gk_dcf_close(l.slot) }

// Release releases the library. The node must be stopped, and no Take may be in progress. The
// library stays loaded, because it has thread-local data.
func (l *Library) Release() {
	C.gk_dcf_release(l.slot)
	C.free(unsafe.Pointer(l.table))
	l.table = nil
}
