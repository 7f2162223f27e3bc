// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package dcfstub builds a stand-in for libdcf, for tests. It is original C code with the symbols
// and the behavior of the real library.
//
// [Build] compiles it with the local C compiler. The nodes of a group communicate over TCP, within
// one process or across several. Each copy of the library file is a separate instance. The stand-in
// holds elections, replicates, stores its log in files, and can simulate both the loss of a
// majority and operation without a majority. It reproduces this behavior, which was observed on the
// real library:
//
//   - Each thread has one error value, which many functions do not reset.
//   - Some requests are rejected without a reason.
//   - A second dcf_start does nothing and reports success.
//   - Entries from an earlier term are delivered only through the consensus_notify callback.
//   - A priority change is ignored within one second of the previous one.
//   - All nodes crash when a node that has just joined is removed.
//
// # Not promised
//
// Nothing is synced to disk, encrypted or compressed, and the log is also kept in memory. Majority
// groups and flow control are accepted but ignored. Elections and shutdowns are faster than in the
// real library.
package dcfstub
