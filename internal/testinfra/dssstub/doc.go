// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package dssstub builds and runs stand-ins for libdssapi and dssserver, for tests. They are
// original C code with the symbols and the behavior of the real ones. The package also starts real
// servers ([Real]).
//
// [Build] compiles both with the local C compiler. [Start] runs a server that keeps its volume
// groups in two files, so that it can be killed and restarted. The library reproduces behavior
// measured on the real one: a connection and an error per thread; reads that must be aligned;
// handles that close with the last thread; acceptance of negative offsets; changes that report
// success without a server, after which the next call terminates the process; volumes full of old
// data; and incomplete maps of written pages. Error texts and codes are the recorded ones.
// [BuildManners] builds a program that demonstrates these quirks on either library.
//
// # Not promised
//
// All groups share one sparse volume of 16 GiB, in units of 1 MiB. There is no recycle area, no
// redo log and no second instance: "-s" only makes a server's errors look like those that a master
// forwards to a standby. Functions that no program should call abort.
package dssstub
