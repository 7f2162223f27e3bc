// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package dsstest provides a DSS server in memory, for tests of programs that use a [dss.Client].
// It needs no cgo, library or socket, and works inside testing/synctest.
//
//	server := dsstest.NewServer("data")
//	client, err := server.Open(ctx)
//	...
//	defer client.Close()
//	f, err := client.Create(ctx, "+data/a")
//
// The server is the master of a single instance, and answers with the error codes of DSS in openGauss
// 6.0.2. It passes the same tests of files, directories and settings as the real library.
// As on a used volume, a range that [dss.File.SetRawGaps] leaves unwritten does not read as zeros.
//
// # Not promised
//
// The texts of errors differ from those of DSS. Standby instances, fencing, dsscmd and the
// library's log are not simulated. Calls complete at once, so none is interrupted with an
// unknown outcome.
package dsstest
