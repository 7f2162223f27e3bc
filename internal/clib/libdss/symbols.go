// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build cgo && linux

package libdss

/*
#include "libdss.h"
*/
import "C"

import (
	"unsafe"

	"github.com/gausskit/gausskit/internal/clib"
)

// symbols maps each function to its field in the C function table. Only the essential functions are
// required.
//
// Deliberately not bound: dss_append, which never works; dss_fread, dss_fwrite and dss_fseek, whose
// offset is shared by all users of a handle; dss_compare_size_equal, which frees memory that later
// calls use; dss_get_addr and dss_aio_prep_*, which are for the database; dss_check_size and
// dss_align_size, which support only 8 MiB; and dss_fcopy, which rounds the length of the copy up
// to whole blocks.
func symbols(t *C.struct_gk_dss) []clib.Symbol {
	required := func(name string, f *unsafe.Pointer) clib.Symbol { return clib.Symbol{Name: "dss_" + name, Func: f} }
	optional := func(name string, f *unsafe.Pointer) clib.Symbol {
		return clib.Symbol{Name: "dss_" + name, Func: f, Optional: true}
	}
	return []clib.Symbol{
		required("get_error", &t.get_error),
		required("set_svr_path", &t.set_svr_path),
		required("set_conn_timeout", &t.set_conn_timeout),
		required("fopen", &t.fopen),
		required("fclose", &t.fclose),
		optional("get_lib_version", &t.get_lib_version),
		optional("show_version", &t.show_version),
		optional("register_log_callback", &t.register_log_callback),
		optional("register_exit_callback", &t.register_exit_callback),
		optional("init_logger", &t.init_logger),
		optional("set_log_level", &t.set_log_level),
		optional("get_inst_status", &t.get_inst_status),
		optional("is_maintain", &t.is_maintain),
		optional("dmake", &t.dmake),
		optional("dremove", &t.dremove),
		optional("dopen", &t.dopen),
		optional("dread", &t.dread),
		optional("dclose", &t.dclose),
		optional("fcreate", &t.fcreate),
		optional("fremove", &t.fremove),
		optional("frename", &t.frename),
		optional("pread", &t.pread),
		optional("pwrite", &t.pwrite),
		optional("ftruncate", &t.ftruncate),
		optional("fallocate", &t.fallocate),
		optional("fsize_physical", &t.fsize_physical),
		optional("get_au_size", &t.get_au_size),
		optional("fstat", &t.fstat),
		optional("stat", &t.stat),
		optional("lstat", &t.lstat),
		optional("symlink", &t.symlink),
		optional("readlink", &t.readlink),
		optional("unlink", &t.unlink),
		optional("getcfg", &t.getcfg),
		optional("setcfg", &t.setcfg),
		optional("set_main_inst", &t.set_main_inst),
		optional("disable_grab_lock", &t.disable_grab_lock),
		optional("enable_grab_lock", &t.enable_grab_lock),
		optional("reopen_vg_handle", &t.reopen_vg_handle),
		optional("get_time_stat", &t.get_time_stat),
		optional("aio_post_pwrite", &t.aio_post_pwrite),
	}
}
