// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package rowtest is the application of the tests that look for lost writes.
//
// A [Writer] inserts numbered rows, and records each acknowledgement in a [Ledger]. The test provides
// the statement, so the package works with every database and driver. A [Group] runs several writers
// with one ledger and one clock. [Gaps] measures the time between acknowledgements.
package rowtest
