// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package libdss binds libdssapi, the client library of DSS. Each call enters C once and fetches
// the error on the same thread. Results are passed on unchanged, and package dss interprets them.
//
// The library's settings (server, timeout, log) are process-wide, so only one client in a process
// can use the library at a time. The library stays loaded, because it keeps thread-local data.
package libdss
