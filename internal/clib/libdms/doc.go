// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package libdms binds the few functions of libdms, the shared-memory engine of openGauss, that are
// useful outside a database: its version and its memory estimate.
//
// The other functions are not bound. They use DMS state that exists only in a database process, and
// some would crash or hang without it.
//
// The library is opened once and stays loaded, because it contains OpenSSL and keeps thread-local
// data.
package libdms
