// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package libdcf is the shim for libdcf, the consensus library of openGauss. It opens the library,
// executes each call with one transition into C, and delivers the events from the library's
// threads. Programs use package dcf/dcflog instead.
//
// The library's threads never enter Go. Its callbacks have no context argument, so there is one set
// of C functions for each of the [Slots] nodes. They copy their arguments into a queue in C memory,
// called a lane, and return. [Library.Take] reads a lane.
//
// The interface uses only numbers and strings, no structures. Versions differ only in which
// functions exist, and in the arguments of one function that this package does not bind.
package libdcf
