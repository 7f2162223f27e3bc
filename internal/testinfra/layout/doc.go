// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package layout checks that the source tree follows its architecture: allowed imports, purity of
// the decision code, no hidden state, size limits and documentation.
//
// [Load] parses the tree once. Each rule is a function from parsed files to findings, and a
// [Finding] gives the location, the problem and the remedy. The rules are independent of this
// repository; the allowed imports and the list of pure files are in repository_test.go.
//
// The rules analyze syntax, and resolve names and calls with go/types, which tolerates missing
// imports. Only [Deps], [Modules] and [TypeErrors] run the go command.
package layout
