// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package dssstub builds and runs stand-ins for libdssapi and dssserver, for tests. They are
// original C code with the symbols and the behavior of the real ones. The package also starts real
// servers ([Real]).
//
// [Build] compiles both with the local C compiler. [Start] runs a server that keeps its volume
// groups in two files, so that it can be killed and restarted. The library reproduces this
// behavior, which was observed on the real one:
//
//   - Each thread has its own connection and error value.
//   - Reads must be aligned.
//   - Handles are closed when the last thread exits.
//   - Negative offsets are accepted.
//   - Without a server, a change reports success, and the next call terminates the process.
//   - Volumes are full of old data.
//   - The maps of written pages are incomplete.
//
// Error texts and codes were recorded from the real library. [BuildManners] builds a program that
// demonstrates these quirks on either library.
//
// # Not promised
//
// All groups share one sparse volume of 16 GiB, in units of 1 MiB. There is no recycle area, no
// redo log and no second instance: "-s" only makes a server's errors look like those that a master
// forwards to a standby. Functions that programs should never call abort the process.
package dssstub
