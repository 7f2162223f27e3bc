// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package dmsapi loads libdms, the shared-memory engine of openGauss, and exposes the functions
// that are useful outside a database: the library's version and its memory estimate. It is a
// separate package because it uses cgo. Package dms covers the formats, reform information and
// error numbers without using cgo.
//
//	lib, err := dmsapi.Open("") // libdms.so of GAUSSHOME/lib
//	fmt.Println(lib.Version())
//	bytes, err := lib.Memory(sizing)
//
// A server exits at startup unless [Library.Version] equals the version that the server was built
// with ("dms library version is not matched"), so check the version before replacing a library.
// [Library.Memory] returns an upper limit of the memory that the library uses in addition to the
// server's own buffers. A server usually uses a small part of it.
//
// # What is not here
//
// All other functions of the library are omitted on purpose. libdms is not a client. It has no
// protocol for querying or controlling a running instance, and each function acts on the state of
// the calling process, which is empty here.
//
//   - To find roles, members or a running reform, read the control file, use SQL,
//     or check the owner of CM's lock. Package dms has the parsers.
//   - Switchover and failover (dms_switchover, dms_az_failover, dms_wait_reform)
//     never return in another process. Use package ha/opengauss, gs_ctl or CM.
//   - Queries about pages and locks (dms_drc_accessible, drc_get_page_master_id)
//     terminate the process.
//   - dms_init would join the cluster under an instance ID, take part in its
//     reforms and own pages without any database behind it, so two programs would
//     modify one database.
//
// The package does not even resolve these symbols.
//
// # Not promised
//
// There is no Close. The library keeps thread-local data, so it stays loaded until the process
// exits. Its estimate covers only its own memory, not the server's sessions and caches. Without
// cgo, and on systems other than Linux, the package compiles but reports that the library is
// unavailable.
package dmsapi
