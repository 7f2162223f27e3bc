// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package replconn parses, formats and checks openGauss replication channels: the values of the
// settings replconninfo1 to 8 and cross_cluster_replconninfo1 to 8, and the mesh that they form in
// a cluster.
//
//	localhost=10.0.0.1 localport=5433 localheartbeatport=5437 localservice=5436 remotehost=10.0.0.2 remoteport=5433 ...
//
// The server's own scanner is lax. It matches keys as substrings, treats "iscascade=True" as false,
// accepts port 70000, overruns its buffer when a value ends with a host, and uses only the first of
// several channels. The package therefore offers several parsers:
//   - [Parse] is strict. It returns typed fields and reports all problems at
//     once.
//   - [ParseServer], [ParseGsCtl], [PollCM] and [MatchSDR] reproduce how the
//     server, gs_ctl, the cluster manager (for replconninfo1) and gs_sdr read a
//     value.
//   - [Lint] reports where these parsers disagree.
//
// [Value.String] writes the canonical form, on which the parsers agree. [Document] preserves a text
// byte for byte and edits only the pairs that change. [Mesh] generates the settings of all members
// of a cluster, and [Rebuild] reconstructs a mesh from settings and lists their conflicts. [Reload]
// predicts the effect of new settings on a running server.
//
// # Promised
//
// For every text, Parse returns either a value or at least one problem, and no function panics. For
// every value v that [Value.Validate] accepts, Parse(v.String()) returns v, and the server, gs_ctl
// and the cluster manager read the same fields from that text. If Lint finds nothing, the parsers
// agree on every field. Values, slots, hosts, channels, members and findings are plain data that is
// safe to copy, and are comparable with == where documented. Codes such as "one-sided" and
// "port-range" are stable.
//
// # Assumed
//
// The reproduced parsers are those of openGauss-server 7.0.0-RC2 (commit 7e1fc94a, single-node
// build) and openGauss-OM (gs_sdr's pattern). The server of 6.0.2 has the same parser, and that of
// 5.0.3 only lacks remotenodeid and the UWAL keys. Older releases may have other keys and fewer slots.
// The server runs in a locale in which isalpha matches only ASCII letters, such as C or a UTF-8
// locale. [Reload] assumes that the settings appear in the configuration file in the order of their
// names.
//
// # Not promised
//
// The package never contacts a server. It does not resolve names, check whether a port is free, or
// read configuration files. It reports that a buffer overrun occurs ([OutcomeOverrun]) but does not
// predict the consequences. No spelling of a compressed IPv6 address works for every parser: the
// canonical form uses the spelling that the server prints and compares, which gs_sdr rejects. Lint
// reports this case.
package replconn
