// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package libdms binds the few functions of libdms, the shared-memory engine of openGauss, that are
// useful outside a database: its version and its memory estimate.
//
// All other functions act on the state of the calling process, which is empty here, and some of
// them would crash or hang. They are not looked up.
//
// The library is opened once and stays loaded, because it contains OpenSSL and keeps thread-local
// data.
package libdms
