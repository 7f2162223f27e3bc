// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package dms parses, formats and checks the data of DMS, the layer that lets several openGauss
// instances share one storage: the interconnect URL, the ss_... parameters, reform information and
// error numbers. The package works only on values. It opens no files or connections and imports
// only the standard library.
//
// # The interconnect URL
//
// The parameter ss_interconnect_url and gs_initdb's option --dms_url list every instance with its
// address. The text is the same on every instance:
//
//	0:192.168.0.21:1611,1:192.168.0.22:1611
//
// [Parse] is strict and reports all problems at once, each with its entry, part, offset and reason.
// [URL.Check] checks the rules that span entries. The server itself is too lenient. It uses only
// the first character of an entry as the ID, so 10 becomes instance 1. It opens port 4464 when
// given 70000, and it overruns a table if there are more than nine instances. [ParseServer] parses
// a text as the server of a given release does. [Lint] reports where the two parsers disagree, and
// where gs_initdb or the configuration files would alter or reject the value.
//
// # Parameters
//
// [Params] describes every parameter of a release: its type, unit, range and default, whether a
// change needs a restart, whether it must be equal on all nodes, and whether configuration sync
// copies it from the primary. A server does not start with a parameter that its release lacks.
// [Settings.Check] reports such a parameter and names the releases that support it. A [Mesh]
// generates the settings of all members of a cluster, and [Rebuild] reconstructs a mesh from
// settings and lists their conflicts.
//
// # Reform
//
// A reform is the procedure by which DMS changes the membership or the primary. [Role], [Status],
// [ReformType], [Phase] and [Step] enumerate its roles, states, types and steps. Information about
// reforms has three sources:
//   - The control file on the shared volume, which needs no running server:
//     [ReadControl].
//   - SQL: [NodeReformQuery] and the other queries, each with a parser for its
//     rows. They work with any driver, because all columns are non-NULL text.
//   - The library's own status, through SQL or as JSON ([ParseInfo],
//     [ParseInfoJSON]), and its log ([ParseJudgement]).
//
// # Errors
//
// [Code] names DMS's error numbers and can be used with [errors.Is]. [ParseError] parses the
// message that the library stores with a number.
//
// # Using DMS outside the database
//
// libdms is an engine inside the database process, not a client library. It has no protocol through
// which another program could query or control a running instance; every call acts on the calling
// process. Therefore:
//
//   - To find the primary and the members, read the control file, use SQL, or
//     check the owner of CM's lock. Do not load the library.
//   - To switch over, use gs_ctl or CM. DMS makes the holder of CM's lock the
//     primary at the next reform. A call to the library's dms_switchover in
//     another process never returns.
//   - Never initialize the library next to a live cluster. It would join under an
//     instance ID, take part in reforms and own pages without any database
//     behind it.
//   - Only the library's version, error messages and memory estimate work without
//     a database. Package dms/dmsapi provides them. It uses cgo; this package
//     does not.
//
// # Limitations
//
// The package cannot check whether an address belongs to a machine, whether a volume group exists,
// or whether certificates are installed. Its tables are based on the sources of openGauss-server
// 3.1.1 to 7.0.0-RC2 and of DMS version 179. Vendor builds may differ.
package dms
