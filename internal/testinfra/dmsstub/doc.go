// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package dmsstub builds a stand-in of libdms, for tests: own code, in C, with
// the symbols and the manners of the real one in a process without a database.
//
// It says a version, keeps an error and its texts for each thread, and gives the
// amounts of memory that were measured on the real one. It needs libm and does
// not say so. Functions that no program but a database may call abort.
package dmsstub
