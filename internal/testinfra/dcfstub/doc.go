// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package dcfstub builds a stand-in for libdcf, for tests. It is original C code with the symbols
// and the behavior of the real library.
//
// [Build] compiles it with the local C compiler. The nodes of a group communicate over TCP, within
// one process or several; each copy of the file is a separate library. The stand-in elects,
// replicates, keeps its log in files, and can lose its majority and run without one. It reproduces
// behavior measured on the real library: one error per thread, which many functions do not reset;
// rejections without a reason; a second dcf_start that does nothing and reports success; entries of
// an earlier term that only the other callback delivers; a priority change that is ignored within
// one second; and a crash of all nodes when one that has just joined is removed.
//
// # Not promised
//
// Nothing is synced to disk, encrypted or compressed, and the log is also kept in memory. Majority
// groups and flow control are accepted but ignored. Elections and shutdowns are faster than in the
// real library.
package dcfstub
