// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package dmsstub builds a stand-in for libdms, for tests. It is original C code with the symbols
// and the behavior of the real library in a process without a database.
//
// It reports a version, keeps an error per thread, and returns the memory sizes that were measured
// on the real library. It needs libm but does not link it. It aborts on a call to any function that
// is reserved for a database.
package dmsstub
