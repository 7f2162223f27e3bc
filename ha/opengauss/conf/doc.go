// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package conf reads and safely edits postgresql.conf and pg_hba.conf of openGauss.
//
// [Parse] parses a file. [File.Get] and [File.Set] read and change parameters, and preserve
// everything else byte for byte, including comments, order, spacing and quotes. [Load] follows
// includes; the last line that sets a parameter wins, in whichever file it is. [Edit] performs a
// complete update: it locks, reads, changes, checks, writes and unlocks the file.
//
//	err := conf.Edit(ctx, path, func(f *conf.File) error {
//		return f.Set("wal_sender_timeout", "6s")
//	})
//
// [Params] describes every parameter related to high availability: its type, unit, range and
// default, when a change takes effect, and which releases support it. [Lint] finds problems that
// would prevent a server from starting. [Diff] finds parameters that must be equal on all members
// of a cluster but differ.
//
// # What it promises
//
// A file is replaced atomically and is durable when the call returns. The replacement happens under
// the lock that gs_guc, ALTER SYSTEM and the server use, and is refused if another program has
// changed the file since it was read. The package does not write a postgresql.conf that the server
// could not parse, and adds no such line to pg_hba.conf. Nor does it write a change that would have no
// effect. The lock file, which has the suffix .lock, is left in place; see [File.Save].
//
// # What it does not promise
//
// The package does not notify the server. Send SIGHUP after the call returns, when the lock is
// free, because a server that finds the lock held ignores the signal. Then query the server to
// confirm the value. On a standby, configuration sync replaces all settings with the primary's,
// except the parameters for which [IsMemberOwn] is true.
//
// The tables of names and parameters describe the single-node builds of the openGauss community
// edition. Parameters of extensions have a dot in their name and are always accepted.
package conf
