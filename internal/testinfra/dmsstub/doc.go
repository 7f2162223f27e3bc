// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package dmsstub builds a fake libdms for tests. It is independently written C code that exports
// the same symbols as the real library, and behaves as the real library does when loaded outside a
// database server.
//
// It reports a version, keeps a per-thread error, and returns the memory sizes that were measured
// on the real library. It uses libm but is not linked against it. Calling a function that only a
// database server may use aborts the process.
package dmsstub
