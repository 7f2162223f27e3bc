// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package dssstub builds and runs stand-ins of libdssapi and dssserver, for
// tests: own code, in C, with the symbols and the manners of the real ones. It also
// starts real servers ([Real]).
//
// [Build] compiles both with the machine's C compiler; [Start] runs a server
// that keeps its volume groups in two files, so that it can be killed and
// started again. What the library does is written from what was measured on the
// real one: a connection and an error per thread, a read that must be aligned,
// handles that end with the last thread, a negative offset that is accepted, changes
// that "go well" without a server, the end of the whole process by the call after
// that, volumes full of old content, and maps of written pages that miss some. The
// texts and numbers of errors are those that were recorded. [BuildManners] makes a
// program that shows them on either library.
//
// # Not promised
//
// There is one volume of 16 GiB, sparse, for all groups, in units of 1 MiB; no recycle
// area, no redo, no second instance: "-s" only makes a server's errors look as those that
// a master hands to a standby. Functions that no program should call abort.
package dssstub
