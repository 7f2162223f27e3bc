// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package dcf parses, formats and checks the settings of DCF, the Paxos replication of openGauss:
// dcf_config, which lists the nodes of the group, and the related parameters. The package works
// only on values. It opens no files or connections and imports only the standard library.
//
// # The list of nodes
//
// dcf_config is a JSON array with one object per node, and is the same on every node:
//
//	[{"stream_id":1,"node_id":1,"ip":"192.168.0.21","port":16683,"role":"LEADER"},
//	 {"stream_id":1,"node_id":2,"ip":"192.168.0.22","port":16683,"role":"FOLLOWER"},
//	 {"stream_id":1,"node_id":3,"ip":"192.168.0.23","port":16683,"role":"FOLLOWER"}]
//
// The optional keys are "weight" (default 1), "group" (0) and "priority" (0). [Parse] is strict and
// reports all problems at once, each with its element, key, offset and reason. A [Config] preserves
// the order, spacing and unknown keys of its text, so [Config.String] reproduces it byte for byte
// except for the values that were changed. [Config.Check] checks the rules that span nodes.
//
// The library itself is too lenient. It opens port 4464 when given 70000, hangs on port 0, accepts
// two leaders or two nodes on one port, matches keys in any case, and uses the first of duplicate
// keys. [ParseServer] parses a text as the library does. [Lint] reports where the two parsers
// disagree, and where postgresql.conf, gs_guc or configuration sync would alter or reject a value.
//
// The library reads dcf_config only once. After the first start it uses the group's metadata under
// dcf_data_path, and editing dcf_config has no effect. Members must then be added, removed and
// changed in the running group. [Steps] plans such changes and reports those that are impossible.
//
// # Votes
//
// [Config.Votes] computes the weights, the quorum, how many and which nodes may fail, whether a
// write is acknowledged under majority groups, and the number of votes to use in minority mode. Two
// different things are called "run mode": [RunMode] is the mode set with gs_ctl (normal, minority),
// and [ElectionMode] is the parameter dcf_run_mode (auto, disabled).
//
// # Parameters
//
// [Params] describes every parameter: its type, unit, range and default, and whether a change needs
// a restart. [Settings] provides typed access to the values, [Settings.Check] validates the
// settings of one node together, and [Changes] compares two versions.
//
// # A whole cluster
//
// A [Mesh] has one [Member] per server and generates the settings of each. [Rebuild] reconstructs
// the mesh from the settings of all servers and lists the conflicts.
//
// # Reports
//
// [ParseClusterInfo], [ParseStreamInfo] and [ParseStatistics] parse the library's reports on a
// running group. Package dcf/dcflog runs a node in a Go program.
//
// # What it does not do
//
// The package contacts neither a server nor the library. It cannot check whether an address is
// local, whether a path exists, whether certificates are installed (dcf_ssl is on by default), or
// what the metadata under dcf_data_path contains.
package dcf
