// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package dss gives Go programs access to DSS, the shared storage of openGauss. It edits and checks
// the DSS configuration, runs dsscmd and parses its output into typed results, and reads and writes
// files on a running server.
//
// # Configuration
//
// Each instance has two files in the cfg directory of its DSS_HOME. [ParseInst] and [ParseVGs]
// parse dss_inst.ini and dss_vg_conf.ini. [Inst.Set] and [VGs.Set] change them and preserve
// everything else byte for byte, including comments, order and spacing. [EditInst] and [EditVGs]
// read, change, check and atomically rewrite a file on disk.
//
//	err := dss.EditInst(ctx, dss.InstPath(home), target, func(c *dss.Inst) error {
//		return c.Set("_LOG_LEVEL", "255")
//	})
//
// [Params] describes every parameter of a release: its type, unit, range and default, and whether
// "dsscmd setcfg" can change it while the server is running. A single unknown name prevents
// dssserver from starting, and names, ranges and allowed values differ between releases, so
// [Inst.Lint] takes the release as an argument. It reports all problems at once, each with its
// line, key and reason. [Inst.Mend] fixes those that have only one possible fix.
//
// [ParseNodes] parses DSS_NODES_LIST. [LintCluster] compares the files of all instances and checks
// what must be equal, what must differ, and what two instances on one machine must not share.
//
// # Commands
//
// A [Cmd] runs dsscmd for one instance: [Cmd.Status], [Cmd.VolumeGroups], [Cmd.List],
// [Cmd.Registration] and others. [ParseStatus], [ParseSpace] and the other parsers handle output
// that was obtained in another way. They are strict about the values that they use, and ignore
// unknown lines and columns.
//
// [Cmd.CreateGroup] and [Cmd.AddVolume] create and enlarge volume groups. [Cmd.Fence] revokes
// another instance's write access and verifies the result. An exit status of 0 from dsscmd kickh
// does not prove that the instance is fenced.
//
// # Files on a server
//
// [Open] connects to a server through its client library, libdssapi. The library runs in a helper
// process, because it terminates the calling process when the server dies. To set up the helper,
// call dssapi.Helper at the start of main (package dssapi uses cgo):
//
//	helper := dssapi.Helper() // first in main
//	client, err := dss.Open(ctx, dss.ClientConfig{Home: "/opt/omm/dss", Helper: helper})
//	f, err := client.Open(ctx, "+data/base/1")
//	n, err := f.ReadAt(p, 8192)
//	b, err := fs.ReadFile(client.FS(), "data/base/1")
//
// While the server is down, calls fail; those that were in progress return an [*UnfinishedError].
// Once it is back, the next call reconnects and open files are reopened. [OpenInProcess] needs no
// helper, and is for tools that may exit together with the server. For tests, package
// [github.com/gausskit/gausskit/dss/dsstest] has a server in memory.
//
// Read-only calls, and calls that were never sent, are retried with the next helper. Files are reopened
// by path, and return [ErrReplaced] if the path names another file, unless that was removed and created
// again within one second. After a timeout, the helper's thread gets one more timeout period, at least
// 1 s, before the client abandons that helper.
//
// The client rejects calls that the library wrongly accepts: negative offsets, writes and allocations
// through a read-only handle, removal through a link, and unknown scopes.
//
// # Errors
//
// [Error] is a DSS error with its number, name and text. It matches the standard errors, as in
// errors.Is(err, fs.ErrNotExist), even if a standby relayed the error from the master. A
// [*CommandError] holds a command's exit status and the output line that gives the cause. An
// [*UnfinishedError] reports that a [Client] call was interrupted, and matches [ErrUncertain] if
// the call may have changed something.
//
// # Promised
//
// Servers of the given release accept the files that EditInst and EditVGs write, as far as that can
// be determined from the text. No error, argument list or log contains the value of
// SSL_PWD_CIPHERTEXT or of an unknown parameter. When a command's context is done, the command and
// all its children are killed. If the command makes a change, the error then matches
// [ErrUncertain].
//
// A program that uses a Client from [Open] survives the failure of the server or the library. Every
// Client call returns within its timeout, and a call that is rejected or read-only changes nothing.
// If a change returns nil, the server has applied it: written data can be read back from any
// offset, even after the server was killed. A copy has the same length as its source.
// [Client.Close] leaves no process, descriptor or memory behind.
//
// A range that was never written reads as zeros, provided that only one Client at a time wrote the
// file. Gaps that other programs leave expose old volume content, except for whole 8 KiB pages in
// files whose pages the server tracks ([Client.Mkfile]). Even in those files, if the first write to
// a page starts in the middle, the preceding bytes of the page keep their old content.
//
// # Not promised
//
// The package does not check whether a path exists, an address is local, or a port is free. Its
// tables describe the community builds for openGauss 3.1.1 to 7.0.0-RC2. Commands run only on Unix.
// The command outputs were recorded from the sources of June 2026, with plain files as volumes. The
// commands that need SCSI reservations were tested with 7.0.0-RC2 on Linux's SCSI target, and not on a
// disk array.
//
// A Client must run on Linux, on the server's machine and as the server's user. It is tested
// against a real library and server, and against a stand-in with the same behavior. It cannot list
// volume groups and has no owners or permissions, because DSS does not support them. Operations
// that need two requests, such as create and open or read and write back, are not atomic.
package dss
