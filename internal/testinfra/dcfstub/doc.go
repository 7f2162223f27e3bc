// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package dcfstub builds a stand-in of libdcf, for tests: own code, in C, with the
// symbols and the manners of the real one.
//
// [Build] compiles it with the machine's C compiler. Nodes of a group talk over
// TCP, from one process or several; copies of the file are libraries of their own.
// It elects, replicates, keeps its log in files, loses majorities and gets along
// without. What it says was measured on the real library: one error for each thread,
// which many functions leave as it was; refusals without a reason; a second
// dcf_start that does nothing and says that all is well; entries of a former term
// that only the other callback tells of; a priority that is ignored within a second; the
// crash of all when a node leaves that has just joined.
//
// # Not promised
//
// Nothing is synced to the disk, encrypted or compressed; the log is in memory, too.
// Majority groups and flow control are accepted and do nothing. Elections and the end
// of a node are quicker than the real ones.
package dcfstub
