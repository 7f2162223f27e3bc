// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build cgo && linux

package libcm

/*
#include <stdlib.h>

struct gk_cm {
	void *init, *get_stats, *free_stats, *lock, *unlock, *owner, *transfer;
};

static int gk_cm_init(struct gk_cm *l, unsigned id, const char *resource)
{
	return ((int (*)(unsigned, const char *, void (*)(void)))l->init)(id, resource, NULL);
}

static char *gk_cm_get_stats(struct gk_cm *l) { return ((char *(*)(void))l->get_stats)(); }
static int gk_cm_free_stats(struct gk_cm *l, char *s) { return ((int (*)(char *))l->free_stats)(s); }
static int gk_cm_lock(void *f, const char *name) { return ((int (*)(const char *))f)(name); }

static int gk_cm_owner(struct gk_cm *l, const char *name, unsigned *id)
{
	return ((int (*)(const char *, unsigned *))l->owner)(name, id);
}

static int gk_cm_transfer(struct gk_cm *l, const char *name, unsigned id)
{
	return ((int (*)(const char *, unsigned))l->transfer)(name, id);
}
*/
import "C"

import (
	"unsafe"

	"github.com/gausskit/gausskit/internal/clib"
)

// Library is an open libclient.so.
type Library struct{ table *C.struct_gk_cm }

// Open opens the library, which must have all seven functions.
func Open(name string) (*Library, error) {
	lib, err := clib.Open(name)
	if err != nil {
		return nil, err
	}
	l := &Library{(*C.struct_gk_cm)(C.calloc(1, C.size_t(unsafe.Sizeof(C.struct_gk_cm{}))))}
	return l, lib.Resolve([]clib.Symbol{
		{Name: "CmInit", Func: &l.table.init},
		{Name: "CmGetResStats", Func: &l.table.get_stats},
		{Name: "CmFreeResStats", Func: &l.table.free_stats},
		{Name: "CmResLock", Func: &l.table.lock},
		{Name: "CmResUnlock", Func: &l.table.unlock},
		{Name: "CmResGetLockOwner", Func: &l.table.owner},
		{Name: "CmResTransLock", Func: &l.table.transfer},
	})
}

// Init registers the process as an instance of the resource. It returns -1 if the agent does not
// accept the registration within 5 s.
func (l *Library) Init(id uint32, resource string) int {
	s := C.CString(resource)
	defer C.free(unsafe.Pointer(s))
	return int(C.gk_cm_init(l.table, C.uint(id), s))
}

// Stats returns the list of instances as JSON, or "" if there is none yet.
func (l *Library) Stats() string {
	s := C.gk_cm_get_stats(l.table)
	if s == nil {
		return ""
	}
	defer C.gk_cm_free_stats(l.table, s)
	return C.GoString(s)
}

// Lock acquires a lock. Like the methods below, it returns a result code of ha/cmagent.
func (l *Library) Lock(name string) int { return l.call(l.table.lock, name) }

// Unlock releases a lock.
func (l *Library) Unlock(name string) int { return l.call(l.table.unlock, name) }

func (l *Library) call(f unsafe.Pointer, name string) int {
	s := C.CString(name)
	defer C.free(unsafe.Pointer(s))
	return int(C.gk_cm_lock(f, s))
}

// Owner returns the holder of a lock.
func (l *Library) Owner(name string) (uint32, int) {
	s := C.CString(name)
	defer C.free(unsafe.Pointer(s))
	var id C.uint
	code := C.gk_cm_owner(l.table, s, &id)
	return uint32(id), int(code)
}

// Transfer passes a lock to another instance.
func (l *Library) Transfer(name string, to uint32) int {
	s := C.CString(name)
	defer C.free(unsafe.Pointer(s))
	return int(C.gk_cm_transfer(l.table, s, C.uint(to)))
}
