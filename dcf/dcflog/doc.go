// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package dcflog runs a node of a DCF group in a Go program. It uses libdcf, the consensus library
// of openGauss, as a replicated log. Once a majority has an entry on disk, every node receives it,
// in the same order, regardless of which nodes fail.
//
//	node, err := dcflog.Start(dcflog.Config{
//		Group: group, Node: 1, DataDir: "/srv/orders/log", LogDir: "/srv/orders/trace",
//		Applied: map[int]uint64{dcf.ServerStream: state.Index},
//		Events:  dcflog.Events{Entry: state.Apply},
//	})
//	log := node.Log(dcf.ServerStream)
//	index, err := log.Write(ctx, []byte("order 17"))
//
// The program stores its state together with the index of the last applied entry. It changes the
// state only in Events.Entry, and passes the index as Config.Applied when it restarts. [Log.Write]
// works on the leader, and [Log.Forward] on any node. [Log.Await] and [Log.Barrier] let reads see
// earlier writes. [Log.ChangeGroup], [Log.Promote] and [Log.SetRunMode] are administrative
// operations.
//
// The library is loaded at run time from a given path, from GAUSSHOME/lib, or from the linker's
// search path. Its dependencies (libsecurec, liblz4, libzstd, OpenSSL and libcjson) must be
// available there too.
//
// # Promised
//
// An entry that Write has acknowledged appears exactly once in the log of every later leader, at
// the returned index. An entry that Write has reported as lost does not appear in any later
// leader's log. If the outcome is unknown, Write returns [ErrUncertain]. In minority mode these
// guarantees depend on the operator; see [Log.SetRunMode].
//
// Events.Entry receives each committed entry once per node lifetime, in order. The library's
// threads never wait for Go code, because their events are buffered. If more than 64 MiB of entries
// are waiting, the excess entries are read from the log again.
//
// If an older version of the library lacks a function, the call returns [errors.ErrUnsupported].
// The same error is returned in a build without cgo.
//
// # One library, one node, one process
//
// The library has process-wide state and runs one node. A second start would do nothing but report
// success, so [Start] rejects it with [ErrInUse]. Another node can be started after [Node.Close]. A
// copy of the library file counts as a separate library, and up to eight can be open at once; tests
// use this to run a group in one process. From its first start on, the library ignores SIGPIPE.
//
// Unlike the DSS library, libdcf runs in the program's own process and not in a helper. The library
// calls exit only if a certificate is accessible to other users, and this package checks for that
// beforehand. The library can still crash the process. A helper would keep the program alive, but
// every entry would pass through it (twice on the leader), and the node would be down anyway. A
// group is designed to tolerate the loss of a node. A program that must outlive its node should run
// the node in a separate process.
//
// The package rejects other input that is known to crash the library: invalid paths and ports, a query
// about the connection to a node that was added later, and two changes of the group at once.
//
// # Not promised
//
// DataDir is not locked, and two nodes that share it will corrupt it. There are no snapshots. The
// program must copy its state to a new node itself (see Config.Applied) and discard old entries
// with [Log.Truncate].
package dcflog
