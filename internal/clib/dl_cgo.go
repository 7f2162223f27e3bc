// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build cgo && unix

package clib

/*
#cgo linux LDFLAGS: -ldl
#include <dlfcn.h>
#include <stdlib.h>
#include <string.h>

// The text of dlerror belongs to the thread, so it is fetched in the same call.
static void *gk_open(const char *path, char **problem) {
	void *handle = dlopen(path, RTLD_NOW | RTLD_LOCAL);
	if (handle == NULL) {
		const char *text = dlerror();
		*problem = strdup(text != NULL ? text : "dlopen failed");
	}
	return handle;
}

static int gk_provide(const char *path) { return dlopen(path, RTLD_NOW | RTLD_GLOBAL) != NULL; }

static int gk_close(void *handle, char **problem) {
	int failed = dlclose(handle);
	if (failed) {
		const char *text = dlerror();
		*problem = strdup(text != NULL ? text : "dlclose failed");
	}
	return failed;
}
*/
import "C"

import (
	"errors"
	"unsafe"
)

// Enabled reports whether libraries can be opened, which requires cgo and Unix.
const Enabled = true

type handle struct{ p unsafe.Pointer }

func open(path string) (handle, error) {
	name := C.CString(path)
	defer C.free(unsafe.Pointer(name))
	var problem *C.char
	p := C.gk_open(name, &problem)
	if p == nil {
		return handle{}, problemError(problem)
	}
	return handle{p}, nil
}

func provide(path string) bool {
	name := C.CString(path)
	defer C.free(unsafe.Pointer(name))
	return C.gk_provide(name) != 0
}

func (h handle) lookup(name string) Func {
	s := C.CString(name)
	defer C.free(unsafe.Pointer(s))
	return Func(C.dlsym(h.p, s))
}

func (h handle) close() error {
	var problem *C.char
	if C.gk_close(h.p, &problem) != 0 {
		return problemError(problem)
	}
	return nil
}

func problemError(text *C.char) error {
	defer C.free(unsafe.Pointer(text))
	return errors.New(C.GoString(text))
}
