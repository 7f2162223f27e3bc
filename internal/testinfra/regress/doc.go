// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package regress reads the regression suite in a source tree of openGauss, so that tests can use its SQL as a workload
// and its parameter values as input. The suite uses nearly every feature of the server, including those that our own
// tests lack. Its expected results are ignored, and none of its files belongs in this project.
//
// A file runs as the superuser, so only those are selected that stay within the database. That is decided from their
// text, and is no protection against a hostile tree.
package regress
