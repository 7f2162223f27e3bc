// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package gssdr reads and writes the files of openGauss's disaster recovery tools: gs_sdr for two
// clusters with streaming replication, and gs_ddr for two clusters on shared storage.
//
//	r, err := gssdr.ParseXML("cluster.xml", text) // or ParseJSON, ParseRecord
//	fmt.Print(r.Record())                          // what the tool writes into cluster_conf_record
//
// A [Relation] describes the two clusters. [Step], [Status], [Percent], [Lock], [Saved] and [Keep]
// represent the files in the tools' directory, and [Tool] provides their names. [Keys] encrypt and
// decrypt hadr_user_info, the login that the standby cluster uses for streaming. [Answer] is the
// output of a query. [Relation.Connect] and [Relation.Admit] set up a server's replconninfo
// settings and pg_hba.conf for the relation; [Disconnect] and [Relation.Bar] end the relation.
//
// # Promised
//
// The tools can read what this package writes, and vice versa. Files written by users may be in
// UTF-8 or UTF-16, with any line endings, letter case and whitespace. An error lists every problem
// in a file, each with its position and a remedy. Passwords never appear in errors or printed
// values.
//
// # Not promised
//
// The package does not access files or servers. It supports the tools of openGauss 3.1 to 7.0, and
// only centralized (single-shard) clusters.
package gssdr
